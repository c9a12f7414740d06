/* Rule W10 of twinlog-takeover(7): serving again after both nodes have lost the
 * log.  Only server/core/takeover/loss.c decides.
 */
#ifndef TWINLOG_AGENT_LOSS_H
#define TWINLOG_AGENT_LOSS_H

#include "agent/watcher.h"

/* ---- loss_steps.c ---- */

/* TL_STEP_ACCEPT_LOSS, and its FENCED form. */
enum tl_result loss_accept (struct machine *m, bool fenced);

/* TL_STEP_RETIRE_LOG. */
enum tl_result loss_retire_log (struct machine *m, unsigned p);

/* After an attempt: say whether anything was lost. */
void loss_conclude (struct machine *m);

/* ---- loss_record.c: the files VOLUME.loss and VOLUME.peer-loss ---- */

/* A command that holds one of these locks has its agent pass the request on. */
#define LOSS_ACCEPTS "accepts-loss"
#define LOSS_ACKNOWLEDGES "acknowledges-loss"
#define LOSS_KEY "log-loss" /* of the record in the report */
#define LOSS_SIZE 512

/* The copy of the other machine's record keeps the alert while that is away. */
enum loss_record { LOSS_OWN, LOSS_COPY };

/* False if there is no record. */
bool loss_read (const struct machine *m, enum loss_record which,
                char text[LOSS_SIZE]);

/* Durably.  The empty TEXT removes the record.  False, after a message. */
bool loss_write (const struct machine *m, enum loss_record which,
                 const char *text);

/* In the report of the connected peer, or NULL. */
const char *loss_of_peer (const struct machine *m);

/* The watcher's part, after each decision. */
void loss_turn (struct watcher *w, struct tl_decision next);
void loss_report (const struct machine *m, json_t *report);

/* ---- loss_command.c: each returns an exit status ---- */

int goal_accept_loss (struct machine *m);
int goal_acknowledge_loss (struct machine *m);

/* Name the loss, and the command that accepts it. */
int loss_refuse (const struct machine *m);

#endif
