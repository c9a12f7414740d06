/* One attempt to bring the pools to this machine: rules T7 and T8 of
 * twinlog-agent(7).
 */
#include "rules.h"

static bool
drops_log (const struct tl_takeover *t)
{
  return t->node.mark.kind == TL_MARK_LOST && t->fence != TL_FENCE_OFF;
}

/* A machine that was fenced has an old state of the pool in its memory, even if
 * its node has become Primary again.
 */
static struct tl_decision
keep_pool (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  if (pool->suspended)
    return decide (TL_STEP_SKIP, TL_BECAUSE_POOL_SUSPENDED);
  /* It has another device open, such as nbd-client's of an earlier nbdkit. */
  if (tl_takeover_asks_node (t) && t->progress.device_is_new)
    return decide (TL_STEP_SKIP, TL_BECAUSE_LOG_DEAD);
  if (t->fence == TL_FENCE_RESERVATION) {
    if (!pool->progress.scanned)
      return decide (TL_STEP_SCAN, TL_BECAUSE_NONE);
    if (!pool->progress.keys_read)
      return decide (TL_STEP_READ_KEYS, TL_BECAUSE_NONE);
    if (takeover_fenced_out (pool))
      return decide (TL_STEP_SKIP, TL_BECAUSE_FENCED);
  }
  /* W10.  The next import with -m would discard what is acknowledged now. */
  if ((pool->progress.log_dropped || drops_log (t)) &&
      !pool->progress.log_retired)
    return decide (TL_STEP_RETIRE_LOG, TL_BECAUSE_NONE);
  return decide (TL_STEP_MOUNT, TL_BECAUSE_NONE);
}

/* T8: why must a scanned pool be left alone?  The label on the volume is no
 * reason to fence a machine, since it outlives the removal of a dead log.
 */
static enum tl_reason
objection (const struct tl_takeover *t, const struct tl_pool_facts *pool,
           bool off)
{
  enum tl_fact uses_log = t->task.named ? TL_YES : takeover_uses_log (t, pool);

  if (uses_log == TL_NO)
    return TL_BECAUSE_LOG_REMOVED;
  if (pool->unlabelled && !pool->memory.marked && !t->task.named)
    return TL_BECAUSE_NO_LABEL;
  if (t->fence == TL_FENCE_OFF || off)
    return TL_BECAUSE_NONE;
  if (pool->layout.txg == 0)
    return t->fence == TL_FENCE_COMMAND ? TL_BECAUSE_NO_DISKS
                                        : TL_BECAUSE_TOO_FEW_DISKS;
  return uses_log == TL_YES ? TL_BECAUSE_NONE : TL_BECAUSE_LOG_IN_DOUBT;
}

/* OpenZFS 2.2 added TX_RENAME_EXCHANGE and TX_RENAME_WHITEOUT, which no pool
 * feature guards.  zil_replay ends at an unknown record, and destroys the log.
 */
bool
tl_takeover_cannot_replay (unsigned reader, unsigned writer)
{
  return reader != 0 && reader < 202 && writer >= 202;
}

/* Z6.  An export has emptied the log, and the dry run of a move precedes it. */
static bool
would_discard_log (const struct tl_takeover *t,
                   const struct tl_pool_facts *pool)
{
  if ((t->task.goal == TL_GOAL_FAILOVER && t->task.accepts_loss) ||
      (t->task.goal == TL_GOAL_TAKE && t->task.dry_run) ||
      (drops_log (t) && pool->memory.marked))
    return false;
  return pool->label == TL_LABEL_ACTIVE && !pool->own_label &&
         tl_takeover_cannot_replay (t->host.zfs, t->memory.peer_zfs);
}

static struct tl_decision
get_pool (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  struct tl_decision next;
  enum tl_reason reason;

  if (pool->place == TL_POOL_IMPORTING)
    return decide (TL_STEP_SKIP, TL_BECAUSE_IMPORTING);
  if (pool->place == TL_POOL_HERE)
    return keep_pool (t, pool);
  if (pool->progress.log_dropped) /* and exported since, so its fence is void */
    return decide (TL_STEP_SKIP, TL_BECAUSE_FENCE_FAILS);
  /* F3.  The keys change before the aborted writes have ended.  Such a disk may
   * answer no scan, so it may be of any pool, and ZFS may open it unasked.
   */
  if (t->host.aborting)
    return decide (TL_STEP_SKIP, TL_BECAUSE_ABORTING);
  if (!pool->progress.scanned)
    return decide (TL_STEP_SCAN, TL_BECAUSE_NONE);
  reason = objection (t, pool, peer_is_off (t));
  if (reason != TL_BECAUSE_NONE)
    return decide (TL_STEP_SKIP, reason);
  next = takeover_import_next (t, pool);
  /* Only after the fence: a machine that keeps the pool could not get it back.
   */
  if ((next.step == TL_STEP_IMPORT || next.step == TL_STEP_IMPORT_FORCED) &&
      would_discard_log (t, pool))
    return decide (TL_STEP_SKIP, TL_BECAUSE_OLDER_ZFS);
  return next;
}

/* T2.  Only the scan runs beside the attach.  Even F1 waits for the log's
 * label: a key on the disks of another volume's pool would stop its takeover.
 */
static struct tl_decision
attach (const struct tl_takeover *t)
{
  bool overlaps = t->task.goal == TL_GOAL_FOLLOW && t->fence != TL_FENCE_OFF &&
                  !t->task.dry_run;

  for (unsigned p = 0; p < t->n_pools && overlaps; p++) {
    const struct tl_pool_facts *pool = &t->pools[p];

    if (pool->place != TL_POOL_AWAY || !takeover_expects (t, pool))
      continue;
    if (!t->progress.attach_begun)
      return decide (TL_STEP_BEGIN_ATTACH, TL_BECAUSE_NONE);
    if (!pool->progress.scanned)
      return (struct tl_decision){TL_STEP_SCAN, TL_BECAUSE_NONE, p};
  }
  return decide (TL_STEP_ATTACH, TL_BECAUSE_NONE);
}

/* W10: ZFS writes to each device that it opens, even to a blank one.  That
 * would remove the mark LOST, so the imports come before the attach then.
 */
static struct tl_decision
serve (const struct tl_takeover *t)
{
  bool any_served = false, importing = t->host.importing;

  if (!t->progress.attached && (t->progress.attach_begun || !drops_log (t)))
    return attach (t);
  if (!t->progress.log_read)
    return decide (TL_STEP_READ_LOG, TL_BECAUSE_NONE);
  for (unsigned p = 0; p < t->n_pools; p++) {
    struct tl_decision next;

    any_served = any_served || t->pools[p].progress.usable;
    importing = importing || t->pools[p].place == TL_POOL_IMPORTING;
    if (t->pools[p].progress.settled)
      continue;
    next = get_pool (t, &t->pools[p]);
    next.pool = p;
    if (!drops_log (t) || !t->pools[p].memory.marked ||
        (next.step != TL_STEP_IMPORT && next.step != TL_STEP_IMPORT_FORCED))
      return next;
    if (t->host.device && !t->progress.detached)
      return decide (TL_STEP_DETACH, TL_BECAUSE_NONE);
    next.reason = TL_BECAUSE_LOG_LOST;
    return next;
  }
  if (!t->progress.attached && !importing)
    return decide (TL_STEP_ATTACH, TL_BECAUSE_NONE);
  if (any_served && !t->progress.served)
    return decide (t->derived.drains && !t->progress.drained ? TL_STEP_DRAIN
                                                             : TL_STEP_SERVE,
                   TL_BECAUSE_NONE);
  return decide (TL_STEP_NOTHING, TL_BECAUSE_SERVES);
}

/* Was all that follows the fence done before?  Without pools, a peer that is
 * connected again needs no fence either.
 */
static bool
is_served (const struct tl_takeover *t)
{
  if (t->progress.promoted || tl_takeover_count (t, TL_POOL_HERE) < t->n_pools)
    return false;
  return t->n_pools > 0 || t->node.connected || t->host.device;
}

/* F5 precedes NEXT.  The watcher cannot register while this attempt has the
 * lock.
 */
static struct tl_decision
with_key (const struct tl_takeover *t, struct tl_decision next)
{
  if (t->fence != TL_FENCE_RESERVATION || t->task.dry_run ||
      tl_step_ends_attempt (next.step))
    return next;
  for (unsigned p = 0; p < t->n_pools; p++) {
    enum tl_step step = takeover_key_step (t, p);

    if (t->pools[p].place == TL_POOL_AWAY && step != TL_STEP_NOTHING)
      return (struct tl_decision){step, TL_BECAUSE_NEEDS_KEY, p};
  }
  return next;
}

/* If only the link is cut, the other machine may serve on with the only copy of
 * its latest writes.  So the role comes before the power whenever the arbiter
 * or the peer can tell.
 */
static struct tl_decision
get_role (const struct tl_takeover *t)
{
  const struct tl_node_facts *node = &t->node;
  const struct tl_progress *done = &t->progress;

  if (peer_serves (node)) {
    if (done->grace_awaited ||
        (t->task.accepts_loss && t->task.power != TL_POWER_OFF))
      return decide (TL_STEP_NOTHING, TL_BECAUSE_PEER_SERVES);
    if (!t->task.dry_run && !t->task.grace && !done->probed)
      return decide (TL_STEP_PROBE, TL_BECAUSE_NONE);
    if (!done->peer_awaited)
      return decide (TL_STEP_AWAIT_SILENCE, TL_BECAUSE_NONE);
    return decide (TL_STEP_REFUSE, TL_BECAUSE_PRIMARY_LIVES);
  }
  if (t->task.grace && !t->task.dry_run && !done->grace_awaited)
    return decide (TL_STEP_AWAIT_GRACE, TL_BECAUSE_NONE);
  if (takeover_succeeds (node) &&
      (done->promote_refused || t->task.power == TL_POWER_UNTOLD))
    return decide (TL_STEP_WAIT, TL_BECAUSE_SUCCEEDS);
  if (done->promote_refused || (t->task.dry_run && !node->may_promote_unknown &&
                                !node->may_promote_fenced))
    return decide (TL_STEP_REFUSE, TL_BECAUSE_LACKS_WRITES);
  if (done->promoted)
    return decide (TL_STEP_WAIT, TL_BECAUSE_NOT_PRIMARY);
  if (peer_is_off (t))
    return decide (TL_STEP_PROMOTE_FENCED, TL_BECAUSE_PRIMARY_LOST);
  if (t->task.power == TL_POWER_COMMAND && !node->may_promote &&
      node->may_promote_fenced)
    return takeover_power_off (t);
  return decide (TL_STEP_PROMOTE, node->may_promote_unknown
                                      ? TL_BECAUSE_PRIMARY_AWAY
                                      : TL_BECAUSE_PRIMARY_LOST);
}

static bool
has_begun (const struct tl_takeover *t)
{
  return t->progress.attach_begun || t->progress.attached ||
         t->progress.log_read;
}

/* F10: an earlier failover has promoted this node, and the peer that had the
 * pool was switched off afterwards.  The import would wait for it.  After
 * this attempt's own promotion or import, a peer that is missing has returned
 * since, so nothing shows that it is off.
 */
static bool
waits_for_dead_peer (const struct tl_takeover *t)
{
  return tl_takeover_asks_node (t) && peer_is_off (t) &&
         t->node.role == TL_PRIMARY && t->node.suspended &&
         !t->node.connected && !t->node.arbiter && !t->progress.degraded &&
         !t->progress.promoted && !t->progress.imported;
}

static struct tl_decision
take (const struct tl_takeover *t)
{
  bool pretends =
      t->task.dry_run && (t->task.goal == TL_GOAL_TAKE || t->progress.promoted);

  if (t->node.presence != TL_NODE_ANSWERS)
    return decide (TL_STEP_WAIT, TL_BECAUSE_NO_NODE);
  if (t->host.stopped && t->task.goal == TL_GOAL_FOLLOW)
    return decide (TL_STEP_WAIT, TL_BECAUSE_STOPPED);
  if (takeover_accepts_loss (t) && tl_takeover_lacks_writes (&t->node) &&
      t->task.goal != TL_GOAL_TAKE && !t->progress.promoted && !has_begun (t))
    return takeover_accept_loss (t);
  if (t->node.role != TL_PRIMARY && !pretends)
    return t->task.goal == TL_GOAL_FAILOVER && !has_begun (t)
               ? with_key (t, get_role (t))
               : decide (TL_STEP_REFUSE, TL_BECAUSE_NOT_PRIMARY);
  if (t->task.power == TL_POWER_COMMAND && !t->progress.powered_off &&
      !is_served (t))
    return takeover_power_off (t);
  if (waits_for_dead_peer (t))
    return decide (TL_STEP_DEGRADE, TL_BECAUSE_NONE);
  return serve (t);
}

struct tl_decision
tl_takeover_next (const struct tl_takeover *t)
{
  switch (t->task.goal) {
  case TL_GOAL_WATCH:
    return takeover_watch (t);
  case TL_GOAL_SENTINEL:
    return takeover_sentinel (t);
  case TL_GOAL_REFENCE:
    return takeover_refence (t);
  case TL_GOAL_MOVE:
  case TL_GOAL_LEAVE:
    return takeover_give (t);
  default:
    return take (t);
  }
}

bool
tl_takeover_may_drop_log (const struct tl_takeover *t)
{
  return drops_log (t) || t->node.presence != TL_NODE_ANSWERS;
}
