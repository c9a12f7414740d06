/* The fence by persistent reservations: rules F1 to F4 of twinlog-agent(7).
 */
#include "rules.h"

#include <string.h>
#include <xxhash.h>

#define FENCES 3 /* in one attempt */

static bool
is_found (const struct tl_leaf *leaf)
{
  return leaf->found;
}

static bool
is_in_fence (const struct tl_leaf *leaf)
{
  return leaf->in_fence;
}

static bool
is_free (const struct tl_leaf *leaf)
{
  return leaf->in_fence && leaf->keys.holder == TL_HOLDER_NONE;
}

static bool
has_peer_key (const struct tl_leaf *leaf)
{
  return leaf->in_fence && leaf->keys.peer;
}

static bool
has_stranger (const struct tl_leaf *leaf)
{
  return leaf->in_fence &&
         (leaf->keys.stranger || leaf->keys.holder == TL_HOLDER_STRANGER);
}

/* A fence removes the key.  A pool that was imported by hand may have one. */
static bool
is_held_by_peer (const struct tl_leaf *leaf)
{
  return leaf->read && leaf->keys.holder == TL_HOLDER_PEER && !leaf->keys.own;
}

static bool
any (const struct tl_pool_facts *pool, leaf_test *test)
{
  for (unsigned i = 0; i < pool->n_leaves; i++)
    if (test (&pool->leaves[i]))
      return true;
  return false;
}

/* Is leaf I the first of its child, and do all leaves of that child pass? */
static bool
leads_child (const struct tl_pool_facts *pool, unsigned i, leaf_test *test)
{
  const struct tl_leaf *leaves = pool->leaves;

  for (unsigned k = 0; k < pool->n_leaves; k++)
    if (leaves[k].needed > 0 && leaves[k].vdev == leaves[i].vdev &&
        leaves[k].child == leaves[i].child && (k < i || !test (&leaves[k])))
      return false;
  return true;
}

bool
cover_a_vdev (const struct tl_pool_facts *pool, leaf_test *test)
{
  const struct tl_leaf *leaves = pool->leaves;

  for (unsigned i = 0; i < pool->n_leaves; i++) {
    unsigned children = 0;

    if (leaves[i].needed == 0 || !test (&leaves[i]))
      continue;
    for (unsigned k = i; k < pool->n_leaves; k++)
      if (leaves[k].needed > 0 && leaves[k].vdev == leaves[i].vdev &&
          leads_child (pool, k, test))
        children++;
    if (children >= leaves[i].needed)
      return true;
  }
  return false;
}

bool
takeover_fenced_out (const struct tl_pool_facts *pool)
{
  return cover_a_vdev (pool, is_held_by_peer);
}

bool
takeover_can_fence (const struct tl_pool_facts *pool)
{
  return cover_a_vdev (pool, is_found);
}

static bool
has_left_fence (const struct tl_leaf *leaf)
{
  return leaf->found && leaf->needed > 0 && !leaf->in_fence;
}

/* F4: do the disks suffice?  A machine that has exported the pool, and reports
 * so, need not be locked out.  The labels prove the export only of all disks
 * together, so none of them may leave the fence then.
 */
static enum tl_fact
suffice (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  bool begins = pool->progress.stage == TL_FENCE_BEGINS;
  enum tl_fact there = takeover_peer_objects (t, pool);

  if (begins ? takeover_can_fence (pool) : cover_a_vdev (pool, is_in_fence))
    return TL_YES;
  if (!takeover_has_last_export (pool) || there == TL_YES ||
      (!begins && any (pool, has_left_fence)))
    return TL_NO;
  return there == TL_NO ? TL_YES : TL_UNKNOWN;
}

/* F7.  No disk refuses a registration, and a key on the disk does not show that
 * it has ended: another path, or a repeated command, may follow.
 */
static bool
may_be_undone (const struct tl_takeover *t, const struct tl_pool_facts *pool)
{
  return t->memory.admitted && !peer_is_off (t) &&
         !(label_vouches (pool) && takeover_has_last_export (pool));
}

/* F1 to F3, and then TL_STEP_NOTHING. */
static struct tl_decision
take_disks (const struct tl_pool_facts *pool)
{
  enum tl_fence_stage stage = pool->progress.stage;

  if (stage == TL_FENCE_BEGINS)
    return decide (TL_STEP_REGISTER, TL_BECAUSE_NONE);
  if (stage == TL_FENCE_REGISTERED)
    return decide (TL_STEP_CONFIRM, TL_BECAUSE_NONE);
  if (stage == TL_FENCE_CONFIRMED)
    return decide (TL_STEP_READ_KEYS, TL_BECAUSE_NONE);
  if (any (pool, has_stranger))
    return decide (TL_STEP_SKIP, TL_BECAUSE_STRANGER_KEY);
  if (stage == TL_FENCE_READ && any (pool, has_peer_key))
    return decide (TL_STEP_PREEMPT, TL_BECAUSE_NONE);
  if (stage < TL_FENCE_RESERVED && any (pool, is_free))
    return decide (TL_STEP_RESERVE, TL_BECAUSE_NONE);
  if (stage < TL_FENCE_VERIFIED)
    return decide (TL_STEP_READ_KEYS, TL_BECAUSE_NONE);
  return decide (TL_STEP_NOTHING, TL_BECAUSE_NONE);
}

struct tl_decision
takeover_fence_next (const struct tl_takeover *t,
                     const struct tl_pool_facts *pool)
{
  struct tl_decision next = take_disks (pool);
  enum tl_fact enough = suffice (t, pool);

  if (pool->progress.fences >= FENCES)
    return decide (TL_STEP_SKIP, TL_BECAUSE_FENCE_FAILS);
  if (enough == TL_UNKNOWN && t->node.connected && !t->progress.report_awaited)
    return decide (TL_STEP_AWAIT_REPORT, TL_BECAUSE_NONE);
  if (enough != TL_YES)
    return decide (TL_STEP_SKIP, TL_BECAUSE_TOO_FEW_DISKS);
  if (next.step != TL_STEP_NOTHING)
    return next;
  if (may_be_undone (t, pool))
    return decide (TL_STEP_SKIP, TL_BECAUSE_PEER_MAY_REGISTER);
  return decide (TL_STEP_IMPORT_FORCED, TL_BECAUSE_NONE);
}

/* F9.  A fence that fails is not repeated, since the peer may have taken over.
 */
struct tl_decision
takeover_refence (const struct tl_takeover *t)
{
  for (unsigned p = 0; p < t->n_pools && t->node.role == TL_PRIMARY; p++) {
    const struct tl_pool_facts *pool = &t->pools[p];
    enum tl_step step = take_disks (pool).step;

    if (pool->progress.fences > 0)
      break;
    if (pool->place == TL_POOL_HERE && any (pool, is_found) &&
        step != TL_STEP_NOTHING && step != TL_STEP_SKIP)
      return (struct tl_decision){step, TL_BECAUSE_NONE, p};
  }
  return decide (TL_STEP_NOTHING, TL_BECAUSE_NONE);
}

bool
tl_takeover_uses (const struct tl_takeover *t, struct tl_decision decision,
                  const struct tl_leaf *leaf)
{
  switch (decision.step) {
  case TL_STEP_READ_KEYS:
    return t->pools[decision.pool].progress.stage == TL_FENCE_BEGINS
               ? leaf->found
               : leaf->in_fence;
  case TL_STEP_PREEMPT:
    return has_peer_key (leaf);
  case TL_STEP_RESERVE:
    return is_free (leaf);
  case TL_STEP_IMPORT_FORCED:
    return t->fence == TL_FENCE_RESERVATION ? leaf->in_fence : leaf->found;
  case TL_STEP_GIVE_BACK:
  case TL_STEP_RELEASE:
  case TL_STEP_EVICT:
  case TL_STEP_HOLD:
    return takeover_keys_use (t, decision, leaf);
  default:
    return leaf->found;
  }
}

bool
takeover_needs (const struct tl_takeover *t, enum tl_step step, unsigned p)
{
  struct tl_decision decision = {step, TL_BECAUSE_NONE, p};

  for (unsigned i = 0; i < t->pools[p].n_leaves; i++)
    if (tl_takeover_uses (t, decision, &t->pools[p].leaves[i]))
      return true;
  return false;
}

static enum tl_fence_stage
stage_after (enum tl_fence_stage stage, enum tl_step step)
{
  switch (step) {
  case TL_STEP_REGISTER:
    return TL_FENCE_REGISTERED;
  case TL_STEP_CONFIRM:
    return TL_FENCE_CONFIRMED;
  case TL_STEP_PREEMPT:
    return TL_FENCE_PREEMPTED;
  case TL_STEP_RESERVE:
    return TL_FENCE_RESERVED;
  default:
    return stage <= TL_FENCE_CONFIRMED ? TL_FENCE_READ : TL_FENCE_VERIFIED;
  }
}

/* Do the keys that were just read show that somebody has interfered? */
static bool
was_overtaken (const struct tl_leaf *leaf, enum tl_fence_stage stage)
{
  if (stage == TL_FENCE_READ)
    return !leaf->keys.own;
  return stage == TL_FENCE_VERIFIED && leaf->keys.holder != TL_HOLDER_SELF;
}

/* A disk that does not answer leaves the fence.  After a conflict, or without
 * the arbiter's confirmation, the fence starts over at F1.
 */
void
takeover_fence_done (struct tl_takeover *t, struct tl_decision decision,
                     enum tl_result result, const enum tl_result *results)
{
  struct tl_pool_facts *pool = &t->pools[decision.pool];
  enum tl_fence_stage stage = stage_after (pool->progress.stage, decision.step);
  bool confirms = decision.step == TL_STEP_CONFIRM;
  bool fails = confirms && result != TL_RESULT_DONE;

  for (unsigned i = 0; !confirms && i < pool->n_leaves; i++) {
    struct tl_leaf *leaf = &pool->leaves[i];

    if (!tl_takeover_uses (t, decision, leaf))
      continue;
    leaf->in_fence = results[i] == TL_RESULT_DONE;
    if (results[i] == TL_RESULT_REFUSED ||
        (leaf->in_fence && was_overtaken (leaf, stage)))
      fails = true;
  }
  pool->progress.stage = fails ? TL_FENCE_BEGINS : stage;
  pool->progress.fences += fails;
}

uint64_t
tl_takeover_key (const struct tl_uuid *uuid, const char *node)
{
  return XXH64 (node, strlen (node), XXH64 (uuid, sizeof *uuid, 0)) | 1;
}
