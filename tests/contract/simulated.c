/* The clauses on the simulated machine.  The linker replaces the simulator's
 * rounds, its checks of the agent, and its copy of the watcher.
 */
#include "../sim/machines/files.h"
#include "contract.h"

#define SEEDS 20

static const struct clause clauses[] = {CLAUSES (CLAUSE_ROW, RESET_ROW){0}};
static const struct clause *next;
static bool failed;

void
contract_open (int64_t timeout)
{
  machine_open (&(struct options){.volume = "slog0", .timeout = timeout});
}

void
contract_fail (const char *file, int line, const char *text)
{
  fprintf (stderr, "%s:%d: seed %d: expected %s\n", file, line,
           (int)self.sim->seed, text);
  failed = true;
}

static int
run (void *unused)
{
  contract_open (LIMIT);
  next->run ();
  next++;
  return 0;
}

static int
set_up (void *unused)
{
  struct log_order add = {.verb = ZPOOL_ADD, .pool = POOL, .lock = -1};

  EVENTUALLY (node_now ().facts.connected);
  machine_command (&(struct tl_operation){.command = TL_CMD_CREATE}, false);
  EVENTUALLY (node_now ().facts.copies == 2);
  machine_begin_attach ();
  EXPECT (!machine_await_attach ().status && !machine_change_log (&add).status);
  next = clauses;
  return 0;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
void __real_adopt_reset (struct sim *sim);

void
__wrap_adopt_reset (struct sim *sim)
{
  sim->schedule.creator = 0;
  sim->machines.n_pools = 1;
  sim->machines.root_pools = false;
  sim->machines.fence = TL_FENCE_RESERVATION;
  __real_adopt_reset (sim);
  sim->machines.pools[0].dataset = (struct tl_dataset){0};
}

void
__wrap_machines_tick (struct sim *sim)
{
  struct machine *machine =
      &sim->machines.of[next && same (next->machine, "b")];

  sim_at (sim, sim->now + SECOND / 2, K_SCHEDULE, NULL, 0, 0);
  if (sim->schedule.stage == HEAL_NO)
    heal_cease (sim);
  files_tick (sim);
  reports_tick (sim, &sim->machines.of[0]);
  if (failed || sim->now > HOUR || (next && !next->name)) {
    sim->schedule.stage = HEAL_DONE;
  } else if (next && !next->run) {
    machine_off (sim, machine, "loses its power");
    next++;
  } else if (machine->on && !systems[machine->index].watcher) {
    systems[machine->index].watcher =
        process_start (machine, P_WATCHER, next ? run : set_up, NULL);
  }
}

/* The clauses do what no agent may, such as a second import. */
void
__wrap_sim_violate (struct sim *sim, const char *format, ...)
{
}

void *
__wrap_fork_copy (const void *state)
{
  return heap_copy (state, sizeof (struct state));
}

void
__wrap_fork_free (void *state)
{
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

int
main (int argc, char **argv)
{
  static uint64_t totals[TOTALS];
  static struct sim sim;

  sim.totals = totals;
  sim.tracing = same (argv[1], "--trace");
  sim.machines.wanted = sim.machines.files = sim.zil.wanted = true;
  for (unsigned seed = 1; seed <= SEEDS && !failed; seed++) {
    next = NULL;
    sim_run (&sim, seed);
    EXPECT (failed || (next && !next->name));
  }
  return failed;
}
