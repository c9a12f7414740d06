/* The command `twinlog`: what its commands do, and what they have in common.
 *
 * command_table.c lists the commands and their options; arguments.c parses the
 * command line by that table, and help.c prints it.
 * control.c speaks with a node.  commands.c has `status` and all that a node
 * carries out by itself.  check.c, size.c, verify.c and wait.c have the command
 * of their name; attach/attach.h and bench/bench.h are the headers of two
 * rooms.
 *
 * show.c writes a status for people, list.c that of all volumes, and watch.c
 * (--watch) each one that differs from the last, with live.c below it.
 * metrics.c has them for Prometheus.  volumes.c asks all volumes.
 *
 * The files here take the names of volumes and the exit statuses from
 * server/core.  Sizes, times and parameters are parsed by server/config.  Only
 * check.c calls more of the node: what it checks when it starts.
 * check_takeover.c adds whether a crash would be taken over.
 */
#ifndef TWINLOG_CLIENT_COMMANDS_H
#define TWINLOG_CLIENT_COMMANDS_H

#include "lib/say.h"

#include <jansson.h>
#include <stdbool.h>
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

/* How large the log of a pool should be: size.h. */
int command_size (const struct arguments *arguments);

int command_write_through (const struct arguments *arguments);

/* ---- What they have in common ---- */

/* Ask the node for its object, at most TIMEOUT milliseconds.  The caller drops
 * the reference.  An exit status; where not 0, one line is in ERROR.
 */
int command_ask_status (const struct arguments *arguments, unsigned timeout,
                        json_t **node, char *error, size_t error_size);

/* The same, with this OPTION of the request, such as "histograms", unless it is
 * NULL or the node's release does not have it.
 */
int command_ask_with (const struct arguments *arguments, const char *option,
                      unsigned timeout, json_t **node, char *error,
                      size_t error_size);

struct status_question {
  const char *option; /* of the request, or NULL */
  unsigned timeout;   /* milliseconds */
  bool same_name;     /* a node of another volume is an error */
};

/* What the options of `twinlog status` ask for. */
struct status_question
command_status_question (const struct arguments *arguments);

/* Say on standard error what went wrong, in one line; STATUS is returned. */
int command_complain (int status, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Is all that was printed where it should go, and not lost to a full disk?  An
 * exit status; where not 0, one line is on standard error.
 */
int command_written (void);

/* The text of NODE at KEY, "?" where there is none. */
const char *command_word (const json_t *node, const char *key);

#endif
