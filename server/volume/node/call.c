/* How a request is carried out: cut into pieces, each of which the core is told
 * and ends.  Who waits for that, and how, is up to the caller: a worker of
 * nbdkit in request.c, the loop in server/volume/node/nbd.
 */
#include "node/shared.h"

#include <errno.h>
#include <string.h>

/* A zero holds the lock, on both nodes, while memory is zeroed, allocated or
 * released.  A piece of these sizes takes a millisecond or two.
 */
#define KEEP_MAX (1u << 20)
#define PUNCH_MAX (4u << 20)

/* ---- Who is inside ---- */

static void
add_inside (struct tl_node *node, struct tl_inside *inside,
            struct tl_inside *after)
{
  struct tl_inside **link = after ? &after->next : &node->inside_first;

  inside->prev = after;
  inside->next = *link;
  if (*link)
    (*link)->prev = inside;
  else
    node->inside_last = inside;
  *link = inside;
  inside->linked = true;
}

void
tl_call_enter (struct tl_node *node, struct tl_call *call)
{
  struct tl_inside *inside = &call->inside;

  inside->number = ++node->entered;
  if (!inside->began)
    inside->began = tl_now ();
  add_inside (node, inside, node->inside_last);
}

static void
remove_inside (struct tl_node *node, struct tl_inside *inside)
{
  if (!inside->linked)
    return;
  if (inside->prev)
    inside->prev->next = inside->next;
  else
    node->inside_first = inside->next;
  if (inside->next)
    inside->next->prev = inside->prev;
  else
    node->inside_last = inside->prev;
  inside->linked = false;
  if (node->admitting) {
    pthread_cond_broadcast (&node->changed);
    tl_poke (node);
  }
}

/* ---- The end of a piece ---- */

void
tl_call_settle (struct tl_node *node, struct tl_call *call)
{
  if (!call->ended || call->entry.conn)
    return;
  if (call->waits) {
    call->waits = false;
    node->waiting--;
  }
  /* Here rather than by the worker: that saves it another turn of the lock.
   * Extents are told between the pieces, which may take its time.
   */
  if (call->last || call->request.error || call->snapshot)
    remove_inside (node, &call->inside);
  switch (atomic_exchange_explicit (&call->state, TL_CALL_ENDED,
                                    memory_order_acq_rel)) {
  case TL_CALL_SLEEPS:
    tl_wake_later (node, &call->state);
    break;
  case TL_CALL_LOOPS:
    tl_nbd_ended (node, call);
    break;
  default:
    break;
  }
}

void
tl_call_end (struct tl_node *node, struct tl_request *request)
{
  struct tl_call *call = (struct tl_call *)request;

  call->ended = true;
  /* Its range may be overwritten from now on.  A node that stops or loses its
   * role still has to say so to the peer; it takes no write until it admits a
   * new client.
   */
  if (call->lent && request->error != ESHUTDOWN)
    tl_conn_recall (node);
  if (call->entry.conn && !call->entry.flying)
    tl_queue_detach (node, call); /* settles it */
  else
    tl_call_settle (node, call);
}

/* ---- Piece by piece ---- */

/* The length of the next piece, at most MOST.  Each piece costs a round trip,
 * so a request that fits is not split.  Others are split between blocks, and
 * zeroes at multiples of MOST, so that they free whole huge pages.
 */
static uint32_t
piece (const struct tl_call *call, uint32_t most)
{
  uint32_t alignment = call->op == TL_OP_ZERO ? most : TL_BLOCK;

  if (call->length <= most)
    return call->length;
  return most - (uint32_t)(call->offset % alignment);
}

void
tl_call_split (struct tl_node *node, struct tl_call *call,
               struct tl_call *front, uint32_t most)
{
  memcpy (front, call, sizeof *front);
  front->length = piece (call, most);
  front->front = true;
  add_inside (node, &front->inside, &call->inside);
  call->offset += front->length;
  call->payload += front->length;
  call->length -= front->length;
}

/* LENGTH, less the zeroes at the end of BYTES, in steps of a cache line.  ZFS
 * fills each log block up to 4 KiB with them.  Some bytes always stay.
 */
static uint32_t
without_padding (const unsigned char *bytes, uint32_t length)
{
  static const unsigned char zeroes[1024];

  for (uint32_t step = sizeof zeroes; step >= 64; step /= 4)
    while (length > step && memcmp (bytes + length - step, zeroes, step) == 0)
      length -= step;
  return length;
}

static void
sum (struct tl_call *call)
{
  call->unpadded = without_padding (call->payload, call->request.length);
  call->request.checksum = tl_payload_checksum (call->payload, call->unpadded);
}

void
tl_call_cut (struct tl_call *call)
{
  uint32_t most = call->op != TL_OP_ZERO
                      ? (call->most ? call->most : TL_PAYLOAD_MAX)
                  : call->keep ? KEEP_MAX
                               : PUNCH_MAX;
  uint32_t before = call->request.length;

  call->offset += before;
  call->length -= before;
  if (call->bytes)
    call->bytes += before;
  if (call->payload)
    call->payload += before;

  memset (&call->request, 0, sizeof call->request);
  call->request.op = call->op;
  call->request.offset = call->offset;
  call->request.length = piece (call, most);
  call->request.keep = call->keep;
  call->request.epoch = call->client->epoch;
  if (call->op == TL_OP_WRITE && !call->fetch)
    sum (call);
  call->last = call->request.length == call->length;
  call->request.part = !call->last || call->front;
  call->request.front = call->front;
}

int
tl_call_begin (struct tl_node *node, struct tl_call *call, uint32_t state)
{
  struct tl_event event = {.type = TL_EV_REQUEST};
  struct tl_request *request = &call->request;
  int error = 0;

  atomic_init (&call->state, state);
  call->ended = false;
  call->waits = true;
  call->entry.conn = NULL;
  if (!node->started || node->over)
    error = ESHUTDOWN;
  else if (call->client->plain.refused)
    error = EIO;
  else if (request->op == TL_OP_WRITE || request->keep)
    error = tl_store_reserve (node->store, request->offset, request->length);
  if (error) {
    call->waits = false;
    request->error = error;
    remove_inside (node, &call->inside);
    return error;
  }
  /* The deadline counts from the first piece.  A zero of 4 GiB takes seconds on
   * a healthy pair, so each of its pieces has a deadline of its own.
   */
  request->began = call->op == TL_OP_ZERO ? 0 : call->inside.began;
  call->inside.own_zero = state == TL_CALL_LOOPS && call->op == TL_OP_ZERO;
  if (!call->inside.linked)
    tl_call_enter (node, call);
  node->waiting++;
  event.request = request;
  tl_step (node, &event);
  return 0;
}

/* Whatever a failed fetch leaves in the store is summed and sent, so that the
 * copies stay equal.
 */
void
tl_call_store (struct tl_node *node, struct tl_call *call)
{
  const struct tl_request *piece = &call->request;
  unsigned char *to;

  if (!call->fetch) {
    tl_store_write_later (node->store, piece->offset, piece->length,
                          call->payload, call->unpadded);
    return;
  }
  to = tl_store_place (node->store, piece->offset, piece->length);
  call->incomplete = !call->fetch (call, to);
  call->payload = to;
  call->placed = true;
  node->writes_in_place++;
  sum (call);
}

int
tl_call_result (const struct tl_call *call)
{
  if (call->incomplete)
    return EIO;
  switch (call->request.error) {
  case 0:
  case ENOSPC:
  case ESHUTDOWN:
    return call->request.error;
  default:
    return EIO;
  }
}

void
tl_snapshot_take (struct tl_node *node, struct tl_call *call)
{
  const struct tl_map *map = tl_store_allocated (node->store);
  struct tl_snapshot *snapshot = call->snapshot;
  uint64_t offset = call->request.offset;
  uint64_t end = offset + call->request.length;

  for (snapshot->n = 0; offset < end; snapshot->n++) {
    struct tl_extent *extent = &snapshot->extents[snapshot->n];
    uint64_t block = tl_block_first (offset);
    uint64_t run =
        tl_map_run (map, block, tl_block_count (offset, end - offset));
    uint64_t next = (block + run) * TL_BLOCK;

    extent->offset = offset;
    extent->length = (next < end ? next : end) - offset;
    extent->allocated = tl_map_test (map, block);
    offset += extent->length;
  }
}
