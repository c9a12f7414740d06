#include "machine/disks/leftover.h"
#include "lib/allocate.h"
#include "query/status.h"

#include "state/state.h"
#include "lib/cleanup.h"

#include <stdio.h>

struct reservation_keys
keys_of_status (struct volume_status status)
{
  struct tl_uuid uuid;

  if (tl_uuid_parse (status.uuid, &uuid) != 0)
    return (struct reservation_keys){0, 0};
  return (struct reservation_keys){tl_takeover_key (&uuid, status.node),
                                   tl_takeover_key (&uuid, status.peer)};
}

bool
leftover_find (struct reservation_keys keys, struct labelled *pool,
               int64_t limit, char line[DISK_PATH_SIZE])
{
  AUTO_FREE enum tl_result *results = allocate (pool->n, sizeof *results);
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);

  for (unsigned i = 0; i < pool->n; i++)
    use[i] = pool->leaves[i].found;
  reservation_hurry (RESERVATION_READ, keys, pool, use, limit, results);
  for (unsigned i = 0; i < pool->n; i++) {
    enum tl_holder holder = pool->leaves[i].keys.holder;

    if (use[i] && (holder == TL_HOLDER_SELF || holder == TL_HOLDER_PEER)) {
      snprintf (line, DISK_PATH_SIZE,
                "%.200s of pool %.100s is still reserved from takeover=on; see "
                "\"Clearing a reservation\" in twinlog-recovery(7)",
                pool->disks[i].whole, pool->name);
      return true;
    }
  }
  return false;
}
