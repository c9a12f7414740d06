/* What an agent observes, before any judgement.  An observation may be stale or
 * missing; facts.c derives the facts for the rules from it.  Pools and
 * leaves are named by their GUIDs, and 0 is a GUID that is not known.
 */
#ifndef TWINLOG_RULES_SEEN_H
#define TWINLOG_RULES_SEEN_H

#include "lib/fact.h"

#include <stdint.h>

#define TL_POOLS_MAX 64

static inline bool
tl_has_guid (const uint64_t *guids, unsigned n, uint64_t guid)
{
  for (unsigned i = 0; i < n; i++)
    if (guids[i] == guid)
      return true;
  return false;
}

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

enum tl_pool_place { TL_POOL_AWAY, TL_POOL_IMPORTING, TL_POOL_HERE };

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

/* T2: what a watcher knows of its own attempts. */
struct tl_duty_seen {
  bool retries;  /* the last one has left work that another could do ... */
  bool pauses;   /* ... but has ended too recently */
  bool new_pool; /* none has served a pool that is here */
  bool service_stopped; /* the unit of NFS or of the address */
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
  bool share_failed; /* the last attempt could not share, or start a service */
  bool gives_up;     /* it is moving the pools for a failing service */
  bool gave_up;      /* it has done so, and has not served well since */
  uint64_t changing_since, sound_since; /* 0: not now */

  /* U3 and U4. */
  bool flees; /* it has begun a move because NFS hangs */
  uint64_t leaving_since, better_since;
};

#endif
