/* Large writes wait here, before the core numbers them, while the link is full.
 * The link keeps the order of the numbers, so a small write then waits behind
 * one window of bytes instead of behind all that the clients have sent.
 *
 * A write or zero also waits here while it overlaps a write in place, whose
 * range in the store is still being sent.
 *
 * A request that waits here is under way, and its deadline runs (G4).  It needs
 * no timer: it waits only for requests in flight, whose end wakes the loop, and
 * the window is empty once the core stops waiting for the peer.
 */
#include "node/nbd/window.h"
#include "node/nbd/client.h"

/* So many large writes always pass: one on the wire, and one behind it. */
#define ALWAYS 2u

/* The window is what the link carries in two round trips and SLACK, the time
 * that the nodes may take to refill it.
 */
#define SLACK 1500         /* microseconds */
#define LEAST (192u << 10) /* bytes on the wire */

/* Without a small request for so long, nobody would gain.  Microseconds. */
#define LATELY 10000000

/* Small writes alone can keep the window full.  A large one yields to them for
 * only one part in so many of its deadline, or a healthy peer would miss that.
 */
#define PARTS 4

/* With more writes in place in flight, the link or the peer is behind, and not
 * this node.  Each request is compared with all of them.
 */
#define PLACED 64u

uint64_t
tl_window_size (const struct tl_meter *meter)
{
  uint64_t time = 2 * meter->first.tcp.round_trip + SLACK;
  uint64_t wire = meter->rate / 1000 * time / 1000;

  if (!meter->limits)
    return UINT64_MAX;
  return (wire > LEAST ? wire : LEAST) * (100 + meter->gain) / 100;
}

/* Acknowledged writes that wait for the spool take no room. */
static bool
may_pass (const struct tl_nbd_request *request, uint64_t batched)
{
  struct tl_node *node = request->client->node;
  uint64_t since = request->call.inside.began; /* 0: it has not waited */
  const struct tl_conn *conn;
  bool room;

  if (node->nbd.window.passed < ALWAYS)
    return true;
  tl_lock (node);
  conn = tl_conn_session (node);
  room = !conn || node->over ||
         (since && tl_now () >= since + node->config.deadline / PARTS) ||
         tl_core_bytes_in_flight (node->core) + batched <
             tl_window_size (&conn->meter);
  tl_unlock (node);
  return room;
}

/* A flush has no length, and covers only writes that were answered. */
static bool
overlaps (const struct tl_nbd_list *list, const struct tl_call *call)
{
  for (const struct tl_nbd_request *other = list->first; other && call->length;
       other = other->next)
    if (call->offset < other->call.offset + other->call.length &&
        other->call.offset < call->offset + call->length)
      return true;
  return false;
}

bool
tl_window_guards (const struct tl_nbd_request *request)
{
  const struct tl_call *call = &request->call;

  return call->op != TL_OP_READ &&
         overlaps (&request->client->node->nbd.window.placed, call);
}

static bool
is_full (const struct tl_nbd_request *request, uint64_t batched)
{
  const struct tl_window *window = &request->client->node->nbd.window;

  return window->waiting.first ||
         (request->began < window->until && !may_pass (request, batched));
}

bool
tl_window_holds (struct tl_nbd_request *request, bool in_pieces,
                 uint64_t batched)
{
  struct tl_node *node = request->client->node;
  struct tl_window *window = &node->nbd.window;
  bool small = request->call.length <= TL_NBD_PIECE, waits;

  if (small)
    window->until = request->began + LATELY;
  request->bulk = request->type == TL_NBD_CMD_WRITE && !small && !in_pieces;
  if (request->bulk)
    waits = is_full (request, batched);
  else
    waits = overlaps (&window->waiting, &request->call);
  if (!waits && !tl_window_guards (request)) {
    window->passed += request->bulk;
    return false;
  }
  tl_nbd_add (&window->waiting, request);
  tl_lock (node);
  tl_call_enter (node, &request->call);
  tl_unlock (node);
  return true;
}

struct tl_nbd_request *
tl_window_next (struct tl_node *node, uint64_t batched)
{
  struct tl_window *window = &node->nbd.window;
  const struct tl_nbd_request *request = window->waiting.first;

  if (!request || tl_window_guards (request) ||
      (request->bulk && !may_pass (request, batched)))
    return NULL;
  window->passed += request->bulk;
  return tl_nbd_pop (&window->waiting);
}

void
tl_window_ended (const struct tl_nbd_request *request)
{
  request->client->node->nbd.window.passed -= request->bulk;
}

bool
tl_window_is_open (const struct tl_nbd_request *request)
{
  return request->client->node->nbd.window.n_placed < PLACED &&
         !tl_window_guards (request) && !is_full (request, 0);
}

void
tl_window_passed (struct tl_nbd_request *request)
{
  struct tl_window *window = &request->client->node->nbd.window;

  request->bulk = true;
  window->passed++;
  if (request->call.placed) {
    tl_nbd_add (&window->placed, request);
    window->n_placed++;
  }
}

void
tl_window_unguard (struct tl_nbd_request *request)
{
  struct tl_window *window = &request->client->node->nbd.window;
  struct tl_nbd_request **at = &window->placed.first;

  while (*at != request)
    at = &(*at)->next;
  *at = request->next;
  if (!*at)
    window->placed.end = at;
  window->n_placed--;
}
