/* Which writes begin to travel early, with an ahead frame
 * (node/mirror/ahead.h). That costs each node a system call, so it pays only
 * where a write waits for the wire: if it is large and alone, and the link is
 * slow.
 */
#include "node/nbd/client.h"

#define LARGE (12u << 10)

/* This part of a write keeps the link busy until the rest is ready. */
#define PARTS 6

/* The link is slow if so many writes in a row spent longer on it than they
 * would with this round trip and rate.
 */
#define IN_A_ROW 4
#define ROUND_TRIP 50 /* microseconds */
#define RATE 200      /* bytes a microsecond */

uint32_t
tl_nbd_early_plan (struct tl_nbd_request *request)
{
  const struct tl_nbd_client *client = request->client;
  uint32_t part = request->length / PARTS / 512 * 512;

  request->lone = request->length >= LARGE && !request->error &&
                  request->type == TL_NBD_CMD_WRITE && client->requests == 1 &&
                  !client->node->nbd.under_way;
  if (!request->lone || client->slow_writes < IN_A_ROW)
    return 0;
  return part < TL_SMALL_MAX ? part : TL_SMALL_MAX;
}

void
tl_nbd_early_send (struct tl_nbd_request *request, uint32_t arrived)
{
  if (!request->early || arrived < request->early)
    return;
  tl_ahead_send (request->client->node, &request->call, request->early);
  request->early = 0;
}

void
tl_nbd_early_learn (const struct tl_nbd_request *request)
{
  const struct tl_request *piece = &request->call.request;
  struct tl_nbd_client *client = request->client;

  if (!request->lone)
    return;
  if (piece->landed <=
      piece->sent + piece->took + ROUND_TRIP + request->call.unpadded / RATE)
    client->slow_writes = 0;
  else if (client->slow_writes < IN_A_ROW)
    client->slow_writes++;
}
