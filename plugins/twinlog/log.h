/* Where the lines for the operator go. */
#ifndef TWINLOG_LOG_H
#define TWINLOG_LOG_H

#include "lib/log.h"

/* Lines carry the name of VOLUME. */
void tl_log_init (const char *volume);

/* After nbdkit has gone to the background, or not: where it threw standard
 * error away, lines go to the system log from here on.
 */
void tl_log_after_fork (void);

/* Callback for a node; any thread.  It does not wait for a reader of standard
 * error that does not read; nor does the next one.
 */
void tl_log_line (void *opaque, enum tl_level level, const char *line);

/* One of the trace: false where standard error has no room for it. */
bool tl_log_trace (const char *line);

/* Show on the terminal how much of the memory is prepared; the line is
 * overwritten by the next one unless it is the LAST.
 */
void tl_log_percent (int percent, bool last);

#endif
