/* Reading a client's socket: much at once into the buffer, and the rest of a
 * payload straight into its request or into the store.
 */
#include "node/nbd/client.h"

#include <errno.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>

/* Little is read behind a large write, since the next payload would have to be
 * copied from the buffer.  Bytes.
 */
#define AHEAD_OF_LARGE 4096u

/* As readv(2).  The kernel closes the descriptors for which there is no room.
 */
static ssize_t
receive (struct tl_nbd_client *client, struct iovec *into, int n_into)
{
  union {
    struct cmsghdr header;
    char bytes[CMSG_SPACE (sizeof (int))];
  } control;
  struct msghdr message = {
      .msg_iov = into, .msg_iovlen = (size_t)n_into, .msg_control = &control};
  ssize_t n;

  if (client->passed == -1)
    message.msg_controllen = CMSG_LEN (sizeof (int));
  n = recvmsg (client->fd, &message, MSG_CMSG_CLOEXEC);
  if (n > 0 && message.msg_controllen >= CMSG_LEN (sizeof (int)) &&
      control.header.cmsg_type == SCM_RIGHTS)
    memcpy (&client->passed, CMSG_DATA (&control.header), sizeof (int));
  return n;
}

/* One read: what is missing of a payload that begins at PAYLOAD, unless that is
 * NULL, and then into the buffer.  Nothing of that payload is in the buffer any
 * more.  As readv(2).
 */
static ssize_t
read_once (struct tl_nbd_client *client, unsigned char *payload)
{
  size_t room = TL_NBD_INPUT - client->end, most = 0;
  struct iovec into[2];
  int n_into = 0;
  ssize_t n;

  if (payload) {
    most =
        client->missing < TL_NBD_TRANSFER ? client->missing : TL_NBD_TRANSFER;
    into[n_into].iov_base = payload + client->filling->length - client->missing;
    into[n_into++].iov_len = most;
    if (most < client->missing)
      room = 0;
  }
  if (room) {
    into[n_into].iov_base = client->input + client->end;
    into[n_into++].iov_len =
        client->large && room > AHEAD_OF_LARGE ? AHEAD_OF_LARGE : room;
  }
  errno = EAGAIN;
  n = n_into ? receive (client, into, n_into) : -1;
  if (n <= 0)
    return n;
  if (most > (size_t)n)
    most = (size_t)n;
  client->missing -= (uint32_t)most;
  client->end += (size_t)n - most;
  return n;
}

/* A read stops early at a descriptor that was passed. */
static bool
fetch (struct tl_call *call, unsigned char *to)
{
  const struct tl_nbd_request *request = (struct tl_nbd_request *)call;
  struct tl_nbd_client *client = request->client;

  memmove (to, request->data, request->length - client->missing);
  while (client->missing)
    if (read_once (client, to) <= 0)
      return false;
  return true;
}

/* Is the next write one to place: most of its payload is still to be read, and
 * all of that has arrived?
 */
static bool
waits_whole (const struct tl_nbd_client *client)
{
  int queued;

  return client->filling && tl_nbd_suits_place (client->filling) &&
         client->missing > client->filling->length / 2 &&
         ioctl (client->fd, FIONREAD, &queued) == 0 &&
         (uint32_t)queued >= client->missing;
}

bool
tl_nbd_read (struct tl_nbd_client *client)
{
  const struct tl_nbd_request *filling = client->filling;
  size_t placed = 0;
  ssize_t n;

  while (placed < TL_NBD_TRANSFER && waits_whole (client) &&
         tl_nbd_place (client->filling, fetch)) {
    placed += client->filling->length;
    client->filling = NULL;
    if (client->missing || !tl_nbd_parse (client))
      return false;
  }
  if (placed)
    return true;
  n = read_once (client, filling && !filling->error ? filling->data : NULL);
  if (n <= 0)
    return n == -1 && (errno == EAGAIN || errno == EINTR);
  return client->phase != TL_NBD_SERVED || tl_nbd_parse (client);
}
