/* All pools that this machine has imported, whatever their log is. */
#include "agent/watcher.h"

/* A pool of the volume may have been imported under another name.  One that is
 * suspended cannot have given up its log meanwhile. */
static struct tl_import
identify (struct agent *a, const char *name)
{
  uint64_t guid;

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if ((a->pools[p].listed ||
         (a->pool_facts[p].suspended && a->pool_facts[p].identified)) &&
        strcmp (a->pools[p].is.name, name) == 0)
      return (struct tl_import){a->pools[p].is.guid, true};
  guid = pool_guid (name);
  if (pools_find (a, guid) != -1)
    pools_add (a, guid, name);
  return (struct tl_import){guid, false};
}

void
imports_of_listing (struct agent *a, const struct listing *listing,
                    struct tl_imports *imports)
{
  *imports = (struct tl_imports){.complete = listing->n_pools <= TL_POOLS_MAX};
  for (unsigned i = 0; i < listing->n_pools; i++) {
    struct tl_import pool = identify (a, listing->pools[i]);

    if (i < TL_POOLS_MAX)
      imports->pools[imports->n++] = pool;
  }
}
