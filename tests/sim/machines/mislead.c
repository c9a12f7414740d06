/* Faults that leave the pools healthy, and mislead the agents. */
#include "machines.h"

/* The operator takes a dead log out of a healthy pool. */
static bool
lose_log (struct sim *sim, struct machine *machine, unsigned p,
          enum log_use how)
{
  struct pool *pool = &sim->machines.pools[p];
  const struct import *import = &machine->imports[p];

  if (sim->machines.files || pool->log != LOG_USED ||
      import->place != TL_POOL_HERE || import->suspended || machine->lock ||
      machine_peer (sim, machine)->lock ||
      (import->disks & shelf_accepting (pool, machine->index) &
       shelf_answering (sim, pool, machine->index)) != (1u << pool->n) - 1)
    return false;
  TRACE (sim, "%s: pool %u gives up its log (%d)", machine->name, p, how);
  sim_count (sim, T_LOGS_REMOVED);
  pool->log = how;
  for (unsigned d = 0; d < pool->n && how == LOG_REMOVED; d++) {
    pool->disks[d].hole = FIRST_LOG + pool->logs_added;
    pool->disks[d].txg = import->txg;
  }
  return true;
}

void
mislead (struct sim *sim, struct machine *machine)
{
  uint64_t until = sim->now + rng_below (&sim->rng, 20 * DEADLINE);
  unsigned p = (unsigned)rng_below (&sim->rng, sim->machines.n_pools);

  switch (rng_below (&sim->rng, 7)) {
  case 0:
    if (lose_log (sim, machine, p,
                  rng_percent (&sim->rng, 50) ? LOG_REMOVED : LOG_REPLACED) &&
        rng_percent (&sim->rng, 50))
      agent_attempt (sim, machine, TL_GOAL_LEAVE);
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
  case 6:
    if (!machine->lock && machine_runs (sim, machine))
      keys_release (sim, machine, p, (unsigned)rng_next (&sim->rng));
    break;
  case 3:
    machine = machine_peer (sim, machine);
    if (machine->lock || machine_has_pool (sim, machine) ||
        machine->identified[0] || machine->claims[0])
      break;
    TRACE (sim, "fault: %s has a namesake of pool 0", machine->name);
    machine->namesake_until = until;
    /* fall through */
  default:
    TRACE (sim, "fault: zpool fails on %s", machine->name);
    machine->zpool_fails_until = until;
    break;
  }
}

/* The operator adds the logs again, and the programs work. */
void
mislead_repair (struct sim *sim)
{
  struct machines *all = &sim->machines;

  for (unsigned p = 0; p < all->n_pools; p++) {
    all->pools[p].logs_added += all->pools[p].log != LOG_USED;
    all->pools[p].log = LOG_USED;
  }
  for (unsigned m = 0; m < NODES; m++)
    all->of[m].zpool_fails_until = all->of[m].imports_fail_until =
        all->of[m].no_keys_until = all->of[m].namesake_until = 0;
}
