/* ZFS, as far as a takeover depends on it: labels, imports that take time,
 * exports, and failmode=wait.  There is no multihost protection.
 */
#include "files.h"

/* The one of DISKS with the newest label; NULL if there are none. */
const struct shared_disk *
zfs_newest (const struct pool *pool, unsigned disks)
{
  const struct shared_disk *newest = NULL;

  for (unsigned d = 0; d < pool->n; d++)
    if ((disks >> d & 1) && (!newest || pool->disks[d].txg > newest->txg))
      newest = &pool->disks[d];
  return newest;
}

/* Z6: only some seeds know the releases of OpenZFS. */
unsigned
zfs_release (const struct sim *sim, const struct machine *machine)
{
  if (sim->seed % 8 != 5)
    return 0;
  return machine->older_zfs ? 201 : 203;
}

void
zfs_relabel (struct import *import)
{
  import->label_txg = import->txg + 1;
}

/* Write a transaction group, whose labels name HOST.  False if a top-level vdev
 * fails; the other disks are written all the same.
 */
static bool
write_group (struct sim *sim, struct machine *machine, unsigned p, int host)
{
  struct pool *pool = &sim->machines.pools[p];
  struct import *import = &machine->imports[p];
  struct import *rival = &machine_peer (sim, machine)->imports[p];
  unsigned disks = import->disks & shelf_accepting (pool, machine->index) &
                   shelf_answering (sim, pool, machine->index);

  if (import->label_txg == 0 || host == NO_HOLDER)
    zfs_relabel (import);
  import->txg++;
  for (unsigned d = 0; d < pool->n; d++)
    if (disks >> d & 1) {
      pool->disks[d].txg = import->txg;
      pool->disks[d].label_txg = import->label_txg;
      pool->disks[d].host = host;
      if (import->slogs.removed != 0)
        pool->disks[d].hole = FIRST_LOG + import->slogs.removed;
    }
  if (!shelf_suffice (pool, disks))
    return false;
  if (rival->place != TL_POOL_AWAY && rival->txg != 0)
    rival->stale = true;
  files_commit (sim, machine, p);
  return true;
}

static void
suspend (struct sim *sim, struct machine *machine, unsigned p)
{
  TRACE (sim, "%s: pool %u is suspended", machine->name, p);
  sim_count (sim, T_SUSPENSIONS);
  machine->imports[p].suspended = true;
}

bool
zfs_commit (struct sim *sim, struct machine *machine, unsigned p)
{
  if (!machine->imports[p].suspended &&
      !write_group (sim, machine, p, machine->index))
    suspend (sim, machine, p);
  return !machine->imports[p].suspended;
}

/* ZFS does not update the label of a log that is offline. */
void
zfs_label_log (struct sim *sim, struct machine *machine, unsigned p,
               enum tl_label label)
{
  struct pool *pool = &sim->machines.pools[p];
  struct import *import = &machine->imports[p];

  if (sim->machines.files ? !slog_online (&import->slogs)
                          : pool->log != LOG_USED)
    return;
  pool->log_txg = import->txg;
  pool->log_label = label;
}

/* Z3: an unmount outlasts the pool's departure only once it is noted. */
void
zfs_forget_unnoted (struct pool *pool)
{
  pool->withdrawn &= pool->noted;
}

static bool
read_labels (struct sim *sim, struct machine *machine, unsigned p)
{
  const struct pool *pool = &sim->machines.pools[p];
  struct import *import = &machine->imports[p];
  const struct machine *peer = machine_peer (sim, machine);
  const struct shared_disk *newest;

  import->disks &= shelf_answering (sim, pool, machine->index);
  newest = zfs_newest (pool, import->disks);
  if (!shelf_suffice (pool, import->disks) ||
      machine->imports_fail_until > sim->now ||
      (!import->forced && newest->host == !machine->index))
    return false;
  if (machine->older_zfs && newest->host == !machine->index &&
      sim->machines.phase == PHASE_ROW)
    sim_violate (sim, "Z6: %s imports the log of a newer OpenZFS",
                 machine->name);
  TRACE (sim, "%s: the import has read the labels of pool %u, disks %#x",
         machine->name, p, import->disks);
  import->txg = newest->txg + 1;
  import->exported = newest->host == NO_HOLDER;
  /* Labels can mislead only if the other machine has begun to take the pool. */
  import->trusting &= peer->imports[p].place != TL_POOL_AWAY ||
                      systems[peer->index].holders[LOCK_OF_VOLUME];
  return true;
}

/* If the first writes fail, the import fails or leaves a suspended pool. */
static bool
write_labels (struct sim *sim, struct machine *machine, unsigned p)
{
  struct import *import = &machine->imports[p];
  bool ok;

  if (!files_open_logs (sim, machine, p))
    return false;
  ok = write_group (sim, machine, p, machine->index);
  if (!ok && guard_locked_out (sim, machine, p))
    sim_count (sim, T_OLD_IMPORTS);
  if (!ok && rng_percent (&sim->rng, 50))
    return false;
  TRACE (sim, "%s: has pool %u", machine->name, p);
  import->place = TL_POOL_HERE;
  machine->import_failed = false;
  machine->older_zfs = machine_peer (sim, machine)->older_zfs = false;
  if (ok)
    zfs_label_log (sim, machine, p, TL_LABEL_ACTIVE);
  if (ok)
    sim_count (sim, T_IMPORTS);
  else
    suspend (sim, machine, p);
  if (ok && import->disks != (1u << sim->machines.pools[p].n) - 1)
    sim_count (sim, T_IMPORTS_DEGRADED);
  sim->machines.pools[p].exported_by = NULL;
  zfs_forget_unnoted (&sim->machines.pools[p]);
  return true;
}

bool
zfs_load (struct sim *sim, struct machine *machine, unsigned p)
{
  process_work (SECOND);
  /* Either the search for the disks is slow, or the load. */
  if (machine->imports_slow_until > sim->now && rng_percent (&sim->rng, 70))
    process_sleep (machine->imports_slow_until - sim->now);
  if (read_labels (sim, machine, p)) {
    process_act (true);
    machine->imports[p].stormy = in_storm (sim);
    process_work (3 * SECOND);
    machine->imports[p].stormy = false;
    if (machine->imports_slow_until > sim->now)
      process_sleep (machine->imports_slow_until - sim->now);
    if (write_labels (sim, machine, p))
      return true;
  }
  TRACE (sim, "%s: the import of pool %u fails", machine->name, p);
  sim_count (sim, T_IMPORTS_FAILED);
  machine->import_failed = true;
  machine->imports[p] = (struct import){.place = TL_POOL_AWAY};
  return false;
}

bool
zfs_unload (struct sim *sim, struct machine *machine, unsigned p)
{
  struct import *import = &machine->imports[p];

  if (import->place != TL_POOL_HERE || import->suspended ||
      zpool_uses (machine, p) || machine->exports_fail_until > sim->now ||
      (p == 0 && machine->held_until > sim->now) ||
      (in_storm (sim) && rng_percent (&sim->rng, 5))) /* a dataset is busy */
    return false;
  if (!write_group (sim, machine, p, machine->index) ||
      !write_group (sim, machine, p, NO_HOLDER)) {
    suspend (sim, machine, p);
    return false;
  }
  sim_count (sim, T_EXPORTS);
  sim->machines.pools[p].exported_by = machine;
  late_end (sim, machine, p);
  zfs_label_log (sim, machine, p, TL_LABEL_EXPORTED);
  *import = (struct import){.place = TL_POOL_AWAY};
  return true;
}

/* A suspended pool stays so: nobody runs zpool clear. */
void
zfs_sync (struct sim *sim, struct machine *machine)
{
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (machine->imports[p].place == TL_POOL_HERE)
      zfs_commit (sim, machine, p);
  machine_at (sim, machine, rng_between (&sim->rng, SECOND, 5 * SECOND), H_SYNC,
              0, machine->boots);
}
