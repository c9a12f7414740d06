/* The durable record of a node, and views as one line of text for the arbiter.
 * twinlog-protocol(7) has the formats.
 */
#ifndef TWINLOG_STATE_STATE_H
#define TWINLOG_STATE_STATE_H

#include "core/view.h"

#include <stddef.h>

/* Read the record at PATH.  1: there is no file.  0: read.  -1: it cannot be
 * read, or it is truncated, damaged or of an unknown format, with one line in
 * ERROR.  RECORD is overwritten only where 0 is returned.
 */
int tl_state_load (const char *path, struct tl_record *record, char *error,
                   size_t error_size);

/* Make RECORD durable at PATH: write beside it, fsync, rename, fsync of the
 * directory.  0, or -1 with one line in ERROR and the old file untouched.
 * Blocks on the disk: never call it with a lock held or on the loop thread.
 */
[[nodiscard]] int tl_state_save (const char *path,
                                 const struct tl_record *record, char *error,
                                 size_t error_size);

/* Make the file durable that an earlier process may only have renamed.  0, or
 * -1 with one line in ERROR.
 */
[[nodiscard]] int tl_state_sync (const char *path, char *error,
                                 size_t error_size);

/* Its two steps.  The first returns a text to be freed, or NULL; the second
 * takes no memory, so that a process can do it that was forked off one with
 * threads.
 */
char *tl_state_print (const char *path, const struct tl_record *record,
                      char *error, size_t error_size);
[[nodiscard]] int tl_state_write (const char *path, const char *text,
                                  char *error, size_t error_size);

/* Take the lock file PATH.lock, so that no second node uses the same state.
 * The descriptor, to be kept open (it is inherited across fork), or -1 with
 * one line in ERROR.  Waits for up to 2 seconds where another process has it.
 */
[[nodiscard]] int tl_state_lock (const char *path, char *error,
                                 size_t error_size);

/* Is PATH.lock still the file of LOCK, which tl_state_lock has returned? */
bool tl_state_locked (const char *path, int lock);

/* Where it is not, since it was removed or replaced: make it and take it again.
 * LOCK is the descriptor of the new one then.  0, or -1 with one line in ERROR,
 * where another node has it for example: the state is that node's.
 */
[[nodiscard]] int tl_state_lock_again (const char *path, int lock, char *error,
                                       size_t error_size);

#define TL_VIEW_TEXT 512

/* A view as the arbiter keeps it: one line without spaces, canonical: the
 * texts of equal views differ at most in the count of renewals.
 */
void tl_view_format (const struct tl_uuid *uuid, const struct tl_view *view,
                     char text[TL_VIEW_TEXT]);

/* The reverse; trailing white space is let pass.  0, or -1. */
int tl_view_parse (const char *text, struct tl_uuid *uuid,
                   struct tl_view *view);

void tl_uuid_format (const struct tl_uuid *uuid, char text[37]);
int tl_uuid_parse (const char *text, struct tl_uuid *uuid);

#endif
