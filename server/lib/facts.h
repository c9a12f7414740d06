/* The typed facts of the core, from the JSON status of a node of any release.
 */
#ifndef TWINLOG_LIB_FACTS_H
#define TWINLOG_LIB_FACTS_H

#include "core/takeover/takeover.h"

#include <jansson.h>

void facts_of_status (const json_t *node, struct tl_node_facts *facts);

/* The takeover= that the node runs with.  NODE may be NULL. */
enum tl_fence fence_of_status (const json_t *node);

/* The version of the node or of its PEER, or "unknown". */
const char *version_of_status (const json_t *node, bool peer);

/* Is the member KEY of OBJECT true; is it the text WORD? */
bool status_is_true (const json_t *object, const char *key);
bool status_says (const json_t *object, const char *key, const char *word);

#endif
