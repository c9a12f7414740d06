/* Asks a running node whether it and its peer use one arbiter. */
#ifndef TWINLOG_ARBITER_CHECK_H
#define TWINLOG_ARBITER_CHECK_H

#include "config/config.h"

#include <jansson.h>

/* The node's status once both nodes have read their arbiters again, or after
 * ten seconds.  The caller drops it.  NULL: the node does not answer.
 */
json_t *check_arbiter (const struct tl_node_config *config);

/* Does that status lack the proof?  Then LINE says why, and what to do. */
bool check_arbiter_doubt (const json_t *node, char *line, size_t size);

/* Has the arbiter a record?  The node's user asks, with TWINLOG_CHECK=1.  If
 * the answer is unknown, one line is in ERROR.
 */
enum tl_fact check_arbiter_record (const struct tl_node_config *config,
                                   char error[1024]);

#endif
