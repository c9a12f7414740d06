/* The data of twinlog-sim --machines: two machines around the nodes, their
 * shared disks, their pools and their agents.  machines.h has the functions.
 */
#ifndef TWINLOG_SIM_MACHINES_DATA_H
#define TWINLOG_SIM_MACHINES_DATA_H

#include "files_data.h"

#define LEAVES 5
#define FIRST_LOG LEAVES /* the top-level vdev of a pool's first log */
#define NO_HOLDER (-1)
#define STRANGER NODES /* the index of a third host's key */
#define NEVER UINT64_MAX

/* The agents' clocks run five times as fast as the nodes' clocks, so that their
 * times relate to the deadline as they do to the default of 5 seconds.
 */
#define DEADLINE (1000 * MS)
#define SECOND (DEADLINE / 5)
#define HOUR (3600 * SECOND)

/* shelf.c */
struct shared_disk {
  uint32_t vdev, child, needed; /* as in struct tl_leaf */
  bool keys[NODES + 1];
  int holder;
  uint64_t silent_until[NODES];
  uint64_t lands_at[NODES];     /* a write that it has admitted; 0: none */
  uint64_t aborts_until[NODES]; /* the machine's preempt has not returned */

  /* Its label. */
  uint64_t txg;
  uint64_t hole; /* the vdev that was removed last; 0: none */
  int host;      /* that has the pool; NO_HOLDER: the pool was exported */
};

enum log_use {
  LOG_USED,
  LOG_REMOVED,
  LOG_REPLACED, /* by a disk that is not shared, so no label shows it */
};

struct pool {
  enum log_use log;
  unsigned logs_added; /* after the first */
  uint64_t log_txg;    /* of the last import or export */
  struct shared_disk disks[LEAVES];
  unsigned n;

  /* With --files. */
  struct slogs slogs;
  struct intent intent;
  uint64_t served_at;     /* when a running machine last had it */
  uint64_t refuses_until; /* it has a checkpoint */
  bool meddled;           /* an operator has run zpool offline */
};

/* A pool in the kernel of one machine: zfs.c */
struct import {
  enum tl_pool_place place;
  uint64_t serial;
  unsigned disks; /* a bit for each disk that it was imported from */
  uint64_t view;  /* that its fence confirmed */
  uint64_t txg;
  bool suspended, mounted;
  bool stale;    /* the other machine has written since this one read */
  bool trusting; /* it relies on the labels alone: see guard.c */

  /* With --files. */
  struct slogs slogs;
  bool without_log; /* -m -N */
  bool clears;      /* ... and a log is missing, so ZFS clears every ZIL */
  uint64_t replays; /* the index of the last block that its log had */
};

#define OUTBOX 8 /* reports of one machine in flight */

struct report {
  struct tl_peer_seen seen;
  bool requested, marked[POOLS];
  unsigned number;
};

/* The watcher, or an attempt: agent.c and steps.c */
struct process {
  bool runs;
  uint64_t serial; /* of the event that it waits for; others are void */
  struct tl_takeover facts;
  struct tl_node_facts other;
  struct tl_pool_facts pools[POOLS];
  struct tl_leaf leaves[POOLS][LEAVES];
  struct tl_label_entry holes[POOLS];
  struct tl_decision decision;
  enum tl_result results[LEAVES];
  unsigned waiting; /* commands to disks that have not ended */
  unsigned steps;
  enum tl_fact attached; /* by an attach that has ended beside other steps */
  uint64_t until;        /* the end of a step that waits */
  uint64_t looked;       /* when the facts of DECISION were read */
  uint64_t confirmed;    /* when the node was read for F2; 0: not yet */
  struct tl_view view;   /* ... and its view */
  bool spooled;          /* at LOOKED the victim's spool had every write */
  bool unaware;  /* ... and the second volume's node was silent or deluded */
  bool then_off; /* the machine shuts down afterwards */
  unsigned labels[POOLS]; /* the logs that the volume named */
  struct change change;
};

enum { WATCHER, ATTEMPT, CHANGER, PROCESSES };

struct machine {
  int index;
  const char *name;
  bool on;
  uint64_t boots;
  uint64_t still_until;
  bool held_off;  /* it does not boot ... */
  bool node_held; /* ... or its node does not start, until it is repaired */
  uint64_t link_down_until;      /* its link to the clients */
  struct tl_service_seen outage; /* what its NFS server shows ... */
  uint64_t outage_until;         /* ... until then */
  uint64_t zpool_fails_until;
  uint64_t imports_fail_until; /* for a reason that no inspection finds */
  uint64_t no_keys_until;  /* reservation commands fail, and the disks work */
  uint64_t namesake_until; /* it has a broken pool with the name of pool 0 */
  bool earlier;            /* it reports as an earlier release does */
  struct report outbox[OUTBOX];
  unsigned reports_sent;

  /* On its own disk. */
  uint64_t claims[POOLS];
  bool marked[POOLS];
  bool admitted;
  uint64_t reset_at; /* by T4, on the wall clock; NEVER */

  /* In its RAM. */
  struct import imports[POOLS];
  bool device, serving;
  unsigned releasable[POOLS]; /* F8: a bit for each disk */
  struct report report;       /* the peer's, which the node keeps ... */
  uint32_t report_life;       /* ... in this life */
  uint64_t report_at;
  struct process processes[PROCESSES];
  struct process *lock;
  struct log_write writes[POOLS];
  struct zpool zpools[CALLERS];
  bool requested; /* twinlog write-through on */
  bool stopping;
  uint64_t accepts_until; /* --accept-loss waits for the peer's agent */

  /* In the RAM of its watcher. */
  struct tl_listing listing;
  uint64_t renewals, renewed_at, announced, admits, peer_lacked_in[POOLS];
  bool identified[POOLS];
  unsigned scanned[POOLS]; /* the disks that its last useful scan found */
  enum tl_fact ready;      /* by its last inspection ... */
  uint64_t inspected_at;   /* ... at this time */
  enum tl_reason reason;   /* of its last decision */
  bool served;             /* the worker has served everything */
  struct tl_turn turn;
  struct tl_write_through through;
  enum tl_presence presence; /* of its node, at the last look */
  uint64_t retry_at, lost_since, powered_off_in;
  uint64_t link_up_at; /* last seen up while serving; NEVER */
};

/* A second volume, without a core: second.c */
struct second {
  bool there;
  int primary;
  uint64_t filled_at; /* a resync ends; 0: none runs */
  struct {
    bool copy;   /* its RAM has every write */
    bool member; /* it believes so */
    bool alone;  /* it has won at the arbiter */
    bool paired; /* it believes that its peer has a copy */
    uint64_t heard, silent_until;
  } of[NODES];
};

enum volume { FIRST, SECOND_VOLUME, VOLUMES };

enum phase { PHASE_CREATE, PHASE_SETTLE, PHASE_STORM, PHASE_ROW, PHASE_SCENE };

#define MISHAPS 32

struct machines {
  bool wanted; /* --machines */
  bool files;  /* --files */
  enum tl_fence fence;
  bool watch_link;
  bool root_pools;        /* each machine also has a pool of its own */
  unsigned arbiter_disks; /* the first so many of pool 0; 0: it is elsewhere */
  struct pool pools[POOLS];
  unsigned n_pools;
  struct machine of[NODES];
  struct second second;
  uint64_t serial;
  uint64_t hours; /* by which the wall clock is ahead */

  /* guard.c: since when a machine's RAM has the only copy; NEVER */
  uint64_t only_since[VOLUMES][NODES];

  /* rounds.c, storm.c and rows.c */
  enum phase phase;
  uint64_t phase_until, settled_since;
  unsigned rounds;         /* that are still to come */
  unsigned resets;         /* in this phase, power-offs included */
  unsigned moves;          /* by watchers, in this row */
  unsigned aim;            /* percent of an attempt's steps that are struck */
  unsigned pace;           /* percent of the ticks that bring a fault */
  unsigned taste[MISHAPS]; /* the weight of each fault */
  unsigned row;
  bool switched; /* by hand in this round, and some label was not current */
  int active;    /* the machine that served when the round began */

  /* With --files. */
  enum tl_write_through_mode mode;
  bool accepts_loss; /* on-log-loss=accept */
  bool consent;      /* an operator has given --accept-loss in this round */
  unsigned slogs;    /* the last id */

  /* scenes.c */
  unsigned cue;
  uint64_t cue_since, pause;
  int drawn;
  bool cable_cut;
};

#endif
