/* The simulator's own record for the brakes of T13: which machine has given the
 * pools away for a failing service, and which has paused its clients in vain.
 * needed.c judges the cause of each move.
 */
#include "service.h"

#define BEGINS_IN (2 * SECOND) /* a move, after its decision */
#define TEN_MINUTES (600 * SECOND)
#define SLACK (10 * SECOND)

void
brake_overhear (struct sim *sim, const struct process *process,
                struct tl_decision next)
{
  struct machine *machine = process->machine;
  struct brake *brake = &machine->brake;
  bool flees = next.reason == TL_BECAUSE_NFS_HANGS;

  if (process->kind != P_WATCHER || next.step != TL_STEP_MOVE)
    return;
  brake->leaves_at =
      flees || next.reason == TL_BECAUSE_SERVICE_FAILS ? sim->now : 0;
  if (!flees && !in_storm (sim) && brake->in_vain_at &&
      sim->now + SLACK < brake->in_vain_at + TEN_MINUTES &&
      machine->unserved_at + SLACK < process->looked)
    sim_violate (sim, "T13: %s pauses its clients again within ten minutes",
                 machine->name);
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
  if (brake->paused_at && (!primary || units_are_idle (machine))) {
    brake->in_vain_at = primary ? sim->now : 0;
    brake->paused_at = 0;
  }
  brake->well_for =
      primary && serves_well (sim, machine) ? brake->well_for + TICK : 0;
  brake->gave_up &= brake->well_for < TEN_MINUTES + SLACK;
}

bool
brake_spares_clients (const struct sim *sim, const struct machine *machine)
{
  return machine->brake.in_vain_at &&
         sim->now < machine->brake.in_vain_at + TEN_MINUTES;
}

bool
brake_is_set (const struct sim *sim)
{
  return sim->machines.of[0].brake.gave_up || sim->machines.of[1].brake.gave_up;
}
