/* Who is carried out next.  The mirror keeps the order in which it is told of
 * writes, so that a small one waits for every large one before it.  Where
 * several clients want something, the core is given no more at once than keeps
 * the link busy, of each client in turn, and large requests piece by piece.
 * On a full link, window.c also holds back the large writes of a single client.
 *
 * Pieces begin in batches, and for one time slice in each iteration of the
 * loop, so that no amount of work keeps it from its other sockets and timers.
 */
#include "node/nbd/client.h"
#include "node/nbd/window.h"

#include <errno.h>

#define LATELY 10000   /* microseconds */
#define REQUESTS 1024u /* under way */

/* A client may always have so much under way: what others have there may wait,
 * for a partner that is gone.  Where clients compete, it has no more.
 */
#define ALWAYS 16u       /* requests */
#define TURN (64u << 10) /* bytes */

#define SLICE 1000       /* microseconds */
#define BATCH (1u << 20) /* bytes, with OVERHEAD for each piece */
#define OVERHEAD 1024u

/* A zero is short on the link and long at the peer, where every write queues
 * behind it.  A client's next one waits while so many bytes are being zeroed.
 */
#define ZEROING (1u << 20)

/* Reads that wait, for the peer or the spool, are all copied in the step that
 * ends the wait.  A client's next one waits while they have so many bytes.
 */
#define READING (8u << 20)

struct batch {
  struct tl_nbd_list pieces;
  uint64_t cost; /* bytes */
  bool shared;   /* several clients compete */
};

void
tl_nbd_ended (struct tl_node *node, struct tl_call *call)
{
  struct tl_nbd *nbd = &node->nbd;

  call->next = NULL;
  *nbd->ended_tail = call;
  nbd->ended_tail = &call->next;
  if (!pthread_equal (pthread_self (), node->thread))
    tl_poke (node);
}

/* ---- Begin ---- */

/* Does a client ask for little at a time, while another one is busy, or was
 * just now?
 */
static bool
is_shared (const struct tl_nbd *nbd, uint64_t now)
{
  const struct tl_nbd_client *client = nbd->clients;
  unsigned busy = 0;
  bool little = false;

  for (unsigned n = nbd->n_clients; n; n--, client = client->next) {
    busy += client->ready.first || client->under_way ||
            now < client->asked + LATELY;
    little = little || now < client->asked_little + LATELY;
  }
  return little && busy > 1;
}

/* What REQUEST takes of its client's turn: a large one, of which one piece is
 * under way at a time, all of it.
 */
static uint32_t
weight (const struct tl_nbd_request *request)
{
  return request->length < TL_NBD_PIECE ? request->length : TURN;
}

/* Add the next piece of REQUEST to BATCH. */
static void
add_piece (struct batch *batch, struct tl_nbd_request *request)
{
  struct tl_call *call = &request->call;

  call->most = batch->shared && !call->snapshot ? TL_NBD_PIECE : 0;
  tl_call_cut (call);
  batch->cost += OVERHEAD + (call->snapshot ? TL_BLOCK : call->request.length);
  tl_nbd_add (&batch->pieces, request);
}

/* Bytes of a read that the core may have at a time: those of one piece. */
static uint32_t
reading (const struct tl_nbd_request *request)
{
  if (request->type != TL_NBD_CMD_READ)
    return 0;
  return request->length < TL_PAYLOAD_MAX ? request->length : TL_PAYLOAD_MAX;
}

static bool
may_start (const struct tl_nbd_client *client, const struct batch *batch)
{
  return (client->under_way < ALWAYS && client->weight < TURN) ||
         (!batch->shared && client->node->nbd.under_way < REQUESTS);
}

void
tl_nbd_count (struct tl_nbd_request *request)
{
  struct tl_nbd_client *client = request->client;

  client->node->nbd.under_way++;
  client->under_way++;
  client->weight += weight (request);
  client->zeroing += request->zeroing;
  client->reading += reading (request);
}

static void
start (struct batch *batch, struct tl_nbd_request *request)
{
  tl_nbd_count (request);
  if (!tl_window_holds (request, batch->shared, batch->cost))
    add_piece (batch, request);
}

/* Take one client's turn.  Each of its queues gets a share, so that its own
 * writes do not wait for its long zeroes either.  False: it has nothing that
 * may begin.
 */
static bool
take_turn (struct tl_nbd_client *client, struct batch *batch)
{
  uint64_t before = batch->cost, until = before + TURN;

  if (client->parked)
    return false;
  while (client->zeroes.first && batch->cost < until &&
         client->zeroing < ZEROING && may_start (client, batch))
    start (batch, tl_nbd_pop (&client->zeroes));
  until = batch->cost + TURN;
  while (client->ready.first && batch->cost < until &&
         may_start (client, batch) &&
         (client->reading < READING || !reading (client->ready.first))) {
    struct tl_nbd_request *request = tl_nbd_pop (&client->ready);

    if (request->zeroing &&
        (client->zeroing >= ZEROING || client->zeroes.first))
      tl_nbd_add (&client->zeroes, request);
    else
      start (batch, request);
  }
  until = batch->cost + TURN;
  while (client->resumed.first && batch->cost < until &&
         !tl_window_guards (client->resumed.first))
    add_piece (batch, tl_nbd_pop (&client->resumed));
  return batch->cost > before;
}

/* Tell the core of BATCH, in one critical section. */
static void
begin (struct tl_node *node, struct batch *batch)
{
  struct tl_nbd_request *request;
  struct tl_copy copy;

  if (batch->cost >= BATCH)
    tl_give_way (node);
  tl_lock (node);
  while ((request = tl_nbd_pop (&batch->pieces))) {
    if (tl_call_begin (node, &request->call, TL_CALL_LOOPS))
      tl_nbd_ended (node, &request->call);
    tl_store_take (node->store, &copy);
    if (!copy.length)
      continue;
    /* The peer has its bytes while they are copied here. */
    tl_pump (node, &copy);
    if (copy.length) {
      tl_unlock (node);
      tl_store_copy (node->store, &copy);
      tl_lock (node);
    }
  }
  tl_send_and_unlock (node);
}

static bool
is_anything_due (const struct tl_nbd *nbd)
{
  const struct tl_nbd_client *client = nbd->clients;

  for (unsigned n = nbd->n_clients; n; n--, client = client->next)
    if (client->ready.first || client->zeroes.first || client->resumed.first)
      return true;
  return nbd->window.waiting.first != NULL;
}

/* These are not cut again, or a write that overlaps would pass their rest. */
static void
drain_window (struct tl_node *node, struct batch *batch)
{
  struct tl_nbd_request *request;

  batch->shared = false;
  while (!node->nbd.postponed &&
         (request = tl_window_next (node, batch->cost))) {
    add_piece (batch, request);
    node->nbd.postponed = batch->cost >= BATCH;
  }
}

void
tl_nbd_schedule (struct tl_node *node)
{
  struct tl_nbd *nbd = &node->nbd;
  struct batch batch = {.pieces.end = &batch.pieces.first};
  unsigned idle = 0;
  uint64_t now;

  tl_nbd_send_placed (node);
  nbd->postponed = false;
  if (!is_anything_due (nbd))
    return;
  now = tl_now ();
  if (!nbd->slice_end)
    nbd->slice_end = now + SLICE;
  nbd->postponed = now >= nbd->slice_end;
  drain_window (node, &batch);
  batch.shared = is_shared (nbd, now);
  while (idle < nbd->n_clients && !nbd->postponed) {
    struct tl_nbd_client *client = nbd->clients;

    nbd->clients = client->next;
    idle = take_turn (client, &batch) ? 0 : idle + 1;
    nbd->postponed = batch.cost >= BATCH;
  }
  drain_window (node, &batch); /* of writes that have entered it to be cut */
  if (batch.pieces.first)
    begin (node, &batch);
}

/* ---- End ---- */

/* A piece of REQUEST has ended.  Is there another? */
static bool
goes_on (struct tl_nbd_request *request)
{
  request->error = tl_call_result (&request->call);
  if (request->type == TL_NBD_CMD_BLOCK_STATUS)
    return tl_nbd_extents_go_on (request);
  return !request->error && !request->call.last;
}

static void
end (struct tl_nbd_request *request)
{
  struct tl_nbd *nbd = &request->client->node->nbd;

  nbd->under_way--;
  request->client->under_way--;
  request->client->weight -= weight (request);
  request->client->zeroing -= request->zeroing;
  request->client->reading -= reading (request);
  if ((request = tl_window_ended (request)))
    tl_nbd_answer (request);
}

/* T11: keep a refused REQUEST unanswered.  The connection stays open, since its
 * end would be an error to plain nbd-client.
 */
static bool
withhold (struct tl_nbd_request *request)
{
  struct tl_node *node = request->client->node;

  if (request->error != ESHUTDOWN || request->client->phase != TL_NBD_SERVED ||
      request->client->deaf || !tl_node_withholds (node))
    return false;
  request->next = node->nbd.withheld;
  node->nbd.withheld = request;
  return true;
}

/* End the withheld requests of clients that have left, and submit the others
 * again once the rule allows it.  A write in place has no payload left; the
 * core admitted it before the role was lost, and would refuse it for its epoch.
 */
static void
release (struct tl_node *node)
{
  struct tl_nbd_request **at = &node->nbd.withheld, *request;
  bool withholds = tl_node_withholds (node);

  while ((request = *at)) {
    struct tl_nbd_client *client = request->client;

    if (client->phase != TL_NBD_SERVED || client->deaf ||
        (!withholds && request->call.placed)) {
      *at = request->next;
      end (request);
    } else if (!withholds) {
      *at = request->next;
      request->call.request.length = 0; /* the same piece is cut again */
      tl_nbd_add (&client->resumed, request);
    } else
      at = &request->next;
  }
}

bool
tl_nbd_finish (struct tl_node *node)
{
  struct tl_nbd *nbd = &node->nbd;
  struct tl_call *call, *next;

  if (!nbd->under_way)
    return false;
  if (nbd->withheld)
    release (node);
  tl_lock (node);
  call = nbd->ended;
  nbd->ended = NULL;
  nbd->ended_tail = &nbd->ended;
  tl_unlock (node);
  if (!call)
    return false;
  tl_nbd_end_wait (nbd);
  for (; call; call = next) {
    struct tl_nbd_request *request = (struct tl_nbd_request *)call;

    next = call->next;
    if (call->placed)
      tl_window_unguard (request);
    if (goes_on (request))
      tl_nbd_add (&request->client->resumed, request);
    else if (!withhold (request))
      end (request);
  }
  return true;
}
