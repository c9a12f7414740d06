#include "node/mirror/splice.h"
#include "core/frame.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

/* A pipe that cannot be enlarged only takes more calls. */
static bool
open_pipe (struct tl_splice *s)
{
  if (!s->open && !s->refused && pipe2 (s->pipe, O_CLOEXEC | O_NONBLOCK) == 0) {
    s->open = true;
    fcntl (s->pipe[1], F_SETPIPE_SZ, TL_PAYLOAD_MAX);
  }
  return s->open;
}

void
tl_splice_close (struct tl_splice *s)
{
  int error = errno;

  if (s->open) {
    close (s->pipe[0]);
    close (s->pipe[1]);
  }
  s->open = false;
  errno = error;
}

/* Bytes that the pipe has taken, from the start of MESSAGE. */
static size_t
fill (struct tl_splice *s, const struct msghdr *message, uint64_t lent)
{
  size_t piped = 0;

  for (size_t i = 0; i < message->msg_iovlen; i++, lent >>= 1) {
    const struct iovec *part = &message->msg_iov[i];
    ssize_t n = lent & 1 ? vmsplice (s->pipe[1], part, 1, SPLICE_F_NONBLOCK)
                         : writev (s->pipe[1], part, 1);

    s->refused = n == -1 && (errno == EPERM || errno == ENOSYS);
    if (s->refused)
      return 0;
    piped += n > 0 ? (size_t)n : 0;
    if (n != (ssize_t)part->iov_len)
      break;
  }
  return piped;
}

ssize_t
tl_splice_send (struct tl_splice *s, int fd, const struct msghdr *message,
                uint64_t lent)
{
  size_t piped = open_pipe (s) ? fill (s, message, lent) : 0;
  ssize_t n;

  n = piped ? splice (s->pipe[0], NULL, fd, NULL, piped, SPLICE_F_NONBLOCK)
            : sendmsg (fd, message, MSG_DONTWAIT | MSG_NOSIGNAL);
  /* The caller offers the rest again, perhaps from other memory. */
  if (!piped || n != (ssize_t)piped)
    tl_splice_close (s);
  return n;
}
