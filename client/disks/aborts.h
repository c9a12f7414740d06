/* Which disks have a PREEMPT AND ABORT in flight.  The sending thread locks a
 * file in /run, and a thread that waits for a disk keeps its locks even after
 * SIGKILL.  Any thread that has its own table of descriptors.
 */
#ifndef TWINLOG_CLIENT_DISKS_ABORTS_H
#define TWINLOG_CLIENT_DISKS_ABORTS_H

#include "disks/block.h"

/* What the previous sender has left. */
struct abort_note {
  int64_t lost_at;   /* when its answer was lost, or 0; by clock_milliseconds */
  struct block path; /* ... on this path */
  bool done, no_abort; /* it has succeeded while the reader was waiting */
};

/* The descriptor of the lock.  -1 with errno, which is ETIMEDOUT if another
 * sender has held the lock until UNTIL.
 */
int abort_begin (const char *disk, int64_t until, struct abort_note *note);
void abort_end (const char *disk, int lock, const struct abort_note *note);

/* Note that the disk may still work on a command that was sent through PATH. */
void abort_doubt (struct abort_note *note, struct block path);
bool abort_is_doubted (const struct abort_note *note);

/* A read of ASKED_AT has shown the peer's key, so no earlier command has run.
 */
void abort_forget (const char *disk, int64_t asked_at);

/* Does any process hold the lock?  Does a thread of this process hold one? */
bool abort_runs (const char *disk);
bool abort_runs_here (void);

#endif
