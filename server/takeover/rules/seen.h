/* What an agent observes, before any judgement.  An observation may be stale or
 * missing; facts.c derives the facts for the rules from it.  Pools and
 * leaves are named by their GUIDs, and 0 is a GUID that is not known.
 */
#ifndef TWINLOG_RULES_SEEN_H
#define TWINLOG_RULES_SEEN_H

#include "lib/fact.h"

#include <stdbool.h>
#include <stdint.h>

#define TL_POOLS_MAX 64

/* ---- Labels ---- */

/* A label of transaction group TXG has LEAF in the top-level vdev VDEV.  LEAF
 * is 0 if the vdev is a hole, which a removal leaves.
 */
struct tl_label_entry {
  uint64_t txg, vdev, leaf;
};

/* What the labels on a pool's shared disks say about its vdevs. */
struct tl_layout {
  uint64_t txg;   /* of the newest label; 0: no label was read */
  uint64_t vdevs; /* top-level, with holes, by that label; 0: not known */
  struct tl_label_entry *entries; /* from the newest label of each vdev */
  unsigned n;
  bool destroyed; /* the newest label says so; the rest is 0 */
};

/* ---- Imported pools ---- */

/* The pools in the kernel's statistics, which answer while zpool hangs. */
struct tl_kernel_pools {
  bool read;
  unsigned n;
  uint64_t stamp; /* changes with each import and export */
};

/* One look for a pool, by its name. */
struct tl_pool_seen {
  enum tl_fact named; /* the kernel has a pool of that name */
  uint64_t guid;      /* of that pool, by zpool */
  bool ailing;        /* that pool is SUSPENDED, FAULTED or UNAVAIL */
  bool importing;     /* an attempt has started an import, which still runs */
};

/* The pools that a machine has imported, whatever their log is. */
struct tl_imports {
  bool complete; /* it has no other pool */
  unsigned n;
  struct tl_import {
    uint64_t guid;
    bool uses_log; /* on this volume */
  } pools[TL_POOLS_MAX];
};

/* The last answer of zpool, and the circumstances in which it was asked. */
struct tl_listing {
  struct tl_imports imports;
  uint64_t stamp, view;
};

/* ---- The floating address and the NFS server ---- */

enum tl_service_state {
  TL_SERVICE_UNKNOWN,
  TL_SERVICE_OFF, /* not configured */
  TL_SERVICE_STOPPED,
  TL_SERVICE_UP,
  TL_SERVICE_DEGRADED,    /* it serves, but the pool is full */
  TL_SERVICE_UNREACHABLE, /* no carrier, or another machine has the address */
  TL_SERVICE_DOWN,        /* lost, and not restored yet */
};

struct tl_service_seen {
  enum tl_service_state state;
  unsigned failures; /* of one part, in a series that has not ended */
  bool partial;      /* some clients are served, and some are not */
};

/* The clients that a machine's links lead to. */
enum tl_reach { TL_REACH_ALL, TL_REACH_SOME, TL_REACH_NONE };

/* ---- Reports ---- */

/* What an agent tells the peer's agent each second. */
struct tl_agent_report {
  uint64_t view;
  bool quiet;     /* it is not Primary, and no attempt or import runs */
  bool link_down; /* its watch-link=, or the link of each address */
  enum tl_reach reach;
  bool stops;   /* its agent is being stopped */
  bool tried;   /* to serve, in its present turn as Primary */
  bool failed;  /* to serve when it was Primary, and nobody has served since */
  bool gave_up; /* as in struct tl_turn */
  bool accepts_loss;    /* twinlog-failover --accept-loss runs there */
  uint64_t since_reset; /* by T4 or U4; 0: not within TL_RESET_EVERY */
  uint64_t uptime;      /* of its machine; 0: unknown */
  /* T15: its announcement of a reset, and the last that it has seen; 0: none.
   */
  uint64_t reset, seen;
  bool heeds_resets; /* by its release */
  /* F5.  TL_UNKNOWN: it has another fence, or its release lacks F7. */
  enum tl_fact needs_key;
  uint64_t announced, admits; /* as in struct tl_takeover */
  enum tl_fact registering;   /* F7: its registration may yet arrive */
  struct tl_imports imports;

  /* The volume's pools, as far as it knows them. */
  unsigned n_pools;
  struct tl_reported_pool {
    uint64_t guid;
    uint64_t imported_txg; /* as in struct tl_pool_facts */
    bool away, suspended;
    bool importing; /* its import has begun there, and has not finished */
    unsigned
        vdevs; /* top-level vdevs with data, of which it has found a disk */
  } pools[TL_POOLS_MAX];
};

/* The peer's last report, which the node keeps after a disconnect. */
struct tl_peer_seen {
  struct tl_agent_report report;
  bool earlier; /* of a release whose reports have no IMPORTS */
  bool current; /* it came on the present connection */
  uint64_t age;

  bool takes_over;  /* its node runs with takeover= */
  bool other_fence; /* it is connected, and runs without takeover=on */
  /* See tl_readiness_for_reset and tl_readiness_for_move. */
  enum tl_fact ready_for_crash, ready_for_move;
  bool partial;             /* it would leave out a client all the same ... */
  enum tl_fact serves_some; /* ... but not every export */
  bool unlocks;             /* each dataset that is locked here */
  enum tl_fact reads_disks; /* all that the pools have open here */
  uint64_t inspection_age;
};

/* T2: what a watcher knows of its own attempts. */
struct tl_duty_seen {
  bool retries;  /* the last one has left work that another could do ... */
  bool pauses;   /* ... but has ended too recently */
  bool new_pool; /* none has served a pool that is here */
};

/* What a watcher remembers of its machine's turn as Primary (T12). */
struct tl_turn {
  bool primary;
  bool tried;        /* an attempt to serve has ended in this turn */
  bool unserved;     /* the last attempt has left something for another */
  bool waits;        /* ... but only because it had to wait */
  uint64_t moved_in; /* the view of a handover, until this machine has served */
  uint64_t lapsed_since; /* T2; 0: nothing has changed since the attempt */

  /* T6 and T13. */
  bool start_failed; /* the last attempt could not start the target ... */
  bool share_failed; /* ... or that, or the sharing, has failed */
  bool gives_up;     /* it is moving the pools for a failing service */
  bool gave_up;      /* it has done so, and has not served well since */
  uint64_t changing_since, sound_since; /* 0: not now */

  /* U3 and U4. */
  bool flees; /* it has begun a move because NFS hangs */
  uint64_t leaving_since, better_since;
};

#endif
