/* A start with another size= than the state file's: rule W11 of
 * twinlog-views(7).
 */
#ifndef TWINLOG_NODE_RESIZE_H
#define TWINLOG_NODE_RESIZE_H

#include "resources/size.h"

struct tl_node;

/* Make the sizes of NODE and RECORD equal, before the store and the spool are
 * opened.  A node that may not take the new size keeps the old one, and reports
 * why.  0, or -1 with one line in ERROR if a write has failed.
 */
int tl_resize_open (struct tl_node *node, struct tl_record *record, char *error,
                    size_t error_size);

#endif
