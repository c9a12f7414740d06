/* What a machine does on its own, each second: rules T2 to T5 and T9 of
 * twinlog-agent(7).
 */
#include "rules.h"

/* T5: would this node's data be lost with the machine's RAM? */
static bool
may_be_only_copy (const struct tl_node_facts *node)
{
  if (node->presence != TL_NODE_ANSWERS)
    return node->presence == TL_NODE_SILENT || node->kept;
  if (is_marked (node))
    return false;
  return tl_disk_is_current (node->disk) && node->copies < 2 &&
         !node->spool_in_sync && !peer_serves (node);
}

bool
takeover_has_only_copy (const struct tl_takeover *t)
{
  for (unsigned i = 0; i < t->n_others; i++)
    if (may_be_only_copy (&t->others[i]))
      return true;
  return may_be_only_copy (&t->node);
}

bool
tl_hang_others_object (const struct tl_takeover *t)
{
  for (const struct tl_node_facts *node = t->others;
       node < t->others + t->n_others; node++)
    if (node->presence != TL_NODE_ANSWERS && may_be_only_copy (node))
      return true;
  return false;
}

/* T3.  A Primary can find the peer's old reservation on a disk that did not
 * answer during its own fence; that is no takeover.  A silent node may be
 * Primary, and a machine that still holds a vdev has been.
 */
static bool
is_fenced (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  if (pool->place == TL_POOL_AWAY)
    return false;
  if (t->node.role == TL_PRIMARY || t->node.presence == TL_NODE_SILENT ||
      cover_a_vdev (pool, is_held))
    return takeover_fenced_out (pool);
  for (unsigned i = 0; i < pool->n_leaves; i++)
    if (pool->leaves[i].read && pool->leaves[i].keys.holder == TL_HOLDER_PEER)
      return true;
  return false;
}

/* A machine that must not reset at least gives up the clients' address. */
static struct tl_decision
stay_up (const struct tl_takeover *t, enum tl_reason reason)
{
  return decide (t->derived.serving ? TL_STEP_WITHDRAW : TL_STEP_WAIT, reason);
}

static struct tl_decision
must_reset (const struct tl_takeover *t, enum tl_reason why)
{
  struct tl_decision next = takeover_reset (t, why);

  return next.step != TL_STEP_RESET && t->derived.serving
             ? stay_up (t, next.reason)
             : next;
}

/* The other machine may have lost the disks at the same time. */
static bool
reset_hands_over (const struct tl_takeover *t)
{
  return takeover_peer_ready (t, false) == TL_YES &&
         t->peer.inspection_age <= t->derived.lost_for;
}

/* T4.  In a marked view a disconnected peer may take over unnoticed. */
static struct tl_decision
disks_lost (const struct tl_takeover *t)
{
  if (is_marked (&t->node)) {
    if (!t->node.connected)
      return stay_up (t, TL_BECAUSE_POOL_SUSPENDED);
  } else if (!peer_has_all (&t->node)) {
    if (t->node.role != TL_PRIMARY || t->node.suspended)
      return stay_up (t, TL_BECAUSE_POOL_SUSPENDED);
    return decide (TL_STEP_WAIT, TL_BECAUSE_ONLY_COPY);
  }
  if (tl_takeover_lost (t) != TL_YES)
    return peer_serves (&t->node)
               ? stay_up (t, TL_BECAUSE_UNIDENTIFIED)
               : decide (TL_STEP_WAIT, TL_BECAUSE_UNIDENTIFIED);
  if (peer_serves (&t->node))
    return must_reset (t, TL_BECAUSE_DISKS_LOST);
  if (!reset_hands_over (t))
    return decide (TL_STEP_WAIT, TL_BECAUSE_PEER_CANNOT_HELP);
  return takeover_reset (t, TL_BECAUSE_DISKS_LOST);
}

/* After a crash of both machines: the checkpoint records that it lacks no
 * acknowledged write, and the peer has no newer one.
 */
static bool
may_restore (const struct tl_takeover *t)
{
  const struct tl_node_facts *node = &t->node;

  return t->fence != TL_FENCE_OFF && node->restored_lossless &&
         node->connected && node->restored_confirmed &&
         node->may_promote_restored && !node->may_promote;
}

/* W6.  After a power failure both machines boot at about the same time.  This
 * Primary's own export needs no power command.
 */
static bool
peer_may_boot (const struct tl_takeover *t)
{
  bool exported = t->n_pools > 0;

  for (unsigned p = 0; p < t->n_pools; p++)
    exported = exported && takeover_has_exported (t, &t->pools[p]);
  return t->fence == TL_FENCE_COMMAND && !exported && !t->node.handed_over &&
         !t->derived.serving && t->peer.report.view == 0 &&
         t->memory.started_at != 0 && t->memory.started_at < TL_BOOT_TAKES &&
         t->derived.running_for < TL_BOOT_WAIT;
}

static struct tl_decision
watch_primary (const struct tl_takeover *t)
{
  struct tl_decision way = takeover_give_way (t);

  if (t->node.suspended)
    return decide (TL_STEP_WAIT, TL_BECAUSE_SUSPENDED);
  if (t->host.busy)
    return decide (TL_STEP_WAIT,
                   t->host.exporting ? TL_BECAUSE_EXPORTING : TL_BECAUSE_BUSY);
  if (t->host.stopped || t->host.leaving)
    return decide (TL_STEP_WAIT, TL_BECAUSE_STOPPED);
  if (t->host.aborting) /* the role stays: see takeover_give */
    return t->derived.due ? decide (TL_STEP_TAKE_OVER, TL_BECAUSE_NONE)
                          : decide (TL_STEP_WAIT, TL_BECAUSE_ABORTING);
  if (!tl_step_is_idle (way.step))
    return way;
  if (peer_may_boot (t))
    return decide (TL_STEP_WAIT, TL_BECAUSE_PEER_BOOTS);
  if (t->derived.due)
    return decide (TL_STEP_TAKE_OVER, TL_BECAUSE_NONE);
  if (way.step != TL_STEP_NOTHING || !t->memory.turn.tried ||
      t->memory.turn.unserved)
    return way;
  if (t->host.disturbed)
    return decide (TL_STEP_WAIT, TL_BECAUSE_BUSY);
  return takeover_lacks_pool (t) ? decide (TL_STEP_WAIT, TL_BECAUSE_NOT_SERVED)
                                 : way;
}

/* T9.  A late export, or one by hand, stops no service. */
static bool
serves_nothing (const struct tl_takeover *t)
{
  return tl_takeover_all_away (t) && t->host.services_run && t->n_pools > 0 &&
         !t->host.busy && t->fence != TL_FENCE_OFF &&
         t->node.role != TL_PRIMARY && t->node.presence != TL_NODE_SILENT;
}

static struct tl_decision
watch_role (const struct tl_takeover *t)
{
  if (serves_nothing (t))
    return decide (TL_STEP_WITHDRAW, TL_BECAUSE_NOT_PRIMARY);
  if (t->node.presence != TL_NODE_ANSWERS)
    return decide (TL_STEP_WAIT, TL_BECAUSE_NO_NODE);
  if (t->node.role == TL_PRIMARY)
    return watch_primary (t);
  if (peer_serves (&t->node))
    return decide (TL_STEP_NOTHING, TL_BECAUSE_PEER_SERVES);
  if (t->node.view == 0 && !is_marked (&t->node))
    return decide (TL_STEP_NOTHING, TL_BECAUSE_NOT_CREATED);
  if (may_restore (t))
    return decide (TL_STEP_PROMOTE_RESTORED, TL_BECAUSE_NO_PRIMARY);
  if (t->fence != TL_FENCE_OFF && takeover_log_is_lost (&t->node))
    return takeover_watch_loss (t);
  return decide (TL_STEP_WAIT, TL_BECAUSE_NO_PRIMARY);
}

struct tl_decision
takeover_watch (const struct tl_takeover *t)
{
  struct tl_decision disks, next = watch_role (t);

  if (t->fence == TL_FENCE_OFF)
    return takeover_hang (t, next);
  for (unsigned p = 0; p < t->n_pools; p++)
    if (is_fenced (t, &t->pools[p]))
      return t->pools[p].identified ? must_reset (t, TL_BECAUSE_FENCED)
                                    : stay_up (t, TL_BECAUSE_UNIDENTIFIED);
  /* A primary that does not serve may have the outdated import of the two. */
  if (takeover_intrudes (t) && takeover_peer_has_served (t))
    return must_reset (t, TL_BECAUSE_POOL_ON_BOTH);
  if (next.step == TL_STEP_NOTHING)
    next = takeover_second_import (t, next);
  next = takeover_hang (t, next);
  if (t->derived.lost_for >= TL_LOST_FOR)
    next = disks_lost (t);
  disks = takeover_keys_next (t);
  /* After a handover the peer may stop at once.  The node then needs the
   * arbiter before the worker can read the log.
   */
  if (next.step == TL_STEP_TAKE_OVER && t->node.members == 2 &&
      disks.step == TL_STEP_GIVE_BACK)
    return disks;
  if (!tl_step_is_idle (next.step))
    return next;
  return disks.step == TL_STEP_NOTHING ? next : disks;
}

struct tl_decision
tl_takeover_advice (const struct tl_node_facts *node, enum tl_fence fence)
{
  struct tl_takeover alone = {.node = *node};
  struct tl_decision next = takeover_watch (&alone);

  if (next.reason != TL_BECAUSE_NO_PRIMARY)
    return next;
  if (takeover_succeeds (node))
    return decide (TL_STEP_WAIT, TL_BECAUSE_SUCCEEDS);
  if (node->may_promote)
    return decide (TL_STEP_PROMOTE, TL_BECAUSE_PRIMARY_LOST);
  if (node->may_promote_unknown)
    return decide (fence == TL_FENCE_OFF ? TL_STEP_PROMOTE : TL_STEP_WAIT,
                   TL_BECAUSE_PRIMARY_AWAY);
  /* With `continue` the peer may have newer writes. */
  if (node->may_promote_fenced && node->policy != TL_POLICY_CONTINUE)
    return decide (TL_STEP_POWER_OFF, TL_BECAUSE_PRIMARY_LOST);
  if (fence != TL_FENCE_OFF && tl_takeover_loss_is_known (node))
    return decide (TL_STEP_REFUSE, node->disk == TL_DISK_RESTORED
                                       ? TL_BECAUSE_LOG_BEHIND
                                       : TL_BECAUSE_LOG_LOST);
  if (node->disk == TL_DISK_RESTORED)
    return decide (TL_STEP_REFUSE, TL_BECAUSE_RESTORED);
  return decide (TL_STEP_REFUSE, TL_BECAUSE_LACKS_WRITES);
}
