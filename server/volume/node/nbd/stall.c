/* Clients that keep the node waiting, or take the place of others.
 *
 * A timer counts for how many ticks each one has stalled.  Ticks, unlike the
 * clock, stand still while the node itself is stopped.  An idle client that has
 * been admitted owes nothing, and stays for as long as it likes.
 */
#include "node/nbd/client.h"

#include <sys/socket.h>

/* Clients at most: each has a descriptor, of which the node needs some too. */
#define CLIENTS 256

/* Microseconds. */
#define TICK_MOST 250000
#define GRACE_MOST 1000000
#define QUIET 60000000

/* Log TEXT, at most once a minute for each *QUIET_UNTIL. */
static void
complain (struct tl_node *node, uint64_t *quiet_until, const char *text)
{
  uint64_t now = tl_now ();

  if (now < *quiet_until)
    return;
  *quiet_until = now + QUIET;
  tl_lock (node);
  tl_log_add (node, TL_ERROR, "%s", text);
  tl_unlock (node);
}

void
tl_nbd_cut_off (struct tl_nbd_client *client, const char *why)
{
  shutdown (client->fd, SHUT_RDWR);
  client->deaf = true;
  if (client->ublk && client->phase == TL_NBD_SERVED)
    client->phase = TL_NBD_LEAVES;
  tl_nbd_drop (&client->answers);
  tl_lock (client->node);
  tl_log_add (client->node, TL_ERROR, "disconnected an NBD client: %s", why);
  tl_unlock (client->node);
}

/* What the node waits for from a client that was admitted, or NULL. */
static const char *
owes (const struct tl_nbd_client *client)
{
  if (client->answers.first)
    return "it does not read its replies";
  if (client->phase == TL_NBD_SERVED &&
      (client->filling ||
       (client->begin < client->end && tl_nbd_has_room (client))))
    return "it stopped in the middle of a request";
  return NULL;
}

/* Has a new client waited so long that those before it must make way?  It is
 * still in time to be admitted then.
 */
static bool
is_urgent (const struct tl_node *node)
{
  const struct tl_nbd_client *client = node->nbd.clients;
  uint64_t deadline = node->config.deadline, now = tl_now ();
  uint64_t grace = deadline / 2 < GRACE_MOST ? deadline / 2 : GRACE_MOST;

  for (unsigned n = node->nbd.n_clients; n; n--, client = client->next)
    if (client->phase == TL_NBD_KNOCKS &&
        now + deadline >= client->admission.until + grace)
      return true;
  return false;
}

/* Requests that T11 withholds can use up a client's room.  Its socket is then
 * not read, and its end would go unnoticed.
 */
static bool
has_left_unread (const struct tl_nbd_client *client)
{
  return client->node->nbd.withheld && !client->deaf &&
         !tl_nbd_has_room (client) && tl_nbd_half_closed (client);
}

static void
on_tick (uv_timer_t *timer)
{
  struct tl_node *node = timer->data;
  struct tl_nbd_client *client = node->nbd.clients;
  uint64_t most = tl_patience (node) / 1000 / uv_timer_get_repeat (timer);
  bool urgent = is_urgent (node);

  if (!node->nbd.n_clients)
    uv_timer_stop (timer);
  for (unsigned n = node->nbd.n_clients; n; n--, client = client->next) {
    if (client->phase <= TL_NBD_KNOCKS) {
      if (++client->stalled <= most)
        continue;
      complain (node, &node->nbd.quiet_slow,
                "disconnected an NBD client: it did not finish its handshake");
      tl_nbd_end (client);
    } else if (has_left_unread (client))
      tl_nbd_cut_off (client, "it has closed its side while its requests wait");
    else if (client->phase == TL_NBD_GONE || !owes (client))
      client->stalled = 0;
    else if (++client->stalled > most)
      tl_nbd_cut_off (client, owes (client));
    else if (urgent && client->answers.first && tl_nbd_half_closed (client))
      tl_nbd_cut_off (client,
                      "it has closed its side and does not read its replies, "
                      "and a new client is waiting");
  }
  tl_nbd_turn (node);
}

void
tl_nbd_time_clients (struct tl_node *node)
{
  uint64_t tick = node->config.deadline / 8;
  uint64_t ms = (tick < TICK_MOST ? tick : TICK_MOST) / 1000;

  if (!uv_is_active ((uv_handle_t *)&node->nbd.tick))
    uv_timer_start (&node->nbd.tick, on_tick, ms, ms);
}

void
tl_nbd_retime (struct tl_node *node)
{
  uv_timer_stop (&node->nbd.tick);
  tl_nbd_time_clients (node);
}

bool
tl_nbd_make_room (struct tl_node *node)
{
  struct tl_nbd_client *client = node->nbd.clients, *oldest = NULL;
  unsigned open = 0;

  for (unsigned n = node->nbd.n_clients; n; n--, client = client->next) {
    open += client->phase != TL_NBD_GONE;
    if (client->phase <= TL_NBD_KNOCKS &&
        (!oldest || client->number < oldest->number))
      oldest = client;
  }
  if (open < CLIENTS)
    return true;
  if (!oldest) {
    complain (
        node, &node->nbd.quiet_full,
        "client refused: the NBD socket has 256 clients; disconnect some");
    return false;
  }
  complain (node, &node->nbd.quiet_crowded,
            "the NBD socket has 256 connections: closing the oldest that have "
            "not finished their handshake");
  tl_nbd_end (oldest);
  return true;
}
