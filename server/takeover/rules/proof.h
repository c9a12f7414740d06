/* The proof of the fence: rules P1 to P4 of twinlog-agent(7).  Pure.
 *
 * A round tests one disk.  Each step belongs to one machine, and the agents
 * pass the round to each other in their reports.
 */
#ifndef TWINLOG_RULES_PROOF_H
#define TWINLOG_RULES_PROOF_H

#include "rules/takeover.h"

#define TL_PROOF_PATHS 32

/* Reports carry the numbers of steps, outcomes and results, so a change of
 * these needs a new version.
 */
#define TL_PROOF_VERSION 2

enum tl_proof_step {
  /* The standby. */
  TL_PROOF_FIND, /* the disk */
  TL_PROOF_READ_HELD,
  TL_PROOF_JOIN,    /* register */
  TL_PROOF_CONTROL, /* write down each path */
  /* The serving machine. */
  TL_PROOF_READ_BOTH,
  TL_PROOF_CHECK_PATHS, /* each must be registered */
  TL_PROOF_PREEMPT,
  TL_PROOF_READ_ALONE,
  /* The standby. */
  TL_PROOF_TRY,    /* write down each path */
  TL_PROOF_RECORD, /* store the outcome */
  /* The serving machine. */
  TL_PROOF_END,
};

enum tl_proof_outcome {
  TL_PROOF_OPEN,
  TL_PROOF_PROVEN,
  TL_PROOF_NOT_SHARED, /* an optional disk that the standby lacks */
  /* The disk does not fence. */
  TL_PROOF_WRITE_ACCEPTED,
  TL_PROOF_COMMAND_IGNORED,
  /* Nothing is known. */
  TL_PROOF_MISSING,
  TL_PROOF_NOT_RESERVED,
  TL_PROOF_HAS_KEY,
  TL_PROOF_COMMAND_FAILED,
  TL_PROOF_PATH_UNREGISTERED,
  TL_PROOF_PATH_FAILED,
  TL_PROOF_OUTCOMES
};

/* A path of the standby: its write with, and without its key. */
struct tl_proof_path {
  enum tl_result control, trial;
};

struct tl_proof_round {
  uint64_t id;        /* random; 0: there is no round */
  uint64_t joined_at; /* on the standby's clock */
  uint64_t view, pool, disk;
  bool optional; /* the pool can continue without the disk */
  enum tl_proof_step step;
  enum tl_proof_outcome outcome;
  unsigned n_paths;
  struct tl_proof_path paths[TL_PROOF_PATHS];
};

/* What a step has observed.  The two writes set the PATHS of the round. */
struct tl_proof_seen {
  enum tl_result result;
  struct tl_keys_facts keys;
};

enum tl_proof_objection {
  TL_PROOF_ALLOWED,
  TL_PROOF_NO_RESERVATIONS,
  TL_PROOF_NO_PAIR,
  TL_PROOF_WRONG_ROLE,
  TL_PROOF_NO_PEER_AGENT,
  TL_PROOF_POOLS_MOVE,
  TL_PROOF_INTERRUPTED,
};

/* P1: may this machine take part, as the one that SERVES or as the standby? */
enum tl_proof_objection tl_proof_objection (const struct tl_takeover *takeover,
                                            bool serves);

/* Update the OWN round from the PEER's report; after an objection there is
 * none.  F5 removes the key that an interrupted round leaves.
 */
enum tl_proof_objection tl_proof_follow (const struct tl_takeover *takeover,
                                         bool serves, uint64_t now,
                                         struct tl_proof_round *own,
                                         const struct tl_proof_round *peer);

/* Is the next step this machine's? */
bool tl_proof_is_due (const struct tl_proof_round *round, bool serves);

/* The round's step has ended. */
void tl_proof_done (struct tl_proof_round *round, struct tl_proof_seen seen);

enum tl_proof_outcome tl_proof_of_path (struct tl_proof_path path);

/* Does a disk or path with this outcome fence? */
enum tl_fact tl_proof_fences (enum tl_proof_outcome outcome);

#endif
