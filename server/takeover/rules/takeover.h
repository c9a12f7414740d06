/* What a machine does next for a volume and the pools that have their log on
 * it: the rules F1 to F9 and T1 to T16 of twinlog-agent(7).  Pure: the agent
 * in server/takeover/agent gathers the facts, asks for a decision, carries out
 * its step, and reports the result with tl_takeover_done.
 */
#ifndef TWINLOG_RULES_TAKEOVER_H
#define TWINLOG_RULES_TAKEOVER_H

#include "core/node_facts.h"
#include "core/modes.h"
#include "rules/hang.h"
#include "rules/report.h"

/* The rules and the agent count all time in milliseconds. */
#define TL_SECOND_MS UINT64_C (1000)

#define TL_LOST_FOR (30 * TL_SECOND_MS)  /* T4 and T13 wait this long */
#define TL_LINK_WAIT (60 * TL_SECOND_MS) /* a switch's ports return in turn */
#define TL_BRIEF (10 * TL_SECOND_MS)     /* most outages end sooner */
#define TL_RESET_EVERY                                                         \
  (3600 * TL_SECOND_MS)                   /* T4 resets at most this often      \
                                           */
#define TL_FAILED_FOR (10 * TL_SECOND_MS) /* T12 waits this long */
#define TL_FAILURES 5 /* T13: a series of so many is an outage */
#define TL_SOUND_FOR (600 * TL_SECOND_MS) /* ... and this long a recovery */
#define TL_BOOT_WAIT (120 * TL_SECOND_MS) /* W6: for a peer that boots */
#define TL_BOOT_TAKES                                                          \
  (600 * TL_SECOND_MS) /* at most, until the agent starts                      \
                        */
/* An agent reports each second, but waits up to 5 s for a disk that hangs. */
#define TL_REPORT_VALID (15 * TL_SECOND_MS)
#define TL_REPORT_RECENT (60 * TL_SECOND_MS) /* T2: of a peer that was lost */

/* ---- The facts ---- */

/* Who asks. */
enum tl_goal {
  TL_GOAL_WATCH,    /* twinlog-pools --follow: each second, without the lock */
  TL_GOAL_FOLLOW,   /* ... and its worker, which serves the pools */
  TL_GOAL_FAILOVER, /* twinlog-failover */
  TL_GOAL_TAKE,     /* twinlog-move --take */
  TL_GOAL_MOVE,     /* twinlog-move */
  TL_GOAL_LEAVE,    /* twinlog-pools --leave */
  TL_GOAL_SENTINEL, /* U6 and U7: TL_STEP_WAIT disarms the watchdog */
  TL_GOAL_REFENCE,  /* F9, for the leaves that are FOUND */
};

/* What twinlog-failover was told of the other machine's power. */
enum tl_power {
  TL_POWER_UNTOLD,
  TL_POWER_OFF,     /* --fenced */
  TL_POWER_COMMAND, /* --fence */
};

enum tl_holder {
  TL_HOLDER_NONE,
  TL_HOLDER_SELF,
  TL_HOLDER_PEER,
  TL_HOLDER_STRANGER,
};

/* The persistent reservation of a disk, when it was last read. */
struct tl_keys_facts {
  enum tl_holder holder;
  bool own, peer, stranger; /* which keys are registered */
};

/* A disk of a pool, also one that the labels name and this machine lacks. */
struct tl_leaf {
  /* It is (a part of) child CHILD of the top-level vdev VDEV.  Nobody can write
   * to that vdev once NEEDED children refuse writes: all of a mirror, parity +
   * 1 of a raidz.  NEEDED is 0 if the pool can continue without the vdev.
   */
  uint32_t vdev, child, needed;
  bool found;       /* this machine has a device for it */
  bool too_small;   /* ... but ZFS would refuse it for its size */
  bool distributed; /* a spare of dRAID: no disk, and never found */
  bool offline;     /* by the label: offline, faulted, removed or not present */
  bool log;         /* of a log vdev */
  bool read;        /* KEYS is the answer to the last question */
  struct tl_keys_facts keys;
  enum tl_fact readable; /* TL_NO: a direct read has failed, or hangs */
  bool in_fence; /* progress: each command of this fence has succeeded on it */
};

/* By the labels on the pool's own disks (T8). */
enum tl_label { TL_LABEL_UNKNOWN, TL_LABEL_EXPORTED, TL_LABEL_ACTIVE };

/* F1 to F3: the last step that succeeded. */
enum tl_fence_stage {
  TL_FENCE_BEGINS,
  TL_FENCE_REGISTERED,
  TL_FENCE_CONFIRMED,
  TL_FENCE_READ,
  TL_FENCE_PREEMPTED,
  TL_FENCE_RESERVED,
  TL_FENCE_VERIFIED,
};

struct tl_pool_facts {
  uint64_t guid; /* 0: only its name is known */
  enum tl_pool_place place;
  bool identified; /* the pool that is here is this one, and no namesake */
  bool suspended;  /* it is here, serves nobody, and cannot be exported */
  bool scanned;    /* LABEL, LAYOUT and LEAVES were read in this attempt */
  enum tl_label label;
  struct tl_layout layout;
  struct tl_label_entry log; /* by the label on the volume; all 0: none */
  bool unlabelled;           /* the volume was read, and has no label of it */
  bool old_key;   /* F5: this machine's key may be of an earlier boot */
  bool marked;    /* W6: a mark has named it, and its log was not open since */
  uint64_t claim; /* the last view in which this machine had it; 0: none */
  /* F8: the last view in which the peer is known to lack it; 0: none. */
  uint64_t peer_lacked_in;
  /* F4: this machine has imported no export of a later transaction group, and
   * all exports up to this one are outdated.  0: not known.
   */
  uint64_t imported_txg;
  struct tl_leaf *leaves;
  unsigned n_leaves;

  /* Progress. */
  enum tl_fence_stage stage;
  unsigned fences;               /* that failed */
  bool keys_read;                /* outside of a fence */
  bool given_back;               /* F5 was applied before a promotion */
  bool log_dropped, log_retired; /* W10: by the import, and after it */
  bool usable;  /* it was imported or mounted, and is to be served */
  bool settled; /* this attempt is done with it, for better or worse */
};

/* What one attempt has done.  All 0 at first; tl_takeover_done changes it. */
struct tl_progress {
  bool peer_returns; /* only this attempt's promotion has disconnected it */
  bool probed, peer_awaited, grace_awaited, spool_awaited, report_awaited;
  bool inspection_awaited;
  bool promoted, promote_refused;
  bool confirmed, powered_off;
  bool attach_begun, attached, log_read, imported, drained, served;
  bool withdrawn, detached, given;
};

struct tl_takeover {
  enum tl_goal goal;
  enum tl_fence fence;
  enum tl_power power;
  bool dry_run;
  bool forced;       /* --force */
  bool needs_agent;  /* no operator will run twinlog-move --take on the peer */
  bool grace;        /* --grace was given */
  bool accepts_loss; /* --accept-loss; for --follow, on-log-loss=accept */

  struct tl_node_facts node;
  const struct tl_node_facts *others; /* of this machine's other volumes */
  unsigned n_others;
  struct tl_pool_facts *pools;
  unsigned n_pools;
  bool named; /* they are those of --pool, whatever their log is */
  bool
      listed; /* to give them away: no imported pool of the volume is missing */
  bool held;  /* ... and something that no move stops keeps one busy */
  bool stopped;            /* the administrator's stop of the services stands */
  struct tl_served served; /* a move knows only NOBODY */
  bool drains;             /* tl_write_through_before_serving */
  bool device;             /* the volume is attached */
  bool importing; /* an import that an attempt has started still runs */
  /* The view in which this machine last powered the other one off; 0: none.
   * tl_takeover_done sets it, and the caller passes it on to the next attempt.
   */
  uint64_t powered_off_in;

  struct tl_peer_seen peer;
  /* F7: tl_takeover_stays_admitted, from before the attempt's fence. */
  bool admitted;
  bool aborting; /* F3: a preempt with this node's key has not returned */

  /* TL_GOAL_WATCH only. */
  struct tl_imports imports; /* see tl_takeover_imports */
  struct tl_links links;
  bool busy;        /* the volume's lock is held, or an export runs */
  bool exporting;   /* ... and has outlived its command */
  unsigned silence; /* the probes' unanswered rounds, from their verdict on */
  bool on_trial;    /* it takes part in a round of proof.h */
  /* F7.  The number of the registration that this machine has announced, and of
   * the peer's that it has admitted; 0: none.  The watcher clears the first
   * unless tl_takeover_would_hold, and the second unless ADMITTED.
   */
  uint64_t announced, admits;
  bool evicted; /* F5: it has recently removed a disconnected peer's key */
  uint64_t unrenewed_for; /* F5: disconnected, with the same mark.renewals */
  bool may_announce;      /* no recent try has failed */
  bool registering;       /* a registration that was given up may yet arrive */
  bool disturbed;    /* another attempt has acted since the last worker began */
  bool leaving;      /* the agent or the machine is being stopped */
  bool owed, due;    /* a worker is needed; and may start now */
  uint64_t reset;    /* T15: the number of its announcement; 0: none */
  bool serving;      /* the services were started, and not withdrawn */
  bool services_run; /* ... by their keepers, even without a pool */
  uint64_t lost_for; /* tl_takeover_lost has not been TL_NO */
  uint64_t
      started_at; /* the machine's uptime at the agent's start; 0: unknown */
  uint64_t running_for; /* since that start */
  uint64_t since_reset; /* by T4 or U4; UINT64_MAX: never */
  bool tried, failed;   /* as in struct tl_agent_report ... */
  bool failing;         /* ... in this turn, and not just for a wait */
  uint64_t moved_in;    /* as in struct tl_turn */
  bool gave_up;         /* the same */
  struct tl_way way;
  struct tl_hang hang;
  struct tl_maintenance maintenance; /* also for the sentinel */

  struct tl_progress progress;
};

/* ---- From observations to facts: facts.c ---- */

/* Set PLACE, IDENTIFIED and SUSPENDED.  For one who WATCHES, a pool is here
 * only when its import has ended.
 */
void tl_takeover_place (struct tl_pool_facts *pool, struct tl_pool_seen seen,
                        bool watches);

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

/* Derive the facts of T12, once the others are known. */
void tl_takeover_note_failure (struct tl_takeover *takeover,
                               struct tl_turn *turn);

/* Set OWED and DUE, once the pools' places are known. */
void tl_takeover_note_duty (struct tl_takeover *takeover, struct tl_turn *turn,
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

/* What the watcher records as IMPORTED_TXG now.  An attempt also records the
 * labels' transaction group before it imports an exported pool.
 */
uint64_t tl_takeover_imported_txg (const struct tl_takeover *takeover,
                                   const struct tl_pool_facts *pool);

/* ---- The standing reservation: keys.c ---- */

/* F7: may the serving machine reserve this disk? */
bool tl_takeover_is_unreserved (const struct tl_leaf *leaf);

/* F7: does an agent run on the other machine that can admit a registration? */
bool tl_takeover_peer_admits (const struct tl_takeover *takeover);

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

/* W10: does every node in reach lack writes that the pools may need? */
bool tl_takeover_lacks_writes (const struct tl_node_facts *node);

/* W10: may this node report the loss, and advise accepting it?  Only the node
 * with the best copy can tell: its peer does not learn what that copy lacks.
 */
bool tl_takeover_loss_is_known (const struct tl_node_facts *node);

/* W10: may the next import of the pools be one without their logs? */
bool tl_takeover_may_drop_log (const struct tl_takeover *takeover);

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
