/* F4: the file VOLUME.GUID.txg of twinlog(1), which has a pool's
 * IMPORTED_TXG.  Its writer holds the volume's lock.
 */
#include "agent/watcher.h"

#include "core/takeover/readiness.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

static const char *
path_of (const struct machine *m, unsigned p)
{
  return host_path ("/var/lib/twinlog/%s.%" PRIu64 ".txg", m->options.volume,
                    m->pools[p].is.guid);
}

uint64_t
pool_load_txg (const struct machine *m, unsigned p)
{
  char text[32], *end;
  uint64_t txg;

  host_line (path_of (m, p), text, sizeof text);
  txg = strtoull (text, &end, 10);
  return *end ? 0 : txg;
}

bool
pool_store_txg (const struct machine *m, unsigned p, uint64_t txg)
{
  char text[32];

  snprintf (text, sizeof text, "%" PRIu64, txg);
  if (host_replace (path_of (m, p), text))
    return true;
  inform ("cannot write %s: %m", path_of (m, p));
  return host_remove (path_of (m, p));
}

/* An import from the disks of a whole fence leaves no usable export behind, so
 * it does not depend on the system disk.
 */
bool
pool_record_import (struct machine *m, unsigned p)
{
  const struct tl_pool_facts *pool = &m->pool_facts[p];

  if (m->facts.fence == TL_FENCE_OFF || pool->label != TL_LABEL_EXPORTED ||
      pool->layout.txg <= pool->imported_txg ||
      pool_store_txg (m, p, pool->layout.txg) ||
      !tl_readiness_of_disks (m->facts.fence, pool)
           .has[TL_FINDING_TOO_FEW_DISKS])
    return true;
  lack (m, "pool %s is not imported: make %s writable", m->pools[p].is.name,
        path_of (m, p));
  return false;
}

void
look_at_txgs (struct watcher *w)
{
  struct machine *m = w->m;

  for (unsigned p = 0; p < m->facts.n_pools && w->now >= w->txg_at; p++) {
    uint64_t txg = tl_takeover_imported_txg (&m->facts, &m->pool_facts[p]);
    int lock = txg > m->pool_facts[p].imported_txg
                   ? host_lock (m->options.volume, "lock", 0)
                   : -1;

    if (lock == -1)
      continue;
    if (txg > pool_load_txg (m, p))
      pool_store_txg (m, p, txg);
    close (lock);
    if (txg > pool_load_txg (m, p))
      w->txg_at = w->now + PATIENCE;
  }
}
