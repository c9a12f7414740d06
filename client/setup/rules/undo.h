/* The steps of `twinlog setup --undo` on one machine.  The standby leaves
 * first, and the other machine keeps the pool.  Pure, any thread.
 */
#ifndef TWINLOG_SETUP_RULES_UNDO_H
#define TWINLOG_SETUP_RULES_UNDO_H

#include "lib/fact.h"

/* The evidence ends with the node, so it is recorded before the first loss. */
enum tl_undo_part {
  TL_UNDO_NOT_BEGUN,
  TL_UNDO_STANDBY,
  TL_UNDO_UNSERVED, /* it has the pool, and the handover has not happened */
  TL_UNDO_SERVER,
};

struct tl_undo_facts {
  enum tl_undo_part recorded;
  bool file, pending; /* these four as in struct tl_setup_facts */
  enum tl_fact created, imported;
  /* Unless the pool is imported, only its labels can tell. */
  enum tl_fact logged;
  enum tl_fact elsewhere; /* they say that another machine has the pool */
  bool shared;            /* another pool uses the volume */
  bool importer;          /* without twinlog, a boot might import the pool */
  bool stopped;           /* no unit is enabled or active, and no node runs */

  bool connected, primary, peer_primary, drained;
  bool empty; /* the node has no data */
  /* The peer has stopped cleanly, and no reservation fences it (F8). */
  bool peer_left;
  bool fenced;           /* --fenced */
  enum tl_fact reserved; /* a disk has a key of the pair */
  bool no_arbiter;       /* it could not be retired now */
  bool foreign; /* ... or a stranger's key, or the peer's reservation */
};

enum tl_undo_step {
  /* The changes, in their order. */
  TL_UNDO_DRAIN,
  TL_UNDO_RECORD,
  TL_UNDO_REMOVE,
  TL_UNDO_STOP,
  TL_UNDO_RETIRE, /* the arbiter, so that a returning peer takes nothing */
  TL_UNDO_RELEASE,
  TL_UNDO_IMPORT,
  TL_UNDO_CACHE,
  TL_UNDO_SERVE,
  TL_UNDO_TIDY,
  TL_UNDO_FORGET,

  TL_UNDO_DONE,

  /* The refusals. */
  TL_UNDO_UNKNOWN,
  TL_UNDO_NO_FILE,
  TL_UNDO_SHARED,
  TL_UNDO_MAY_HOLD_LOG,
  TL_UNDO_NO_SERVER,
  TL_UNDO_IMPORTER,
  TL_UNDO_NOT_PRIMARY,
  TL_UNDO_STANDBY_FIRST,
  TL_UNDO_FOREIGN,
  TL_UNDO_NO_ARBITER,
  TL_UNDO_PEER_UNKNOWN,
};

/* No fact shows that these are done, so each run makes them once. */
#define TL_UNDO_UNSEEN (1U << TL_UNDO_RETIRE | ~0U << TL_UNDO_CACHE)

enum tl_undo_part tl_undo_part (const struct tl_undo_facts *facts);

/* The changes that remain unless there is a refusal, as a set of 1 << step. */
unsigned tl_undo_changes (const struct tl_undo_facts *facts);

/* This run has MADE those changes.  One that had no effect is returned again.
 */
enum tl_undo_step tl_undo_next (const struct tl_undo_facts *facts,
                                unsigned made);

#endif
