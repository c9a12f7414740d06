/* T13: the simulator's own record of the machines that have given the pools
 * away for a failing service.  needed.c judges the cause of each such move.
 */
#include "service.h"

#define BEGINS_IN (2 * SECOND) /* a move, after its decision */
#define RECOVERS_IN (610 * SECOND)

void
brake_overhear (struct sim *sim, const struct process *process,
                struct tl_decision next)
{
  if (process->kind == P_WATCHER && next.step == TL_STEP_MOVE)
    process->machine->brake.leaves_at =
        next.reason == TL_BECAUSE_SERVICE_FAILS ||
                next.reason == TL_BECAUSE_NFS_HANGS
            ? sim->now
            : 0;
}

static bool
serves_well (const struct sim *sim, const struct machine *machine)
{
  return machine->serving && !in_storm (sim) && !services_fail (sim, machine) &&
         !machine->keepers[SERVICE_ADDRESS].failures &&
         !machine->keepers[SERVICE_NFS].failures &&
         links_up (sim, machine) == (1u << sim->machines.n_links) - 1;
}

/* The mark ends with the agent, or after ten minutes of good service. */
void
brake_tick (struct sim *sim, struct machine *machine)
{
  struct brake *brake = &machine->brake;
  struct node *node = node_of (sim, machine);
  bool primary = node->alive && node_primary (sim, node);

  brake->gave_up |= brake->leaves_at && !primary;
  if (!primary ||
      (units_are_idle (machine) && sim->now > brake->leaves_at + BEGINS_IN))
    brake->leaves_at = 0;
  brake->well_for =
      primary && serves_well (sim, machine) ? brake->well_for + TICK : 0;
  brake->gave_up &= brake->well_for < RECOVERS_IN;
}

bool
brake_is_set (const struct sim *sim)
{
  return sim->machines.of[0].brake.gave_up || sim->machines.of[1].brake.gave_up;
}
