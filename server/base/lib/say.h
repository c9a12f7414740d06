/* Messages for people.  Any thread. */
#ifndef TWINLOG_LIB_SAY_H
#define TWINLOG_LIB_SAY_H

#include <stddef.h>
#include <stdio.h>

/* Put what went wrong into ERROR, in one line; RESULT is returned. */
int command_explain (int result, char *error, size_t error_size,
                     const char *format, ...)
    __attribute__ ((format (printf, 4, 5)));

/* Copy TEXT, which came from outside, as one line of printable UTF-8. */
const char *control_clean (const char *text, char *buffer, size_t size);

/* Log what went wrong, in one line: an error, or with TL_DONE a warning. STATUS
 * is returned.
 */
int command_complain (int status, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Is all that was printed where it should go, and not lost to a full disk?  An
 * exit status; where not 0, one line is on standard error.
 */
int command_written (void);

/* Write PREFIX, and then WORD as a shell reads it. */
void say_quoted (FILE *line, const char *prefix, const char *word);

#endif
