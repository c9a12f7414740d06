/* One attempt to give the pools away: rule T12 of twinlog-agent(7). */
#include "rules.h"

/* Would nobody import the pools there? */
static bool
is_unattended (const struct tl_takeover *t)
{
  return t->task.needs_agent && t->peer.takes_over &&
         !tl_takeover_peer_has_agent (t);
}

/* What is checked while everything is still served. */
static struct tl_decision
begin_giving (const struct tl_takeover *t)
{
  const struct tl_node_facts *node = &t->node;
  bool moves = t->task.goal == TL_GOAL_MOVE, primary = node->role == TL_PRIMARY;

  if (moves && !primary && !peer_serves (node))
    return decide (TL_STEP_REFUSE, TL_BECAUSE_NO_PRIMARY);
  if (moves && primary && !peer_has_all (node))
    return decide (TL_STEP_REFUSE, TL_BECAUSE_PEER_BEHIND);
  if (peer_has_all (node) && node->peer_spool_fills && (primary || !moves)) {
    if (!t->progress.spool_awaited)
      return decide (TL_STEP_AWAIT_SPOOL, TL_BECAUSE_PEER_SPOOL_FILLS);
    if (moves && !t->task.dry_run)
      return decide (TL_STEP_REFUSE, TL_BECAUSE_PEER_SPOOL_FILLS);
  }
  for (unsigned p = 0; p < t->n_pools; p++)
    if (t->pools[p].suspended)
      return (struct tl_decision){TL_STEP_REFUSE, TL_BECAUSE_POOL_SUSPENDED, p};
  /* The peer would fence a machine that keeps a pool. */
  if (t->host.importing || tl_takeover_count (t, TL_POOL_IMPORTING) > 0)
    return decide (TL_STEP_REFUSE, TL_BECAUSE_IMPORTING);
  if (primary && !t->host.listed)
    return decide (TL_STEP_REFUSE, TL_BECAUSE_NOT_LISTED);
  if (moves && primary && !t->task.forced && t->peer.takes_over &&
      t->n_pools > 0) {
    if (!t->progress.inspection_awaited)
      return decide (TL_STEP_AWAIT_INSPECTION, TL_BECAUSE_NONE);
    if (is_unattended (t) || takeover_peer_ready (t, true) == TL_NO)
      return decide (TL_STEP_REFUSE, TL_BECAUSE_PEER_NOT_READY);
  }
  /* For the watcher's move, since a stop may have begun after its decision. */
  if (t->host.stopped && !t->host.leaving)
    return decide (TL_STEP_REFUSE, TL_BECAUSE_STOPPED);
  if (t->host.held)
    return decide (TL_STEP_REFUSE, TL_BECAUSE_POOL_BUSY);
  return decide (TL_STEP_WITHDRAW, TL_BECAUSE_NONE);
}

/* The role leaves only after the pools: the peer imports them at once. */
struct tl_decision
takeover_give (const struct tl_takeover *t)
{
  const struct tl_node_facts *node = &t->node;

  if (takeover_intrudes (t)) /* an export writes */
    return decide (TL_STEP_REFUSE, TL_BECAUSE_POOL_ON_BOTH);
  /* F3.  The peer knows nothing of this machine's abort, and would not wait. */
  if (t->host.aborting && node->role == TL_PRIMARY &&
      (t->task.goal == TL_GOAL_MOVE || t->progress.detached))
    return decide (t->task.goal == TL_GOAL_MOVE ? TL_STEP_REFUSE
                                                : TL_STEP_NOTHING,
                   TL_BECAUSE_ABORTING);
  if (!t->progress.withdrawn)
    return begin_giving (t);
  for (unsigned p = 0; p < t->n_pools; p++)
    if (t->pools[p].place != TL_POOL_AWAY && !t->pools[p].progress.settled)
      return (struct tl_decision){TL_STEP_EXPORT, TL_BECAUSE_NONE, p};
  if (!t->progress.detached)
    return decide (TL_STEP_DETACH, TL_BECAUSE_NONE);
  if (node->role != TL_PRIMARY || t->progress.given)
    return decide (TL_STEP_NOTHING, TL_BECAUSE_NONE);
  if (t->task.goal == TL_GOAL_MOVE)
    return decide (TL_STEP_SWITCHOVER, TL_BECAUSE_NONE);
  /* Without a handover, a power command would later hit this machine. */
  if (!peer_has_all (node) ||
      (is_unattended (t) && t->fence == TL_FENCE_RESERVATION))
    return decide (TL_STEP_NOTHING, TL_BECAUSE_PEER_BEHIND);
  /* This machine may be about to stop: RAM alone is better than no service. */
  return decide (node->peer_spool_fills ? TL_STEP_SWITCHOVER_FORCED
                                        : TL_STEP_SWITCHOVER,
                 TL_BECAUSE_NONE);
}
