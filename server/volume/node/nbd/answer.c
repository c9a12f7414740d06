/* Answers to clients.  Many leave with one call; a client that does not take
 * them keeps its own requests waiting, and nobody else's.
 */
#include "node/nbd/client.h"

#include "lib/byte.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/uio.h>

#define ANSWERS 64 /* in one call */

static void
simple (struct tl_nbd_request *request)
{
  unsigned char *at = request->header;

  tl_put (&at, TL_NBD_SIMPLE_REPLY_MAGIC, 4);
  tl_put (&at, (uint64_t)request->error, 4);
  tl_put (&at, request->cookie, 8);
  request->header_length = (uint32_t)(at - request->header);
}

/* The one chunk of an answer: MORE bytes follow its header, of which those in
 * `data` are the last.
 */
static unsigned char *
chunk (struct tl_nbd_request *request, uint16_t type, uint32_t more)
{
  unsigned char *at = request->header;

  tl_put (&at, TL_NBD_STRUCTURED_REPLY_MAGIC, 4);
  tl_put (&at, TL_NBD_REPLY_FLAG_DONE, 2);
  tl_put (&at, type, 2);
  tl_put (&at, request->cookie, 8);
  tl_put (&at, more, 4);
  return at;
}

static void
structured (struct tl_nbd_request *request)
{
  unsigned char *at;

  if (request->error) {
    at = chunk (request, TL_NBD_REPLY_TYPE_ERROR, 6);
    tl_put (&at, (uint64_t)request->error, 4);
    tl_put (&at, 0, 2);
  } else if (request->type == TL_NBD_CMD_BLOCK_STATUS) {
    at = chunk (request, TL_NBD_REPLY_TYPE_BLOCK_STATUS, request->data_length);
  } else if (!request->data_length) {
    at = chunk (request, TL_NBD_REPLY_TYPE_NONE, 0);
  } else {
    at = chunk (request, TL_NBD_REPLY_TYPE_OFFSET_DATA,
                8 + request->data_length);
    tl_put (&at, request->offset, 8);
  }
  request->header_length = (uint32_t)(at - request->header);
}

void
tl_nbd_answer (struct tl_nbd_request *request)
{
  struct tl_nbd_client *client = request->client;
  struct tl_node *node = client->node;
  bool reads = request->type == TL_NBD_CMD_READ;

  request->sent = request->data_length = 0;
  if (!request->error && reads) {
    request->data_length = request->length;
    tl_latency_add (&node->read_latency, tl_now () - request->began);
  } else if (!request->error && request->type == TL_NBD_CMD_WRITE) {
    tl_latency_add (&node->write_latency, tl_now () - request->began);
  } else if (!request->error && request->type == TL_NBD_CMD_BLOCK_STATUS) {
    tl_nbd_extents_end (request);
  }
  if (client->phase == TL_NBD_GONE || client->deaf) {
    tl_nbd_give (request);
    return;
  }
  if (client->handshake.structured &&
      (reads || request->type == TL_NBD_CMD_BLOCK_STATUS))
    structured (request);
  else if (!client->ublk)
    simple (request);
  tl_nbd_add (&client->answers, request);
}

static size_t
fill_iovecs (const struct tl_nbd_client *client, struct iovec *into)
{
  const struct tl_nbd_request *request = client->answers.first;
  size_t n = 0, room = TL_NBD_TRANSFER;

  for (; request && room && n < 2 * ANSWERS - 1; request = request->next) {
    uint64_t sent = request->sent;

    if (sent < request->header_length) {
      into[n].iov_base = (void *)(uintptr_t)(request->header + sent);
      into[n++].iov_len = request->header_length - sent;
      sent = 0;
    } else
      sent -= request->header_length;
    if (sent < request->data_length) {
      size_t rest = request->data_length - sent;

      into[n].iov_base = request->data + sent;
      into[n].iov_len = rest < room ? rest : room;
      room -= into[n++].iov_len;
    }
  }
  return n;
}

/* N bytes have left. */
static void
advance (struct tl_nbd_client *client, uint64_t n)
{
  while (n) {
    struct tl_nbd_request *first = client->answers.first;
    uint64_t rest = first->header_length + first->data_length - first->sent;

    if (n < rest) {
      first->sent += n;
      return;
    }
    n -= rest;
    tl_nbd_give (tl_nbd_pop (&client->answers));
  }
}

void
tl_nbd_send (struct tl_nbd_client *client)
{
  UNZEROED struct iovec iovecs[2 * ANSWERS];
  struct msghdr message = {.msg_iov = iovecs};
  size_t sent = 0;
  ssize_t n;

  while (client->answers.first && sent < TL_NBD_TRANSFER) {
    message.msg_iovlen = fill_iovecs (client, iovecs);
    n = sendmsg (client->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n >= 0) {
      advance (client, (uint64_t)n);
      sent += (size_t)n;
      client->stalled = 0;
    } else if (errno == EAGAIN)
      return;
    else if (errno != EINTR) {
      client->deaf = true;
      tl_nbd_drop (&client->answers);
    }
  }
}
