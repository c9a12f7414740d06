/* Writes in place.  When the primary is behind its client, it reads a large
 * write straight into the store, and sends it from there by reference.  That
 * saves two of three copies.  A lone write keeps the ordinary path, where its
 * copy into the store overlaps the round trip.
 *
 * The rules, I1 to I5, are under "Writes in place" in twinlog-code(7).  This
 * file has the conditions of I1.
 */
#include "node/nbd/client.h"
#include "node/nbd/window.h"

/* Fewer bytes are cheaper to copy than to send by reference. */
#define LEAST (32u << 10)

/* Writes that have arrived together leave together: they fill their segments,
 * and share an acknowledgement.  The first write does not wait while the link
 * is idle.
 */
#define GROUP 4u
#define GROUPED (128u << 10) /* bytes of such a write, at most */

bool
tl_nbd_suits_place (const struct tl_nbd_request *request)
{
  return request->type == TL_NBD_CMD_WRITE && !request->error &&
         !request->lone && request->length >= LEAST &&
         request->length <= TL_PAYLOAD_MAX &&
         (request->offset | request->length) % TL_BLOCK == 0;
}

/* The balance of the payoff is the sender's while it sends. */
static bool
may_compress (const struct tl_conn *conn, uint32_t length)
{
  return conn && conn->compresses &&
         (conn->sending ||
          tl_payoff_likely (&conn->payoff, &conn->meter, length));
}

/* The window does not guard against nbdkit's clients.  A new client waits for
 * the requests that were inside when it came, so none may follow those.
 */
static bool
node_allows (const struct tl_node *node, uint32_t length)
{
  return node->clients == 1 && !node->admitting &&
         tl_store_may_place (node->store) &&
         !may_compress (tl_conn_session (node), length);
}

bool
tl_nbd_place (struct tl_nbd_request *request, tl_fetch *fetch)
{
  const struct tl_nbd_client *client = request->client;
  struct tl_node *node = client->node;
  struct tl_call *call = &request->call;

  if (client->ready.first || client->zeroes.first || client->resumed.first ||
      client->parked || !tl_window_is_open (request))
    return false;
  tl_lock (node);
  if (!node_allows (node, request->length)) {
    tl_unlock (node);
    return false;
  }
  tl_nbd_count (request);
  call->fetch = fetch;
  tl_call_cut (call);
  if (tl_call_begin (node, call, TL_CALL_LOOPS))
    tl_nbd_ended (node, call);
  call->fetch = NULL;
  /* It was refused, and may be submitted again (T11). */
  if (!call->placed)
    call->incomplete = !fetch (call, request->data);
  tl_window_passed (request);
  tl_unlock (node);
  if (++node->nbd.unsent == GROUP || request->length > GROUPED ||
      node->nbd.under_way == 1)
    tl_nbd_send_placed (node);
  return true;
}

void
tl_nbd_send_placed (struct tl_node *node)
{
  if (!node->nbd.unsent)
    return;
  node->nbd.unsent = 0;
  tl_lock (node);
  tl_send_and_unlock (node);
}
