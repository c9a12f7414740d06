/* The history in the system's journal.  An entry is an event, or a mark: of a
 * "sent" alert, of a "resetting" machine, or only of the "boot".
 */
#ifndef TWINLOG_HISTORY_ARCHIVE_H
#define TWINLOG_HISTORY_ARCHIVE_H

#include "history/event.h"

#define ARCHIVE_ID "7b1c5e0a94d34f6e8a2d61c3f05b9e47"

bool archive_exists (void);
bool archive_is_persistent (void);

/* ENTRY has a "volume", a "node" and a "text".  It waits a second at most. */
void archive_write (const json_t *entry);

/* A reset for REASON is imminent; NULL cancels that.  journald then syncs at
 * once.  This needs no disk, process or heap, and never waits.
 */
bool archive_note_reset (const char *volume, const char *reason);

void archive_sync (void);

/* The last MOST entries of VOLUME, or with NULL of all volumes, oldest first.
 * NULL with ERROR.
 */
json_t *archive_read (const char *volume, unsigned most,
                      char error[EVENT_TEXT]);

#endif
