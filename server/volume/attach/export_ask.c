/* One request on a connection that libnbd has let go of. */
#include "attach/kernel.h"

#include "lib/byte.h"
#include "blockdev/protocol.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

static bool
send_header (int fd, const struct export_request *request)
{
  unsigned char header[TL_NBD_REQUEST_SIZE], *at = header;
  struct iovec from = {header, sizeof header};
  struct msghdr message = {.msg_iov = &from, .msg_iovlen = 1};
  union {
    struct cmsghdr header;
    char bytes[CMSG_SPACE (sizeof (int))];
  } control = {.bytes = {0}};

  tl_put (&at, TL_NBD_REQUEST_MAGIC, 4);
  tl_put (&at, 0, 2);
  tl_put (&at, request->type, 2);
  tl_put (&at, request->cookie, 8);
  tl_put (&at, request->offset, 8);
  tl_put (&at, request->length, 4);
  if (request->passed != -1) {
    control.header.cmsg_len = CMSG_LEN (sizeof (int));
    control.header.cmsg_level = SOL_SOCKET;
    control.header.cmsg_type = SCM_RIGHTS;
    memcpy (CMSG_DATA (&control.header), &request->passed, sizeof (int));
    message.msg_control = &control;
    message.msg_controllen = sizeof control;
  }
  return sendmsg (fd, &message, MSG_NOSIGNAL) == sizeof header;
}

static bool
receive (int fd, unsigned char *to, size_t length, int timeout)
{
  struct pollfd input = {.fd = fd, .events = POLLIN};

  while (length && poll (&input, 1, timeout) != 0) {
    ssize_t n = recv (fd, to, length, MSG_DONTWAIT);

    if (n == 0 || (n == -1 && errno != EAGAIN && errno != EINTR))
      return false;
    if (n > 0) {
      to += n;
      length -= (size_t)n;
    }
  }
  return length == 0;
}

int
export_ask (int fd, const struct export_request *request, int timeout)
{
  unsigned char reply[TL_NBD_SIMPLE_REPLY_SIZE];
  struct tl_reader in = {.at = reply, .left = sizeof reply};
  int error;

  if (!send_header (fd, request) ||
      !receive (fd, reply, sizeof reply, timeout) ||
      tl_get (&in, 4) != TL_NBD_SIMPLE_REPLY_MAGIC)
    return -1;
  error = (int)(tl_get (&in, 4) & 0xfff);
  if (!error && request->data &&
      !receive (fd, request->data, request->length, timeout))
    return -1;
  return error;
}

bool
export_has_ended (int fd)
{
  struct pollfd end = {.fd = fd, .events = POLLRDHUP};

  return poll (&end, 1, 0) == 1;
}
