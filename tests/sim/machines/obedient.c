/* Obedient: while a stop stands, no service starts without a takeover or a
 * command.  What the administrator has withdrawn stays unmounted, and only a
 * move restores what was removed by mistake.
 */
#include "service.h"

void
stop_services (struct sim *sim, struct machine *machine)
{
  TRACE (sim, "operator: stops the services on %s", machine->name);
  sim_count (sim, T_SERVICE_STOPS);
  machine->serving = false;
  machine->stopped = true;
  if (machine->records_stop)
    systems[machine->index].records[RECORD_STOPPED][0] = strdup ("");
  machine->records_stop = false;
}

void
stop_end (struct sim *sim)
{
  for (unsigned m = 0; m < NODES; m++) {
    struct machine *machine = &sim->machines.of[m];

    if (!machine->stopped)
      continue;
    if (machine->imports[0].place == TL_POOL_AWAY) {
      typed_take (sim, machine);
      continue;
    }
    TRACE (sim, "operator: starts the services on %s", machine->name);
    machine->serving = machine->records_stop = true;
    for (enum service service = 0; service < SERVICES; service++)
      machine->keepers[service].stopped = false;
    machine->stopped = false;
    systems[m].records[RECORD_STOPPED][0] = NULL;
  }
}

void
obedient_tick (struct sim *sim)
{
  struct machines *all = &sim->machines;

  for (struct machine *machine = all->of; machine < all->of + NODES;
       machine++) {
    struct node *node = node_of (sim, machine);

    machine->stopped &= node->alive && node_primary (sim, node);
    if (machine->stopped && machine->serving)
      sim_violate (sim, "Obedient: %s serves during a stop", machine->name);
    for (struct import *import = machine->imports;
         import < machine->imports + POOLS; import++)
      if (import->may_restore)
        import->removed &= ~import->exports;
      else if (import->removed & import->exports)
        sim_violate (sim, "Obedient: %s shares again without a move",
                     machine->name);
    for (unsigned p = 0; p < all->n_pools && machine->serving; p++)
      if (!machine->imports[p].suspended &&
          machine->imports[p].exports & all->pools[p].withdrawn)
        sim_violate (sim, "Obedient: %s shares a dataset that was unmounted",
                     machine->name);
  }
}

/* A stop that begins after the watcher's look comes too late for its step. */
void
obedient_check (struct sim *sim, const struct process *process,
                struct tl_decision next)
{
  const struct machine *machine = process->machine;

  if (machine->stopped && process->options.follow &&
      process->kind != P_SENTINEL &&
      (next.step == TL_STEP_WITHDRAW || next.step == TL_STEP_POWER_OFF ||
       next.step == TL_STEP_IMPORT || next.step == TL_STEP_IMPORT_FORCED ||
       (next.step == TL_STEP_RESET &&
        !tl_takeover_reset_is_forced (next.reason))) &&
      (process->kind == P_JOB || next.step == TL_STEP_RESET))
    sim_violate (sim, "Obedient: %s decides to %s during a stop", machine->name,
                 tl_step_word (next.step));
}
