/* F4: the file VOLUME.GUID.txg of twinlog-internals(7), which has a pool's
 * IMPORTED_TXG.  Its writer holds the volume's lock.
 */
#include "agent/watcher.h"

#include "lib/cleanup.h"
#include "rules/readiness.h"

#include <inttypes.h>
#include <stdlib.h>

uint64_t
pool_load_txg (const struct agent *a, unsigned p)
{
  AUTO_FREE char *text = machine_load (RECORD_TXG, a->pools[p].is.guid);
  char *end;
  uint64_t txg = strtoull (text ?: "", &end, 10);

  return *end && *end != '\n' ? 0 : txg;
}

bool
pool_store_txg (const struct agent *a, unsigned p, uint64_t txg)
{
  char text[32];

  snprintf (text, sizeof text, "%" PRIu64, txg);
  if (machine_store (RECORD_TXG, a->pools[p].is.guid, text))
    return true;
  tl_log (TL_WARNING, "cannot write %s: %m",
          machine_record_name (RECORD_TXG, a->pools[p].is.guid));
  return machine_store (RECORD_TXG, a->pools[p].is.guid, NULL);
}

/* An import from the disks of a whole fence leaves no usable export behind, so
 * it does not depend on the system disk.
 */
bool
pool_record_import (struct agent *a, unsigned p)
{
  const struct tl_pool_facts *pool = &a->pool_facts[p];

  if (a->facts.fence == TL_FENCE_OFF || pool->label != TL_LABEL_EXPORTED ||
      pool->layout.txg <= pool->memory.imported_txg ||
      pool_store_txg (a, p, pool->layout.txg) ||
      !tl_readiness_of_disks (a->facts.fence, pool)
           .has[TL_FINDING_TOO_FEW_DISKS])
    return true;
  lack (a->missing, "pool %s is not imported: make %s writable",
        a->pools[p].is.name,
        machine_record_name (RECORD_TXG, a->pools[p].is.guid));
  return false;
}

void
look_at_txgs (struct watcher *w)
{
  struct agent *a = w->a;

  for (unsigned p = 0; p < a->facts.n_pools && w->now >= w->txg_at; p++) {
    uint64_t txg = tl_takeover_imported_txg (&a->facts, &a->pool_facts[p]);
    int lock = txg > a->pool_facts[p].memory.imported_txg
                   ? machine_lock (VOLUME_LOCK, 0)
                   : -1;

    if (lock == -1)
      continue;
    if (txg > pool_load_txg (a, p))
      pool_store_txg (a, p, txg);
    machine_unlock (lock);
    if (txg > pool_load_txg (a, p))
      w->txg_at = w->now + PATIENCE;
  }
}
