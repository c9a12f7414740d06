/* Two ends of a small socket, so that records are cut anywhere. */
#include "tls/internal.h"

#include "unit.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#define TOTAL (4u << 20)

static struct tl_tls *ends[2];
static unsigned char sent[TOTAL], came[TOTAL + TL_TLS_INPUT + TL_TLS_RECORD];
static uint64_t seed = 1;

/* Node a dials, and ANSWERER accepts.  Do both get through? */
static bool
meet (const char *answerer)
{
  enum tl_tls_step steps[2] = {TL_TLS_READS, TL_TLS_READS};
  struct tl_tls_config config = {.mode = TL_TLS_REQUIRE};
  int fds[2], small = 8192;
  char error[600];

  unit_file ("psk", "a:000102030405060708090a0b0c0d0e0f\n"
                    "b:101112131415161718191a1b1c1d1e1f\n");
  config.psk = unit_path ("psk");
  ck_assert_int_eq (chmod (config.psk, 0600), 0);
  ck_assert_int_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, fds), 0);
  setsockopt (fds[0], SOL_SOCKET, SO_SNDBUF, &small, sizeof small);
  for (unsigned i = 0; i < 2; i++) {
    struct tl_keys *keys;

    ck_assert_msg (tl_keys_load (&keys, &config, i ? answerer : "a", error,
                                 sizeof error) == 0,
                   "%s", error);
    ends[i] = tl_tls_new (keys, fds[i], i ? TL_WISH_NONE : TL_WISH_TALK, 0,
                          &(struct tl_pin){});
    tl_keys_release (keys);
  }
  for (unsigned i = 0; i < 10; i++)
    if (steps[i % 2] == TL_TLS_READS)
      steps[i % 2] = tl_tls_shake (ends[i % 2]);
  ck_assert_int_eq (steps[0], steps[1]);
  ck_assert_int_ne (steps[0], TL_TLS_READS);
  return steps[0] == TL_TLS_DONE;
}

static void
part (void)
{
  for (unsigned i = 0; i < 2; i++) {
    close (ends[i]->fd);
    tl_tls_free (ends[i]);
  }
}

/* From 1 to MOST, and often few. */
static size_t
some (size_t most)
{
  size_t bound = (size_t)1 << unit_random (&seed) % 18;

  return 1 + unit_random (&seed) % (bound < most ? bound : most);
}

static ssize_t
output (void *fd, const struct msghdr *message)
{
  return sendmsg (*(int *)fd, message, MSG_DONTWAIT);
}

/* Offer what comes from AT on.  How much was taken. */
static size_t
offer (size_t at)
{
  struct iovec parts[32];
  struct msghdr message = {.msg_iov = parts};
  size_t most = some (32);
  ssize_t n;

  while (message.msg_iovlen < most && at < TOTAL) {
    size_t size = some (TOTAL - at);

    parts[message.msg_iovlen++] = (struct iovec){sent + at, size};
    at += size;
  }
  n = tl_tls_send (ends[0], &message, output, &ends[0]->fd);
  ck_assert (n > 0 || (n == -1 && errno == EAGAIN));
  return n > 0 ? (size_t)n : 0;
}

static void
carry (void)
{
  size_t out = 0, in = 0;

  for (size_t i = 0; i < TOTAL; i++)
    sent[i] = (unsigned char)unit_random (&seed);
  while (in < TOTAL) {
    ssize_t got;
    size_t n;

    if (out < TOTAL)
      out += offer (out);
    got = recv (ends[1]->fd, tl_tls_input (ends[1]), some (TL_TLS_INPUT),
                MSG_DONTWAIT);
    ck_assert_int_gt (got, 0); /* nothing that was taken stays behind */
    n = (size_t)got;
    ck_assert_pstr_eq (tl_tls_decrypt (ends[1], came + in, &n), NULL);
    in += n;
  }
  ck_assert_uint_eq (out, TOTAL);
  ck_assert_uint_eq (in, TOTAL);
  ck_assert (memcmp (sent, came, TOTAL) == 0);
}

START_TEST (every_byte_once)
{
  ck_assert (meet ("b"));
  ck_assert_str_eq (tl_tls_facts (ends[0])->proof.node, "b");
  ck_assert_str_eq (tl_tls_facts (ends[1])->proof.node, "a");
  carry ();
  part ();
}
END_TEST

START_TEST (worn_key_is_changed)
{
  unsigned char number[8] = {0, 0, 0, 0, 0, 0xff, 0xff, 0xe0};

  ck_assert (meet ("b"));
  for (unsigned i = 0; i < 2; i++)
    ck_assert_int_eq (gnutls_record_set_state (ends[i]->session, i, number), 0);
  carry ();
  gnutls_record_get_state (ends[1]->session, 1, NULL, NULL, NULL, number);
  ck_assert_uint_eq (number[4] | number[5], 0); /* it has begun anew */
  part ();
}
END_TEST

/* Add a letter for each send to SENDS: M with MSG_MORE, else S. */
static ssize_t
note (void *sends, const struct msghdr *message)
{
  *strchr (sends, 0) = message->msg_flags & MSG_MORE ? 'M' : 'S';
  return (ssize_t)message->msg_iov->iov_len;
}

static void
assert_sends (size_t writes, size_t kib, const char *expected)
{
  struct iovec parts[16];
  struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2 * writes};
  char sends[100] = "";

  for (size_t i = 0; i < 2 * writes; i++)
    parts[i] = (struct iovec){sent, i % 2 ? kib << 10 : 64};
  ck_assert_int_eq (tl_tls_send (ends[0], &message, note, sends),
                    (ssize_t)(writes * (64 + (kib << 10))));
  ck_assert_str_eq (sends, expected);
}

START_TEST (sizes_of_sends)
{
  ck_assert (meet ("b"));
  assert_sends (1, 128, "SS"); /* the header costs no send */
  assert_sends (1, 512, "SSSSSSSS");
  assert_sends (4, 4, "S");
  assert_sends (4, 64, "MS");
  assert_sends (4, 128, "MS");
  assert_sends (8, 128, "MMMS");
  part ();
}
END_TEST

START_TEST (led_back_to_itself)
{
  ck_assert (!meet ("a"));
  assert_says (tl_tls_facts (ends[0])->failure, "refuses the key");
  assert_says (tl_tls_facts (ends[1])->failure, "no key that the peer has");
  part ();
}
END_TEST

UNIT_MAIN ("records", every_byte_once, worn_key_is_changed, sizes_of_sends,
           led_back_to_itself)
