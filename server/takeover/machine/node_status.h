/* What the agent needs of the JSON status of a node. */
#ifndef TWINLOG_MACHINE_NODE_STATUS_H
#define TWINLOG_MACHINE_NODE_STATUS_H

#include "machine/types.h"

/* Replace STATUS, which takes a reference to NODE.  NODE may be NULL. */
void node_status_parse (json_t *node, struct node_status *status);

#endif
