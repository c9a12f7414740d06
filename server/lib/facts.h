/* The typed facts of the core, from the JSON status of a node of any release.
 */
#ifndef TWINLOG_LIB_FACTS_H
#define TWINLOG_LIB_FACTS_H

#include "core/node_facts.h"
#include "core/modes.h"
#include "lib/fields.h"

#include <jansson.h>

void facts_of_status (const json_t *node, struct tl_node_facts *facts);

/* The takeover= that the node runs with.  NODE may be NULL. */
enum tl_fence fence_of_status (const json_t *node);

/* The version of the node or of its PEER, or "unknown". */
const char *version_of_status (const json_t *node, bool peer);

/* Ask the node at CONTROL.  An exit status; *NODE is the caller's. */
int node_ask (const char *volume, const char *control, json_t **node,
              struct tl_node_facts *facts, char error[1024]);

#endif
