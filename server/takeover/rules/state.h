/* All that a decision of takeover.h depends on: what was asked, what is
 * observed, what is remembered, and how far one attempt has got.
 */
#ifndef TWINLOG_RULES_STATE_H
#define TWINLOG_RULES_STATE_H

#include "core/node_facts.h"
#include "core/modes.h"
#include "rules/hang.h"
#include "rules/report.h"

/* Who asks. */
enum tl_goal {
  TL_GOAL_WATCH,    /* twinlog pools follow: each second, without the lock */
  TL_GOAL_FOLLOW,   /* ... and its worker, which serves the pools */
  TL_GOAL_FAILOVER, /* twinlog-failover */
  TL_GOAL_TAKE,     /* twinlog move --take */
  TL_GOAL_MOVE,     /* twinlog move */
  TL_GOAL_LEAVE,    /* twinlog pools leave */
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

  /* Observed in the kernel. */
  enum tl_pool_place place;
  bool identified; /* the pool that is here is this one, and no namesake */
  bool suspended;  /* it is here, serves nobody, and cannot be exported */

  enum tl_fact on_peer; /* by name, in the kernel of the connected peer */

  /* Observed on its disks, and on the volume. */
  enum tl_label label;
  bool own_label; /* that label names this machine as the last importer */
  struct tl_layout layout;
  struct tl_leaf *leaves;
  unsigned n_leaves;
  bool old_key; /* F5: this machine's key may be of an earlier boot */
  struct tl_label_entry log; /* by the label on the volume; all 0: none */
  bool unlabelled;           /* the volume was read, and has no label of it */

  struct tl_pool_memory {
    bool marked; /* W6: a mark has named it, and its log was not open since */
    uint64_t claim; /* the last view in which this machine had it; 0: none */
    /* F8: the last view in which the peer is known to lack it; 0: none. */
    uint64_t peer_lacked_in;
    /* F4: this machine has imported no export of a later transaction group, and
     * all exports up to this one are outdated.  0: not known.
     */
    uint64_t imported_txg;
  } memory;

  /* As struct tl_progress. */
  struct tl_pool_attempt {
    bool scanned; /* LABEL, LAYOUT and LEAVES were read in this attempt */
    enum tl_fence_stage stage;
    unsigned fences;               /* that failed */
    bool keys_read;                /* outside of a fence */
    bool given_back;               /* F5 was applied before a promotion */
    bool log_dropped, log_retired; /* W10: by the import, and after it */
    bool usable;  /* it was imported or mounted, and is to be served */
    bool settled; /* this attempt is done with it, for better or worse */
  } progress;
};

/* What one attempt has done.  All 0 at first; tl_takeover_done changes it. */
struct tl_progress {
  bool peer_returns; /* only this attempt's promotion has disconnected it */
  bool probed, peer_awaited, grace_awaited, spool_awaited, report_awaited;
  bool inspection_awaited;
  bool promoted, promote_refused, degraded;
  bool confirmed, powered_off;
  bool device_is_new; /* the volume had none before this attach */
  bool attach_begun, attached, log_read, imported, drained, served;
  bool withdrawn, detached, given;
};

/* What the command or the watcher asks for. */
struct tl_task {
  enum tl_goal goal;
  enum tl_power power;
  bool dry_run;
  bool forced;       /* --force */
  bool needs_agent;  /* no operator will run twinlog move --take on the peer */
  bool grace;        /* --grace was given */
  bool accepts_loss; /* --accept-loss; for pools follow, on-log-loss=accept */
  bool named;        /* the pools are those of --pool, whatever their log is */
};

/* This machine beside its node and its pools.  Each look replaces these. */
struct tl_host_facts {
  bool device;    /* the volume is attached */
  bool importing; /* an import that an attempt has started still runs */
  bool aborting;  /* F3: a preempt with this node's key has not returned */
  bool stopped;   /* the administrator's stop of the services stands */
  unsigned zfs;   /* in an attempt: its OpenZFS, 203 for 2.3; 0: unknown */

  /* Before a move. */
  bool listed; /* no imported pool of the volume is missing from POOLS */
  bool held;   /* something that no move stops keeps one busy */

  /* Only the watcher looks for these. */
  struct tl_imports imports; /* see tl_takeover_imports */
  struct tl_links links;
  bool busy;         /* the volume's lock is held, or an export runs */
  bool exporting;    /* ... and has outlived its command */
  bool disturbed;    /* another attempt has acted since the last worker began */
  bool leaving;      /* the agent or the machine is being stopped */
  bool shuts_down;   /* ... the machine; known only while the disks are lost */
  bool services_run; /* by their keepers, even without a pool */
  unsigned silence;  /* the probes' unanswered rounds, from their verdict on */
};

/* What no look could tell again.  It lasts from one decision to the next. */
struct tl_memory {
  struct tl_turn turn;
  struct tl_way way;
  struct tl_maintenance maintenance; /* also for the sentinel */
  uint64_t started_at; /* the uptime at the agent's start; 0: unknown */
  uint64_t reset;      /* T15: the number of its announcement; 0: none */
  unsigned peer_zfs;   /* Z6: the peer's OpenZFS when it last served; or 0 */

  /* F7: tl_takeover_stays_admitted, from before the attempt's fence. */
  bool admitted;
  /* F7.  The number of the registration that this machine has announced, and of
   * the peer's that it has admitted; 0: none.  The watcher clears the first
   * unless tl_takeover_would_hold, and the second unless ADMITTED.
   */
  uint64_t announced, admits;

  /* The view in which this machine last powered the other one off; 0: none.
   * tl_takeover_done sets it, and the caller passes it on to the next attempt.
   */
  uint64_t powered_off_in;
};

/* What the watcher concludes before each decision, from what it has observed,
 * from its memory and from its timers.
 */
struct tl_derived {
  bool serving;            /* the services were started, and not withdrawn */
  struct tl_served served; /* a move knows only NOBODY */
  bool owed, due;          /* a worker is needed; and may start now */
  bool failing; /* the attempts of this turn fail, and not just for a wait */
  bool drains;  /* in an attempt: tl_write_through_before_serving */

  struct tl_hang hang;
  uint64_t lost_for;    /* tl_takeover_lost has not been TL_NO */
  uint64_t running_for; /* since the agent's start */
  uint64_t since_reset; /* by T4 or U4; UINT64_MAX: never */

  bool on_trial; /* it takes part in a round of proof.h */
  bool evicted;  /* F5: it has recently removed a disconnected peer's key */
  uint64_t unrenewed_for; /* F5: disconnected, with the same mark.renewals */
  bool may_announce;      /* F7: no recent try has failed */
  bool registering; /* F7: a registration that was given up may yet arrive */
};

struct tl_takeover {
  struct tl_task task;

  /* Observed. */
  struct tl_node_facts node;
  enum tl_fence fence;                /* with which that node runs */
  const struct tl_node_facts *others; /* of this machine's other volumes */
  unsigned n_others;
  struct tl_pool_facts *pools; /* each has its own memory and progress */
  unsigned n_pools;
  struct tl_host_facts host;
  struct tl_peer_seen peer;

  struct tl_memory memory;
  struct tl_derived derived;
  struct tl_progress progress;
};

#endif
