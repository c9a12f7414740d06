/* What the files of the takeover decision share. */
#ifndef TWINLOG_RULES_RULES_H
#define TWINLOG_RULES_RULES_H

#include "rules/takeover.h"

static inline struct tl_decision
decide (enum tl_step step, enum tl_reason reason)
{
  return (struct tl_decision){.step = step, .reason = reason};
}

static inline bool
peer_has_all (const struct tl_node_facts *node)
{
  return node->connected && node->peer_disk == TL_DISK_UPTODATE;
}

static inline bool
is_held (const struct tl_leaf *leaf)
{
  return leaf->read && leaf->keys.holder == TL_HOLDER_SELF;
}

static inline const struct tl_import *
find_import (const struct tl_imports *imports, uint64_t guid)
{
  for (unsigned i = 0; i < imports->n && guid != 0; i++)
    if (imports->pools[i].guid == guid)
      return &imports->pools[i];
  return NULL;
}

/* By --fenced, or since this attempt has powered the other machine off. */
static inline bool
peer_is_off (const struct tl_takeover *t)
{
  return t->task.power == TL_POWER_OFF || t->progress.powered_off;
}

/* W3: the volume holds no write that a pool needs. */
static inline bool
is_marked (const struct tl_node_facts *node)
{
  return node->mark.kind != TL_MARK_NONE;
}

/* F4: does the volume's label prove that the disks' labels are the newest? */
static inline bool
label_vouches (const struct tl_pool_facts *pool)
{
  return !pool->memory.marked && pool->layout.txg == pool->log.txg;
}

/* T16: are the automatic moves and resets suspended? */
static inline bool
is_maintained (const struct tl_takeover *t)
{
  return tl_maintenance_within (&t->memory.maintenance, TL_MAINTENANCE_GRACE);
}

/* For how long the condition holds.  *SINCE is when it began, or 0. */
static inline uint64_t
duration (uint64_t *since, bool holds, uint64_t now)
{
  if (!holds || *since == 0)
    *since = holds ? now : 0;
  return holds ? now - *since : 0;
}

/* facts.c */

/* tl_takeover_lost, for one POOL. */
enum tl_fact takeover_pool_lost (const struct tl_takeover *takeover,
                                 const struct tl_pool_facts *pool);

/* By its last report: has the peer's attempt to serve succeeded? */
bool takeover_peer_has_served (const struct tl_takeover *takeover);

/* Do the disks that were found have POOL as it was last exported?  Unless
 * label_vouches, only as far as this machine knows.
 */
bool takeover_has_last_export (const struct tl_pool_facts *pool);

/* Does the other machine have POOL, or may it have imported that export? */
enum tl_fact takeover_peer_objects (const struct tl_takeover *takeover,
                                    const struct tl_pool_facts *pool);

/* After a crash or a PLANNED move, would the other machine serve all that is
 * served here?  If no client is, it must serve some.
 */
enum tl_fact takeover_peer_ready (const struct tl_takeover *takeover,
                                  bool planned);

/* facts_log.c */

/* POOL was scanned, and is not here.  Does it still have its log on the volume?
 */
enum tl_fact takeover_uses_log (const struct tl_takeover *takeover,
                                const struct tl_pool_facts *pool);

/* T2: before the volume's label is read, is it expected to name POOL? */
bool takeover_expects (const struct tl_takeover *takeover,
                       const struct tl_pool_facts *pool);

/* duty.c */

/* T2: is a pool away that a Primary should import? */
bool takeover_lacks_pool (const struct tl_takeover *t);

/* fence.c */

struct tl_decision takeover_refence (const struct tl_takeover *t);

/* F1 to F4: the next step towards the import of POOL. */
struct tl_decision takeover_fence_next (const struct tl_takeover *takeover,
                                        const struct tl_pool_facts *pool);

/* Would the disks that were found lock the other machine out of POOL? */
bool takeover_can_fence (const struct tl_pool_facts *pool);

/* A step of that fence has ended. */
void takeover_fence_done (struct tl_takeover *takeover,
                          struct tl_decision decision, enum tl_result result,
                          const enum tl_result *results);

/* Do the peer's reservations leave this machine unable to write to POOL? */
bool takeover_fenced_out (const struct tl_pool_facts *pool);

/* Does a disk of pool P need STEP? */
bool takeover_needs (const struct tl_takeover *takeover, enum tl_step step,
                     unsigned p);

typedef bool leaf_test (const struct tl_leaf *leaf);

/* F4: without the disks that pass TEST, is one top-level vdev unusable? */
bool cover_a_vdev (const struct tl_pool_facts *pool, leaf_test *test);

/* keys.c */

/* The watcher's next step for F5 and F7, or TL_STEP_NOTHING. */
struct tl_decision takeover_keys_next (const struct tl_takeover *takeover);

/* F5 in an attempt, before a promotion: the next step for pool P. */
enum tl_step takeover_key_step (const struct tl_takeover *takeover, unsigned p);

/* tl_takeover_uses and tl_takeover_done, for the steps of F5 and F7. */
bool takeover_keys_use (const struct tl_takeover *takeover,
                        struct tl_decision decision,
                        const struct tl_leaf *leaf);
void takeover_hold_done (struct tl_takeover *takeover,
                         struct tl_decision decision,
                         const enum tl_result *results);

/* Must the peer leave this machine's keys on the disks? */
bool takeover_needs_key (const struct tl_takeover *takeover);

/* import.c */

/* The next step for a scanned POOL that this machine may take. */
struct tl_decision takeover_import_next (const struct tl_takeover *t,
                                         const struct tl_pool_facts *pool);
struct tl_decision takeover_power_off (const struct tl_takeover *t);

/* Has no other node been Primary since view CLAIM? */
bool takeover_claim_holds (const struct tl_node_facts *node, uint64_t claim);

/* F6: was POOL exported by this Primary? */
bool takeover_has_exported (const struct tl_takeover *t,
                            const struct tl_pool_facts *pool);

/* loss.c */

/* W5: does the node wait for its turn to succeed a marked view? */
bool takeover_succeeds (const struct tl_node_facts *node);

/* Do both nodes lack acknowledged writes? */
bool takeover_log_is_lost (const struct tl_node_facts *node);

/* Has the operator agreed to a loss, on this machine or on the other? */
bool takeover_accepts_loss (const struct tl_takeover *takeover);

struct tl_decision takeover_watch_loss (const struct tl_takeover *takeover);

/* The steps up to the promotion, which have TL_BECAUSE_ACCEPTS_LOSS. */
struct tl_decision takeover_accept_loss (const struct tl_takeover *takeover);
bool takeover_loss_done (struct tl_takeover *takeover,
                         struct tl_decision decision, enum tl_result result);

/* both.c */

/* Has this machine, as the standby, a pool that the serving machine has? */
bool takeover_intrudes (const struct tl_takeover *t);

/* The watcher's decision IDLE, unless there is a second import to report. */
struct tl_decision takeover_second_import (const struct tl_takeover *t,
                                           struct tl_decision idle);

/* give.c */
struct tl_decision takeover_give (const struct tl_takeover *takeover);

/* hang.c */

/* The watcher's decision, which is OTHER unless the machine hangs. */
struct tl_decision takeover_hang (const struct tl_takeover *t,
                                  struct tl_decision other);
struct tl_decision takeover_sentinel (const struct tl_takeover *t);

/* reset.c */

/* A reset would help.  The step towards it, or TL_STEP_WAIT. */
struct tl_decision takeover_reset (const struct tl_takeover *t,
                                   enum tl_reason why);

/* watch.c */

/* T5: could a reset lose the only copy of a volume? */
bool takeover_has_only_copy (const struct tl_takeover *t);
struct tl_decision takeover_watch (const struct tl_takeover *takeover);

/* give_way.c */

/* Would a peer that can import the pools serve enough of the clients? */
enum tl_fact takeover_peer_suffices (const struct tl_takeover *t, bool planned);

/* Set WAY and GAVE_UP, after SERVED.  SOUND: no service has a fault. */
void takeover_note_way (struct tl_takeover *t, bool sound, uint64_t now);

/* For a Primary that is neither suspended nor busy. */
struct tl_decision takeover_give_way (const struct tl_takeover *t);

#endif
