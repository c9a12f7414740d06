/* The proof of the fence: rules P1 to P7 of twinlog-takeover(7).  Pure.
 *
 * A round tests one disk.  Each step belongs to one machine, and the agents
 * pass the round to each other in their reports.
 */
#ifndef TWINLOG_CORE_PROOF_H
#define TWINLOG_CORE_PROOF_H

#include "core/takeover/takeover.h"

#define TL_PROOF_PATHS 32

/* Reports carry the numbers of steps, outcomes and results, so a change of
 * these needs a new version.
 */
#define TL_PROOF_VERSION 1

enum tl_proof_step {
  /* The standby. */
  TL_PROOF_FIND, /* the disk, and the state of the arbiter */
  TL_PROOF_READ_FREE,
  TL_PROOF_CONTROL, /* write down each path */
  /* The serving machine. */
  TL_PROOF_READ_STILL_FREE,
  TL_PROOF_REGISTER,
  TL_PROOF_READ_ALONE,
  /* The standby. */
  TL_PROOF_JOIN, /* register */
  /* The serving machine. */
  TL_PROOF_READ_BOTH,
  TL_PROOF_PREEMPT,
  TL_PROOF_CHECK_PATHS, /* each must be registered */
  TL_PROOF_RESERVE,
  TL_PROOF_READ_HELD,
  /* The standby. */
  TL_PROOF_TRY, /* write down each path */
  /* The serving machine. */
  TL_PROOF_CLEAN,
  /* The standby. */
  TL_PROOF_RECORD, /* clean up, and store the outcome */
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
  TL_PROOF_ARBITER_NEEDED,
  TL_PROOF_HAS_KEY,
  TL_PROOF_COMMAND_FAILED,
  TL_PROOF_PATH_UNREGISTERED,
  TL_PROOF_PATH_FAILED,
  TL_PROOF_OUTCOMES
};

/* A path of the standby: its write without, and with the reservation. */
struct tl_proof_path {
  enum tl_result control, trial;
};

struct tl_proof_round {
  uint64_t id; /* random; 0: there is no round */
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
  /* TL_PROOF_FIND. */
  unsigned arbiter_disks, arbiter_answering;
  enum tl_fact has_arbiter; /* a partition of it is on this disk */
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

/* P1: does a disk show a reservation, which F5 has yet to clear? */
bool tl_proof_must_wait (const struct tl_takeover *takeover);

/* Update the OWN round from the PEER's report; after an objection there is
 * none. A standby that OWES a clean-up joins no new round.
 */
enum tl_proof_objection tl_proof_follow (const struct tl_takeover *takeover,
                                         bool serves, bool owes,
                                         struct tl_proof_round *own,
                                         const struct tl_proof_round *peer);

/* Is the next step this machine's? */
bool tl_proof_is_due (const struct tl_proof_round *round, bool serves);

/* The round's step has ended. */
void tl_proof_done (struct tl_proof_round *round, struct tl_proof_seen seen);

enum tl_proof_outcome tl_proof_of_path (struct tl_proof_path path);

/* Does a disk or path with this outcome fence? */
enum tl_fact tl_proof_fences (enum tl_proof_outcome outcome);

/* P7: has the serving machine yet to register in its ROUND? */
bool tl_proof_will_register (const struct tl_proof_round *round);

/* P7: this machine has admitted the peer's registration.  Is that still open?
 */
bool tl_proof_stays_admitted (const struct tl_takeover *takeover);

/* P5: a disk on which this machine has registered for a round. */
struct tl_proof_debt {
  bool read; /* KEYS were read just now */
  struct tl_keys_facts keys;
  bool forgotten;    /* no pool has the disk any more */
  bool away;         /* this machine does not have the pool */
  bool first;        /* it has passed TL_PROOF_READ_ALONE */
  bool pending;      /* a command of the round may still arrive */
  bool clear_failed; /* just now */
};

enum tl_proof_cleanup {
  TL_CLEANUP_DONE,
  TL_CLEANUP_LATER,
  TL_CLEANUP_CLEAR,
  TL_CLEANUP_RELEASE,    /* only the own reservation */
  TL_CLEANUP_UNREGISTER, /* only the own key */
};

enum tl_proof_cleanup tl_proof_cleanup (struct tl_proof_debt debt);

#endif
