/* The watcher's sleep between two turns.  An event only ends it early, so the
 * watcher misses nothing if its node sends none.
 */
#ifndef TWINLOG_MACHINE_WAKE_H
#define TWINLOG_MACHINE_WAKE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* All 0 at first. */
struct wake {
  bool connected;
  int fd;
  int64_t connect_at;
};

/* Sleep until the node at CONTROL changes or exits, or the unreaped CHILD has
 * exited, but at most for LIMIT milliseconds.  CHILD may be 0.
 */
void wake_await (struct wake *wake, const char *control, pid_t child,
                 int limit);

#endif
