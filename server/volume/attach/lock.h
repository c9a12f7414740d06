/* /run/twinlog/VOLUME.attach: one agent per volume holds it locked, and keeps
 * there what whoever comes after it has to know.
 */
#ifndef TWINLOG_ATTACH_LOCK_H
#define TWINLOG_ATTACH_LOCK_H

#include "attach/rules.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct lock {
  int fd;
  char path[256];
};

/* What the file says. */
struct lock_content {
  pid_t pid;       /* the agent */
  int index;       /* of the device */
  uint64_t flags;  /* of the export, as the kernel was told */
  int64_t process; /* the node's (control_process), as last connected */
  struct rules_known known;
};

/* Take the lock of VOLUME.  An exit status: TL_REFUSED where another process
 * has it.  Where not 0, one line is in ERROR.
 */
[[nodiscard]] int lock_take (struct lock *lock, const char *volume, char *error,
                             size_t error_size);

/* Take it from the agent of device INDEX, which is told to end; its device
 * stays.  Same status, and TL_TIMED_OUT.
 */
[[nodiscard]] int lock_take_over (struct lock *lock, const char *volume,
                                  int index, char *error, size_t error_size);

/* Somebody may have removed the file, or put another one in its place: then it
 * is made and taken again, with CONTENT, and MADE is set.  Same status as of
 * lock_take.
 */
[[nodiscard]] int lock_keep (struct lock *lock, const char *volume,
                             const struct lock_content *content, bool *made,
                             char *error, size_t error_size);

/* Let go of it; with REMOVE the file goes too. */
void lock_release (struct lock *lock, bool remove);

/* Write what the agent knows; false with errno set. */
bool lock_write (struct lock *lock, const struct lock_content *content);

/* The device is dead: nobody may go on with it.  False with errno set. */
bool lock_forget (struct lock *lock);

/* Read the file of VOLUME, locked or not; false: there is none, or it was not
 * written yet.
 */
bool lock_read (const char *volume, struct lock_content *content);

#endif
