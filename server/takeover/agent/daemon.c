/* twinlog pools follow: rules T2 to T6 and T13 of twinlog-agent(7).
 */
#include "agent/loss.h"

#define READY_AFTER 60000 /* milliseconds that a start waits for a Primary */

static void
act (struct watcher *w, struct tl_decision decision)
{
  switch (decision.step) {
  case TL_STEP_NOTHING:
  case TL_STEP_WAIT:
  case TL_STEP_ANNOUNCE_RESET:
    return;
  case TL_STEP_TAKE_OVER:
    start_worker (w, TL_GOAL_FOLLOW);
    return;
  case TL_STEP_MOVE:
    tl_log (TL_WARNING, "%s: moving the pools",
            tl_reason_text (decision.reason));
    tl_served_note_move (w->turn, decision.reason);
    start_worker (w, TL_GOAL_LEAVE);
    return;
  case TL_STEP_WITHDRAW:
    tl_log (TL_WARNING, "%s", tl_reason_text (decision.reason));
    if (!w->a->facts.host.stopped)
      services_stop (w->a, false);
    w->withdrawn = true;
    w->withdraw_at = w->now + PATIENCE / 2;
    if (!w->turn->unserved)
      worker_soon (w, false);
    return;
  case TL_STEP_GIVE_BACK:
  case TL_STEP_RELEASE:
  case TL_STEP_EVICT:
  case TL_STEP_ANNOUNCE:
  case TL_STEP_ADMIT:
  case TL_STEP_HOLD:
    keys_act (w, decision);
    return;
  case TL_STEP_RESET:
    reset_machine (w, decision.reason);
    break;
  default:
    role_step (w->a, decision.step);
  }
  machine_sleep (RETRY_FIRST); /* in case it has failed */
}

/* The state for `systemctl status`.  The unit is ready once a machine serves.
 */
static void
tell_manager (struct watcher *w, struct tl_decision decision, int64_t began)
{
  const char *text = tl_reason_text (decision.reason);
  bool ready = decision.step == TL_STEP_NOTHING || w->now > began + READY_AFTER;

  if (decision.reason == TL_BECAUSE_SERVES && w->a->facts.n_pools == 0 &&
      w->a->facts.fence != TL_FENCE_OFF)
    text = "this node is Primary, but the volume names no pool";
  else if (decision.reason == TL_BECAUSE_SERVES)
    text = w->turn->unserved || w->a->facts.derived.served.missing
               ? "this machine serves, but not everything: see the log"
               : "this machine serves";
  else if (decision.reason == TL_BECAUSE_PEER_SERVES)
    text = "the other machine serves";
  else if (w->worker.job.id && w->worker_goal == TL_GOAL_FOLLOW)
    text = "this machine is taking over";
  machine_tell_manager (ready || w->turn->tried, text);
}

static struct tl_decision
decide (struct watcher *w)
{
  struct agent *a = w->a;
  struct tl_decision decision;

  a->facts.n_others = 0;
  decision = tl_takeover_next (&a->facts);
  /* The other nodes are asked only when they matter (T5), and last (T15). */
  if (tl_step_is_of_reset (decision.step) ||
      decision.reason == TL_BECAUSE_NFS_HANGS) {
    node_look_at_others (a);
    decision = tl_takeover_next (&a->facts);
  }
  /* An abort would look like a hang to the sentinel, which may reset. */
  if (!step_is_permitted (a, decision))
    decision = (struct tl_decision){TL_STEP_WAIT, TL_BECAUSE_ASSERTION, 0};
  if (!tl_step_is_of_reset (decision.step))
    a->facts.memory.reset = 0;
  else if (decision.step == TL_STEP_ANNOUNCE_RESET && !a->facts.memory.reset)
    a->facts.memory.reset = machine_random ();
  return decision;
}

/* Does the log of the node or of an attempt say so already? */
static bool
node_tells (enum tl_reason reason)
{
  return reason == TL_BECAUSE_NO_NODE || reason == TL_BECAUSE_NO_PRIMARY ||
         reason == TL_BECAUSE_SUSPENDED || reason == TL_BECAUSE_BUSY ||
         reason == TL_BECAUSE_POOL_BUSY;
}

/* Did an administrator ask for this wait, or does it end without one? */
static bool
is_routine (enum tl_reason reason)
{
  return reason == TL_BECAUSE_STOPPED || reason == TL_BECAUSE_PEER_BOOTS ||
         reason == TL_BECAUSE_READS_SPOOL;
}

static int
dry_run (struct watcher *w)
{
  struct agent *a = w->a;
  struct tl_decision next = tl_takeover_advice (&a->facts.node, a->facts.fence);

  claims_load (w);
  if (a->facts.node.role == TL_PRIMARY)
    return run_worker (a, TL_GOAL_FOLLOW) == TL_DONE ? TL_DONE : TL_FAILED;
  return stop (TL_DONE, "nothing to do: %s", tl_reason_text (next.reason));
}

int
goal_follow (struct agent *a)
{
  struct watcher w = {.a = a, .turn = &a->facts.memory.turn};
  struct tl_decision last = {TL_STEP_NOTHING, TL_BECAUSE_NONE, 0};
  int64_t began = machine_now ();

  if (!node_configure (a) && !a->node.config)
    return stop (TL_FAILED, "%s", a->failure);
  if (a->options.dry_run)
    return dry_run (&w);
  machine_lock_memory ();
  stop_recall (a);
  a->facts.memory.started_at = machine_uptime ();
  for (;;) {
    struct tl_decision next;
    bool changed, idle, had_pool = a->facts.derived.serving;

    look_all (&w);
    /* The role may have arrived between the looks at the node and the pools. */
    if (a->facts.derived.serving && !had_pool &&
        a->facts.node.peer_role == TL_PRIMARY)
      look_all (&w);
    a->facts.derived.running_for = w.now - began;
    next = decide (&w);
    idle = tl_step_is_idle (next.step);
    replay_turn (&w, idle);
    write_through_turn (&w, idle);
    proof_turn (&w, idle);
    proof_record_again (&w.prover);
    keys_turn (&w, idle);
    if (idle)
      release_turn (&w);
    w.keys_are_new = false;
    changed = next.step != last.step || next.reason != last.reason;
    if (changed && next.step == TL_STEP_WAIT && !node_tells (next.reason) &&
        !a->facts.host.leaving)
      tl_log (is_routine (next.reason) ? TL_INFO : TL_WARNING, "waiting: %s",
              tl_reason_text (next.reason));
    if (changed || w.now >= w.report_at)
      report_send (&w, next);
    tell_manager (&w, next, began);
    loss_turn (&w, next);
    sentinel_beat (&w);
    act (&w, next);
    sentinel_turn (&w);
    last = next;
    await_turn (&w, next);
  }
}
