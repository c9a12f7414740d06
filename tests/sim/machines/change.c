/* An agent changes the logs: the counterpart of server/agent/logs.c.  Time
 * passes between reading the node, listing the pools, and taking a step.
 */
#include "files.h"

#define CHANGE_LIMIT (80 * SECOND) /* for an attempt */

static const char *const step_names[] = {
    [TL_LOGS_END] = "end",         [TL_LOGS_ATTACH] = "attach",
    [TL_LOGS_CONFIRM] = "confirm", [TL_LOGS_MARK] = "drain",
    [TL_LOGS_UNMARK] = "undrain",  [TL_LOGS_NOTE] = "note",
    [TL_LOGS_OFFLINE] = "offline", [TL_LOGS_ENLIST] = "offline -t",
    [TL_LOGS_ONLINE] = "online",   [TL_LOGS_PARTITION] = "partition",
    [TL_LOGS_ADD] = "add",         [TL_LOGS_REMOVE] = "remove",
    [TL_LOGS_FORGET] = "forget",   [TL_LOGS_CLEAR] = "clear",
};

static bool
is_changer (const struct machine *machine, const struct process *process)
{
  return process == &machine->processes[CHANGER];
}

/* zpool inherits the lock. */
static bool
is_locked (const struct machine *machine)
{
  return machine->processes[ATTEMPT].change.locked ||
         machine->processes[CHANGER].change.locked ||
         machine->zpools[BY_AGENT].verb != TL_LOGS_END;
}

static void
soon (struct sim *sim, struct machine *machine, struct process *process,
      enum happening what)
{
  uint64_t serial = process->serial;
  uint64_t delay = what == H_ACT ? storm_aim (sim, machine, process) : 0;

  if (process->serial == serial) /* the fault may have ended it */
    agent_await (sim, machine, process,
                 delay + rng_below (&sim->rng, SECOND / 4), what, 0);
}

/* ---- The facts ---- */

static struct tl_write_through *
rules_of (struct sim *sim, struct machine *machine)
{
  struct tl_write_through *rules = &machine->through;
  struct node *node = machine_node (sim, machine);

  rules->mode = sim->machines.mode;
  rules->spool_protects = node->alive &&
                          node_status (sim, node)->spool == TL_SPOOL_FOLLOWS &&
                          !node->status.spool_ram_only;
  rules->requested = machine->requested;
  rules->peer_requested = machine->report.requested;
  rules->stopping = machine->stopping;
  return rules;
}

static enum tl_log_place
place_of (struct sim *sim, struct machine *machine, unsigned p, unsigned id)
{
  unsigned label = device_read (sim, machine, p, LOG_LABEL).slog;

  if (label == id)
    return TL_PLACE_LABELLED;
  return label != 0 && slog_find (&machine->imports[p].slogs, label)
             ? TL_PLACE_SUCCEEDED
             : TL_PLACE_BLANK;
}

static void
list_pool (struct sim *sim, struct machine *machine, struct change *change,
           const struct change *before, unsigned p)
{
  struct tl_logs *facts = &change->facts;

  facts->n_pools++;
  facts->pool_suspended |= machine->imports[p].suspended;
  for (unsigned i = 0; i < SLOGS; i++) {
    const struct slog *slog = &machine->imports[p].slogs.of[i];
    struct tl_pool_log log = {.vdev = slog->id,
                              .state = slog->state,
                              .noted = slog->noted,
                              .empty = facts->readable &&
                                       slog->state == TL_LOG_FAILED};

    if (slog->id == 0)
      continue;
    if (facts->readable)
      log.place = place_of (sim, machine, p, slog->id);
    for (unsigned k = 0; k < before->facts.n; k++)
      if (before->ids[k] == slog->id)
        log.progress = before->logs[k].progress;
    change->ids[facts->n] = slog->id;
    change->pools[facts->n] = p;
    change->logs[facts->n++] = log;
  }
}

static void
list (struct sim *sim, struct machine *machine, struct process *process)
{
  struct change *change = &process->change, before = *change;
  struct tl_logs *facts = &change->facts;
  bool readable = device_answers (sim, machine), blank = !change->partitioned;

  *facts = (struct tl_logs){.goal = facts->goal,
                            .node = &change->node,
                            .repeats = facts->repeats,
                            .may_end = tl_write_through_may_end (
                                rules_of (sim, machine), &process->facts),
                            .listed = machine->zpool_fails_until <= sim->now,
                            .logs = change->logs,
                            .device = machine->device,
                            .readable = readable,
                            .other_data = readable ? TL_NO : TL_UNKNOWN,
                            .taken = facts->taken,
                            .failure = facts->failure};
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (machine->imports[p].place != TL_POOL_HERE)
      facts->pool_away = true;
    else if (facts->goal != TL_LOGS_DISCARD || p == process->decision.pool)
      list_pool (sim, machine, change, &before, p);
  facts->pool_has_left = facts->pool_away && change->node.mark.n_pools > 0;
  for (unsigned i = 0; i < facts->n; i++)
    blank = blank && change->logs[i].place == TL_PLACE_BLANK;
  for (unsigned i = 0; i < facts->n && blank && facts->n_pools > 1; i++)
    change->logs[i].place = TL_PLACE_MISSING;
}

/* ---- The loop ---- */

static void
restart (struct sim *sim, struct machine *machine, struct process *process,
         enum tl_logs_goal goal, uint64_t until)
{
  process->change =
      (struct change){.runs = true, .until = until, .facts.goal = goal};
  process->change.facts.repeats =
      is_changer (machine, process)
          ? machine->through.repeats
          : process->facts.node.mark.kind == TL_MARK_DRAINED;
  soon (sim, machine, process, H_LOOK);
}

void
change_begin (struct sim *sim, struct machine *machine, struct process *process,
              enum tl_logs_goal goal)
{
  restart (sim, machine, process, goal,
           is_changer (machine, process) ? NEVER : sim->now + CHANGE_LIMIT);
}

static void
end (struct sim *sim, struct machine *machine, struct process *process,
     enum tl_obstacle obstacle)
{
  struct change *change = &process->change;

  TRACE (sim, "%s: change %d ends (%s) %s", machine->name, change->facts.goal,
         tl_obstacle_word (obstacle), tl_obstacle_text (obstacle));
  change->runs = change->locked = false;
  if (is_changer (machine, process)) {
    agent_kill (sim, machine, process);
    tl_write_through_ended (&machine->through, obstacle,
                            observe_since (sim->now, 0));
  } else if (change->facts.goal == TL_LOGS_DISCARD) {
    agent_done (sim, machine, process,
                obstacle == TL_OBSTACLE_NONE ? TL_RESULT_DONE
                                             : TL_RESULT_FAILED);
  } else if ((obstacle == TL_OBSTACLE_NODE ||
              obstacle == TL_OBSTACLE_ARBITER) &&
             change->node.role == TL_PRIMARY) {
    restart (sim, machine, process, TL_LOGS_DRAIN, change->until);
  } else {
    soon (sim, machine, process, H_LOOK);
  }
}

static void
decide (struct sim *sim, struct machine *machine, struct process *process)
{
  struct change *change = &process->change;
  bool contended = !change->locked && is_locked (machine);

  change->decision = tl_logs_next (&change->facts);
  if (change->decision.step == TL_LOGS_END && !contended) {
    end (sim, machine, process, change->decision.obstacle);
  } else if (change->locked) {
    TRACE (sim, "%s: change %d: %s, log %u", machine->name, change->facts.goal,
           step_names[change->decision.step],
           change->ids[change->decision.log]);
    soon (sim, machine, process, H_ACT);
  } else if (is_changer (machine, process) && (contended || machine->lock)) {
    end (sim, machine, process, TL_OBSTACLE_BUSY);
  } else {
    change->locked = !contended;
    soon (sim, machine, process, H_LOOK);
  }
}

static void
act (struct sim *sim, struct machine *machine, struct process *process)
{
  struct change *change = &process->change;
  struct tl_logs_decision next = change->decision;
  struct tl_operation drain = {.command = TL_CMD_DRAIN,
                               .stamp = change->node.stamp};

  switch (next.step) {
  case TL_LOGS_ATTACH:
    agent_await (sim, machine, process, 0, H_ENDS,
                 step_attach (sim, machine) ? TL_RESULT_DONE
                                            : TL_RESULT_FAILED);
    break;
  case TL_LOGS_CONFIRM:
    step_confirm (sim, machine, process);
    break;
  case TL_LOGS_MARK:
    for (unsigned i = 0; i < change->facts.n; i++)
      if (i == 0 || change->pools[i] != change->pools[i - 1])
        drain.mark.pools[drain.mark.n_pools++] = guid_of (change->pools[i]);
    step_request (sim, machine, process, drain);
    break;
  case TL_LOGS_UNMARK:
    step_request (sim, machine, process,
                  (struct tl_operation){.command = TL_CMD_UNDRAIN});
    break;
  default:
    change->partitioned |= next.step == TL_LOGS_PARTITION;
    if (change->until != NEVER)
      agent_await (sim, machine, process, change->until - sim->now, H_LOOK, 0);
    zpool_run (sim, machine, process, next.step, change->pools[next.log],
               change->ids[next.log]);
    break;
  }
}

void
change_continues (struct sim *sim, struct machine *machine,
                  struct process *process, enum happening what, unsigned detail)
{
  struct change *change = &process->change;

  if (sim->now >= change->until) {
    end (sim, machine, process, TL_OBSTACLE_BUSY);
  } else if (what == H_LOOK) {
    agent_node_facts (sim, machine, &process->facts.node);
    observe_peer (sim, machine, &process->facts);
    change->node = process->facts.node;
    soon (sim, machine, process, H_LIST);
  } else if (what == H_ACT) {
    act (sim, machine, process);
  } else if (what == H_ENDS) {
    tl_logs_done (&change->facts, change->decision, detail == TL_RESULT_DONE);
    soon (sim, machine, process, H_LOOK);
  } else if (zpool_opens (machine, 0) || zpool_opens (machine, 1)) {
    agent_await (sim, machine, process, SECOND, H_LIST, 0);
  } else {
    list (sim, machine, process);
    decide (sim, machine, process);
  }
}

/* ---- Who begins a change ---- */

/* The survey of server/agent/write_through.c. */
static void
look_for_failed_logs (struct machine *machine)
{
  for (unsigned p = 0; p < POOLS; p++)
    for (unsigned i = 0; i < SLOGS; i++) {
      const struct slog *slog = &machine->imports[p].slogs.of[i];

      if (slog->id != 0 && slog->state == TL_LOG_FAILED &&
          machine->through.due_at == UINT64_MAX)
        tl_write_through_retry (&machine->through);
    }
}

void
change_watch (struct sim *sim, struct machine *machine)
{
  const struct process *watcher = &machine->processes[WATCHER];
  struct process *changer = &machine->processes[CHANGER];
  struct tl_write_through *rules = rules_of (sim, machine);
  struct tl_takeover facts = watcher->facts;
  enum tl_logs_goal goal;

  look_for_failed_logs (machine);
  facts.busy = facts.busy || watcher->decision.step > TL_STEP_WAIT;
  goal = tl_write_through_watch (rules, &facts, observe_since (sim->now, 0));
  if (goal == TL_LOGS_KEEP)
    return;
  TRACE (sim, "%s: change %d begins, write-through=%s (%s) %s", machine->name,
         goal, tl_write_through_word (rules->mode),
         tl_cause_word (rules->cause), tl_cause_text (rules->cause));
  changer->runs = true;
  changer->facts = facts;
  change_begin (sim, machine, changer, goal);
}

bool
change_comes_first (struct sim *sim, struct machine *machine,
                    struct process *process)
{
  enum tl_goal goal = process->facts.goal;

  if ((goal != TL_GOAL_MOVE && goal != TL_GOAL_LEAVE) || process->steps > 0 ||
      process->change.until != 0 || process->decision.step == TL_STEP_REFUSE)
    return false;
  if (process->then_off && process->facts.n_pools > 0 &&
      tl_write_through_before_leaving (rules_of (sim, machine),
                                       &process->facts)) {
    change_begin (sim, machine, process, TL_LOGS_DRAIN);
    return true;
  }
  if (!is_locked (machine)) {
    process->until = 0;
    return false;
  }
  process->until = process->until ?: sim->now + CHANGE_LIMIT;
  if (sim->now < process->until) {
    agent_await (sim, machine, process, SECOND, H_LOOK, 0);
    return true;
  }
  if (!process->then_off)
    process->decision =
        (struct tl_decision){TL_STEP_REFUSE, TL_BECAUSE_BUSY, 0};
  return false;
}
