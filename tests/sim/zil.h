/* With --zil: the clients of each node are the log of a ZFS pool. */
#ifndef TWINLOG_SIM_ZIL_H
#define TWINLOG_SIM_ZIL_H

#include "core/hold.h"
#include "parts.h"

struct sim;

/* The chain of log blocks of the pool on one machine. */
struct chain {
  uint64_t broken_at; /* a block has failed; 0: the chain is whole */
  uint64_t txg_at;    /* the hole is gone then */
  bool promised;      /* the manual rules that failure out */

  /* Of the machine's node. */
  bool disconnects;      /* an operator gave it --disconnect */
  uint64_t spool_failed; /* since when, by its clock; 0: none has */
  uint64_t epoch;
};

struct zil {
  bool wanted;
  struct rng rng;
  struct chain of[NODES];
};

void zil_reset (struct sim *sim);

/* NODE has a new core; has made a step; is about to be gone. */
void zil_start (struct sim *sim, struct node *node);
void zil_after_step (struct sim *sim, struct node *node,
                     const struct tl_event *event);
void zil_node_died (struct sim *sim, struct node *node, bool ram_lost);

#endif
