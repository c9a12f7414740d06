/* What precedes the import of a pool, for each kind of fence: rules F6 and F10
 * of twinlog-agent(7).
 */
#include "rules.h"

/* ---- Proofs that the other machine does not have a pool ---- */

/* A promotion makes a view of one member, and the peer's return a second view.
 * The peer's own turn as Primary would have taken more, except for a handover
 * there and back.
 */
bool
takeover_claim_holds (const struct tl_node_facts *node, uint64_t claim)
{
  return claim != 0 && node->named_primary && node->view >= claim &&
         node->view - claim <= (node->handed_over ? 1 : node->members);
}

uint64_t
tl_takeover_claim (const struct tl_node_facts *node,
                   const struct tl_pool_facts *pool)
{
  if (node->presence != TL_NODE_ANSWERS)
    return pool->memory.claim;
  if (takeover_claim_holds (node, pool->memory.claim) ||
      (pool->place == TL_POOL_HERE && pool->identified &&
       node->role == TL_PRIMARY))
    return node->view;
  return 0;
}

bool
takeover_has_exported (const struct tl_takeover *t,
                       const struct tl_pool_facts *pool)
{
  return pool->label == TL_LABEL_EXPORTED &&
         takeover_claim_holds (&t->node, pool->memory.claim);
}

/* G9: the other machine may have the only copy of another volume. */
struct tl_decision
takeover_power_off (const struct tl_takeover *t)
{
  bool undecided = false;

  if (t->node.role == TL_PRIMARY && t->node.suspended && t->node.arbiter)
    return decide (TL_STEP_REFUSE, TL_BECAUSE_SUSPENDED);
  for (unsigned i = 0; i < t->n_others; i++) {
    const struct tl_node_facts *other = &t->others[i];

    if (other->drained)
      continue;
    if (other->presence != TL_NODE_ANSWERS || other->may_promote_unknown ||
        (other->suspended && other->arbiter))
      undecided = true;
    else if (other->view != 0 && !tl_disk_is_current (other->disk))
      return decide (TL_STEP_REFUSE, TL_BECAUSE_PEER_HAS_ONLY_COPY);
  }
  /* Whoever gives --fence may have no auto-promote= that would decide. */
  if (undecided && t->task.power == TL_POWER_UNTOLD)
    return decide (TL_STEP_WAIT, TL_BECAUSE_OTHER_UNDECIDED);
  return decide (TL_STEP_POWER_OFF, TL_BECAUSE_NONE);
}

/* A handover exports every pool that has its log on the volume.  A pool that
 * stayed behind may have replaced its log since the peer's last list.
 */
static bool
may_have_stayed (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  return t->node.handed_over && t->node.connected && t->peer.current &&
         !t->task.named && pool->label == TL_LABEL_ACTIVE &&
         tl_takeover_peer_has (t, pool) == TL_UNKNOWN;
}

/* F6.  The labels say "exported" until an import is nearly complete.  It can
 * outlive its agent, so only a newer report ends the wait.
 */
static bool
peer_still_imports (const struct tl_takeover *t,
                    const struct tl_pool_facts *pool)
{
  const struct tl_reported_pool *known =
      report_find_pool (&t->peer.report, pool->guid);

  return t->node.handed_over && t->node.connected && known &&
         known->place == TL_POOL_IMPORTING;
}

/* Does the peer's last report, however old, show an unfinished import or a
 * suspended pool?  Neither can be exported, or need show in a label.
 */
static bool
peer_is_stuck (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  const struct tl_reported_pool *known =
      report_find_pool (&t->peer.report, pool->guid);

  return known && (known->place == TL_POOL_IMPORTING || known->suspended);
}

/* The agent knows the pool's GUID, and the node only its name. */
static enum tl_fact
peer_reports_pool (const struct tl_takeover *t,
                   const struct tl_pool_facts *pool)
{
  if (!t->node.connected || t->task.dry_run)
    return TL_NO;
  return tl_takeover_peer_has (t, pool) ?: pool->on_peer;
}

/* F6.  A peer that was said to be off may still run, as after a command that
 * has only asked for a power cycle.  A dead one stays connected for a deadline.
 */
static struct tl_decision
import_after_power_off (const struct tl_takeover *t,
                        const struct tl_pool_facts *pool)
{
  enum tl_fact there = peer_reports_pool (t, pool);

  if (there != TL_NO && !t->progress.report_awaited)
    return decide (TL_STEP_AWAIT_REPORT, TL_BECAUSE_NONE);
  return there == TL_YES ? decide (TL_STEP_SKIP, TL_BECAUSE_PEER_HAS_POOL)
                         : decide (TL_STEP_IMPORT_FORCED, TL_BECAUSE_NONE);
}

static struct tl_decision
await_import (const struct tl_takeover *t)
{
  return t->progress.report_awaited
             ? decide (TL_STEP_SKIP, TL_BECAUSE_PEER_IMPORTS)
             : decide (TL_STEP_AWAIT_REPORT, TL_BECAUSE_NONE);
}

/* ---- The import, for each kind of fence ---- */

static struct tl_decision
import_by_reservation (const struct tl_takeover *t,
                       const struct tl_pool_facts *pool)
{
  bool begins = pool->progress.stage == TL_FENCE_BEGINS;

  if (begins && !peer_is_off (t) && !t->progress.report_awaited &&
      may_have_stayed (t, pool))
    return decide (TL_STEP_AWAIT_REPORT, TL_BECAUSE_NONE);
  if (t->task.dry_run && !begins)
    return decide (TL_STEP_IMPORT_FORCED, TL_BECAUSE_NONE);
  return takeover_fence_next (t, pool);
}

static bool
was_handed (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  return pool->label == TL_LABEL_EXPORTED && t->node.handed_over;
}

/* The peer may have imported it since the scan, if it has not handed over, if
 * it had to be powered off, or if -f is needed without a reservation.
 */
bool
tl_takeover_follows_export (const struct tl_takeover *t,
                            struct tl_decision import)
{
  return was_handed (t, &t->pools[import.pool]) && !t->progress.powered_off &&
         (import.step == TL_STEP_IMPORT || t->fence == TL_FENCE_RESERVATION);
}

/* F6.  A label that says "exported" is not enough after a promotion: the other
 * machine may stand still in the middle of an import.
 */
static struct tl_decision
import_by_command (const struct tl_takeover *t,
                   const struct tl_pool_facts *pool)
{
  enum tl_fact there = tl_takeover_peer_has (t, pool);
  bool handed = was_handed (t, pool);

  if (peer_is_off (t))
    return import_after_power_off (t, pool);
  if (peer_still_imports (t, pool))
    return await_import (t);
  /* A claim counts only beside an export: an old winner that wakes imports
   * without a view.
   */
  if ((handed || takeover_has_exported (t, pool)) && there != TL_YES &&
      !peer_is_stuck (t, pool))
    return decide (TL_STEP_IMPORT, TL_BECAUSE_NONE);
  if (there == TL_NO)
    return decide (TL_STEP_IMPORT_FORCED, TL_BECAUSE_NONE);
  /* A node may succeed a marked view just before it connects. */
  if ((t->node.connected || t->progress.peer_returns || is_marked (&t->node)) &&
      there == TL_UNKNOWN && !t->progress.report_awaited)
    return decide (TL_STEP_AWAIT_REPORT, TL_BECAUSE_NONE);
  if (!t->progress.confirmed)
    return decide (TL_STEP_CONFIRM, TL_BECAUSE_NONE);
  /* An import that keeps failing must not keep the other machine from booting.
   */
  if (t->memory.powered_off_in == t->node.view &&
      peer_reports_pool (t, pool) != TL_YES)
    return decide (TL_STEP_IMPORT_FORCED, TL_BECAUSE_NONE);
  return takeover_power_off (t);
}

static struct tl_decision
import_without_fence (const struct tl_takeover *t,
                      const struct tl_pool_facts *pool)
{
  /* F10.  A node that is no primary imports nothing, so its "no" stays true.
   * Its "yes" outweighs the operator's word that its machine is off.
   */
  if (tl_takeover_asks_node (t)) {
    if (pool->on_peer == TL_NO)
      return decide (TL_STEP_IMPORT_FORCED, TL_BECAUSE_NONE);
    if ((t->node.connected || t->progress.peer_returns) &&
        !t->progress.report_awaited)
      return decide (TL_STEP_AWAIT_REPORT, TL_BECAUSE_NONE);
    if (pool->on_peer == TL_YES && !t->task.dry_run)
      return decide (TL_STEP_SKIP, TL_BECAUSE_PEER_HAS_POOL);
  }
  if (peer_is_off (t))
    return import_after_power_off (t, pool);
  if (peer_still_imports (t, pool))
    return await_import (t);
  if (takeover_claim_holds (&t->node, pool->memory.claim))
    return decide (TL_STEP_IMPORT, TL_BECAUSE_NONE);
  /* Without any label the import fails, and zpool says why. */
  if (pool->label != TL_LABEL_ACTIVE ||
      (t->task.dry_run && t->task.goal == TL_GOAL_TAKE))
    return decide (TL_STEP_IMPORT, TL_BECAUSE_NONE);
  return decide (TL_STEP_SKIP, TL_BECAUSE_NOT_EXPORTED);
}

struct tl_decision
takeover_import_next (const struct tl_takeover *t,
                      const struct tl_pool_facts *pool)
{
  if (t->fence == TL_FENCE_RESERVATION)
    return import_by_reservation (t, pool);
  if (t->fence == TL_FENCE_COMMAND)
    return import_by_command (t, pool);
  return import_without_fence (t, pool);
}
