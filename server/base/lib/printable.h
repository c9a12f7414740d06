/* Standard output and standard error, without anything that a terminal would
 * obey.  So no caller of printf needs to know where its text has come from.
 */
#ifndef TWINLOG_LIB_PRINTABLE_H
#define TWINLOG_LIB_PRINTABLE_H

#include <stdio.h>

/* Replace stdout and stderr, before their first use.  They pass newlines, tabs
 * and what tl_is_printable accepts.  Other characters become \uXXXX, which
 * keeps the meaning of JSON, and invalid bytes a '?'.  fileno fails for both.
 */
void printable_begin (void);

/* Write the program's own control SEQUENCE to STREAM, unchanged.  No other
 * thread may print meanwhile.
 */
void printable_control (FILE *stream, const char *sequence);

#endif
