/* Sleep until a node changes.  An event only ends the sleep early, so the
 * caller reads the status afterwards in any case.
 */
#ifndef TWINLOG_QUERY_WAKE_H
#define TWINLOG_QUERY_WAKE_H

#include <poll.h>
#include <stdint.h>

#define WAKE_PATIENCE 1000 /* milliseconds: ages grow without an event */

/* All 0 at first. */
struct wake {
  bool connected;
  bool complete; /* the node tells of changed reports too */
  int fd;
  int64_t connect_at;
};

/* Sleep until the node at CONTROL or one of its reports changes, or one of the
 * N FDS is ready.  FDS[0] is reserved for the node.  A node that is absent, or
 * does not tell of every change, counts as changed after a short while.
 * False: LIMIT milliseconds have passed without any of that.
 */
bool wake_await (struct wake *wake, const char *control, struct pollfd *fds,
                 unsigned n, int limit);
void wake_close (struct wake *wake);

/* The same for a process that waits only for one node, and never forks another
 * that does.  CONTROL and VOLUME are as for volume_socket.
 */
bool wake_for_node (const char *control, const char *volume, int64_t limit);

#endif
