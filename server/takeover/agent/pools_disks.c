/* The disks of each pool, from a scan. */
#include "agent/agent.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

void
pool_add_disk (struct agent *a, unsigned p, const struct disk *disk,
               const struct tl_leaf *leaf)
{
  struct labelled *is = &a->pools[p].is;
  unsigned n = is->n;

  *APPEND (is->disks, n) = *disk;
  *APPEND (is->leaves, is->n) = *leaf;
  a->pool_facts[p].leaves = is->leaves;
  a->pool_facts[p].n_leaves = is->n;
}

/* By its GUID; else by its name, if only one pool has that. */
static const struct labelled *
find (const struct scan *scan, const struct labelled *wanted)
{
  const struct labelled *found = NULL;

  for (const struct labelled *l = scan->pools; l < scan->pools + scan->n; l++)
    if (l->guid && (wanted->guid ? l->guid == wanted->guid
                                 : strcmp (l->name, wanted->name) == 0)) {
      if (found)
        return NULL;
      found = l;
    }
  return found;
}

bool
pool_take_disks (struct agent *a, unsigned p, const struct scan *scan)
{
  struct pool *pool = &a->pools[p];
  const struct labelled *found = find (scan, &pool->is);
  struct tl_layout *layout = &a->pool_facts[p].layout;
  bool complete = found != NULL;

  *layout = (struct tl_layout){.entries = layout->entries};
  a->pool_facts[p].n_leaves = pool->is.n = 0;
  /* The log's label counts if this machine sees no disk with a newer one. */
  a->pool_facts[p].label =
      found && found->txg >= pool->is.txg ? found->label : pool->is.log_label;
  layout->destroyed =
      tl_has_guid (scan->destroyed, scan->n_destroyed, pool->is.guid);
  if (!found) {
    layout->destroyed |= pool_is_given_up (a, p);
    return false;
  }
  if (isdigit ((unsigned char)pool->is.name[0]) ||
      (a->pool_facts[p].memory.marked &&
       a->pool_facts[p].place == TL_POOL_AWAY))
    memcpy (pool->is.name, found->name, sizeof found->name);
  a->pool_facts[p].guid = pool->is.guid = found->guid;
  layout->txg = found->layout.txg;
  layout->vdevs = found->layout.vdevs;
  for (unsigned i = 0; i < found->layout.n; i++)
    *APPEND (layout->entries, layout->n) = found->layout.entries[i];
  if (found->txg >= pool->is.txg) {
    pool->is.hostid = found->hostid;
    memcpy (pool->is.hostname, found->hostname, sizeof found->hostname);
  }
  for (const struct labelled *l = scan->pools; l < scan->pools + scan->n; l++)
    for (unsigned i = 0; i < l->n; i++) {
      const struct tl_leaf *leaf = &l->leaves[i];
      bool spare = l->guid == 0 &&
                   tl_has_guid (pool->spares, pool->n_spares, l->disks[i].guid);

      if (l != found && !spare)
        continue;
      pool_add_disk (a, p, &l->disks[i], leaf);
      complete &= leaf->distributed || (leaf->found && !leaf->too_small);
    }
  return complete;
}

/* No label names a spare or cache, so only ZFS shows that one is missing. */
bool
pool_lacks_spare (const struct pool *pool)
{
  unsigned found = 0;

  for (unsigned k = 0; k < pool->n_spares; k++)
    for (unsigned i = 0; i < pool->is.n; i++)
      found += pool->is.disks[i].guid == pool->spares[k];
  return pool->listed && found < pool->n_spares;
}

/* Nor does a label name a vdev whose disks have all missed the scan.  One that
 * is being removed still counts on both sides.
 */
bool
pool_lacks_vdev (const struct pool *pool, const struct listing *listing)
{
  const struct tl_leaf *leaves = pool->is.leaves;
  unsigned listed = 0, found = 0;

  for (unsigned i = 0; i < listing->n; i++) {
    const struct listed_leaf *leaf = &listing->leaves[i];

    listed += leaf->class == VDEV_DATA &&
              strcmp (leaf->pool, pool->is.name) == 0 &&
              (i == 0 || leaf->vdev != leaf[-1].vdev);
  }
  for (unsigned i = 0; i < pool->is.n; i++)
    found += !leaves[i].log && leaves[i].vdev != UINT32_MAX &&
             (i == 0 || leaves[i].vdev != leaves[i - 1].vdev);
  return pool->listed && found < listed;
}

bool
pools_lack_required_disk (struct agent *a)
{
  struct subject own = pools_as_subject (a);

  return require_lacks_disk (&own, a->required.list, 0);
}
