/* A pool that someone has imported on the standby: rule T14 of
 * twinlog-agent(7).
 */
#include "rules.h"

static bool
is_on_both (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  return pool->place != TL_POOL_AWAY && pool->identified &&
         tl_takeover_peer_has (t, pool) == TL_YES;
}

/* A pool that has left the volume may be on either machine. */
static bool
uses_log (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  for (unsigned i = 0; i < t->host.imports.n; i++)
    if (t->host.imports.pools[i].guid == pool->guid)
      return t->host.imports.pools[i].uses_log;
  return false;
}

bool
takeover_intrudes (const struct tl_takeover *t)
{
  bool any = false;

  for (unsigned p = 0; p < t->n_pools; p++)
    any = any || is_on_both (t, &t->pools[p]);
  return any && t->node.role != TL_PRIMARY && peer_serves (&t->node);
}

struct tl_decision
takeover_second_import (const struct tl_takeover *t, struct tl_decision idle)
{
  for (unsigned p = 0; p < t->n_pools && !t->host.busy; p++) {
    const struct tl_pool_facts *pool = &t->pools[p];

    if (is_on_both (t, pool))
      return decide (TL_STEP_WAIT, TL_BECAUSE_POOL_ON_BOTH);
    if (peer_serves (&t->node) && pool->place == TL_POOL_HERE &&
        uses_log (t, pool))
      return decide (TL_STEP_WAIT, TL_BECAUSE_POOL_ON_STANDBY);
  }
  return idle;
}
