/* Warns of XFS and ext4 on a volume whose spool lags.  They update their own
 * disk on the assumption that the log is durable, so a log that is rolled back
 * corrupts them.  The warning changes no decision of the node.
 */
#ifndef TWINLOG_NODE_FS_WARNING_H
#define TWINLOG_NODE_FS_WARNING_H

#include "core/core.h"

#define TL_FS_TEXT 464 /* a line of the log has room for it */

struct tl_node;

/* Each text is empty while it does not apply. */
struct tl_fs_warning {
  char lag[TL_FS_TEXT];    /* a crash of both machines would do harm */
  char repair[TL_FS_TEXT]; /* promoting the restored checkpoint may do harm */
};

/* Fill in WARNING for a volume with the flags FOUND of fs_probe.h, on a node
 * with this STATUS and a spool-lag of LAG microseconds.
 */
void tl_fs_warning_make (struct tl_fs_warning *warning, unsigned found,
                         uint64_t lag, const struct tl_status *status);

/* Probe the volume, update node->fs_warning, and log what is new.  It is called
 * once a second and for an operator, never for a request.  Lock held.
 */
void tl_fs_warning_update (struct tl_node *node);

#endif
