/* A client from its greeting to its first request: the socket's side of the
 * handshake, and the wait for the node to admit it.
 */
#include "node/nbd/client.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

/* Options of one client that are answered before others get their turn. */
#define OPTIONS 8

bool
tl_nbd_half_closed (const struct tl_nbd_client *client)
{
  struct pollfd end = {.fd = client->fd, .events = POLLRDHUP};

  return client->phase == TL_NBD_SERVED && !client->ublk &&
         poll (&end, 1, 0) == 1;
}

bool
tl_nbd_behind (const struct tl_node *node)
{
  const struct tl_nbd_client *client = node->nbd.clients;

  for (unsigned n = node->nbd.n_clients; n; n--, client = client->next)
    if (tl_nbd_half_closed (client) ||
        (client->phase == TL_NBD_LEAVES &&
         (client->ready.first || client->zeroes.first || client->under_way)))
      return true;
  return false;
}

static struct tl_nbd_export
export_of (const struct tl_node *node)
{
  return (struct tl_nbd_export){.volume = node->config.volume,
                                .size = node->config.size,
                                .flush = node->config.flush};
}

/* 0: it is not known. */
static pid_t
process_of (const struct tl_nbd_client *client)
{
  struct ucred peer = {0};
  socklen_t size = sizeof peer;

  getsockopt (client->fd, SOL_SOCKET, SO_PEERCRED, &peer, &size);
  return peer.pid;
}

bool
tl_nbd_knock (struct tl_nbd_client *client, bool behind)
{
  struct tl_node *node = client->node;
  const struct tl_nbd_export export = export_of (node);
  char why[256], text[TL_NBD_TEXT_MAX + 1];
  int in;

  client->admission.own = true;
  client->admission.behind = behind;
  tl_lock (node);
  in = tl_admit_try (node, &client->admission, why, sizeof why);
  if (in == 1 && client->handshake.option != TL_NBD_OPT_INFO) {
    client->client.epoch = client->admission.epoch;
    client->admitted = true;
    node->clients++;
  } else if (in == -1 && !client->refused) {
    client->refused = true;
    tl_log_add (node, TL_NOTICE, "client refused: %s", why);
  }
  /* A request that ends wakes the loop while somebody waits. */
  if (client->phase == TL_NBD_KNOCKS)
    node->admitting--;
  client->phase = in ? TL_NBD_SHAKES : TL_NBD_KNOCKS;
  if (!in)
    node->admitting++;
  tl_unlock (node);
  if (!in)
    return false;
  if (client->admitted) {
    client->client.plain.pid = process_of (client);
    tl_plain_begin (node, &client->client.plain);
  }
  memset (&client->admission, 0, sizeof client->admission);
  tl_node_describe (node, text, sizeof text);
  client->step =
      tl_nbd_admit (&client->handshake, &export, text, in == 1 ? NULL : why);
  return true;
}

/* ---- The first request of a device of nbd-client ---- */

static void
hold_device (uv_work_t *work)
{
  struct tl_nbd_client *client = work->data;

  tl_plain_hold (client->node, &client->client.plain, client->device);
}

static void
device_held (uv_work_t *work, int status)
{
  struct tl_nbd_client *client = work->data;

  client->parked = false;
  client->requests--;
  tl_turn (client->node);
}

void
tl_nbd_examine (struct tl_nbd_client *client)
{
  client->client.plain.seen = true;
  client->device = tl_plain_find (client->node, &client->client.plain);
  if (client->device == -1)
    return;
  client->parked = true;
  client->requests++; /* which keeps it from being freed */
  client->work.data = client;
  uv_queue_work (&client->node->loop, &client->work, hold_device, device_held);
}

/* ---- The socket's side of the handshake ---- */

/* Send as much of the reply as the socket takes.  False: it has failed. */
static bool
say (struct tl_nbd_client *client)
{
  struct tl_nbd_handshake *h = &client->handshake;
  ssize_t n;

  if (!h->out_length)
    return true;
  n = send (client->fd, h->out, h->out_length, MSG_DONTWAIT | MSG_NOSIGNAL);
  if (n == -1)
    return errno == EAGAIN || errno == EINTR;
  h->out_length -= (size_t)n;
  memmove (h->out, h->out + n, h->out_length);
  return true;
}

bool
tl_nbd_negotiate (struct tl_nbd_client *client)
{
  struct tl_nbd_handshake *h = &client->handshake;
  const struct tl_nbd_export export = export_of (client->node);
  char text[TL_NBD_TEXT_MAX + 1];
  size_t used = 1;

  tl_node_describe (client->node, text, sizeof text);
  /* A reply that is left unsent has the loop come back, to a writable socket.
   */
  for (unsigned n = 0; n < OPTIONS || !h->out_length; n++) {
    if (!say (client))
      return false;
    if (h->out_length)
      break;
    if (client->step == TL_NBD_END)
      return false;
    if (client->step == TL_NBD_READY) {
      client->phase = TL_NBD_SERVED;
      client->stalled = 0;
    }
    if (client->step == TL_NBD_READY || !used)
      return tl_nbd_parse (client);
    client->step =
        tl_nbd_shake (h, &export, text, client->input + client->begin,
                      client->end - client->begin, &used);
    client->begin += used;
    if (client->step == TL_NBD_ADMIT &&
        !tl_nbd_knock (client, tl_nbd_behind (client->node)))
      break;
  }
  return true;
}
