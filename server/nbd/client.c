/* Clients come, are let in, and go.
 *
 * A connection that ends leaves its requests behind: the core has them, and the
 * next client is let in once they have ended.
 */
#include "nbd/client.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SEND_BUFFER (1 << 20) /* bytes: answers to large reads */

/* Clients at most: each has a descriptor, of which the node needs some too. */
#define CLIENTS 256

/* ---- The end ---- */

/* Free it, if nothing uses it any more. */
void
tl_nbd_let_go (struct tl_nbd_client *client)
{
  struct tl_nbd *nbd = &client->node->nbd;

  if (!client->closed || client->requests)
    return;
  if (client->admitted) {
    tl_lock (client->node);
    client->node->clients--;
    tl_unlock (client->node);
  }
  client->prev->next = client->next;
  client->next->prev = client->prev;
  if (nbd->clients == client)
    nbd->clients = client->next == client ? NULL : client->next;
  nbd->n_clients--;
  close (client->fd);
  free (client->input);
  free (client);
}

static void
on_closed (uv_handle_t *handle)
{
  struct tl_nbd_client *client = handle->data;

  client->closed = true;
  tl_turn (client->node);
}

/* The connection is over. */
void
tl_nbd_end (struct tl_nbd_client *client)
{
  if (client->phase == TL_NBD_GONE)
    return;
  if (client->phase == TL_NBD_KNOCKS) {
    tl_lock (client->node);
    client->node->admitting--;
    tl_unlock (client->node);
  }
  client->phase = TL_NBD_GONE;
  if (client->filling)
    tl_nbd_give (client->filling);
  client->filling = NULL;
  tl_nbd_drop (&client->ready);
  tl_nbd_drop (&client->zeroes);
  tl_nbd_drop (&client->answers);
  uv_close ((uv_handle_t *)&client->poll, on_closed);
}

/* ---- The handshake ---- */

/* A new client may be an old one that connects again and repeats what it sent.
 * So everything that came on a connection whose other end is closed is carried
 * out before, however much of it is still to be read.
 */
static bool
is_behind (const struct tl_node *node)
{
  const struct tl_nbd_client *client = node->nbd.clients;

  for (unsigned n = node->nbd.n_clients; n; n--, client = client->next) {
    struct pollfd end = {.fd = client->fd, .events = POLLRDHUP};

    if ((client->phase == TL_NBD_LEAVES &&
         (client->ready.first || client->zeroes.first)) ||
        (client->phase == TL_NBD_SERVED && poll (&end, 1, 0) == 1))
      return true;
  }
  return false;
}

/* Let it in, if it is time.  False: not yet. */
static bool
admit (struct tl_nbd_client *client, const struct tl_nbd_export *export,
       const char *description, enum tl_nbd_step *step)
{
  struct tl_node *node = client->node;
  bool behind = is_behind (node);
  char why[256];
  int in = 0;

  tl_lock (node);
  if (!behind)
    in = tl_admit_try (node, &client->admission, why, sizeof why);
  if (in == 1) {
    client->client.epoch = client->admission.epoch;
    client->admitted = true;
  } else if (in == -1) {
    tl_log_add (node, true, "client refused: %s", why);
  }
  /* Who leaves wakes the loop while somebody waits. */
  if (client->phase == TL_NBD_KNOCKS)
    node->admitting--;
  client->phase = in ? TL_NBD_SHAKES : TL_NBD_KNOCKS;
  if (!in)
    node->admitting++;
  tl_unlock (node);
  if (!in)
    return false;
  memset (&client->admission, 0, sizeof client->admission);
  *step = tl_nbd_admit (&client->handshake, export, description,
                        in == 1 ? NULL : why);
  return true;
}

/* Send what the handshake has to say.  It is short: a client that does not take
 * it is not one.
 */
static bool
say (struct tl_nbd_client *client)
{
  struct tl_nbd_handshake *h = &client->handshake;
  size_t length = h->out_length;

  h->out_length = 0;
  return length == 0 || send (client->fd, h->out, length,
                              MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)length;
}

/* Go on with the handshake.  False: the client must go. */
static bool
shake (struct tl_nbd_client *client)
{
  struct tl_node *node = client->node;
  const struct tl_nbd_export export = {.volume = node->config.volume,
                                       .size = node->config.size,
                                       .flush = node->config.flush};
  enum tl_nbd_step step = TL_NBD_MORE;
  char text[TL_NBD_TEXT_MAX + 1];
  size_t used = 1;

  tl_node_describe (node, text, sizeof text);
  if (client->phase == TL_NBD_KNOCKS && !admit (client, &export, text, &step))
    return true;
  while (step == TL_NBD_MORE && used) {
    if (!say (client))
      return false;
    step = tl_nbd_shake (&client->handshake, &export, text,
                         client->input + client->begin,
                         client->end - client->begin, &used);
    client->begin += used;
    if (step == TL_NBD_ADMIT && !admit (client, &export, text, &step))
      return true;
  }
  if (!say (client) || step == TL_NBD_END)
    return false;
  if (step == TL_NBD_READY)
    client->phase = TL_NBD_SERVED;
  return tl_nbd_parse (client);
}

/* ---- In between ---- */

/* Nothing more comes from it.  What it has sent is carried out all the same,
 * save a request that is not whole.
 */
static void
hang_up (struct tl_nbd_client *client)
{
  if (client->filling)
    tl_nbd_give (client->filling);
  client->filling = NULL;
  client->phase = TL_NBD_LEAVES;
}

/* Is there something to be read, and room for it?  What is in the buffer comes
 * first, so that the end of the connection is not seen before it.
 */
static bool
may_read (const struct tl_nbd_client *client)
{
  return client->phase == TL_NBD_SHAKES ||
         (client->phase == TL_NBD_SERVED &&
          (client->filling || tl_nbd_has_room (client)));
}

void
tl_nbd_come (struct tl_nbd_client *client)
{
  if (may_read (client) && !tl_nbd_read (client))
    hang_up (client);
  tl_nbd_serve (client);
  tl_nbd_schedule (client->node);
}

static void
on_poll (uv_poll_t *poll, int status, int events)
{
  struct tl_nbd_client *client = poll->data;

  if (status != 0)
    client->watched = 0; /* libuv has stopped; what has come is still read */
  if (status != 0 || (events & UV_READABLE))
    tl_nbd_come (client);
  else
    tl_nbd_serve (client);
}

/* What does the loop wait for on its socket? */
static void
watch (struct tl_nbd_client *client)
{
  int events = 0;

  if (client->phase == TL_NBD_GONE)
    return;
  if (may_read (client))
    events = UV_READABLE;
  if (client->answers.first)
    events |= UV_WRITABLE;
  if (events == client->watched)
    return;
  client->watched = events;
  if (events)
    uv_poll_start (&client->poll, events, on_poll);
  else
    uv_poll_stop (&client->poll);
}

/* Go on with CLIENT wherever that is possible now. */
void
tl_nbd_serve (struct tl_nbd_client *client)
{
  if (client->phase == TL_NBD_GONE)
    return;
  if (client->phase <= TL_NBD_KNOCKS && !shake (client))
    hang_up (client);
  tl_nbd_send (client);
  /* There may be room now for what it had sent already. */
  if (client->phase == TL_NBD_SERVED && !tl_nbd_parse (client))
    hang_up (client);
  if (client->phase == TL_NBD_LEAVES && !client->requests)
    tl_nbd_end (client);
  else
    watch (client);
}

/* ---- The beginning ---- */

void
tl_nbd_take_in (struct tl_node *node, int fd)
{
  struct tl_nbd *nbd = &node->nbd;
  struct tl_nbd_client *client =
      nbd->n_clients < CLIENTS ? calloc (1, sizeof *client) : NULL;
  int size = SEND_BUFFER;

  if (client)
    client->input = malloc (TL_NBD_INPUT);
  if (!client || !client->input ||
      uv_poll_init (&node->loop, &client->poll, fd) != 0) {
    if (client)
      free (client->input);
    free (client);
    close (fd);
    return;
  }
  setsockopt (fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
  client->poll.data = client;
  client->node = node;
  client->fd = fd;
  client->ready.end = &client->ready.first;
  client->zeroes.end = &client->zeroes.first;
  client->resumed.end = &client->resumed.first;
  client->answers.end = &client->answers.first;
  client->next = nbd->clients ? nbd->clients : client;
  client->prev = nbd->clients ? nbd->clients->prev : client;
  client->next->prev = client->prev->next = client;
  nbd->clients = client;
  nbd->n_clients++;
  tl_nbd_greet (&client->handshake);
  tl_nbd_serve (client);
}
