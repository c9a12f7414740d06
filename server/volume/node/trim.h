/* A trim frees memory, except that a ZFS log keeps it: its writes must neither
 * wait for memory nor fail without it.
 */
#ifndef TWINLOG_NODE_TRIM_H
#define TWINLOG_NODE_TRIM_H

#include <stdint.h>

struct tl_node;

/* (lock) */
struct tl_trimming {
  bool is_log;
  uint64_t probed; /* time */
};

/* Zero a range that may become a hole.  Lock held. */
void tl_trim (struct tl_node *node, uint64_t offset, uint64_t length);

/* Once a second: a volume may have been trimmed before it became a log.  Loop
 * thread, lock not held.
 */
void tl_trim_look (struct tl_node *node);

/* Such a log takes a piece of its memory back.  True: call again.  Lock held.
 */
bool tl_trim_refill (struct tl_node *node);

#endif
