/* Which disks have a PREEMPT AND ABORT in flight.  The sending thread locks a
 * file in /run, and a thread that waits for a disk keeps its locks even after
 * SIGKILL.  Any thread that has its own table of descriptors.
 */
#ifndef TWINLOG_MACHINE_DISKS_ABORTS_H
#define TWINLOG_MACHINE_DISKS_ABORTS_H

#include "lib/block.h"

/* What the previous sender has left. */
struct abort_note {
  uint64_t key;      /* of the sender */
  int64_t lost_at;   /* when its answer was lost, or 0; by clock_milliseconds */
  struct block path; /* ... on this path */
  bool done, no_abort; /* it has succeeded while the reader was waiting */
  struct block slowed; /* the path of abort_prepare */
  char timeout[16];    /* ... and its usual timeout; or empty */
};

/* The descriptor of the lock.  -1 with errno, which is ETIMEDOUT if another
 * sender has held the lock until UNTIL.
 */
int abort_begin (const char *disk, int64_t until, struct abort_note *note);
void abort_end (const char *disk, int lock, struct abort_note *note);

/* Before the command, which must not be sent if this fails, with errno.
 *
 * LIO answers nothing in a session while it holds an abort.  The timeout of any
 * read would end the session, and the abort's answer would be lost.  So PATH
 * gets the abort's timeout until abort_end, or after a SIGKILL abort_tidy.
 */
bool abort_prepare (int lock, struct abort_note *note, uint64_t key,
                    struct block path);

/* Note that the disk may still work on a command that was sent through PATH. */
void abort_doubt (struct abort_note *note, struct block path);
bool abort_is_doubted (const struct abort_note *note);

/* The same for the note of DISK, and only if it concerns PATH. */
bool abort_is_doubted_on (const char *disk, struct block path);

/* Clean up after a sender.  No command whose answer was lost up to ENDED still
 * runs; that may be 0.
 */
void abort_tidy (const char *disk, int64_t ended);

/* Does any process hold the lock? */
bool abort_runs (const char *disk);

#endif
