/* A move is killed at each of its operations in turn: before it, and while it
 * runs.  After each kill the pair must settle, with no operator and no reset.
 */
#include "machines.h"

bool
kills_next (struct sim *sim)
{
  struct kills *kills = &sim->machines.kills;

  if (kills->at && sim->machines.resets > 0)
    rounds_violate (sim, "a killed move has caused a reset");
  if (kills->passed < kills->at) {
    sim_count (sim, T_KILL_SERIES);
    *kills = (struct kills){0};
    return false;
  }
  *kills = (struct kills){.at = kills->at + 1};
  TRACE (sim, "---- a move will be killed at its wait %u ----", kills->at);
  units_command (sim, rounds_server (sim),
                 (struct options){.program = PROGRAM_MOVE, .force = true});
  return true;
}

/* A move changes nothing without the lock. */
void
kills_aim (struct sim *sim, struct process *process)
{
  struct kills *kills = &sim->machines.kills;

  if (!kills->at || process->options.program != PROGRAM_MOVE ||
      !(process->locks >> LOCK_OF_VOLUME & 1) || ++kills->passed != kills->at)
    return;
  TRACE (sim, "fault: the move dies in step %d", process->decision.step);
  sim_count (sim, T_KILLED_MOVES);
  process_kill (process);
}
