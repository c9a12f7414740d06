/* What must hold before a step changes a machine, a disk or a node.  Each of
 * these follows from the rules, so only a bug can make one fail.
 *
 * The steps that only read, wait or serve have none: a failed assertion must
 * not keep a pool from its clients.
 */
#include "rules.h"

/* A mutant is to prove the simulator's own checks. */
#ifdef TL_WITHOUT_INVARIANTS
#define ASSERT(condition) (void)(condition)
#else
#define ASSERT(condition)                                                      \
  do {                                                                         \
    if (!(condition))                                                          \
      return #condition;                                                       \
  } while (0)
#endif

static bool
is_giving (const struct tl_takeover *t)
{
  return t->task.goal == TL_GOAL_MOVE || t->task.goal == TL_GOAL_LEAVE;
}

static bool
has_exported_all (const struct tl_takeover *t)
{
  bool all = true;

  for (unsigned p = 0; p < t->n_pools; p++)
    all = all &&
          (t->pools[p].place == TL_POOL_AWAY || t->pools[p].progress.settled);
  return all;
}

static const char *
check_import (const struct tl_takeover *t, struct tl_decision next)
{
  const struct tl_pool_facts *pool = &t->pools[next.pool];
  bool reserves = t->fence == TL_FENCE_RESERVATION;
  bool peer_lacks = peer_is_off (t) ||
                    t->memory.powered_off_in == t->node.view ||
                    tl_takeover_peer_has (t, pool) == TL_NO ||
                    (tl_takeover_asks_node (t) && pool->on_peer == TL_NO);

  ASSERT (t->node.role == TL_PRIMARY && t->progress.log_read);
  ASSERT (pool->place == TL_POOL_AWAY && !pool->progress.settled);
  /* F3.  An aborted write may still land. */
  ASSERT (!t->host.aborting);
  /* F4 and F6.  The other machine must be unable to write to the pool. */
  ASSERT (!reserves || pool->progress.stage == TL_FENCE_VERIFIED);
  ASSERT (reserves || next.step == TL_STEP_IMPORT || peer_lacks);
  ASSERT (t->fence != TL_FENCE_COMMAND || !t->node.connected ||
          tl_takeover_peer_has (t, pool) != TL_YES);
  /* W10.  Only an accepted loss lets an import drop the log. */
  if (next.reason == TL_BECAUSE_LOG_LOST)
    ASSERT (t->node.mark.kind == TL_MARK_LOST && pool->memory.marked);
  return NULL;
}

static const char *
check_keys (const struct tl_takeover *t, struct tl_decision next)
{
  const struct tl_pool_facts *pool = &t->pools[next.pool];

  /* F5.  Beside an import, a new key would let ZFS write again. */
  if (next.step == TL_STEP_GIVE_BACK || next.step == TL_STEP_RELEASE) {
    ASSERT (pool->place == TL_POOL_AWAY);
    return NULL;
  }
  ASSERT (t->node.role == TL_PRIMARY);
  /* T2.  The disks may be another volume's, until the log has named the pool.
   */
  if (next.step == TL_STEP_REGISTER)
    ASSERT (t->progress.log_read || t->task.goal == TL_GOAL_REFENCE);
  /* F2.  The arbiter has confirmed this node since its registration. */
  if (next.step == TL_STEP_PREEMPT || next.step == TL_STEP_RESERVE)
    ASSERT (pool->progress.stage >= TL_FENCE_READ);
  if (next.step == TL_STEP_EVICT || next.step == TL_STEP_HOLD)
    ASSERT (pool->place == TL_POOL_HERE && pool->identified);
  /* F7.  A late registration could undo the peer's fence, so it must know. */
  if (next.step == TL_STEP_HOLD)
    ASSERT (t->memory.announced != 0 &&
            t->peer.report.admits == t->memory.announced);
  return NULL;
}

static const char *
check_pool_step (const struct tl_takeover *t, struct tl_decision next)
{
  ASSERT (next.pool < t->n_pools);
  if (next.step == TL_STEP_IMPORT || next.step == TL_STEP_IMPORT_FORCED)
    return check_import (t, next);
  if (next.step != TL_STEP_EXPORT)
    return check_keys (t, next);
  ASSERT (is_giving (t) && t->progress.withdrawn);
  /* T14.  An export writes to the disks. */
  ASSERT (!takeover_intrudes (t));
  return NULL;
}

static const char *
check_reset (const struct tl_takeover *t, enum tl_reason why)
{
  ASSERT (t->task.goal == TL_GOAL_WATCH || t->task.goal == TL_GOAL_SENTINEL);
  /* T5.  A reset erases the RAM of every volume. */
  ASSERT (!takeover_has_only_copy (t));
  /* U5.  A fault that survives the reset must not make it a loop. */
  if (t->task.goal == TL_GOAL_WATCH && !tl_takeover_reset_is_forced (why))
    ASSERT (t->derived.since_reset >= TL_RESET_EVERY || t->host.shuts_down);
  return NULL;
}

static const char *
check_step (const struct tl_takeover *t, struct tl_decision next)
{
  const struct tl_node_facts *node = &t->node;

  switch (next.step) {
  case TL_STEP_PROMOTE_FENCED:
    ASSERT (node->role != TL_PRIMARY && peer_is_off (t));
    return NULL;
  case TL_STEP_DEGRADE:
    ASSERT (node->role == TL_PRIMARY && !node->connected && peer_is_off (t));
    return NULL;
  case TL_STEP_PROMOTE_RESTORED:
    ASSERT (node->role != TL_PRIMARY && node->restored_lossless);
    return NULL;
  case TL_STEP_ACCEPT_LOSS:
  case TL_STEP_ACCEPT_LOSS_FENCED:
    ASSERT (takeover_accepts_loss (t) && tl_takeover_lacks_writes (node));
    ASSERT (node->connected || t->task.power == TL_POWER_OFF);
    return NULL;
  case TL_STEP_POWER_OFF:
    /* F6.  Unless an operator asks for it, the arbiter decides first. */
    ASSERT (t->task.power == TL_POWER_COMMAND || t->progress.confirmed);
    ASSERT (!t->progress.powered_off);
    return NULL;
  case TL_STEP_MOVE:
    ASSERT (node->role == TL_PRIMARY && tl_takeover_peer_reports (t));
    return NULL;
  case TL_STEP_WITHDRAW:
    ASSERT (is_giving (t) || t->derived.serving || t->host.services_run);
    return NULL;
  case TL_STEP_SWITCHOVER:
  case TL_STEP_SWITCHOVER_FORCED:
    /* T12.  The peer imports at once, and fences a machine that has a pool. */
    ASSERT (has_exported_all (t) && t->progress.detached && !t->host.aborting);
    return NULL;
  case TL_STEP_REGISTER:
  case TL_STEP_PREEMPT:
  case TL_STEP_RESERVE:
  case TL_STEP_GIVE_BACK:
  case TL_STEP_RELEASE:
  case TL_STEP_EVICT:
  case TL_STEP_HOLD:
  case TL_STEP_IMPORT:
  case TL_STEP_IMPORT_FORCED:
  case TL_STEP_EXPORT:
    return check_pool_step (t, next);
  case TL_STEP_ANNOUNCE_RESET:
  case TL_STEP_RESET:
    return check_reset (t, next.reason);
  default:
    return NULL;
  }
}

const char *
tl_takeover_check (const struct tl_takeover *t, struct tl_decision next)
{
  /* A dry run changes nothing, and pretends that its steps have succeeded. */
  return t->task.dry_run ? NULL : check_step (t, next);
}

bool
tl_takeover_can_skip (const struct tl_takeover *t, struct tl_decision next)
{
  /* Before the log is read, a step concerns the node and all pools.  A pool
   * that is settled would be skipped for ever.
   */
  return !is_giving (t) && t->progress.log_read && next.pool < t->n_pools &&
         !t->pools[next.pool].progress.settled;
}
