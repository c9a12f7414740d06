/* Disks that are known to hang.  A mark in /run, which all processes share, has
 * the time of a whole disk's oldest unanswered request.  A mark only shortens a
 * wait: the disk is still asked, and no rule takes it as evidence.  PATH is any
 * name of the disk or of one of its partitions.  Any thread.
 */
#ifndef TWINLOG_MACHINE_DISKS_SILENCE_H
#define TWINLOG_MACHINE_DISKS_SILENCE_H

#include <stdint.h>

#define SILENCE_GRACE 200 /* milliseconds */

enum silence_kind { SILENCE_READ, SILENCE_COMMAND };

/* How long to wait for a command, and for a read: LIMIT less the silence so
 * far, but at least SILENCE_GRACE.
 */
int64_t silence_limit (const char *path, int64_t limit);
int64_t silence_read_limit (const char *path, int64_t limit);

/* A request of ASKED_AT, by clock_milliseconds, has timed out.  A new silence
 * holds for the other kind as well, until the disk answers that kind.
 */
void silence_begin (const char *path, enum silence_kind kind, int64_t asked_at);

/* The disk has answered, if only with an error.  If this kind had timed out,
 * the disk has recovered, and the silence of the other kind ends too.
 */
void silence_end (const char *path, enum silence_kind kind);

#endif
