/* The agent, as commands and the simulator see it. */
#ifndef TWINLOG_AGENT_RUN_H
#define TWINLOG_AGENT_RUN_H

#include "machine/types.h"

#define PARTLY 6 /* exit status: the pools are served, but not as a whole */

/* Run the command of OPTIONS, after machine_open; its exit status.  For
 * `pools follow` it returns only if it cannot start.
 */
int agent_run (const struct options *options);

/* As inform; STATUS is returned. */
int stop (int status, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Split the value of --pool at commas and blanks: the next name, or NULL. */
const char *options_next_pool (const char **text, char name[POOL_NAME_SIZE]);

/* ---- requests.c: inspections ---- */

/* Is REPORT from an agent that runs and takes requests? */
bool inspect_is_offered (const struct tl_agent_report *report);

/* Do the agents that run owe an inspection for the number REQUEST?  One that
 * began later has at least that number in "requests", or on the peer in
 * "peer-requests".
 */
bool inspect_is_awaited (const struct node_status *status, int64_t request);
bool inspect_peer_owes (const struct node_status *status, int64_t request);

/* ---- proof_message.c ---- */

/* Why there is no point in REQUEST_PROOF, or NULL. */
const char *proof_refusal (const struct node_status *status);

#endif
