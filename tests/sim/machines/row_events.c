/* What happens, and what must hold, while a row of rows.c lasts. */
#include "rows.h"
#include "agent/run.h"

/* F8: no planned handover leaves a disk unreserved. */
static void
check_reserved (struct sim *sim)
{
  const struct machines *all = &sim->machines;

  if (all->fence == TL_FENCE_RESERVATION && all->row >= MOVE &&
      all->row <= ACTIVE_REBOOTS && all->pools[0].disks[0].holder == NO_HOLDER)
    rounds_violate (sim, "F8: a handover releases a disk");
}

/* As after twinlog failover --pool, whose reservation no agent has noted. */
static void
crash_with_reservation (struct sim *sim, struct machine *machine)
{
  struct pool *pool = &sim->machines.pools[0];

  for (struct shared_disk *d = pool->disks; d < pool->disks + pool->n; d++) {
    shelf_command (sim, d, machine->index, RESERVATION_REGISTER, NULL);
    shelf_command (sim, d, machine->index, RESERVATION_RESERVE, NULL);
  }
  machine_off (sim, machine, "crashes");
  machine->held_off = true;
}

void
row_tick (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct machine *standby = &all->of[!all->active];
  uint64_t time = sim->now + LASTS - all->phase_until;

  check_reserved (sim);
  if (all->row == MOVE_BUSY && all->exit_status == TL_FAILED &&
      !all->of[all->active].serving)
    rounds_violate (sim, "a failed move leaves the services to the agent");
  if (all->row == DISKS_NOT_READY && time == 3 * DEADLINE)
    storm_silence (sim, all->active, all->phase_until);
  if (all->row == DISKS_NOT_READY && time == 6 * DEADLINE &&
      rng_percent (&sim->rng, 50))
    units_kill_watcher (sim, &all->of[all->active]);
  if (all->row == DISKS_NO_KEY_FILE &&
      sim->now == all->cue_since + 3 * DEADLINE)
    storm_silence (sim, all->active, all->phase_until);
  /* Neither process that has had the requirements remains. */
  if (all->row == DISKS_NO_KEY_FILE &&
      sim->now == all->cue_since + 6 * DEADLINE) {
    units_kill_watcher (sim, &all->of[all->active]);
    machine_off (sim, standby, "crashes");
  }
  if (all->row == ARBITER_LEFT && time == 6 * DEADLINE)
    crash_with_reservation (sim, &all->of[all->active]);
  if (all->row == RESET_NO_AGENT && all->cue == 1) {
    all->cue++;
    units_kill_watcher (sim, &all->of[all->active]);
  }
  /* F8: the fence outlasts a restart of the agent. */
  if (all->row == ACTIVE_STILL && all->of[all->active].still_until > sim->now &&
      !systems[all->active].watchdog_at && rounds_server (sim) == standby &&
      sim->now + LASTS / 2 < all->phase_until && rng_percent (&sim->rng, 2))
    units_stop (sim, standby, false);
  if (all->row == MOVE_BACK_EARLY &&
      standby->imports[all->n_pools - 1].place == TL_POOL_IMPORTING &&
      !systems[standby->index].holders[LOCK_OF_VOLUME] &&
      sim->now + DEADLINE < standby->imports_slow_until)
    units_command (sim, standby,
                   (struct options){.program = PROGRAM_MOVE, .force = true});
  /* The second stop may begin during the first. */
  for (unsigned m = 0; m < NODES && all->row == AGENTS_STOP; m++)
    if (systems[m].watcher && (!systems[!m].watcher || all->overlaps) &&
        (m == (unsigned)all->active || all->overlaps ||
         sim->now + LASTS / 2 > all->phase_until) &&
        rng_percent (&sim->rng, 30))
      units_stop (sim, &all->of[m], false);
}

uint64_t
row_aim (struct sim *sim, const struct process *process)
{
  struct machines *all = &sim->machines;
  struct machine *machine = process->machine,
                 *peer = machine_peer (sim, machine);
  enum tl_step step = process->decision.step;

  if (all->phase != PHASE_ROW ||
      machine->still_until + LASTS > all->phase_until)
    return 0;
  if (all->row == HOLDER_STILL && step == TL_STEP_HOLD)
    machine_stand_still (sim, machine, 6 * DEADLINE);
  if (all->row == OWN_MOVE_KILLED && step == TL_STEP_EXPORT && all->moves == 1)
    process_kill (self.process);
  if (all->row == MOVE_STILL && machine->index != all->active &&
      machine->imports[0].txg != 0)
    machine_stand_still (sim, machine, LASTS);
  if (all->row == RESET_NO_AGENT && all->cue == 0 && step == TL_STEP_RESET &&
      sim->now + all->hours - recorded_reset (machine) < DEADLINE) {
    all->cue++;
    return DEADLINE;
  }
  if (all->row != RESET_NO_STANDBY || step != TL_STEP_RESET || !peer->on)
    return 0;
  machine_off (sim, peer, "crashes");
  peer->held_off = true;
  return 2 * DEADLINE;
}

/* F8: the agent's first report after the handover of a stop should sometimes
 * find the lock still held.
 */
void
row_answered (struct sim *sim, const struct process *process)
{
  const struct machines *all = &sim->machines;

  if (all->phase == PHASE_ROW && all->row == AGENTS_STOP &&
      process->options.leave && rng_percent (&sim->rng, 50))
    process_work (3 * SECOND);
}
