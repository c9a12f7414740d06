/* The agents' part of twinlog check --prove-fence;
 * server/takeover/rules/proof.h decides.  It runs in the watcher, under the
 * volume's lock, like F5.
 *
 * proof_session.c serves the command, and begins a round for each disk.
 * proof_round.c takes the steps, proof_message.c passes the round to the peer,
 * and proof_record.c remembers the disks that do not fence.
 */
#ifndef TWINLOG_AGENT_PROOF_H
#define TWINLOG_AGENT_PROOF_H

#include "agent/agent.h"

#include "rules/proof.h"

#define PROOF_LIMIT (DISK_LIMIT / 3) /* milliseconds for a command */

struct report_draft;
struct watcher;

/* A round, with what people need to know about it. */
struct round {
  struct tl_proof_round is;
  bool unrecorded; /* the standby could not store the outcome */
  char why[DISK_WHY];
  struct {
    char name[BLOCK_NAME_SIZE], why[TRIAL_WHY];
  } paths[TL_PROOF_PATHS];
};

/* Times are those of machine_now. */
struct prover {
  struct round round;
  struct disk disk; /* of the round, as this machine names it */

  struct disk_outcome {
    uint64_t guid;
    bool fences;
  } *unrecorded;
  unsigned n_unrecorded;
  int64_t record_at;

  /* On the serving machine, while a command waits. */
  uint64_t request;
  uint64_t *tested; /* the disks' GUIDs */
  unsigned n_tested;
  int64_t progress_at;
};

/* ---- proof_session.c ---- */

/* At each turn of the watcher.  Only if it is IDLE are commands sent. */
void proof_turn (struct watcher *w, bool idle);

/* ---- proof_round.c ---- */

/* Take the steps that are this machine's.  The caller holds the lock. */
void proof_steps (struct watcher *w, bool serves);

/* ---- proof_message.c ---- */

void proof_report (const struct watcher *w, struct report_draft *draft);

/* The round in REPORT; all 0 if there is none. */
void proof_of_report (const struct tl_agent_report *report,
                      struct round *round);

/* The result of a round, for the command. */
json_t *proof_result (const struct round *round, const char *pool,
                      const struct disk *disk);

const char *proof_objection_text (enum tl_proof_objection objection);

/* ---- proof_record.c ---- */

/* Store whether the disk GUID fences this machine.  False if that failed. */
bool proof_record (struct prover *prover, uint64_t guid, enum tl_fact fences);
void proof_record_again (struct prover *prover);

/* Add the finding to an inspection. */
void proof_inspect (const struct agent *a, struct inspection *into);

#endif
