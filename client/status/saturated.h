/* A saturated replication link, for `twinlog status` and `twinlog check`.  NODE
 * is a status, or NULL.
 */
#ifndef TWINLOG_CLIENT_SATURATED_H
#define TWINLOG_CLIENT_SATURATED_H

#include <jansson.h>
#include <stdio.h>

/* The line of the status, if the link was saturated recently. */
void saturated_show (const json_t *node, FILE *stream);

/* Append the same to WARNINGS. */
void saturated_warn (const json_t *node, json_t *warnings);

#endif
