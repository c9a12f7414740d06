/* One attempt: read the facts, ask the core, take the step, and again. */
#include "agent/loss.h"
#include "lib/line.h"

#include <string.h>

#define DRAIN_LEAST 20000 /* milliseconds */
#define DRAIN_DEADLINES 4

static void
skip (struct agent *a, struct tl_decision decision)
{
  struct pool *pool = &a->pools[decision.pool];
  const char *name = pool->is.name;

  if (decision.reason == TL_BECAUSE_LOG_REMOVED) {
    tl_log (TL_NOTICE, "pool %s is left alone: %s", name,
            tl_reason_text (decision.reason));
    pool->log_removed = true;
    return;
  }
  a->obstacle = decision.reason;
  if (decision.reason == TL_BECAUSE_NO_DISKS ||
      decision.reason == TL_BECAUSE_NO_LABEL ||
      decision.reason == TL_BECAUSE_LOG_IN_DOUBT)
    lack (a->missing, "pool %s is not imported: %s", name,
          tl_reason_text (decision.reason));
  else if (decision.reason == TL_BECAUSE_POOL_SUSPENDED)
    lack (a->missing, "pool %s is %s: see zpool status", name, pool->health);
  else if (decision.reason == TL_BECAUSE_OLDER_ZFS &&
           a->facts.fence == TL_FENCE_OFF)
    lack (a->missing,
          "pool %s is not imported: this older OpenZFS may not replay the "
          "other machine's log. Once that machine is back, run twinlog move "
          "here and twinlog failover there; or see \"The standby has an older "
          "OpenZFS\" in twinlog-recovery(7)",
          name);
  else if (decision.reason == TL_BECAUSE_NOT_EXPORTED)
    lack (a->missing,
          "pool %s was not exported by %s; once the other machine is off, run "
          "twinlog failover %s --fenced",
          name, pool->is.hostname[0] ? pool->is.hostname : "its last machine",
          a->options.volume);
  else
    lack (a->missing, "pool %s is not served: %s", name,
          tl_reason_text (decision.reason));
}

static enum tl_result
import (struct agent *a, struct tl_decision decision)
{
  bool reserves = a->facts.fence == TL_FENCE_RESERVATION;
  char line[DISK_PATH_SIZE];
  enum tl_result result;

  if (reserves)
    fence_name_gaps (a, decision.pool);
  result = zfs_import (a, decision);
  if (result != TL_RESULT_DONE && !reserves &&
      machine_find_leftover (a->keys, &a->pools[decision.pool].is,
                             DISK_LIMIT / 3, line))
    lack (a->missing, "%s", line);
  return result;
}

/* The clients wait meanwhile.  The watcher finishes what is left. */
static enum tl_result
drain (struct agent *a)
{
  int64_t limit = DRAIN_DEADLINES * a->node.deadline;

  limit = limit > DRAIN_LEAST ? limit : DRAIN_LEAST;
  machine_set_deadline (machine_now () + limit);
  write_through_now (a, limit, 0);
  machine_set_deadline (0);
  return TL_RESULT_DONE;
}

static enum tl_result
take_step (struct agent *a, struct tl_decision decision)
{
  switch (decision.step) {
  case TL_STEP_SKIP:
    skip (a, decision);
    return TL_RESULT_DONE;
  case TL_STEP_CONFIRM:
    return fence_confirm (a);
  case TL_STEP_POWER_OFF:
    return fence_power_off (a);
  case TL_STEP_READ_LOG:
    return pools_read_log (a);
  case TL_STEP_SCAN:
    return fence_scan (a, decision.pool);
  case TL_STEP_IMPORT:
  case TL_STEP_IMPORT_FORCED:
    return import (a, decision);
  case TL_STEP_ACCEPT_LOSS:
  case TL_STEP_ACCEPT_LOSS_FENCED:
    return loss_accept (a, decision.step == TL_STEP_ACCEPT_LOSS_FENCED);
  case TL_STEP_RETIRE_LOG:
    return loss_retire_log (a, decision.pool);
  case TL_STEP_MOUNT:
    return zfs_mount (a, decision.pool);
  case TL_STEP_EXPORT:
    return zfs_export (a, decision.pool);
  case TL_STEP_DRAIN:
    return drain (a);
  case TL_STEP_SERVE:
    return services_start (a);
  case TL_STEP_WITHDRAW:
    services_note (a, RECORD_DISTURBED, true);
    mounts_note_last (a);
    return services_stop (a, true);
  default:
    if (decision.reason == TL_BECAUSE_PRIMARY_AWAY && a->options.dry_run)
      inform (
          "only the arbiter knows whether this node may take over: it is not "
          "asked");
    return role_step (a, decision.step);
  }
}

/* False: the attempt has failed. */
static bool
step (struct agent *a, struct tl_decision decision)
{
  switch (decision.step) {
  case TL_STEP_REGISTER:
  case TL_STEP_READ_KEYS:
  case TL_STEP_PREEMPT:
  case TL_STEP_RESERVE:
  case TL_STEP_GIVE_BACK:
    fence_disks (a, decision);
    return true;
  default:
    return tl_takeover_done (&a->facts, decision, take_step (a, decision),
                             NULL);
  }
}

/* W10.  The report that permits the acceptance may name further pools. */
static void
add_reported_pools (struct agent *a)
{
  unsigned p = a->facts.n_pools;

  report_borrow_pools (a);
  for (; p < a->facts.n_pools; p++)
    a->pool_facts[p].old_key = true;
}

/* Z6.  After the look at the pools, whose zpool may have loaded the module. */
static void
look_at_zfs (struct agent *a)
{
  struct own_zfs own = machine_zfs ();

  a->facts.host.zfs = own.release;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    a->pool_facts[p].own_label =
        a->pools[p].is.hostid == own.hostid &&
        strcmp (a->pools[p].is.hostname, own.hostname) == 0;
}

static struct tl_decision
decide (struct agent *a)
{
  struct tl_takeover *t = &a->facts;
  struct tl_write_through through = {0};

  for (unsigned p = t->n_pools; p-- > 0;)
    if (a->pools[p].log_removed)
      pools_remove (a, p);
  node_look (a);
  if (t->task.goal == TL_GOAL_FAILOVER && t->task.accepts_loss &&
      !t->progress.promoted)
    add_reported_pools (a);
  tl_takeover_note_mark (t);
  if (t->task.power == TL_POWER_COMMAND || t->fence == TL_FENCE_COMMAND)
    node_look_at_others (a);
  for (unsigned p = 0; p < t->n_pools; p++)
    if (!t->pools[p].progress.settled)
      pool_look (a, p, false);
  t->host.aborting = machine_is_aborting (a->keys);
  t->host.stopped = a->options.follow && services_are_stopped ();
  write_through_facts (a, &through);
  t->derived.drains = tl_write_through_before_serving (&through, t);
  look_at_zfs (a);
  return tl_takeover_next (t);
}

/* The lock file carries POWERED_OFF_IN to the next attempt, until a reboot. */
static void
carry_power (struct agent *a)
{
  uint64_t *view = &a->facts.memory.powered_off_in;

  if (*view == 0)
    *view = machine_load_power_off (a->lock, a->keys.own);
  else if (!a->options.dry_run &&
           !machine_store_power_off (a->lock, a->keys.own, *view))
    tl_log (TL_WARNING, "cannot write to the lock file: %m");
}

/* An assertion forbids DECISION.  False: the attempt ends as after a step that
 * has failed, so a move serves the pools here again.
 */
static bool
withhold (struct agent *a, struct tl_decision *decision)
{
  a->obstacle = decision->reason = TL_BECAUSE_ASSERTION;
  if (tl_takeover_can_skip (&a->facts, *decision)) {
    decision->step = TL_STEP_SKIP;
    return true;
  }
  fail (a, TL_FAILED, "%s", tl_reason_text (decision->reason));
  return false;
}

struct tl_decision
attempt (struct agent *a, enum tl_goal goal)
{
  struct tl_decision decision;
  bool log_is_dead = false;

  a->facts.task.goal = goal;
  carry_power (a);
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct tl_pool_facts *pool = &a->pool_facts[p];

    /* The attempt looks for itself where each pool is, and what the log says.
     */
    pool->place = TL_POOL_AWAY;
    pool->suspended = pool->unlabelled = false;
    pool->old_key = true;
    pool->memory.peer_lacked_in = pool->memory.imported_txg = 0;
    pool->progress = (struct tl_pool_attempt){0};
  }
  for (bool done = true; done;) {
    int64_t began = machine_now ();

    decision = decide (a);
    a->failure_status = TL_DONE;
    if (decision.step == TL_STEP_WAIT || decision.step == TL_STEP_REFUSE)
      a->obstacle = decision.reason;
    if (tl_step_ends_attempt (decision.step))
      break;
    if (!step_is_permitted (a, decision) && !withhold (a, &decision))
      break;
    done = step (a, decision);
    log_is_dead |= decision.reason == TL_BECAUSE_LOG_DEAD;
    if (decision.step == TL_STEP_POWER_OFF)
      carry_power (a);
    a->spent[decision.step] += machine_now () - began;
  }
  a->waits = decision.step == TL_STEP_WAIT;
  role_await_attach (a); /* it must not outlive the lock */
  /* F10.  The next run would take the new device for the pool's. */
  if (log_is_dead && !a->facts.progress.imported)
    machine_detach ();
  return decision;
}

void
attempt_say_times (const struct agent *a)
{
  const int64_t *spent = a->spent;
  int64_t fence = spent[TL_STEP_REGISTER] + spent[TL_STEP_CONFIRM] +
                  spent[TL_STEP_READ_KEYS] + spent[TL_STEP_PREEMPT] +
                  spent[TL_STEP_RESERVE] + spent[TL_STEP_POWER_OFF];
  int64_t all = 0;

  if (spent[TL_STEP_IMPORT] + spent[TL_STEP_IMPORT_FORCED] == 0 ||
      a->options.dry_run)
    return;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (!a->pool_facts[p].progress.usable)
      return;
  for (enum tl_step s = 0; s < TL_STEPS; s++)
    all += spent[s];
  inform ("took over in %d ms: attach %d, labels %d, fence %d, import %d, "
          "services %d, write-through %d",
          (int)all, (int)(spent[TL_STEP_BEGIN_ATTACH] + spent[TL_STEP_ATTACH]),
          (int)(spent[TL_STEP_READ_LOG] + spent[TL_STEP_SCAN]), (int)fence,
          (int)(spent[TL_STEP_IMPORT] + spent[TL_STEP_IMPORT_FORCED]),
          (int)spent[TL_STEP_SERVE], (int)spent[TL_STEP_DRAIN]);
}
