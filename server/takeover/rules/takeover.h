/* What a machine does next for a volume and the pools that have their log on
 * it: the rules F1 to F9 and T1 to T16 of twinlog-agent(7).  Pure: the agent
 * in server/takeover/agent gathers the facts, asks for a decision, carries out
 * its step, and reports the result with tl_takeover_done.
 */
#ifndef TWINLOG_RULES_TAKEOVER_H
#define TWINLOG_RULES_TAKEOVER_H

#include "rules/state.h"

/* The rules and the agent count all time in milliseconds. */
#define TL_SECOND_MS UINT64_C (1000)

#define TL_LOST_FOR (30 * TL_SECOND_MS)  /* T4 and T13 wait this long */
#define TL_LINK_WAIT (60 * TL_SECOND_MS) /* a switch's ports return in turn */
#define TL_BRIEF (10 * TL_SECOND_MS)     /* most outages end sooner */
#define TL_RESET_EVERY                                                         \
  (3600 * TL_SECOND_MS)                   /* T4 resets at most this often      \
                                           */
#define TL_FAILED_FOR (10 * TL_SECOND_MS) /* T12 waits this long */
#define TL_FAILURES 5 /* a series of so many is worth a warning */
#define TL_SOUND_FOR (600 * TL_SECOND_MS) /* T13: this long is a recovery */
#define TL_BOOT_WAIT (120 * TL_SECOND_MS) /* W6: for a peer that boots */
#define TL_BOOT_TAKES                                                          \
  (600 * TL_SECOND_MS) /* at most, until the agent starts                      \
                        */
/* An agent reports each second, but waits up to 5 s for a disk that hangs. */
#define TL_REPORT_VALID (15 * TL_SECOND_MS)
#define TL_REPORT_RECENT (60 * TL_SECOND_MS) /* T2: of a peer that was lost */

/* ---- From observations to facts: facts.c and facts_log.c ---- */

/* Set PLACE, IDENTIFIED and SUSPENDED.  For one who WATCHES, a pool is here
 * only when its import has ended.
 */
void tl_takeover_place (struct tl_pool_facts *pool, struct tl_pool_seen seen,
                        bool watches);

/* How many pools are at PLACE? */
unsigned tl_takeover_count (const struct tl_takeover *takeover,
                            enum tl_pool_place place);

/* Has this machine no pool, and does it import none? */
static inline bool
tl_takeover_all_away (const struct tl_takeover *takeover)
{
  return tl_takeover_count (takeover, TL_POOL_AWAY) == takeover->n_pools;
}

/* Set MARKED of each pool, if the node knows a mark. */
void tl_takeover_note_mark (struct tl_takeover *takeover);

/* T8: do the labels of its disks show that POOL has no log on the volume? */
bool tl_takeover_log_removed (const struct tl_pool_facts *pool);

/* T8: must POOL stay known, although the volume has no label of it? */
bool tl_takeover_remembers (const struct tl_takeover *takeover,
                            const struct tl_pool_facts *pool);

/* Has a pool of the volume lost its disks?  TL_UNKNOWN: a pool of its name has.
 */
enum tl_fact tl_takeover_lost (const struct tl_takeover *takeover);

/* Set IMPORTS.  KERNEL was read after NODE, BUSY and IMPORTING. */
void tl_takeover_imports (struct tl_takeover *takeover,
                          const struct tl_listing *listing,
                          struct tl_kernel_pools kernel);

/* After each look at the NODE, whose presence at the look before is WAS. */
void tl_takeover_note_role (struct tl_turn *turn,
                            const struct tl_node_facts *node,
                            enum tl_presence was);

/* An attempt to serve has ended, DONE or at OBSTACLE.  False: it does not
 * count.
 */
bool tl_takeover_note_attempt (struct tl_turn *turn, bool done,
                               enum tl_reason obstacle);

/* Derive the facts of T12, once the others are known. */
void tl_takeover_note_failure (struct tl_takeover *takeover);

/* Set OWED and DUE, once the pools' places are known. */
void tl_takeover_note_duty (struct tl_takeover *takeover,
                            struct tl_duty_seen seen, uint64_t now);

/* What the watcher tells the peer. */
void tl_takeover_report (const struct tl_takeover *takeover,
                         struct tl_agent_report *report);

/* Is the peer's report recent, and of the present connection? */
bool tl_takeover_peer_has_agent (const struct tl_takeover *takeover);

/* ... and of the present view? */
bool tl_takeover_peer_reports (const struct tl_takeover *takeover);

/* Has the other machine imported POOL?  TL_NO also means that it will not
 * import the pool in this view.
 */
enum tl_fact tl_takeover_peer_has (const struct tl_takeover *takeover,
                                   const struct tl_pool_facts *pool);

/* F10: does ON_PEER decide on an import, in place of an agent's report? */
static inline bool
tl_takeover_asks_node (const struct tl_takeover *takeover)
{
  return takeover->fence == TL_FENCE_OFF &&
         takeover->task.goal == TL_GOAL_FAILOVER;
}

/* What the watcher records as IMPORTED_TXG now.  An attempt also records the
 * labels' transaction group before it imports an exported pool.
 */
uint64_t tl_takeover_imported_txg (const struct tl_takeover *takeover,
                                   const struct tl_pool_facts *pool);

/* ---- The standing reservation: keys.c ---- */

/* F7: may the serving machine reserve this disk? */
bool tl_takeover_is_unreserved (const struct tl_leaf *leaf);

/* F7: has this machine a disk to reserve, and a peer that can admit that? */
bool tl_takeover_would_hold (const struct tl_takeover *takeover);

/* F7: this machine has admitted the peer's registration.  Is that still open?
 */
bool tl_takeover_stays_admitted (const struct tl_takeover *takeover);

/* F8: what the watcher records as the pool's PEER_LACKED_IN now. */
uint64_t tl_takeover_peer_lacked_in (const struct tl_takeover *takeover,
                                     const struct tl_pool_facts *pool);

/* F8: does this machine hold the disk, with no machine behind the fence?  It
 * may then release the disk at any time before its next fence.
 */
bool tl_takeover_fences_nobody (const struct tl_takeover *takeover,
                                const struct tl_pool_facts *pool,
                                const struct tl_leaf *leaf);

/* F8: do the disks of the pools stay reserved?  With TL_GOAL_LEAVE, ask after
 * the attempt.
 */
bool tl_takeover_keeps_disks (const struct tl_takeover *takeover);

/* F5: must this machine register on pool P, which holds the arbiter, and which
 * the volume does not name?
 */
bool tl_takeover_lacks_arbiter_key (const struct tl_takeover *takeover,
                                    unsigned p);

/* F9: does the peer still hold this disk?  Must any be fenced again? */
bool tl_takeover_was_missed (const struct tl_leaf *leaf);
bool tl_takeover_would_refence (const struct tl_takeover *takeover);

/* ---- The decision ---- */

struct tl_decision {
  enum tl_step step;
  enum tl_reason reason;
  unsigned pool; /* the index, for a step that concerns one pool */
};

enum tl_result {
  TL_RESULT_DONE,
  TL_RESULT_REFUSED, /* by the node, the arbiter, or a disk (a conflict) */
  TL_RESULT_FAILED,  /* or no answer */
};

/* The next step.  Except with TL_GOAL_WATCH the caller holds the volume's lock,
 * and reads NODE and each pool's PLACE again before each call.
 */
struct tl_decision tl_takeover_next (const struct tl_takeover *takeover);

/* Z1: is the peer's export the last use of the pool before this IMPORT? */
bool tl_takeover_follows_export (const struct tl_takeover *takeover,
                                 struct tl_decision import);

/* The text of the assertion that forbids this step now; NULL if there is none.
 */
const char *tl_takeover_check (const struct tl_takeover *takeover,
                               struct tl_decision decision);

/* After that: can the attempt leave out this pool, and serve the others? */
bool tl_takeover_can_skip (const struct tl_takeover *takeover,
                           struct tl_decision decision);

/* Does the decision's command, or its import, use this disk of its pool? */
bool tl_takeover_uses (const struct tl_takeover *takeover,
                       struct tl_decision decision, const struct tl_leaf *leaf);

/* The decision's step has ended.  For a command to disks, RESULTS has an entry
 * for each leaf of the pool and RESULT is ignored; TL_STEP_READ_KEYS has set
 * KEYS first.  False: the attempt has failed, and ends.
 */
bool tl_takeover_done (struct tl_takeover *takeover,
                       struct tl_decision decision, enum tl_result result,
                       const enum tl_result *results);

/* Is a reset for this reason free of the hourly limit, and of any record? */
bool tl_takeover_reset_is_forced (enum tl_reason why);

/* What a machine records as the pool's CLAIM now; 0: it must forget it. */
uint64_t tl_takeover_claim (const struct tl_node_facts *node,
                            const struct tl_pool_facts *pool);

static inline bool
tl_disk_is_current (enum tl_disk disk)
{
  return disk == TL_DISK_UPTODATE || disk == TL_DISK_CONSISTENT;
}

/* W10: does every node in reach lack writes that the pools may need? */
bool tl_takeover_lacks_writes (const struct tl_node_facts *node);

/* W10: may this node report the loss, and advise accepting it?  Only the node
 * with the best copy can tell: its peer does not learn what that copy lacks.
 */
bool tl_takeover_loss_is_known (const struct tl_node_facts *node);

/* W10: may the next import of the pools be one without their logs? */
bool tl_takeover_may_drop_log (const struct tl_takeover *takeover);

/* W14: does the import of POOL first label the blank volume as its log? */
bool tl_takeover_labels_log (const struct tl_takeover *takeover,
                             const struct tl_pool_facts *pool);

/* Z6: may the OpenZFS release WRITER log records that READER cannot replay? */
bool tl_takeover_cannot_replay (unsigned reader, unsigned writer);

/* W10: is a node in reach still reading its spool? */
bool tl_takeover_spool_is_read (const struct tl_node_facts *node);

/* The reservation key of a volume's node; never 0. */
uint64_t tl_takeover_key (const struct tl_uuid *uuid, const char *node);

/* What an operator or a cluster manager should do, by the node alone. */
struct tl_decision tl_takeover_advice (const struct tl_node_facts *node,
                                       enum tl_fence fence);

/* The word of `next:`, which several steps share; the reason's own word; and
 * the reason as a clause for people.
 */
const char *tl_step_word (enum tl_step step);
const char *tl_reason_word (enum tl_reason reason);
const char *tl_reason_text (enum tl_reason reason);

#endif
