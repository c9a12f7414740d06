/* Who starts the agent: systemd, and operators with their commands. */
#include "files.h"
#include "service.h"
#include "agent/run.h"

#define COMMANDS_MAX 3    /* at once on a machine */
#define STOP_LIMIT 810000 /* TimeoutStopSec= of twinlog-pools */

static int
run_agent (void *unused)
{
  int status = agent_run (&self.process->options);

  TRACE (self.sim, "%s: [%d] exits with %d", self.machine->name,
         self.process->id, status);
  if (self.process->kind == P_WATCHER)
    sim_violate (self.sim, "the watcher of %s exits", self.machine->name);
  return self.sim->machines.exit_status = status;
}

static struct process *
start (struct machine *machine, enum process_kind kind, struct options o)
{
  static const char *const names[] = {"failover", "move", "pools"};
  struct process *process = process_start (machine, kind, run_agent, NULL);

  if (!process)
    return NULL;
  o.volume = "slog0";
  o.share = o.share ?: ZFS_SHARE;
  o.timeout = 30000;
  process->options = o;
  TRACE (self.sim, "%s: [%d] twinlog %s%s%s%s%s%s%s%s", machine->name,
         process->id, names[o.program],
         o.leave    ? " leave"
         : o.follow ? " follow"
         : o.take   ? " --take"
                    : "",
         o.fenced  ? " --fenced"
         : o.fence ? " --fence"
                   : "",
         o.accept_loss ? " --accept-loss" : "", o.other ? " --other" : "",
         o.force ? " --force" : "", o.n_pools ? " --pool" : "",
         o.dry_run ? " --dry-run" : "");
  return process;
}

void
units_start_watcher (struct sim *sim, struct machine *machine)
{
  struct system *system = &systems[machine->index];

  if (!system->watcher && machine->enabled && !system->leaves)
    system->watcher =
        start (machine, P_WATCHER,
               (struct options){.program = PROGRAM_POOLS, .follow = true});
}

void
units_kill_watcher (struct sim *sim, struct machine *machine)
{
  process_kill (systems[machine->index].watcher);
  machine->brake = (struct brake){0};
  /* The clocks of T13 restart with the agent. */
  live_restart (sim);
  machine_at (sim, machine, rng_below (&sim->rng, 2 * SECOND), H_AGENT, 0,
              machine->boots);
}

void
units_kill_agents (struct sim *sim, struct machine *machine)
{
  struct process *all = systems[machine->index].processes;

  for (unsigned i = 0; i < PROCESSES; i++)
    if (all[i].kind == P_COMMAND && all[i].options.volume)
      process_kill (&all[i]);
  units_kill_watcher (sim, machine);
}

static void
run_pools (struct options options)
{
  struct process *command;

  options.program = PROGRAM_POOLS;
  command = start (self.machine, P_COMMAND, options);
  if (process_await (command, STOP_LIMIT) == RUN_HUNG)
    process_kill (command);
}

/* The watcher runs until ExecStop= has ended. */
static int
stop_units (void *unused)
{
  struct sim *sim = self.sim;
  struct machine *machine = self.machine;

  if (machine->stopping && rng_percent (&sim->rng, 50))
    run_pools ((struct options){.prepare = true});
  run_pools ((struct options){.leave = true});
  for (unsigned i = 0; i < PROCESSES; i++)
    self.system->processes[i].dismissed = true;
  units_kill_watcher (sim, machine);
  machine->resized = false;
  if (!machine->stopping) {
    self.system->leaves = false;
    return 0;
  }
  machine->serving = false;
  if (sim->machines.files)
    run_pools ((struct options){.drain = true});
  machine_shut_down (sim, machine);
  return 0;
}

void
units_stop (struct sim *sim, struct machine *machine, bool off)
{
  struct system *system = &systems[machine->index];

  if (!machine->on || system->leaves ||
      !process_start (machine, P_COMMAND, stop_units, NULL))
    return;
  TRACE (sim, "operator: %s on %s", off ? "poweroff" : "restart",
         machine->name);
  system->leaves = true;
  machine->stopping = off;
  for (unsigned p = 0; p < POOLS; p++)
    machine->imports[p].may_restore = true; /* a move begins */
  machine->stopped = false;
}

/* ---- Operators ---- */

static unsigned
count (const struct machine *machine, enum process_kind kind)
{
  const struct process *all = systems[machine->index].processes;
  unsigned n = 0;

  for (unsigned i = 0; i < PROCESSES; i++)
    n += all[i].runs && all[i].kind == kind;
  return n;
}

bool
units_are_idle (const struct machine *machine)
{
  const struct system *system = &systems[machine->index];

  return count (machine, P_COMMAND) + count (machine, P_PROGRAM) == 0 &&
         !system->leaves && !system->holders[LOCK_OF_VOLUME] &&
         !system->holders[LOCK_OF_LOGS];
}

static bool
takes_command (const struct sim *sim, const struct machine *machine)
{
  return machine_runs (sim, machine) && !machine->stopping &&
         count (machine, P_COMMAND) < COMMANDS_MAX;
}

/* Without takeover=, an operator may name the pools. */
struct process *
units_command (struct sim *sim, struct machine *machine, struct options options)
{
  if (sim->machines.fence == TL_FENCE_OFF && options.program != PROGRAM_POOLS &&
      !options.n_pools && rng_percent (&sim->rng, 50))
    options.pools[options.n_pools++] =
        sim->machines.n_pools > 1 ? "tank, /data/home" : "tank";
  if (!takes_command (sim, machine))
    return NULL;
  machine->stopped &= options.dry_run;
  for (unsigned p = 0; p < POOLS; p++)
    machine->imports[p].may_restore |= options.take;
  return start (machine, P_COMMAND, options);
}

/* P3: the proof neither clears a bad disk nor blames a good one. */
static bool
is_judged (struct sim *sim, const json_t *line)
{
  uint64_t at = report_number_of (json_object_get (line, "guid")) - FIRST_DISK;
  bool bad = sim->machines.pools[at / LEAVES].disks[at % LEAVES].fails_proof;

  if (status_says (line, "result", bad ? "proven" : "failed"))
    sim_violate (sim, "P3: the proof misjudges disk %s: %s",
                 command_word (line, "device"), command_word (line, "text"));
  sim_count (sim, T_PROOFS);
  return status_says (line, "result", bad ? "failed" : "proven");
}

/* twinlog check --prove-fence.  It succeeds if each disk has its verdict. */
static int
prove_once (void)
{
  struct machines *all = &self.sim->machines;
  const struct connection *agent = NULL;
  struct node_status status = {0};
  unsigned judged = 0;
  const json_t *line;
  size_t i;

  machine_node (&status);
  if (!proof_refusal (&status))
    agent = requests_connect (REQUEST_PROOF, 0);
  while (agent && !agent->closed && !process_fails (2))
    process_sleep (SECOND);
  json_array_foreach (agent ? agent->replies : NULL, i, line)
    judged += json_object_get (line, "result") && is_judged (self.sim, line);
  return all->exit_status = judged != all->pools[0].n + all->pools[1].n;
}

/* A disk may have missed the last scan, which an inspection repeats. */
static int
prove (void *unused)
{
  if (prove_once () == 0 || self.sim->machines.phase != PHASE_ROW)
    return 0;
  machine_request_inspection ();
  process_sleep (2 * DEADLINE);
  return prove_once ();
}

void
units_prove (struct sim *sim, struct machine *machine)
{
  if (takes_command (sim, machine))
    process_start (machine, P_COMMAND, prove, NULL);
}
