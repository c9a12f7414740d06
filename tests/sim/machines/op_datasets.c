/* The operations for datasets.  A pool has those that its import mounts, and
 * one more.
 */
#include "machines.h"

static struct tl_dataset *
dataset_of (const char *pool)
{
  return &self.sim->machines.pools[pool_named (pool) % POOLS].dataset;
}

void
machine_mount (const struct mount_order *order, char missing[MISSING_SIZE])
{
  struct import *import;

  process_act (false);
  import = imported (order->pool);
  if (import && !import->suspended)
    import->mounted = true;
  else
    lack (missing, "zfs does not list the datasets of pool %s", order->pool);
  if (dataset_of (order->pool)->locked)
    lack (missing, "a dataset is locked: %s", order->key_remedy);
}

void
machine_load_keys (const char *pool, char missing[MISSING_SIZE])
{
  process_act (false);
}

char *
machine_mounted (const char *pool)
{
  return strdup ("");
}

char *
machine_locked_dataset (const char *pool)
{
  return dataset_of (pool)->locked ? strdup (pool) : NULL;
}

bool
machine_datasets (const char *pool, struct datasets *all)
{
  *all = (struct datasets){.text = strdup (pool)};
  if (zfs_asked () != 0 || !imported (pool))
    return false;
  *APPEND (all->at, all->n) =
      (struct dataset){all->text, all->text, *dataset_of (pool)};
  return true;
}

struct outcome
machine_change_dataset (enum dataset_verb verb, const struct dataset *dataset,
                        int lock)
{
  struct import *import;

  process_act (false);
  process_work (SECOND / 2);
  import = imported (dataset->name);
  if (!import || import->suspended || process_fails (10))
    return (struct outcome){1, "the command fails"};
  import->replayed |= verb != DATASET_NOTE_STALE;
  if (verb != DATASET_REPLAY)
    dataset_of (dataset->name)->stale = verb == DATASET_NOTE_STALE;
  return (struct outcome){0};
}

bool
machine_keeps_headers (void)
{
  return self.sim->machines.keeps_headers;
}
