/* The data of the spools, which outlive both machines: spool.c, blackout.c and
 * restored.c.
 */
#ifndef TWINLOG_SIM_SPOOL_H
#define TWINLOG_SIM_SPOOL_H

#include "parts.h"

/* A whole store, as it was at one moment; the id 0: nothing. */
struct copy {
  struct tl_moment moment;
  uint64_t lacks; /* time of the first change that came after it; 0: none */
  bool put_back;  /* it has taken the place of a later one */
  bool resyncing; /* it was taken before a resync to its node had ended */
  bool strict;    /* it was taken with no lag and a required spool */
  bool allocated[BLOCKS_MAX];
  unsigned char bytes[BLOCKS_MAX * TL_BLOCK];
};

enum spool_work {
  SPOOL_IDLE,
  SPOOL_ASKED, /* for a moment, that is still to come */
  SPOOL_WRITES,
  SPOOL_HANGS
};

struct spool {
  bool there; /* the node has one */
  bool saves; /* it has none, and the durable copy is the saved one (S14) */
  struct copy copies[2];
  unsigned durable; /* this one is; the other one is being written */
  struct copy backup;
  struct copy shelf[DISKS];  /* what the disks hold that are not in use */
  uint64_t generation;       /* counts the changes of the disk */
  struct tl_past checkpoint; /* the checkpoint file */

  /* Of this life of the node: */
  enum spool_work work;
  bool reading;         /* it is read back */
  bool restored;        /* what the store holds came from it, and nobody served
                         * that yet ... */
  uint64_t restored_in; /* ... id of the view that the node had then */
  bool resyncing;       /* a resync to its node has begun, and not ended */
  bool took_filling;    /* it was filling when its node last became primary */
  bool has_failed;      /* it has told its peer so */
  bool consent;   /* an operator accepts that the last writes are missing */
  bool connected; /* ... who saw both nodes */

  uint64_t answered; /* time of the last word that relied on it */
  bool away;         /* the machine is off until the faults cease */
};

struct spools {
  struct rng rng;
  bool wanted; /* in this seed */
  uint64_t lag;
  bool required;    /* on-spool-failure=error, or ... */
  bool freezes;     /* ... freeze */
  uint64_t delay;   /* of a write, most */
  uint64_t fill;    /* ... and so much more for all that there is */
  unsigned failing; /* of 1,000 writes, each way to go wrong */
  bool backups;     /* are made, and put back */
  struct spool of[NODES];
  /* Of each sector, the versions that were given up: those above `from`, up to
   * `to`.
   */
  uint64_t from[SECTORS_MAX], to[SECTORS_MAX];
};

#endif
