/* Large writes wait here, before the core numbers them, while the link is full.
 * The link keeps the order of the numbers, so a small write then waits behind
 * one window of bytes instead of behind all that the clients have sent.
 *
 * Where the window is smaller than a write (mirror/fit.c), the oldest write
 * passes in pieces of whole blocks (G7).  Its rest stays first in the list, so
 * that whatever overlaps it keeps its order.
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

#include <sys/param.h>

/* So many writes or pieces always pass: one on the wire, and one behind it. */
#define ALWAYS 2u

/* Without a small request for so long, only a resync would gain.  Microseconds.
 */
#define LATELY 10000000

/* Small writes alone can keep the window full.  A large one yields to them for
 * only one part in so many of its deadline, or a healthy peer would miss that.
 */
#define PARTS 4

/* With more writes in place in flight, the link or the peer is behind, and not
 * this node.  Each request is compared with all of them.
 */
#define PLACED 64u

/* How many bytes of REQUEST, a large write, may pass now.  Acknowledged writes
 * that wait for the spool take no room.  Lock held.
 */
static uint32_t
allowance (const struct tl_nbd_request *request, uint64_t batched)
{
  struct tl_node *node = request->client->node;
  struct tl_conn *conn = tl_conn_session (node);
  uint64_t since = request->call.inside.began; /* 0: it has not waited */
  uint32_t length = request->call.length;
  uint64_t piece, pieces;

  if (!conn || node->over || !tl_core_mirrors (node->core) ||
      (request->began >= node->nbd.window.until &&
       !tl_core_resyncs (node->core)) ||
      (since && tl_now () >= since + node->config.deadline / PARTS))
    return length;
  piece = tl_meter_piece (&conn->meter);
  conn->meter.fitted |= piece != 0;
  if (node->nbd.window.passed >= ALWAYS &&
      tl_core_bytes_in_flight (node->core) + batched + piece / 2 >=
          tl_meter_window (&conn->meter))
    return 0;
  /* Equal pieces, since a short one costs as much as a long one. */
  pieces = piece ? (length + piece / 2) / piece : 0;
  return pieces < 2 ? length : (uint32_t)roundup (length / pieces, TL_BLOCK);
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
  struct tl_node *node = request->client->node;
  bool full = node->nbd.window.waiting.first;

  if (!full) {
    tl_lock (node);
    full = allowance (request, batched) < request->call.length;
    tl_unlock (node);
  }
  return full;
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

/* The first LENGTH bytes of REQUEST.  NULL: memory is short.  Lock held. */
static struct tl_nbd_request *
cut (struct tl_nbd_request *request, uint32_t length)
{
  struct tl_node *node = request->client->node;
  struct tl_nbd_request *piece = tl_nbd_take (request->client, 0);

  if (!piece)
    return NULL;
  piece->type = TL_NBD_CMD_WRITE;
  piece->zeroing = 0;
  piece->bulk = true;
  piece->whole = request;
  request->pieces++;
  if (request->call.length == request->length)
    node->writes_in_pieces++;
  tl_call_split (node, &request->call, &piece->call, length);
  tl_nbd_count (piece);
  return piece;
}

struct tl_nbd_request *
tl_window_next (struct tl_node *node, uint64_t batched)
{
  struct tl_window *window = &node->nbd.window;
  struct tl_nbd_request *request = window->waiting.first, *piece = NULL;
  uint32_t length;

  if (!request || tl_window_guards (request))
    return NULL;
  if (!request->bulk)
    return tl_nbd_pop (&window->waiting);
  tl_lock (node);
  length = allowance (request, batched);
  if (length && length < request->call.length)
    piece = cut (request, length);
  tl_unlock (node);
  if (!length)
    return NULL;
  window->passed++;
  return piece ? piece : tl_nbd_pop (&window->waiting);
}

/* Pieces may end in any order, and each may fail by itself. */
struct tl_nbd_request *
tl_window_ended (struct tl_nbd_request *request)
{
  struct tl_nbd_request *whole = request->whole ? request->whole : request;

  request->client->node->nbd.window.passed -= request->bulk;
  if (!whole->piece_error)
    whole->piece_error = request->error;
  if (request != whole)
    tl_nbd_give (request);
  if (whole->pieces--)
    return NULL;
  whole->error = whole->piece_error;
  return whole;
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
