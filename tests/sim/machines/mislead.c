/* Faults that leave the pools healthy, and mislead the agents. */
#include "machines.h"

/* The operator takes a dead log out of a healthy pool. */
bool
lose_log (struct sim *sim, struct machine *machine, unsigned p,
          enum log_use how)
{
  struct pool *pool = &sim->machines.pools[p];
  const struct import *import = &machine->imports[p];

  if (sim->machines.files || !machine_runs (sim, machine) ||
      pool->log != LOG_USED || import->place != TL_POOL_HERE ||
      import->suspended || !units_are_idle (machine) ||
      !units_are_idle (machine_peer (sim, machine)) ||
      (import->disks & shelf_accepting (pool, machine->index) &
       shelf_answering (sim, pool, machine->index)) != (1u << pool->n) - 1)
    return false;
  TRACE (sim, "%s: pool %u gives up its log (%d)", machine->name, p, how);
  sim_count (sim, T_LOGS_REMOVED);
  zfs_relabel (&machine->imports[p]);
  zfs_commit (sim, machine, p);
  pool->log = how;
  pool->raced_txg =
      node_connected (sim, node_of (sim, machine_peer (sim, machine)))
          ? 0
          : import->txg;
  for (unsigned d = 0; d < pool->n && how == LOG_REMOVED; d++) {
    pool->disks[d].hole = FIRST_LOG + pool->log_id;
    pool->disks[d].txg = import->txg;
  }
  return true;
}

/* F8, as when takeover=on ends for a while, so that F7 runs in a storm.  The
 * agent's own note says which disks it would release.
 */
static void
release (struct sim *sim, struct machine *machine, unsigned p)
{
  const struct system *system = &systems[machine->index];
  struct pool *pool = &sim->machines.pools[p];

  if (!machine_runs (sim, machine) || system->holders[LOCK_OF_VOLUME])
    return;
  for (unsigned d = 0; d < pool->n; d++)
    if (pool->disks[d].holder == machine->index &&
        shelf_is_releasable (sim, p, d) && rng_percent (&sim->rng, 70)) {
      TRACE (sim, "fault: %s releases disk %u.%u", machine->name, p, d);
      shelf_command (sim, &pool->disks[d], machine->index, RESERVATION_CLEAR,
                     NULL);
    }
}

/* An agent that starts with a claim takes a pool of that name for its own. */
static bool
has_claim (const struct machine *machine)
{
  json_t *file =
      json_loads (systems[machine->index].records[RECORD_POOLS][0], 0, NULL);
  const json_t *pool;
  size_t i;

  json_array_foreach (json_object_get (file, "pools"), i, pool)
    if (report_number_of (json_object_get (pool, "claim")))
      return true;
  return false;
}

void
mislead (struct sim *sim, struct machine *machine)
{
  uint64_t until = sim->now + rng_below (&sim->rng, 20 * DEADLINE);
  unsigned p = (unsigned)rng_below (&sim->rng, sim->machines.n_pools);

  switch (rng_below (&sim->rng, 11)) {
  case 0:
  case 9 ... 10:
    if (lose_log (sim, machine, p,
                  rng_percent (&sim->rng, 50) ? LOG_REMOVED : LOG_REPLACED) &&
        rng_percent (&sim->rng, 50))
      units_stop (sim, machine, false);
    break;
  case 1:
    TRACE (sim, "fault: reservation commands fail on %s", machine->name);
    machine->no_keys_until = until;
    break;
  case 2:
    TRACE (sim, "fault: imports fail on the peer of %s", machine->name);
    machine_peer (sim, machine)->imports_fail_until = until;
    break;
  case 5:
    TRACE (sim, "fault: the system disk of %s is full", machine->name);
    machine->records_fail_until = until;
    break;
  case 6 ... 8:
    release (sim, machine, p);
    break;
  case 3:
    machine = machine_peer (sim, machine);
    if (!units_are_idle (machine) || machine_has_pool (sim, machine) ||
        !systems[machine->index].watcher || has_claim (machine) ||
        machine->reason != TL_BECAUSE_PEER_SERVES)
      break;
    TRACE (sim, "fault: %s has a namesake of pool 0", machine->name);
    machine->namesake_until = until;
    /* fall through */
  default:
    TRACE (sim, "fault: zpool fails on %s", machine->name);
    machine->zpool_fails_until = until;
    /* An operator may run twinlog check meanwhile. */
    systems[machine->index].inspections += rng_percent (&sim->rng, 50);
    break;
  }
}

void
mislead_repair (struct sim *sim)
{
  struct machines *all = &sim->machines;

  for (unsigned m = 0; m < NODES; m++)
    all->of[m].zpool_fails_until = all->of[m].imports_fail_until =
        all->of[m].no_keys_until = all->of[m].namesake_until =
            all->of[m].records_fail_until = all->of[m].exports_fail_until = 0;
  for (struct machine *machine = all->of; machine < all->of + NODES;
       machine++) {
    machine->condition.until = 0;
    machine->condition.starved = machine->condition.unmount_hangs = false;
  }
}
