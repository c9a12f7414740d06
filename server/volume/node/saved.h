/* The file of the saved copy, beside the state file: rule S14 of
 * twinlog-views(7).  (lock) is explained in shared.h.
 */
#ifndef TWINLOG_NODE_SAVED_H
#define TWINLOG_NODE_SAVED_H

#include "config/config.h"
#include "core/kept.h"
#include "core/view.h"
#include "resources/saved_file.h"

#include <limits.h>

struct tl_node;
struct tl_spool;

struct tl_saved_copy {
  /* Fixed once tl_node_open has returned. */
  char path[PATH_MAX];
  bool read;   /* at this start, in place of the spool */
  bool unread; /* it exists, but the state file has no view */

  /* The spool's thread's, while that runs. */
  struct tl_spool *spool; /* open until it is read; NULL: it is unusable */
  bool lingers;           /* the file of the start is still there */

  bool over; /* (lock) tl_saved_write has returned */
};

/* At the start.  RECORD is that of the state file and KEPT that of store=;
 * either may be NULL.  A copy that is not current is removed.  0, or -1 with
 * one line in ERROR.
 */
int tl_saved_open (struct tl_node *node, const struct tl_record *record,
                   const struct tl_kept *kept, char *error, size_t error_size);

/* The copy cannot be read, for the reason WHY, which begins with its path. */
void tl_saved_unreadable (struct tl_node *node, const char *why);

/* Remove the file of the start if the node is a member.  For the spool's
 * thread.  Lock held; true: it was released meanwhile.
 */
bool tl_saved_tidy (struct tl_node *node);

/* The node has stopped: write the copy if it is needed, however long that
 * takes.  False: it is needed, and has failed.
 */
bool tl_saved_write (struct tl_node *node);

#endif
