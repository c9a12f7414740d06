#include "node/mirror/splice.h"

#include "unit.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define HEADER 64
#define PAYLOAD (256u << 10)

static unsigned char frame[HEADER + PAYLOAD], got[sizeof frame];
static struct tl_splice splice_state;
static int ends[2];
static unsigned refusals; /* that the kernel has left */

ssize_t
vmsplice (int fd, const struct iovec *parts, size_t n, unsigned flags)
{
  if (!refusals)
    return syscall (SYS_vmsplice, fd, parts, n, flags);
  refusals--;
  errno = EPERM;
  return -1;
}

static void
open_ends (void)
{
  int room = 32 << 10;

  for (size_t i = 0; i < sizeof frame; i++)
    frame[i] = (unsigned char)(i % 251);
  ck_assert_int_eq (socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends),
                    0);
  setsockopt (ends[0], SOL_SOCKET, SO_SNDBUF, &room, sizeof room);
}

/* The frame from byte SENT on, with its payload by reference. */
static ssize_t
offer (size_t sent)
{
  size_t middle = sent > HEADER ? sent : HEADER;
  struct iovec parts[] = {{frame + sent, middle - sent},
                          {frame + middle, sizeof frame - middle}};

  return tl_splice_send (&splice_state, ends[0],
                         &(struct msghdr){.msg_iov = parts, .msg_iovlen = 2},
                         2);
}

/* A full socket does not block, and no byte arrives twice. */
static void
carry_all (void)
{
  size_t sent = 0, came = 0;
  unsigned full = 0;
  ssize_t n;

  while (came < sizeof frame) {
    while (sent < sizeof frame && (n = offer (sent)) > 0)
      sent += (size_t)n;
    full += sent < sizeof frame;
    ck_assert (sent == sizeof frame || errno == EAGAIN);
    while ((n = read (ends[1], got + came, sizeof got - came)) > 0)
      came += (size_t)n;
    ck_assert_uint_eq (came, sent);
  }
  ck_assert_uint_gt (full, 0);
  ck_assert_mem_eq (got, frame, sizeof frame);
  tl_splice_close (&splice_state);
}

START_TEST (in_parts)
{
  open_ends ();
  carry_all ();
}
END_TEST

START_TEST (without_a_pipe)
{
  struct rlimit before, none;

  open_ends ();
  ck_assert_int_eq (getrlimit (RLIMIT_NOFILE, &before), 0);
  none = (struct rlimit){0, before.rlim_max};
  ck_assert_int_eq (setrlimit (RLIMIT_NOFILE, &none), 0);
  carry_all ();
  setrlimit (RLIMIT_NOFILE, &before);
}
END_TEST

START_TEST (refused_once)
{
  open_ends ();
  refusals = 2;
  carry_all ();
  ck_assert_uint_eq (refusals, 1);
  refusals = 0;
  splice_state.refused = false;
}
END_TEST

START_TEST (header_is_copied)
{
  open_ends ();
  ck_assert_int_gt (offer (0), HEADER);
  frame[1] = 0;
  ck_assert_int_eq (read (ends[1], got, HEADER), HEADER);
  ck_assert_uint_eq (got[1], 1);
  tl_splice_close (&splice_state);
}
END_TEST

UNIT_MAIN ("splice", in_parts, without_a_pipe, refused_once, header_is_copied)
