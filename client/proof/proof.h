/* The agents' part of twinlog check --prove-fence; server/core/takeover/proof.h
 * decides.  It runs in the watcher, under the volume's lock, like F5.
 *
 * session.c serves the command, and begins a round for each disk.  round.c
 * takes the steps, message.c passes the round to the peer, cleanup.c removes
 * the keys, and record.c remembers the disks that do not fence.
 */
#ifndef TWINLOG_CLIENT_PROOF_PROOF_H
#define TWINLOG_CLIENT_PROOF_PROOF_H

#include "disks/trial.h"
#include "takeover/machine.h"

#include "core/takeover/proof.h"

/* The command creates this file, and keeps it locked.  The agent appends one
 * line of JSON for each disk, and a last one with "stopped".
 */
#define PROOF_REQUEST "/run/twinlog-%s.proof"

#define PROOF_LIMIT (DISK_LIMIT / 3) /* milliseconds for a command */

/* Milliseconds in which a command without an answer may reach its disk. */
#define PROOF_IN_FLIGHT 60000

struct watcher;

/* A round, with what people need to know about it. */
struct round {
  struct tl_proof_round is;
  bool unclean; /* a machine could not clean up, or store the outcome */
  char why[DISK_WHY];
  struct {
    char name[BLOCK_NAME_SIZE], why[TRIAL_WHY];
  } paths[TL_PROOF_PATHS];
};

/* Times are those of clock_milliseconds. */
struct prover {
  struct round round;
  struct disk disk; /* of the round, as this machine names it */

  /* On the serving machine, while a command waits. */
  FILE *request;
  json_t *tested; /* the keys are the disks' GUIDs */
  int64_t progress_at;

  bool owes;      /* a clean-up */
  bool owes_here; /* ... for a pool that this machine may have */
  int64_t clean_at, pending_until;
};

/* ---- session.c ---- */

/* At each turn of the watcher.  Only if it is IDLE are commands sent. */
void proof_turn (struct watcher *w, bool idle);

/* Does this machine serve, and wait to be admitted to a disk (P7)? */
bool proof_invites (const struct prover *p);

/* ---- round.c ---- */

/* The disk GUID of any pool, or NULL; *LEAF is its leaf. */
const struct disk *proof_find (const struct machine *m, uint64_t guid,
                               const struct tl_leaf **leaf);

/* Send COMMAND to DISK alone, which gets its WHY. */
struct tl_proof_seen proof_send (const struct machine *m, struct disk *disk,
                                 enum reservation_command command);

/* Take the steps that are this machine's.  The caller holds the lock. */
void proof_steps (struct watcher *w, bool serves);

/* ---- message.c ---- */

void proof_report (const struct watcher *w, json_t *report);

/* Can the agent of this REPORT take part? */
bool proof_is_spoken (const json_t *report);

/* The round in REPORT; all 0 if there is none. */
void proof_of_report (const json_t *report, struct round *round);

/* The result of a round, for the command. */
json_t *proof_result (const struct round *round, const char *pool,
                      const struct disk *disk);

const char *proof_objection_text (enum tl_proof_objection objection);

/* ---- cleanup.c ---- */

/* Note that the round's disk needs a clean-up; see tl_proof_debt. */
bool proof_owe (struct watcher *w, bool first, bool pending);

/* Set OWES and OWES_HERE. */
void proof_look_at_debt (struct watcher *w);

/* True if nothing is left.  The caller holds the lock. */
bool proof_clean (struct watcher *w);

/* Before F1: from now on the keys of POOL are the fence's. */
void proof_yield (const struct machine *m, uint64_t pool);

/* ---- record.c ---- */

/* Store whether the disk GUID fences this machine.  False if that failed. */
bool proof_record (const struct machine *m, uint64_t guid, enum tl_fact fences);

/* P7: store that the peer may register.  False if that failed. */
bool proof_admit (struct machine *m);

/* Set ADMITTED of the facts.  The watcher also ENDS an admission that is over.
 */
void proof_look_at_admission (struct machine *m, bool ends);

/* Add the finding to an inspection. */
void proof_inspect (const struct machine *m, json_t *into);

#endif
