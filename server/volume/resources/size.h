/* The size of a node's files, and its change: rule W11 of twinlog-views(7). */
#ifndef TWINLOG_RESOURCES_SIZE_H
#define TWINLOG_RESOURCES_SIZE_H

#include "config/config.h"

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

/* Does the arbiter's record allow the change?  Returns the same. */
int tl_resize_check_drained (const struct tl_node_config *config,
                             const struct tl_record *record, char *error,
                             size_t error_size);

/* Erase this node's copy, and store the new size.  Returns the same. */
int tl_resize_discard (const struct tl_node_config *config,
                       struct tl_record *record, char *error,
                       size_t error_size);

#endif
