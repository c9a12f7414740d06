/* The agent of a machine, the counterpart of server/agent: a watcher, and
 * one attempt at a time under the volume's lock.  Each reads the facts, asks
 * tl_takeover_next, and has steps.c carry the step out some time later.
 */
#include "files.h"

#include <string.h>

#define STEPS_MAX 200 /* of one attempt */
#define RETRY (5 * SECOND)

static bool
is_watcher (const struct process *process)
{
  return process->facts.goal == TL_GOAL_WATCH;
}

void
agent_await (struct sim *sim, struct machine *machine, struct process *process,
             uint64_t delay, enum happening what, unsigned detail)
{
  process->serial = ++sim->machines.serial;
  machine_at (sim, machine, delay, what,
              (unsigned)(process - machine->processes), detail,
              process->serial);
}

static void
begin (struct sim *sim, struct machine *machine, struct process *process,
       enum tl_goal goal, uint64_t delay)
{
  memset (process, 0, sizeof *process);
  process->runs = true;
  process->facts = (struct tl_takeover){
      .goal = goal,
      .fence = sim->machines.fence,
      .accepts_loss = sim->machines.accepts_loss && goal <= TL_GOAL_FOLLOW,
      .needs_agent = machine->processes[WATCHER].runs,
      .powered_off_in = machine->powered_off_in,
      .others = &process->other,
      .n_others = sim->machines.second.there,
      .pools = process->pools,
      .n_pools = sim->machines.n_pools,
  };
  for (unsigned p = 0; p < POOLS; p++) {
    process->pools[p].leaves = process->leaves[p];
    process->pools[p].marked = machine->marked[p];
    process->pools[p].old_key = sim->machines.files && goal != TL_GOAL_WATCH;
  }
  agent_await (sim, machine, process, delay, H_LOOK, 0);
}

void
agent_start (struct sim *sim, struct machine *machine)
{
  if (machine->processes[WATCHER].runs || machine->processes[ATTEMPT].then_off)
    return;
  machine->served = false;
  machine->listing = (struct tl_listing){0};
  machine->ready = TL_UNKNOWN;
  for (unsigned p = 0; p < POOLS; p++) {
    machine->identified[p] = machine->claims[p] != 0;
    machine->scanned[p] = 0;
    machine->peer_lacked_in[p] = 0;
  }
  machine->announced = machine->admits = 0;
  machine->retry_at = machine->powered_off_in = 0;
  machine->turn = (struct tl_turn){0};
  machine->through = (struct tl_write_through){0};
  machine->presence = TL_NODE_ABSENT;
  machine->lost_since = machine->link_up_at = NEVER;
  begin (sim, machine, &machine->processes[WATCHER], TL_GOAL_WATCH, 0);
}

struct process *
agent_attempt (struct sim *sim, struct machine *machine, enum tl_goal goal)
{
  struct process *process = &machine->processes[ATTEMPT];
  bool gives = goal == TL_GOAL_MOVE || goal == TL_GOAL_LEAVE;

  if (machine->lock || process->then_off || !machine_runs (sim, machine))
    return NULL;
  TRACE (sim, "%s: an attempt with goal %d begins", machine->name, goal);
  sim_count (sim, T_ATTEMPTS);
  machine->lock = process;
  machine->namesake_until = 0;
  begin (sim, machine, process, goal, rng_below (&sim->rng, SECOND / 10));
  /* Only the log or the watcher can name the pools to a machine that has none.
   * With --files, marked_read_log decides which pools an attempt to serve
   * knows.  F5 uses those that the watcher has stored.
   */
  if (!machine_has_pool (sim, machine) && goal != TL_GOAL_FOLLOW &&
      (gives ||
       (!sim->machines.files && sim->machines.fence != TL_FENCE_RESERVATION)))
    process->facts.n_pools = 0;
  if (gives)
    observe_pools_to_give (sim, machine, process);
  return process;
}

/* Its commands to disks die with it.  An import continues. */
void
agent_kill (struct sim *sim, struct machine *machine, struct process *process)
{
  if (process->runs && process->facts.power == TL_POWER_OFF)
    machine_repair (sim, machine_peer (sim, machine));
  if (machine->lock == process)
    machine->lock = NULL;
  process->runs = process->then_off = false;
  process->change.runs = process->change.locked = false;
  process->serial = 0;
  if (process == &machine->processes[WATCHER])
    machine->processes[CHANGER] = (struct process){0};
}

static void
end_attempt (struct sim *sim, struct machine *machine, struct process *process,
             bool ok)
{
  enum tl_goal goal = process->facts.goal;
  bool then_off = process->then_off;
  bool gives = goal == TL_GOAL_MOVE || goal == TL_GOAL_LEAVE;

  TRACE (sim, "%s: the attempt %s", machine->name, ok ? "ends" : "fails");
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (ok && goal == TL_GOAL_LEAVE &&
        !tl_takeover_keeps_disks (&process->facts))
      keys_release (sim, machine, p, ~0u);
  machine->served = ok && !gives && process->facts.progress.served;
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    machine->served = machine->served && process->pools[p].usable;
  if (goal == TL_GOAL_FOLLOW) {
    machine->turn.tried = machine->turn.primary;
    machine->turn.unserved = !machine->served;
    machine->served = machine->served && machine->turn.tried;
  } else if (machine->turn.unserved || !machine->turn.tried) {
    machine->served = false; /* the watcher learns it from its own attempt */
  }
  machine->powered_off_in = process->facts.powered_off_in;
  machine->retry_at = sim->now + (machine->served ? 0 : RETRY);
  agent_kill (sim, machine, process);
  process->then_off = then_off;
  if (then_off)
    machine_shut_down (sim, machine);
}

/* ---- The facts ---- */

void
agent_node_facts (struct sim *sim, const struct machine *machine,
                  struct tl_node_facts *facts)
{
  const struct node *node = machine_node (sim, machine);

  if (!node->alive)
    *facts = (struct tl_node_facts){.presence = TL_NODE_ABSENT,
                                    .kept = node->store != NULL};
  else if (node->frozen_until > sim->now || node->halted)
    *facts = (struct tl_node_facts){.presence = TL_NODE_SILENT};
  else
    tl_core_facts (node->core, sim->now + node->clock, facts);
}

static void
read_facts (struct sim *sim, struct machine *machine, struct process *process)
{
  struct tl_takeover *facts = &process->facts;

  process->looked = sim->now;
  agent_node_facts (sim, machine, &facts->node);
  second_facts (sim, machine->index, &process->other);
  facts->device = machine->device;
  facts->aborting = false;
  observe_peer (sim, machine, facts);
  for (unsigned p = 0; p < facts->n_pools; p++) {
    struct tl_pool_facts *pool = &process->pools[p];
    enum tl_pool_place before = pool->place;

    observe_pool (sim, machine, process, p);
    /* The watcher has read the keys since it read the place. */
    if (is_watcher (process) && pool->place != before)
      for (unsigned d = 0; d < pool->n_leaves; d++)
        pool->leaves[d].read = false;
    for (unsigned d = 0; d < sim->machines.pools[p].n; d++)
      facts->aborting |=
          sim->machines.pools[p].disks[d].aborts_until[machine->index] >
          sim->now;
    pool->claim = machine->claims[p];
    pool->claim = machine->claims[p] = tl_takeover_claim (&facts->node, pool);
  }
  if (sim->machines.files)
    marked_observe (sim, machine, process);
}

static void
read_watchers_facts (struct sim *sim, struct machine *machine,
                     struct process *process)
{
  struct tl_takeover *facts = &process->facts;
  struct tl_service_seen nfs = {.state = TL_SERVICE_UP};

  observe_imports (sim, machine, facts);
  for (unsigned p = 0; p < facts->n_pools; p++)
    observe_disks (sim, machine, process, p);
  if (tl_takeover_lost (facts) == TL_NO)
    machine->lost_since = NEVER;
  else if (machine->lost_since == NEVER)
    machine->lost_since = sim->now;
  if (!machine->serving || !sim->machines.watch_link)
    machine->link_up_at = NEVER;
  else if (machine->link_down_until <= sim->now)
    machine->link_up_at = sim->now;
  if (facts->node.role != TL_PRIMARY || !machine->serving)
    machine->served = false;

  facts->busy = machine->lock && machine->lock != process;
  keys_observe (sim, machine, facts);
  tl_takeover_note_role (&machine->turn, &facts->node, machine->presence);
  machine->presence = facts->node.presence;
  tl_takeover_note_failure (facts, &machine->turn, sim->now);
  facts->due = !machine->served && machine->retry_at <= sim->now;
  facts->serving = machine->serving;
  if (machine->outage_until > sim->now)
    nfs = machine->outage;
  tl_takeover_note_services (facts, &machine->turn, &nfs, 1,
                             observe_since (sim->now, 0));
  facts->link_down =
      sim->machines.watch_link && machine->link_down_until > sim->now;
  facts->lost_for = observe_since (sim->now, machine->lost_since);
  facts->link_down_for = observe_since (sim->now, machine->link_up_at);
  facts->since_reset =
      machine->reset_at == NEVER
          ? UINT64_MAX
          : observe_since (sim->now + sim->machines.hours, machine->reset_at);
}

/* ---- The loop ---- */

/* The watcher first reads the keys of all disks, and decides when the last one
 * has answered.
 */
void
agent_look (struct sim *sim, struct machine *machine, struct process *process)
{
  if (is_watcher (process) && sim->machines.fence == TL_FENCE_RESERVATION) {
    process->decision = (struct tl_decision){.step = TL_STEP_READ_KEYS};
    for (unsigned p = 0; p < sim->machines.n_pools; p++) {
      observe_pool (sim, machine, process, p);
      step_scan (sim, machine, process, p);
      process->decision.pool = p;
      step_send (sim, machine, process, p);
    }
  }
  if (process->waiting == 0)
    agent_decide (sim, machine, process);
}

void
agent_decide (struct sim *sim, struct machine *machine, struct process *process)
{
  struct tl_decision next;
  struct machine *victim;

  read_facts (sim, machine, process);
  if (is_watcher (process)) {
    read_watchers_facts (sim, machine, process);
    observe_send_report (sim, machine, &process->facts);
  }
  process->decision = tl_takeover_next (&process->facts);
  if (sim->machines.files && change_comes_first (sim, machine, process))
    return;
  if (sim->machines.files && is_watcher (process))
    change_watch (sim, machine);
  next = process->decision;
  if (is_watcher (process))
    machine->reason = next.reason;
  if (is_watcher (process) && machine->lock == process &&
      (next.step < TL_STEP_GIVE_BACK || next.step > TL_STEP_HOLD ||
       next.step == TL_STEP_ANNOUNCE))
    machine->lock = NULL;
  if (next.step != TL_STEP_NOTHING || !is_watcher (process))
    TRACE (sim, "%s: %s: %s (%s), pool %u: %s", machine->name,
           is_watcher (process) ? "watcher" : "attempt", step_name (next.step),
           tl_reason_word (next.reason), next.pool,
           tl_reason_text (next.reason));
  guard_decision (sim, machine, process);
  if (next.reason == TL_BECAUSE_ONLY_COPY)
    sim_count (sim, T_RESETS_WITHHELD);
  if (next.reason == TL_BECAUSE_PEER_HAS_ONLY_COPY ||
      next.reason == TL_BECAUSE_OTHER_UNDECIDED)
    sim_count (sim, T_POWER_OFFS_WITHHELD);
  if (next.step == TL_STEP_RESET || next.step == TL_STEP_POWER_OFF) {
    victim = next.step == TL_STEP_RESET ? machine : machine_peer (sim, machine);
    process->unaware = second_is_unaware (sim, machine->index);
    process->spooled = guard_spooled (sim, machine_node (sim, victim));
  }

  if (++process->steps > STEPS_MAX) {
    sim_violate (sim, "an attempt of %s does not end: %s", machine->name,
                 step_name (next.step));
  } else if (next.step <= TL_STEP_REFUSE) {
    if (is_watcher (process))
      agent_done (sim, machine, process, TL_RESULT_DONE);
    else
      end_attempt (sim, machine, process, next.step == TL_STEP_NOTHING);
  } else {
    uint64_t serial = process->serial;
    uint64_t delay = storm_aim (sim, machine, process);

    if (process->serial == serial) /* the fault may have ended it */
      agent_await (sim, machine, process,
                   delay + rng_below (&sim->rng, SECOND / 10), H_ACT, 0);
  }
}

void
agent_done (struct sim *sim, struct machine *machine, struct process *process,
            enum tl_result result)
{
  bool continues = tl_takeover_done (&process->facts, process->decision, result,
                                     process->results);

  if (keys_continue (sim, machine, process))
    return;
  if (is_watcher (process)) {
    if (machine->lock == process)
      machine->lock = NULL;
    begin (sim, machine, process, TL_GOAL_WATCH, SECOND);
  } else if (continues) {
    process->until = 0;
    agent_await (sim, machine, process, rng_below (&sim->rng, SECOND / 10),
                 H_LOOK, 0);
  } else {
    end_attempt (sim, machine, process, false);
  }
}

/* The node has answered the command of a process. */
void
machines_reply (struct sim *sim, const struct node *node, uint64_t serial,
                int status)
{
  struct machine *machine = &sim->machines.of[node->index];
  enum tl_result result = status == TL_DONE      ? TL_RESULT_DONE
                          : status == TL_REFUSED ? TL_RESULT_REFUSED
                                                 : TL_RESULT_FAILED;

  for (unsigned i = 0; i < PROCESSES; i++)
    if (machine->processes[i].serial == serial)
      agent_await (sim, machine, &machine->processes[i], 0, H_ENDS, result);
}
