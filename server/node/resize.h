/* A start with another size= than the state file's: rule W11 of
 * twinlog-views(7).
 */
#ifndef TWINLOG_NODE_RESIZE_H
#define TWINLOG_NODE_RESIZE_H

#include "config/config.h"

struct tl_node;

/* The size that the node's files must have.  With takeover= the state file
 * gives it, and otherwise size=.
 */
uint64_t tl_resize_present (const struct tl_node_config *config);

/* Do the memory and the spool suffice to change from the size of RECORD to that
 * of CONFIG?  If the node RUNS, it still has both.  Changes nothing.  0, or -1
 * with one line in ERROR.
 */
int tl_resize_check (const struct tl_node_config *config,
                     const struct tl_record *record, bool runs, char *error,
                     size_t error_size);

/* Make the sizes of NODE and RECORD equal, before the store and the spool are
 * opened.  A node that may not take the new size keeps the old one, and reports
 * why.  0, or -1 with one line in ERROR if a write has failed.
 */
int tl_resize_open (struct tl_node *node, struct tl_record *record, char *error,
                    size_t error_size);

#endif
