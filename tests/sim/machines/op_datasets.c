/* The operations for the dataset of a pool that no import mounts. */
#include "machines.h"

static struct tl_dataset *
dataset_of (const char *pool)
{
  return &self.sim->machines.pools[pool_named (pool) % POOLS].dataset;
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
      (struct dataset){all->text, all->text, .facts = *dataset_of (pool)};
  return true;
}

struct dataset_order {
  enum dataset_verb verb;
  const char *pool;
};

static int
change_dataset (void *argument)
{
  const struct dataset_order *order = argument;
  struct import *import;

  do {
    process_work (SECOND);
    import = imported (order->pool);
  } while (import && import->suspended);
  if (!import || process_fails (10))
    return 1;
  import->replayed |= order->verb != DATASET_NOTE_STALE;
  if (order->verb != DATASET_REPLAY)
    dataset_of (order->pool)->stale = order->verb == DATASET_NOTE_STALE;
  return 0;
}

struct outcome
machine_change_dataset (enum dataset_verb verb, const struct dataset *dataset,
                        int lock)
{
  struct dataset_order order = {verb, name_of (pool_named (dataset->name))};
  struct process *zfs;

  process_act (false);
  zfs = process_start (self.machine, P_PROGRAM, change_dataset,
                       heap_copy (&order, sizeof order));
  process_hold (zfs, lock);
  return (struct outcome){process_await (zfs, self.process->options.timeout),
                          "the command fails"};
}

/* Every replay reaches its end. */
char *
machine_failed_replays (uint64_t *cursor)
{
  return strdup ("");
}

bool
machine_keeps_headers (void)
{
  return self.sim->machines.keeps_headers;
}

struct own_zfs
machine_zfs (void)
{
  return (struct own_zfs){.release = zfs_release (self.sim, self.machine),
                          .hostid = self.machine->index + 1};
}
