/* Truthful: the state of the service in an agent's report agrees with what the
 * clients get, and no machine that serves them all resets by choice.
 */
#include "service.h"
#include "status/report.h"

#include <stdio.h>

#define NOTICES_IN (15 * SECOND)
#define REPORTS_EVERY (5 * SECOND) /* at the least */

/* In a storm any look may fail, and hangs.c judges the hangs. */
static bool
is_plain (const struct sim *sim, const struct machine *machine)
{
  return sim->machines.phase != PHASE_SETUP && !in_storm (sim) &&
         machine_runs (sim, machine) && ailment_of (sim, machine) == WELL;
}

static bool
says (const json_t *clients, enum tl_clients state)
{
  return status_says (clients, "state", tl_clients_word (state));
}

/* T8: a pool whose log has left the volume, or that is forgotten, is not the
 * agent's. */
static unsigned
clients_of_volume (const struct sim *sim)
{
  unsigned clients = 0;

  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (sim->machines.pools[p].log == LOG_USED && !sim->machines.pools[p].gone)
      clients |= clients_of (sim, p, ~0u, ~0u);
  return clients;
}

/* NULL if the report is true. */
static const char *
falsehood (struct sim *sim, const struct machine *machine)
{
  const json_t *clients = reports_own (machine, "clients");
  unsigned expected = clients_of_volume (sim);
  unsigned served = clients_served (sim, machine) & expected;

  if (says (clients, TL_CLIENTS_STOPPED) != machine->stopped)
    return machine->stopped ? "denies a stop" : "reports a stop that is none";
  if (served && (says (clients, TL_CLIENTS_NOT_SERVED) ||
                 status_is_true (clients, "nobody")))
    return "serves, and reports that nobody is served";
  if (says (clients, TL_CLIENTS_SERVED) && served != expected)
    return "reports \"served\", and a client is not";
  return NULL;
}

void
truthful_tick (struct sim *sim, struct machine *machine)
{
  const struct kept_report *own = &systems[machine->index].own;
  const char *lie = NULL;
  char what[96];

  if (!is_plain (sim, machine) ||
      clients_served (sim, machine) != clients_expected (sim))
    machine->flawed_at = sim->now;
  if (!machine_has_pool (sim, machine) ||
      (machine->serving && !nfs_fails (sim, machine)))
    machine->sound_at = sim->now;
  else if (sim->now > machine->sound_at + NOTICES_IN)
    machine->unsound_at = sim->now;
  if (is_plain (sim, machine) && own->json &&
      own->made + REPORTS_EVERY > sim->now)
    lie = falsehood (sim, machine);
  if (!lie)
    machine->truthful_at = sim->now;
  else if (sim->now > machine->truthful_at + NOTICES_IN) {
    snprintf (what, sizeof what, "Truthful: %s %s", machine->name, lie);
    rounds_violate (sim, what);
  }
}

void
truthful_check (struct sim *sim, const struct process *process,
                struct tl_decision next)
{
  const struct machine *machine = process->machine;

  if (next.step == TL_STEP_RESET &&
      !tl_takeover_reset_is_forced (next.reason) &&
      machine->flawed_at + NOTICES_IN < process->looked)
    sim_violate (sim, "Truthful: %s serves every client, and resets (%s)",
                 machine->name, tl_reason_word (next.reason));
}
