/* The reservations outside of a fence: rules F5 and F7 to F9 of
 * twinlog-agent(7).  The serving machine holds every disk, so that a
 * takeover finds a key whose writes it can abort.  The standby has no key while
 * it needs none, since a key is the right to write.
 */
#include "rules.h"

#include <stdcountof.h>

/* Three renewals of W5, and less than a node waits before it succeeds. */
#define UNRENEWED (6 * TL_SECOND_MS)

static bool
may_be_held (const struct tl_leaf *leaf)
{
  return !leaf->read || is_held (leaf);
}

/* ---- F5: a machine without the pool ---- */

/* The arbiter may be on the reserved disks, and a swap writes to it.  The key
 * should precede the swap, whose failure delays the takeover.
 */
static bool
may_swap (const struct tl_takeover *t)
{
  const struct tl_node_facts *node = &t->node;

  if (t->task.goal != TL_GOAL_WATCH || node->role == TL_PRIMARY ||
      node->arbiter_fails)
    return true;
  if (node->connected)
    return !peer_serves (node) || t->host.silence > 0;
  if (is_marked (node) && t->derived.unrenewed_for >= UNRENEWED)
    return true;
  return tl_disk_is_current (node->disk) || node->may_promote ||
         node->may_promote_unknown;
}

bool
takeover_needs_key (const struct tl_takeover *t)
{
  return may_swap (t) || t->host.busy || t->host.importing ||
         t->derived.on_trial;
}

/* Reservations that cover no vdev fence nobody: they remain of a fence that was
 * not finished, or on disks that did not answer during the peer's fence.  While
 * that fence runs, any part of them may be left.  Nor does a reservation fence
 * a peer that serves the pool with a key, after an import by hand.
 */
static bool
is_needless (const struct tl_takeover *t, const struct tl_pool_facts *pool,
             const struct tl_leaf *leaf)
{
  bool peer_fences = peer_serves (&t->node) && tl_takeover_peer_has_agent (t) &&
                     t->peer.report.tried != TL_YES;

  if (!is_held (leaf) || peer_fences)
    return false;
  return !cover_a_vdev (pool, may_be_held) ||
         (leaf->keys.peer && peer_serves (&t->node) &&
          tl_takeover_peer_has (t, pool) == TL_YES);
}

/* A key belongs to an initiator, and an iSCSI machine may be a new one after
 * each boot.  Its old key then lets it neither write nor release.
 */
static bool
lacks_key (const struct tl_takeover *t, const struct tl_pool_facts *pool,
           const struct tl_leaf *leaf)
{
  bool doubtful = pool->old_key && t->node.role != TL_PRIMARY;

  if (!leaf->read || t->derived.on_trial)
    return false;
  if (doubtful && is_needless (t, pool, leaf))
    return true;
  if (!may_swap (t))
    return false;
  if (leaf->keys.holder == TL_HOLDER_PEER)
    return doubtful || !leaf->keys.own;
  return doubtful && is_held (leaf);
}

enum tl_step
takeover_key_step (const struct tl_takeover *t, unsigned p)
{
  const struct tl_pool_facts *pool = &t->pools[p];

  if (!pool->progress.scanned && !pool->progress.keys_read)
    return TL_STEP_SCAN;
  if (t->fence != TL_FENCE_RESERVATION || pool->progress.given_back)
    return TL_STEP_NOTHING;
  if (!pool->progress.keys_read)
    return TL_STEP_READ_KEYS;
  return takeover_needs (t, TL_STEP_GIVE_BACK, p) ? TL_STEP_GIVE_BACK
                                                  : TL_STEP_NOTHING;
}

/* The agent has not followed such a pool, which may be here under any name. */
bool
tl_takeover_lacks_arbiter_key (const struct tl_takeover *t, unsigned p)
{
  return t->host.imports.complete &&
         !find_import (&t->host.imports, t->pools[p].guid) &&
         takeover_needs (t, TL_STEP_GIVE_BACK, p);
}

/* ---- F5: the serving machine ---- */

static bool
serves (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  return t->node.role == TL_PRIMARY && !t->node.suspended &&
         pool->place == TL_POOL_HERE && pool->identified && !pool->suspended;
}

/* A peer that is removed from the view may have crashed with its key.  One that
 * is taking over nevertheless only has to register again.  One that is merely
 * cut off from the arbiter does so too, hence the pause.
 */
static bool
peer_needs_no_key (const struct tl_takeover *t)
{
  if (t->derived.on_trial)
    return false;
  if (t->node.connected)
    return tl_takeover_peer_reports (t) && t->peer.report.needs_key == TL_NO;
  return t->node.members == 1 && !t->node.arbiter_fails && !t->derived.evicted;
}

/* ---- F7: disks that the serving machine does not hold yet ---- */

bool
tl_takeover_is_unreserved (const struct tl_leaf *leaf)
{
  return leaf->read && leaf->keys.holder == TL_HOLDER_NONE &&
         !leaf->keys.stranger;
}

/* Only an agent that reports NEEDS_KEY can admit a registration. */
bool
tl_takeover_would_hold (const struct tl_takeover *t)
{
  if (t->fence != TL_FENCE_RESERVATION || t->host.busy ||
      !tl_takeover_peer_reports (t) || t->peer.report.needs_key == TL_UNKNOWN)
    return false;
  for (unsigned p = 0; p < t->n_pools; p++)
    if (takeover_needs (t, TL_STEP_HOLD, p))
      return true;
  return false;
}

/* The announcement precedes the admission, so a report that denies the
 * registration is a later one, whatever its age.  An import has had other
 * evidence.
 */
bool
tl_takeover_stays_admitted (const struct tl_takeover *t)
{
  bool imported = t->n_pools > 0;

  for (unsigned p = 0; p < t->n_pools; p++)
    if (t->pools[p].place != TL_POOL_HERE || !t->pools[p].identified)
      imported = false;
  return !imported && t->peer.report.registering != TL_NO;
}

static bool
must_admit (const struct tl_takeover *t)
{
  uint64_t announced = t->peer.report.announced;

  return tl_takeover_all_away (t) && announced != 0 &&
         announced != t->memory.admits && !t->host.importing &&
         peer_serves (&t->node) && tl_takeover_peer_reports (t);
}

/* ---- F8: the end of a reservation ---- */

uint64_t
tl_takeover_peer_lacked_in (const struct tl_takeover *t,
                            const struct tl_pool_facts *pool)
{
  if (t->node.presence != TL_NODE_ANSWERS)
    return pool->memory.peer_lacked_in;
  if (takeover_claim_holds (&t->node, pool->memory.peer_lacked_in) ||
      (t->node.role == TL_PRIMARY && tl_takeover_peer_has (t, pool) == TL_NO))
    return t->node.view;
  return 0;
}

bool
tl_takeover_fences_nobody (const struct tl_takeover *t,
                           const struct tl_pool_facts *pool,
                           const struct tl_leaf *leaf)
{
  return serves (t, pool) && pool->memory.peer_lacked_in == t->node.view &&
         is_held (leaf);
}

/* The last report of a stopped agent stays valid for a while, so the role may
 * have gone to a machine on which nobody takes the disks.
 */
static bool
has_successor (const struct tl_takeover *t)
{
  bool unattended = t->progress.report_awaited && t->node.connected &&
                    !tl_takeover_peer_reports (t);

  if (t->peer.report.stops && tl_takeover_peer_has_agent (t))
    return false;
  return t->progress.given
             ? !unattended
             : peer_serves (&t->node) && tl_takeover_peer_has_agent (t);
}

bool
tl_takeover_keeps_disks (const struct tl_takeover *t)
{
  if (t->task.goal == TL_GOAL_LEAVE && !t->host.aborting && !has_successor (t))
    return false;
  return t->node.presence != TL_NODE_ANSWERS ||
         (t->fence == TL_FENCE_RESERVATION && !t->peer.other_fence);
}

/* ---- F9: a disk that has missed the takeover ---- */

bool
tl_takeover_was_missed (const struct tl_leaf *leaf)
{
  return leaf->read && leaf->keys.holder == TL_HOLDER_PEER &&
         !leaf->keys.stranger;
}

/* A peer that has returned without the pool releases the disk itself (F5). */
bool
tl_takeover_would_refence (const struct tl_takeover *t)
{
  bool missed = false;

  for (const struct tl_pool_facts *pool = t->pools;
       pool < t->pools + t->n_pools; pool++)
    for (unsigned i = 0; i < pool->n_leaves; i++) {
      if (!tl_takeover_was_missed (&pool->leaves[i]))
        continue;
      if (!serves (t, pool) || !cover_a_vdev (pool, is_held))
        return false;
      missed |= !tl_takeover_peer_has_agent (t) ||
                tl_takeover_peer_has (t, pool) == TL_YES;
    }
  return missed && t->fence == TL_FENCE_RESERVATION && !t->host.busy;
}

/* ---- The watcher's steps ---- */

bool
takeover_keys_use (const struct tl_takeover *t, struct tl_decision decision,
                   const struct tl_leaf *leaf)
{
  const struct tl_pool_facts *pool = &t->pools[decision.pool];
  bool away = pool->place == TL_POOL_AWAY;

  switch (decision.step) {
  case TL_STEP_GIVE_BACK:
    return away && lacks_key (t, pool, leaf);
  case TL_STEP_RELEASE:
    return away && is_needless (t, pool, leaf);
  case TL_STEP_EVICT:
    return serves (t, pool) && is_held (leaf) && leaf->keys.peer &&
           peer_needs_no_key (t);
  default:
    return serves (t, pool) && tl_takeover_is_unreserved (leaf);
  }
}

static bool
is_due (const struct tl_takeover *t, enum tl_step step, unsigned p)
{
  if (step == TL_STEP_HOLD)
    return t->memory.announced != 0 &&
           t->peer.report.admits == t->memory.announced &&
           tl_takeover_would_hold (t) && takeover_needs (t, step, p);
  return takeover_needs (t, step, p);
}

struct tl_decision
takeover_keys_next (const struct tl_takeover *t)
{
  /* A crash is not taken over between the admission and TL_STEP_HOLD. */
  static const enum tl_step steps[] = {TL_STEP_HOLD, TL_STEP_GIVE_BACK,
                                       TL_STEP_RELEASE, TL_STEP_EVICT};

  if (t->host.busy || t->fence != TL_FENCE_RESERVATION)
    return decide (TL_STEP_NOTHING, TL_BECAUSE_NONE);
  for (size_t s = 0; s < countof (steps); s++)
    for (unsigned p = 0; p < t->n_pools; p++)
      if (is_due (t, steps[s], p))
        return (struct tl_decision){steps[s], TL_BECAUSE_NONE, p};
  if (must_admit (t))
    return decide (TL_STEP_ADMIT, TL_BECAUSE_NONE);
  if (t->memory.announced == 0 && t->derived.may_announce &&
      tl_takeover_would_hold (t))
    return decide (TL_STEP_ANNOUNCE, TL_BECAUSE_NONE);
  return decide (TL_STEP_NOTHING, TL_BECAUSE_NONE);
}

/* A reservation would lock out each path whose registration has failed. */
void
takeover_hold_done (struct tl_takeover *t, struct tl_decision decision,
                    const enum tl_result *results)
{
  struct tl_pool_facts *pool = &t->pools[decision.pool];

  for (unsigned i = 0; i < pool->n_leaves; i++)
    pool->leaves[i].in_fence =
        takeover_keys_use (t, decision, &pool->leaves[i]) &&
        results[i] == TL_RESULT_DONE;
}
