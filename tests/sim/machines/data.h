/* The data of twinlog-sim --machines: two machines around the nodes, their
 * shared disks, their pools and their agents.  machines.h has the functions.
 */
#ifndef TWINLOG_SIM_MACHINES_DATA_H
#define TWINLOG_SIM_MACHINES_DATA_H

#include "files_data.h"
#include "rules/mounts.h"
#include "rules/replay.h"
#include "serve/health.h"

#define LEAVES 5
#define FIRST_LOG LEAVES /* plus its id: the top-level vdev of a log */
#define NO_HOLDER (-1)
#define STRANGER NODES /* the index of a third host's key */
#define NEVER UINT64_MAX

#define SECOND (1000 * MS)
#define DEADLINE (5 * SECOND)
#define HOUR (3600 * SECOND)

/* shelf.c */
struct shared_disk {
  uint32_t vdev, child, needed; /* as in struct tl_leaf */
  bool keys[NODES + 1];
  int holder;
  uint64_t silent_until[NODES];
  uint64_t lands_at[NODES];     /* a write that it has admitted; 0: none */
  uint64_t aborts_until[NODES]; /* the machine's preempt has not returned */
  bool fails_proof;             /* it accepts the proof's write without a key */

  /* Its label. */
  uint64_t txg;       /* of the uberblock */
  uint64_t label_txg; /* of the configuration, which a scan reads */
  uint64_t hole;      /* the vdev that was removed last; 0: none */
  int host;           /* that has the pool; NO_HOLDER: the pool was exported */
};

enum log_use {
  LOG_NONE, /* before the setup */
  LOG_USED,
  LOG_REMOVED,
  LOG_REPLACED, /* by a disk that is not shared, so no label shows it */
};

/* The datasets of a pool that clients use, as bits of a set. */
#define SHARES 4
#define PLAIN_SHARE 1u
#define SPARE 2u /* the administrator may unmount it */
#define KEYED 4u /* each machine has a file with its key */
#define TYPED 8u /* it has a passphrase */
#define UNENCRYPTED (PLAIN_SHARE | SPARE)

#define LINKS 2 /* to the clients; watch-link= names the first */
#define SITE_CLIENTS (POOLS * LINKS * SHARES)

struct pool {
  enum log_use log;
  unsigned log_id;         /* on the volume, without --files; 0: none */
  uint64_t log_txg;        /* of the last import or export ... */
  enum tl_label log_label; /* ... and which that was */
  uint64_t raced_txg;      /* of its removal, if the peer was lost by then */
  struct shared_disk disks[LEAVES];
  unsigned n;
  struct tl_dataset dataset;         /* one that no import mounts */
  unsigned shares;                   /* that exist */
  unsigned withdrawn;                /* by zfs unmount */
  unsigned noted;                    /* as unmounted, by the agent */
  uint64_t known;                    /* of machine_note_known */
  const struct machine *exported_by; /* NULL once its peer has been Primary */

  /* With --files. */
  struct slogs slogs;
  struct intent intent;
  uint64_t served_at;     /* when a running machine last had it */
  uint64_t refuses_until; /* it has a checkpoint */
  bool meddled;           /* an operator has run zpool offline */
  bool gone;              /* its disks are, for good */
};

/* A pool in the kernel of one machine: zfs.c */
struct import {
  enum tl_pool_place place;
  uint64_t serial;
  unsigned disks;   /* a bit for each disk that it was imported from */
  unsigned claimed; /* ... and for each that F9 keeps from ZFS */
  uint64_t view;    /* that its fence confirmed */
  uint64_t txg, label_txg;
  bool forced, suspended, mounted;
  unsigned keys, mounts, exports; /* sets of shares */
  unsigned removed;               /* from the exports, by mistake */
  bool may_restore;               /* ... and a move has begun since */
  bool replayed;                  /* the unmounted dataset */
  bool exported;                  /* before this import */
  bool stale;    /* the other machine has written since this one read */
  bool stormy;   /* its load began in a storm, and may outlast that */
  bool trusting; /* it relies on the labels alone: see guard.c */

  /* With --files. */
  struct slogs slogs;
  bool without_log; /* -m -N */
  bool clears;      /* ... and a log is missing, so ZFS clears every ZIL */
  uint64_t replays; /* the index of the last block that its log had */
};

/* hangs.c */
enum ailment {
  WELL,
  NFS_HANGS,  /* and so does its stop */
  NFS_PAUSES, /* until its stop */
  POOL_HANGS,
  DISK_HANGS, /* while the others are read */
  SLOW_READS, /* in these four, nfsd waits for a long transaction group */
  SLOW_WRITES,
  SLOW_CPU,
  SLOW_UNCOUNTED,
  NO_HISTORY, /* ... or may do so */
  SLOW_ROOT,  /* nfsd waits for that pool */
  ROLLS_BACK, /* ... or for a dataset, which is read from the disks */
  ROLLS_BACK_IN_RAM,
  NFS_BUSY,
  NFS_FILTERED,
  AGENT_HANGS,  /* until it is killed */
  SYSTEM_HANGS, /* its disk, and so any agent */
  AILMENTS
};

struct condition {
  enum ailment ailment;
  uint64_t until;
  bool starved; /* no job can start */
  bool unmount_hangs;
  uint64_t hung_for; /* NFS or the pool, in this round */
  uint64_t reads;    /* of the agent, from the pools' disks */
  uint64_t older;    /* is added to the uptime */
};

/* The unit of the address or of NFS: mistakes.c */
struct keeper_model {
  bool stopped; /* alone, until the target is started again */
  unsigned failures, to_come;
  uint64_t lost_until;
};

/* brake.c */
struct brake {
  uint64_t leaves_at; /* for a failing service; 0: not now */
  bool gave_up;
  uint64_t well_for;
  uint64_t paused_at; /* its watcher's move, which runs, stopped the services */
  uint64_t in_vain_at; /* the last such move ended, and the role stayed */
};

/* What a power command does to a machine. */
enum power { POWER_OBEYS, POWER_STAYS, POWER_STAYED };

struct machine {
  int index;
  const char *name;
  bool on;
  bool enabled; /* twinlog-pools starts at boot */
  uint64_t boots, booted_at, off_at;
  uint64_t still_until;
  bool held_off;  /* it does not boot ... */
  bool node_held; /* ... or its node does not start, until it is repaired */
  struct cable {
    uint64_t down_until;
    bool loose; /* until then, it returns for moments */
  } links[LINKS];
  uint64_t key_lost_at, key_away_until; /* its key file */
  uint64_t listed_at, key_missed_at;    /* by an inspection; 0: never */
  struct tl_service_seen outage;        /* what its NFS server shows ... */
  uint64_t outage_until;                /* ... until then */
  uint64_t zpool_fails_until;
  bool older_zfs;              /* Z6: until a machine has imported a pool */
  uint64_t imports_fail_until; /* for a reason that no inspection finds */
  uint64_t no_keys_until;  /* reservation commands fail, and the disks work */
  uint64_t namesake_until; /* it has a broken pool with the name of pool 0 */
  uint64_t records_fail_until, exports_fail_until, imports_slow_until;
  uint64_t inspection_hangs_until;
  uint64_t inspection_stalls_until; /* a storm's fault, which may outlast it */
  uint64_t typo_until;              /* the node's file has a mistake */
  uint64_t reset_at;                /* by T4, on the wall clock; NEVER */
  uint64_t reset_on_disk;           /* ... by the record at the last boot */
  uint64_t self_reset_at;           /* for any reason and volume; 0: never */
  uint64_t locked_until;            /* an export needs a typed passphrase */
  uint64_t ailing_at;  /* when one of its pools last lacked its disks */
  uint64_t doubled_at; /* when it last had cause for a reset by T14; 0: never */

  /* needed.c */
  uint64_t link_down_at;        /* any of its links, for the last time */
  uint64_t unserved_at;         /* it served no client */
  uint64_t worse_at, worse_for; /* its peer would have served more */

  /* truthful.c */
  uint64_t truthful_at; /* its report was not false */
  uint64_t flawed_at;   /* it was not known to serve every client */

  uint64_t maintained_until;   /* by any order that it may still obey */
  uint64_t unwarned_at[POOLS]; /* no true report said that the peer has it */

  /* In its RAM; system.h has the rest. */
  struct import imports[POOLS];
  struct condition condition;
  struct keeper_model keepers[SERVICES];
  struct brake brake;
  enum power power;
  bool import_failed;     /* its last one */
  bool served_unrecorded; /* T2: there was no room for RECORD_SERVED */
  bool device, serving;
  /* It last served its pools, or had none; and had then failed to for long. */
  uint64_t sound_at, unsound_at;
  bool records_stop;    /* the unit runs that records a stop of the target */
  bool stopped;         /* the administrator's stop stands */
  uint64_t held_until;  /* a process keeps pool 0 busy */
  uint64_t mount_stamp; /* at the last machine_mounts_changed */
  struct log_write writes[POOLS];
  struct zpool zpools[CALLERS];
  uint64_t requested; /* the id of twinlog write-through on; 0: off */
  bool stopping;
  bool resized;          /* the node's file has another size= */
  enum tl_reason reason; /* of the watcher's last decision */
};

/* second_agent.c */
struct second_agent {
  bool has_pool, fenced;
  uint64_t ails_since; /* 0: the pool is healthy */
  bool hangs;          /* otherwise it has lost its disks */
  uint64_t reset;      /* as in struct tl_takeover */
  uint64_t decided_at; /* to reset; 0: not yet */
  bool spooled;        /* as in struct process */

  /* The peer's last report. */
  struct tl_rival heard;
  uint64_t heard_at, peer_reset, peer_seen;
};

/* The last twinlog maintenance: maintenance.c */
struct order {
  bool round;                     /* the seed has come to that round */
  const struct machine *typed_on; /* until the agent replies */
  uint64_t number;                /* 0: not known */
  uint64_t ends_at, quiet_until;
  bool knows[NODES];
  uint64_t unaware_for[NODES];
};

/* kills.c */
struct kills {
  unsigned at; /* the number of the wait; 0: no series runs */
  unsigned passed;
};

/* A second volume, without a core: second.c */
struct second {
  bool there;
  bool first; /* by its name */
  int primary;
  uint64_t filled_at;   /* a resync ends; 0: none runs */
  uint64_t degraded_at; /* when a node last lacked its peer */
  struct {
    bool copy;   /* its RAM has every write */
    bool member; /* it believes so */
    bool alone;  /* it has won at the arbiter */
    bool paired; /* it believes that its peer has a copy */
    uint64_t heard, silent_until;
    struct second_agent agent;
  } of[NODES];
};

enum volume { FIRST, SECOND_VOLUME, VOLUMES };

enum phase {
  PHASE_SETUP,
  PHASE_SETTLE,
  PHASE_STORM,
  PHASE_ROW,
  PHASE_HANG,
  PHASE_SCENE,
  PHASE_OUTAGES
};

#define MISHAPS 32

struct machines {
  bool wanted; /* --machines */
  bool files;  /* --files */
  enum tl_fence fence;
  bool adopts;                /* twinlog setup runs */
  bool watch_link, addresses; /* the latter: a floating one on each link */
  bool sees_links;            /* by either */
  unsigned n_links;
  bool moves_on_hang, watchdog, multihost;
  bool keeps_headers;     /* the version of ZFS does */
  unsigned drowsiness;    /* a sleep takes up to so many times as long */
  bool weak_disks;        /* they lack PREEMPT AND ABORT, and APTPL */
  bool root_pools;        /* each machine also has a pool of its own */
  unsigned arbiter_disks; /* the first so many of pool 0; 0: it is elsewhere */
  struct pool pools[POOLS];
  unsigned n_pools;
  struct machine of[NODES];
  struct second second;
  struct kills kills;
  struct order order;
  uint64_t serial;
  uint64_t hours; /* by which the wall clock is ahead */

  /* guard.c: since when a machine's RAM has the only copy; NEVER */
  uint64_t only_since[VOLUMES][NODES];

  /* rounds.c, storm.c and rows.c */
  enum phase phase;
  uint64_t phase_until, settled_since;
  bool hung;     /* a zpool has waited in a shutdown, or for a suspended pool */
  bool extended; /* the time to settle was */
  unsigned rounds;         /* that are still to come */
  unsigned resets;         /* in this phase, power-offs included */
  unsigned moves;          /* by watchers, in this row */
  uint64_t connections;    /* between the nodes, before this row */
  unsigned aim;            /* percent of an attempt's steps that are struck */
  unsigned pace;           /* percent of the ticks that bring a fault */
  unsigned taste[MISHAPS]; /* the weight of each fault */
  unsigned row;
  uint64_t said_at; /* the reason that a case of hangs.c expects */
  uint64_t said_in; /* ... and the view at that time */
  int exit_status;  /* of the last command; -1: it runs */
  bool overlaps;    /* the stops of both agents */
  bool switched;    /* by hand in this round, and some label was not current */
  int active;       /* the machine that served when the round began */

  /* live.c and outages.c */
  struct waiting {
    uint64_t time[NODES]; /* for which that machine could have served it */
    uint64_t served_for;  /* without a break */
  } waiting[SITE_CLIENTS];
  uint64_t stop_until, typed_at;
  bool errs; /* the seed has come to the round of mistakes.c */

  /* With --files. */
  enum tl_write_through_mode mode;
  bool accepts_loss;   /* on-log-loss=accept */
  bool consent;        /* an operator has given --accept-loss in this round */
  bool acknowledges;   /* ... or acknowledge-loss */
  bool unacknowledged; /* files were lost, and no operator has noticed */
  unsigned slogs;      /* the last id */

  /* scenes.c */
  unsigned cue;
  uint64_t cue_since, pause;
  int drawn;
  bool cable_cut;
};

#endif
