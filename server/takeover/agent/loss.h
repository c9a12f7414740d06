/* Rule W10 of twinlog-agent(7): serving again after both nodes have lost the
 * log.  Only server/takeover/rules/loss.c decides.
 */
#ifndef TWINLOG_AGENT_LOSS_H
#define TWINLOG_AGENT_LOSS_H

#include "agent/watcher.h"

/* ---- loss_steps.c ---- */

/* TL_STEP_ACCEPT_LOSS, and its FENCED form. */
enum tl_result loss_accept (struct agent *a, bool fenced);

/* TL_STEP_RETIRE_LOG. */
enum tl_result loss_retire_log (struct agent *a, unsigned p);

/* Outside of an attempt: would the next import keep what pool P acknowledges
 * now?  If not, MISSING says so. */
bool loss_allows_mount (struct agent *a, unsigned p);

/* After an attempt: say whether anything was lost. */
void loss_conclude (struct agent *a);

/* ---- loss_record.c: the files VOLUME.loss and VOLUME.peer-loss ---- */

/* RECORD_LOSS; or RECORD_PEER_LOSS, which keeps the alert while the other
 * machine is away.  False if there is no record.
 */
bool loss_read (enum record which, char text[LOSS_SIZE]);

/* Durably.  The empty TEXT removes the record.  False, after a message. */
bool loss_write (enum record which, const char *text);

/* Z1: record it as a loss if ZFS has ended a replay in the pools early. */
void loss_look_at_replays (struct agent *a);

/* Such as 2026-01-31T12:00:00Z. */
struct loss_time {
  char text[32];
} loss_time (void);

/* In the report of the connected peer, or NULL. */
const char *loss_of_peer (const struct agent *a);

/* The watcher's part, after each decision. */
void loss_turn (struct watcher *w, struct tl_decision next);
void loss_report (const struct agent *a, struct report_draft *draft);

/* ---- loss_command.c: each returns an exit status ---- */

int goal_accept_loss (struct agent *a);
int goal_acknowledge_loss (struct agent *a);

/* Name the loss, and the command that accepts it. */
int loss_refuse (const struct agent *a);

#endif
