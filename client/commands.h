/* The small commands of `twinlog`.  commands.c has those that a node carries
 * out; the others are in the file or folder of their name.
 */
#ifndef TWINLOG_CLIENT_COMMANDS_H
#define TWINLOG_CLIENT_COMMANDS_H

#include "lib/say.h"
#include "query/status.h"

#include <jansson.h>
#include <stddef.h>

struct arguments;

/* ---- The commands: each returns the exit status of the process ---- */

int command_status (const struct arguments *arguments);

/* Those that the node carries out: their name and flags are sent, its text is
 * shown.
 */
int command_plain (const struct arguments *arguments);
int command_reload (const struct arguments *arguments);

/* What a node would do, without one: 0 where it would start, and its arbiter
 * answers.
 */
int command_check (const struct arguments *arguments);

/* How large the log of a pool should be. */
int command_size (const struct arguments *arguments);

int check_maintenance (const struct arguments *arguments, char *error,
                       size_t error_size);
int command_maintenance (const struct arguments *arguments);
int command_write_through (const struct arguments *arguments);
int command_bug_report (const struct arguments *arguments);

/* by_hand.c */
int command_demote (const struct arguments *arguments);
int command_discard (const struct arguments *arguments);

/* history.c */
int command_history (const struct arguments *arguments);
int command_test_alert (const struct arguments *arguments);

/* attach.c.  The check of their options returns 0, or -1 with ERROR. */
int command_attach (const struct arguments *arguments);
int command_detach (const struct arguments *arguments);
int command_attach_check (const struct arguments *arguments, char *error,
                          size_t error_size);

/* ---- status/command.c ---- */

struct status_question {
  const char *option; /* of the request, or NULL */
  unsigned timeout;   /* milliseconds */
  bool same_name;     /* a node of another volume is an error */
};

/* What the options of `twinlog status` ask for. */
struct status_question
command_status_question (const struct arguments *arguments);

/* Write the status NODE as text, briefly on a terminal. */
void command_show (const struct arguments *arguments, const json_t *node,
                   FILE *stream);

#endif
