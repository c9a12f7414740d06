/* How an agent carries out each step of core/takeover/takeover.h.  Nothing here
 * checks a fact again, unless that header demands it.
 */
#include "files.h"

#define COMMAND_LIMIT (2 * DEADLINE + 2200 * MS)

const char *
step_name (enum tl_step step)
{
  static const char *const names[TL_STEPS] = {
      [TL_STEP_SKIP] = "skip",
      [TL_STEP_PROBE] = "probe",
      [TL_STEP_PROMOTE_FENCED] = "promote --fenced",
      [TL_STEP_PROMOTE_RESTORED] = "promote --restored",
      [TL_STEP_ACCEPT_LOSS] = "accept loss",
      [TL_STEP_ACCEPT_LOSS_FENCED] = "accept loss --fenced",
      [TL_STEP_RETIRE_LOG] = "retire log",
      [TL_STEP_REGISTER] = "register",
      [TL_STEP_CONFIRM] = "confirm",
      [TL_STEP_READ_KEYS] = "read keys",
      [TL_STEP_PREEMPT] = "preempt",
      [TL_STEP_RESERVE] = "reserve",
      [TL_STEP_POWER_OFF] = "power off",
      [TL_STEP_TAKE_OVER] = "take over",
      [TL_STEP_BEGIN_ATTACH] = "begin attach",
      [TL_STEP_ATTACH] = "attach",
      [TL_STEP_READ_LOG] = "read log",
      [TL_STEP_SCAN] = "scan",
      [TL_STEP_IMPORT_FORCED] = "import -f",
      [TL_STEP_MOUNT] = "mount",
      [TL_STEP_SERVE] = "serve",
      [TL_STEP_WITHDRAW] = "withdraw",
      [TL_STEP_EXPORT] = "export",
      [TL_STEP_DETACH] = "detach",
      [TL_STEP_SWITCHOVER] = "switchover",
      [TL_STEP_SWITCHOVER_FORCED] = "switchover --force",
      [TL_STEP_RELEASE] = "release",
      [TL_STEP_EVICT] = "evict",
      [TL_STEP_ANNOUNCE] = "announce",
      [TL_STEP_ADMIT] = "admit",
      [TL_STEP_HOLD] = "hold",
  };

  return names[step] ? names[step] : tl_step_word (step);
}

static void
ends (struct sim *sim, struct machine *machine, struct process *process,
      bool ok)
{
  agent_await (sim, machine, process, rng_below (&sim->rng, SECOND / 4), H_ENDS,
               ok ? TL_RESULT_DONE : TL_RESULT_FAILED);
}

/* ---- The node and the arbiter ---- */

void
step_request (struct sim *sim, struct machine *machine, struct process *process,
              struct tl_operation operation)
{
  struct node *node = machine_node (sim, machine);

  if (!node->alive) {
    ends (sim, machine, process, false);
  } else if (node->frozen_until > sim->now || node->halted) {
    agent_await (sim, machine, process, SECOND, H_ACT, 0);
  } else {
    agent_await (sim, machine, process, COMMAND_LIMIT, H_ENDS,
                 TL_RESULT_FAILED);
    operators_request (sim, node, operation, process->serial);
  }
}

static void
command (struct sim *sim, struct machine *machine, struct process *process,
         enum tl_command command, unsigned flags)
{
  struct tl_operation operation = {.command = command, .flags = flags};

  for (unsigned p = 0; p < process->facts.n_pools; p++)
    operation.mark.pools[operation.mark.n_pools++] = guid_of (p);
  step_request (sim, machine, process, operation);
}

/* Wait until the condition of an "await" step holds, at most for LIMIT. */
static void
await (struct sim *sim, struct machine *machine, struct process *process,
       uint64_t limit)
{
  enum tl_step step = process->decision.step;
  struct tl_takeover *facts = &process->facts;

  agent_node_facts (sim, machine, &facts->node);
  observe_peer (sim, machine, facts);
  if (process->until == 0)
    process->until = sim->now + limit;
  if (sim->now >= process->until ||
      (step == TL_STEP_AWAIT_SILENCE && !facts->node.connected) ||
      (step == TL_STEP_AWAIT_SPOOL && !facts->node.peer_spool_fills) ||
      (step == TL_STEP_AWAIT_REPORT &&
       tl_takeover_peer_has (facts, &process->pools[process->decision.pool]) !=
           TL_UNKNOWN))
    ends (sim, machine, process, true);
  else
    agent_await (sim, machine, process, SECOND / 2, H_ACT, 0);
}

/* F2: first the node, then the arbiter. */
void
step_confirm (struct sim *sim, struct machine *machine, struct process *process)
{
  struct tl_node_facts node;

  agent_node_facts (sim, machine, &node);
  if (node.role != TL_PRIMARY) {
    sim_count (sim, T_CONFIRMS_REFUSED);
    agent_await (sim, machine, process, 0, H_ENDS, TL_RESULT_REFUSED);
    return;
  }
  process->view = node_status (sim, machine_node (sim, machine))->view;
  process->confirmed = sim->now;
  agent_await (sim, machine, process, rng_below (&sim->rng, SECOND / 2),
               H_ARBITER, 0);
}

void
step_arbiter (struct sim *sim, struct machine *machine, struct process *process)
{
  const struct arbiter *arbiter = &sim->arbiter;

  if (arbiter->down_until > sim->now ||
      arbiter->cut_until[machine->index] > sim->now ||
      !machines_reach_arbiter (sim, machine->index, false)) {
    ends (sim, machine, process, false);
  } else if (arbiter->astray_until > sim->now ||
             !tl_view_equal (&arbiter->view, &process->view)) {
    sim_count (sim, T_CONFIRMS_REFUSED);
    agent_await (sim, machine, process, 0, H_ENDS, TL_RESULT_REFUSED);
  } else {
    ends (sim, machine, process, true);
  }
}

/* ---- The disks ---- */

static void
to_disks (struct sim *sim, struct machine *machine, struct process *process)
{
  if (!step_send (sim, machine, process, process->decision.pool))
    ends (sim, machine, process, true);
}

/* F5 and F7: only on a decision that was made under the lock. */
static void
under_lock (struct sim *sim, struct machine *machine, struct process *process)
{
  if (machine->lock == process) {
    if (process->decision.step == TL_STEP_GIVE_BACK)
      sim_count (sim, T_GIVE_BACKS);
    if (process->decision.step == TL_STEP_ADMIT) {
      machine->admitted = true;
      machine->admits = process->facts.peer.report.announced;
      ends (sim, machine, process, true);
    } else {
      to_disks (sim, machine, process);
    }
  } else if (machine->lock) {
    ends (sim, machine, process, false);
  } else {
    machine->lock = process;
    agent_await (sim, machine, process, 0, H_LOOK, 0);
  }
}

/* ---- The pools ---- */

static void
import (struct sim *sim, struct machine *machine, struct process *process)
{
  const struct tl_takeover *facts = &process->facts;
  unsigned p = process->decision.pool;
  bool forced = process->decision.step == TL_STEP_IMPORT_FORCED;
  /* Without a scan, zpool searches all disks. */
  unsigned disks = process->pools[p].scanned ? used_disks (process) : ~0u;

  if (machine->imports[p].place != TL_POOL_AWAY) {
    sim_violate (sim, "%s imports pool %u twice", machine->name, p);
    return;
  }
  zfs_import (sim, machine, p, disks, forced,
              !forced &&
                  (facts->fence == TL_FENCE_OFF || sim->machines.switched));
  machine->imports[p].view = process->view.number;
  machine->imports[p].without_log =
      process->decision.reason == TL_BECAUSE_LOG_LOST;
  process->until = NEVER;
}

void
step_import_ended (struct sim *sim, struct machine *machine, unsigned p,
                   bool ok)
{
  struct process *process = &machine->processes[ATTEMPT];

  if (!process->runs || process->until != NEVER || process->decision.pool != p)
    return;
  machine->imports[p].mounted = ok && !machine->imports[p].without_log;
  ends (sim, machine, process, ok);
}

bool
step_attach (struct sim *sim, struct machine *machine)
{
  const struct node *node = machine_node (sim, machine);
  char why[256];

  if (node->alive && tl_core_admit (node->core, why, sizeof why) == 0)
    machine->device = true;
  return machine->device;
}

/* ---- Power ---- */

static void
reset (struct sim *sim, struct machine *machine, struct process *process)
{
  bool lost = process->decision.reason == TL_BECAUSE_DISKS_LOST;

  guard_power (sim, machine, process, machine);
  sim_count (sim, lost ? T_RESETS_LOST : T_RESETS_FENCED);
  sim->machines.resets++;
  if (lost && machine->reset_at != NEVER &&
      sim->now + sim->machines.hours < machine->reset_at + HOUR)
    sim_violate (sim, "T4: %s resets twice within an hour", machine->name);
  if (lost)
    machine->reset_at = sim->now + sim->machines.hours;
  machine_off (sim, machine, "resets itself");
}

/* A command that fails may have cut the power all the same. */
static void
power_off (struct sim *sim, struct machine *machine, struct process *process)
{
  struct machine *peer = machine_peer (sim, machine);
  bool ok = !in_storm (sim) || rng_percent (&sim->rng, 90);

  if (peer->on && (ok || rng_percent (&sim->rng, 50))) {
    guard_power (sim, machine, process, peer);
    sim_count (sim, T_POWER_OFFS);
    sim->machines.resets++;
    machine_off (sim, peer, "is powered off");
  }
  ends (sim, machine, process, ok);
}

/* ---- All steps ---- */

/* The steps that take effect at once.  False if the step fails. */
static bool
at_once (struct sim *sim, struct machine *machine, struct process *process)
{
  unsigned p = process->decision.pool;

  switch (process->decision.step) {
  case TL_STEP_TAKE_OVER:
    return agent_attempt (sim, machine, TL_GOAL_FOLLOW) != NULL;
  case TL_STEP_MOVE:
    sim_count (sim, process->decision.reason == TL_BECAUSE_LINK_DOWN
                        ? T_LINK_MOVES
                    : process->decision.reason == TL_BECAUSE_SERVICE_FAILS
                        ? T_SERVICE_MOVES
                        : T_HAND_BACKS);
    machine->link_up_at = NEVER;
    sim->machines.moves++;
    tl_takeover_note_move (&machine->turn, process->decision.reason);
    return agent_attempt (sim, machine, TL_GOAL_LEAVE) != NULL;
  case TL_STEP_BEGIN_ATTACH: /* it ends now, or when it is awaited */
    if (rng_percent (&sim->rng, 50))
      process->attached = step_attach (sim, machine) ? TL_YES : TL_NO;
    return true;
  case TL_STEP_ATTACH:
    return process->attached == TL_UNKNOWN ? step_attach (sim, machine)
                                           : process->attached == TL_YES;
  case TL_STEP_READ_LOG:
    process->facts.n_pools = sim->machines.n_pools;
    if (sim->machines.files && !marked_read_log (sim, machine, process))
      return false;
    for (p = 0; p < sim->machines.n_pools; p++)
      observe_log (sim, process, p);
    return sim->machines.files ||
           node_primary (sim, machine_node (sim, machine));
  case TL_STEP_SCAN:
    step_scan (sim, machine, process, p);
    return true;
  case TL_STEP_MOUNT:
    machine->imports[p].mounted = !machine->imports[p].suspended;
    return machine->imports[p].mounted;
  case TL_STEP_SERVE:
  case TL_STEP_WITHDRAW:
    machine->serving = process->decision.step == TL_STEP_SERVE;
    return true;
  case TL_STEP_EXPORT:
    return zfs_export (sim, machine, p);
  case TL_STEP_DETACH:
    machine->device = false;
    clients_leave (sim, machine_node (sim, machine));
    return true;
  case TL_STEP_ANNOUNCE:
    machine->announced = ++sim->machines.serial;
    return true;
  case TL_STEP_SKIP:
    return true;
  default:
    sim_violate (sim, "%s does not know step %d", machine->name,
                 process->decision.step);
    return false;
  }
}

void
step_act (struct sim *sim, struct machine *machine, struct process *process)
{
  switch (process->decision.step) {
  case TL_STEP_DEGRADE:
    command (sim, machine, process, TL_CMD_DEGRADE, TL_FENCED);
    break;
  case TL_STEP_PROBE:
  case TL_STEP_PROMOTE:
    command (sim, machine, process, TL_CMD_PROMOTE, 0);
    break;
  case TL_STEP_PROMOTE_FENCED:
    command (sim, machine, process, TL_CMD_PROMOTE, TL_FENCED);
    break;
  case TL_STEP_PROMOTE_RESTORED:
    command (sim, machine, process, TL_CMD_PROMOTE, TL_RESTORED);
    break;
  case TL_STEP_ACCEPT_LOSS:
    command (sim, machine, process, TL_CMD_PROMOTE,
             TL_ACCEPT_LOSS | (process->facts.forced ? TL_FORCE : 0));
    break;
  case TL_STEP_ACCEPT_LOSS_FENCED:
    command (sim, machine, process, TL_CMD_PROMOTE, TL_ACCEPT_LOSS | TL_FENCED);
    break;
  case TL_STEP_RETIRE_LOG:
    change_begin (sim, machine, process, TL_LOGS_DISCARD);
    break;
  case TL_STEP_SWITCHOVER:
    command (sim, machine, process, TL_CMD_SWITCHOVER, 0);
    break;
  case TL_STEP_SWITCHOVER_FORCED:
    command (sim, machine, process, TL_CMD_SWITCHOVER, TL_FORCE);
    break;
  case TL_STEP_AWAIT_SILENCE:
  case TL_STEP_AWAIT_GRACE:
  case TL_STEP_AWAIT_REPORT:
    await (sim, machine, process, DEADLINE + SECOND);
    break;
  case TL_STEP_AWAIT_INSPECTION:
    if (process->until == 0)
      machine_peer (sim, machine)->ready = TL_UNKNOWN;
    await (sim, machine, process, 3 * SECOND);
    break;
  case TL_STEP_AWAIT_SPOOL:
    await (sim, machine, process, rng_below (&sim->rng, DEADLINE));
    break;
  case TL_STEP_CONFIRM:
    step_confirm (sim, machine, process);
    break;
  case TL_STEP_REGISTER:
    process->facts.admitted =
        machine->admitted && tl_takeover_stays_admitted (&process->facts);
    machine->releasable[process->decision.pool] = 0;
    /* fall through */
  case TL_STEP_READ_KEYS:
  case TL_STEP_PREEMPT:
  case TL_STEP_RESERVE:
    to_disks (sim, machine, process);
    break;
  case TL_STEP_GIVE_BACK:
  case TL_STEP_RELEASE:
  case TL_STEP_EVICT:
  case TL_STEP_ADMIT:
  case TL_STEP_HOLD:
    if (process->facts.goal == TL_GOAL_WATCH)
      under_lock (sim, machine, process);
    else
      to_disks (sim, machine, process);
    break;
  case TL_STEP_IMPORT:
  case TL_STEP_IMPORT_FORCED:
    import (sim, machine, process);
    break;
  case TL_STEP_POWER_OFF:
    power_off (sim, machine, process);
    break;
  case TL_STEP_RESET:
    reset (sim, machine, process);
    break;
  default:
    ends (sim, machine, process, at_once (sim, machine, process));
    break;
  }
}
