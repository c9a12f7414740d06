/* A pool as the agent learns it from a job, a report or the pools file. */
#include "agent/agent.h"

struct pool_entry
pool_entry_of (const struct agent *a, unsigned p)
{
  const struct pool *pool = &a->pools[p];
  struct pool_entry entry = {.guid = pool->is.guid,
                             .layout = pool->layout,
                             .marked = a->pool_facts[p].memory.marked,
                             .n_spares = pool->n_spares};

  memcpy (entry.name, pool->is.name, sizeof entry.name);
  memcpy (entry.spares, pool->spares, sizeof entry.spares);
  return entry;
}

int
pools_add_entry (struct agent *a, const struct pool_entry *entry)
{
  const char *name = entry->name;
  struct pool *pool;
  int p;

  /* The peer's report is untrusted, and the name becomes an argument of zpool.
   */
  if (!entry->guid || !name[0] || strchr ("-.", name[0]) || strchr (name, '/'))
    return -1;
  p = pools_add (a, entry->guid, name);
  if (p == -1)
    return -1;
  pool = &a->pools[p];
  a->pool_facts[p].memory.marked = entry->marked;
  pool->layout = entry->layout;
  pool->n_spares = entry->n_spares;
  memcpy (pool->spares, entry->spares, sizeof pool->spares);
  return p;
}

void
pools_keep (struct agent *a, const uint64_t *guids, unsigned n)
{
  for (unsigned p = a->facts.n_pools; p-- > 0;)
    if (a->pool_facts[p].place == TL_POOL_AWAY &&
        !tl_has_guid (guids, n, a->pools[p].is.guid))
      pools_remove (a, p);
}
