/* The progress of one attempt: tl_takeover_done. */
#include "rules.h"

/* The flag that the step sets, where it has one. */
static bool *
flag_of (struct tl_takeover *t, struct tl_decision decision)
{
  struct tl_progress *done = &t->progress;
  bool *const flags[TL_STEPS] = {
      [TL_STEP_PROBE] = &done->probed,
      [TL_STEP_AWAIT_SILENCE] = &done->peer_awaited,
      [TL_STEP_AWAIT_GRACE] = &done->grace_awaited,
      [TL_STEP_AWAIT_SPOOL] = &done->spool_awaited,
      [TL_STEP_AWAIT_REPORT] = &done->report_awaited,
      [TL_STEP_AWAIT_INSPECTION] = &done->inspection_awaited,
      [TL_STEP_PROMOTE] = &done->promoted,
      [TL_STEP_PROMOTE_FENCED] = &done->promoted,
      [TL_STEP_DEGRADE] = &done->degraded,
      [TL_STEP_CONFIRM] = &done->confirmed,
      [TL_STEP_POWER_OFF] = &done->powered_off,
      [TL_STEP_BEGIN_ATTACH] = &done->attach_begun,
      [TL_STEP_ATTACH] = &done->attached,
      [TL_STEP_READ_LOG] = &done->log_read,
      [TL_STEP_DRAIN] = &done->drained,
      [TL_STEP_SERVE] = &done->served,
      [TL_STEP_WITHDRAW] = &done->withdrawn,
      [TL_STEP_DETACH] = &done->detached,
      [TL_STEP_SWITCHOVER] = &done->given,
      [TL_STEP_SWITCHOVER_FORCED] = &done->given,
  };

  return flags[decision.step];
}

/* A step for one pool.  What fails with it keeps no other from being served. */
static bool
pool_done (struct tl_takeover *t, struct tl_decision decision,
           enum tl_result result, const enum tl_result *results)
{
  struct tl_pool_facts *pool = &t->pools[decision.pool];

  if (decision.reason == TL_BECAUSE_LOG_LOST && result == TL_RESULT_DONE &&
      !t->task.dry_run) {
    pool->progress.log_dropped = true;
    return true;
  }
  switch (decision.step) {
  case TL_STEP_RETIRE_LOG:
    pool->progress.log_retired = result == TL_RESULT_DONE;
    pool->progress.settled = !pool->progress.log_retired;
    return true;
  case TL_STEP_SCAN:
    pool->progress.scanned = true;
    pool->progress.keys_read = false;
    return true;
  case TL_STEP_EXPORT:
    pool->progress.settled = result == TL_RESULT_DONE;
    return pool->progress.settled;
  case TL_STEP_SKIP:
  case TL_STEP_IMPORT:
  case TL_STEP_IMPORT_FORCED:
  case TL_STEP_MOUNT:
    pool->progress.settled = true;
    pool->progress.usable =
        decision.step != TL_STEP_SKIP && result == TL_RESULT_DONE;
    t->progress.imported |=
        pool->progress.usable && decision.step != TL_STEP_MOUNT;
    return true;
  default:
    if (pool->place == TL_POOL_HERE && t->task.goal != TL_GOAL_REFENCE)
      pool->progress.keys_read = true;
    else
      takeover_fence_done (t, decision, result, results);
    return true;
  }
}

bool
tl_takeover_done (struct tl_takeover *t, struct tl_decision decision,
                  enum tl_result result, const enum tl_result *results)
{
  bool *flag = flag_of (t, decision), done = result == TL_RESULT_DONE;

  if (decision.step == TL_STEP_HOLD)
    takeover_hold_done (t, decision, results);
  if (t->task.goal == TL_GOAL_WATCH)
    return done;
  if (decision.reason == TL_BECAUSE_ACCEPTS_LOSS ||
      decision.reason == TL_BECAUSE_NEEDS_KEY)
    return takeover_loss_done (t, decision, result);
  if (!flag ||
      (decision.step == TL_STEP_CONFIRM && t->fence == TL_FENCE_RESERVATION))
    return pool_done (t, decision, result, results);
  if (decision.step == TL_STEP_PROBE) {
    t->progress.promoted = done;
    done = true;
  }
  if (flag == &t->progress.promoted && result == TL_RESULT_REFUSED &&
      !t->progress.powered_off) {
    t->progress.promote_refused = true;
    return true;
  }
  if (flag == &t->progress.promoted && tl_takeover_asks_node (t))
    t->progress.peer_returns = t->node.connected;
  if (decision.step == TL_STEP_ATTACH)
    t->progress.device_is_new = !t->host.device && !t->task.dry_run;
  if (decision.step == TL_STEP_POWER_OFF)
    t->progress.report_awaited = false; /* the peer may have returned since */
  if (decision.step == TL_STEP_POWER_OFF && done && t->node.role == TL_PRIMARY)
    t->memory.powered_off_in = t->node.view;
  *flag = done;
  return done;
}
