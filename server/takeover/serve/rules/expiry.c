#include "expiry.h"

/* In leases. */
#define SILENCE 9
#define GAP 2 /* one between renewals, and one between observations */

static bool
serves (const struct tl_nfs_server *server)
{
  return server->lease > 0 && server->grace_ended && server->has_address;
}

void
tl_expiry_note (struct tl_expiry *expiry, const struct tl_nfs_server *server,
                const struct tl_nfs_client *clients, size_t n)
{
  int64_t newest = expiry->last;

  if (!serves (server)) {
    *expiry = (struct tl_expiry){0};
    return;
  }
  for (size_t i = 0; i < n; i++)
    if (clients[i].lease == TL_LEASE_CONFIRMED && clients[i].remote &&
        clients[i].renewed > newest)
      newest = clients[i].renewed;
  /* The server may have been cut off, or have stood still. */
  if (expiry->last == 0 || newest - expiry->last > GAP * server->lease)
    expiry->first = server->now;
  expiry->last = newest;
}

bool
tl_expiry_is_spared (const struct tl_nfs_client *client)
{
  return client->lease == TL_LEASE_COURTESY && client->holds != TL_NO;
}

bool
tl_expiry_is_due (const struct tl_expiry *expiry,
                  const struct tl_nfs_server *server,
                  const struct tl_nfs_client *client)
{
  int64_t since =
      client->renewed > expiry->first ? client->renewed : expiry->first;

  if (tl_expiry_is_spared (client))
    return false;
  /* With the records in RAM, the next server would still wait for it. */
  if (!serves (server) || !server->records_on_pool)
    return false;
  if (server->now - expiry->last > GAP * server->lease)
    return false;
  return client->lease == TL_LEASE_COURTESY &&
         expiry->last - since >= SILENCE * server->lease;
}
