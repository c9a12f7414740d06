/* Clients come, are let in, and go.
 *
 * A connection that ends leaves its requests behind: the core has them, and the
 * next client is let in once they have ended.
 */
#include "node/nbd/client.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#define SEND_BUFFER (1 << 20) /* bytes: answers to large reads */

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
    tl_plain_end (client->node, &client->client.plain);
    tl_unlock (client->node);
  }
  client->prev->next = client->next;
  client->next->prev = client->prev;
  if (nbd->clients == client)
    nbd->clients = client->next == client ? NULL : client->next;
  nbd->n_clients--;
  if (client->ublk)
    tl_ublk_let_go (client->ublk);
  if (client->passed != -1)
    close (client->passed);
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
  return (client->phase == TL_NBD_SHAKES && !client->handshake.out_length) ||
         (client->phase == TL_NBD_SERVED && !client->ublk &&
          (client->filling || tl_nbd_has_room (client)));
}

void
tl_nbd_come (struct tl_nbd_client *client)
{
  tl_nbd_end_wait (&client->node->nbd);
  if (client->phase == TL_NBD_SERVED && may_read (client))
    client->stalled = 0;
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
  if (client->answers.first || client->handshake.out_length)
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
  if (client->phase == TL_NBD_SHAKES && !tl_nbd_negotiate (client))
    hang_up (client);
  if (client->ublk)
    tl_ublk_send (client->ublk);
  else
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
      tl_nbd_make_room (node) ? calloc (1, sizeof *client) : NULL;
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
  /* G7: FIONREAD counts urgent data, so a write in place must get it too. */
  setsockopt (fd, SOL_SOCKET, SO_OOBINLINE, &(int){1}, sizeof (int));
  client->poll.data = client;
  client->node = node;
  client->fd = fd;
  client->passed = -1;
  client->ready.end = &client->ready.first;
  client->zeroes.end = &client->zeroes.first;
  client->resumed.end = &client->resumed.first;
  client->answers.end = &client->answers.first;
  client->next = nbd->clients ? nbd->clients : client;
  client->prev = nbd->clients ? nbd->clients->prev : client;
  client->next->prev = client->prev->next = client;
  nbd->clients = client;
  nbd->n_clients++;
  client->number = ++nbd->accepted;
  tl_nbd_time_clients (node);
  tl_nbd_greet (&client->handshake);
  tl_nbd_serve (client);
}
