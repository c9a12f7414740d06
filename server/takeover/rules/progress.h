/* Does a pool or the NFS server make progress?  Rules U1 and U2 of
 * twinlog-agent(7).  Pure.
 */
#ifndef TWINLOG_RULES_PROGRESS_H
#define TWINLOG_RULES_PROGRESS_H

#include "lib/fact.h"

#include <stdint.h>

/* Counters of the work that a transaction group may be waiting for. */
struct tl_pool_work {
  bool known;
  unsigned disks;
  uint64_t reads, writes, sectors; /* completed; the sectors of the writes */
  uint64_t cpu; /* microseconds of the threads that sync pools */

  /* One disk with writes in flight, from 1, and its completed requests. */
  struct tl_awaited_disk {
    unsigned number;
    uint64_t completed;
  } awaited;
};

struct tl_pool_progress {
  uint64_t txg; /* the oldest that is closed and unfinished; 0: none */
  uint64_t txg_for;
  struct tl_pool_work work;
  uint64_t idle_for, cpu; /* no work was done for TXG, but for so much CPU */
  uint64_t awaited_for;   /* that disk has completed nothing */
  uint64_t still_for;     /* the longer of the two */
};

struct tl_nfs_seen {
  enum tl_fact answers; /* TL_NO: it has received a call, and not answered */
  uint64_t runs;        /* then: changes whenever one of its threads runs */
  uint64_t reads;       /* ... and whenever a disk of a pool completes a read */
};

struct tl_nfs_progress {
  struct tl_nfs_seen seen;
  uint64_t silent_for;
  /* These only pause while the server is not called. */
  uint64_t still_for; /* nothing else explains the silence */
  uint64_t idle_for;  /* the same, but slower while the disks are read */
};

/* The time that a look at NOW adds to the one at *LAST.  A long gap counts as a
 * short one, because the whole machine may have been paused.
 */
uint64_t tl_progress_step (uint64_t *last, uint64_t now);

void tl_progress_of_pool (struct tl_pool_progress *pool, uint64_t txg,
                          struct tl_pool_work work, bool multihost,
                          uint64_t step);

/* The server may be waiting for a SLOW_POOL.  If it is being STOPPED after a
 * hang, that wakes its threads.
 */
void tl_progress_of_nfs (struct tl_nfs_progress *nfs, struct tl_nfs_seen seen,
                         bool slow_pool, bool stopped, uint64_t step);

#endif
