/* The part of `twinlog check` that says whether a crash would be taken over. */
#ifndef TWINLOG_CLIENT_CHECK_TAKEOVER_H
#define TWINLOG_CLIENT_CHECK_TAKEOVER_H

#include "config/config.h"

#include <jansson.h>

/* The object "takeover" of twinlog check --json; NULL if CONFIG has neither
 * takeover= nor arbiter-disks=.  If the node RUNS, this waits until the agents
 * have inspected both machines again.
 */
json_t *check_takeover (const struct tl_node_config *config, bool runs);

/* Print its problems, its warnings, and last its verdict.  QUIET is --quiet. */
void check_takeover_findings (const json_t *takeover, bool quiet);

/* The same as comments, after the state of the services. */
void check_takeover_show (const json_t *takeover);

/* Has NODE, or with NULL any machine, a loss that twinlog setup would close? */
bool check_loses_writes (const json_t *takeover, const char *node);

#endif
