/* What the agent tells the operator and the system's log.  One thread. */
#ifndef TWINLOG_LIB_JOURNAL_H
#define TWINLOG_LIB_JOURNAL_H

#include "lib/log.h"
#include "lib/run.h"

#include <stdarg.h>
#include <stdio.h>

#define JOURNAL_LINE TL_LOG_TEXT

/* TEXT gets FORMAT and the arguments after it. */
#define FORMAT_INTO(text, format)                                              \
  do {                                                                         \
    va_list list;                                                              \
    va_start (list, format);                                                   \
    vsnprintf (text, sizeof (text), format, list);                             \
    va_end (list);                                                             \
  } while (0)

enum {
  JOURNAL_UNIT = 1,       /* the journal adds the program's name */
  JOURNAL_UNATTENDED = 2, /* no operator has typed the command */
  JOURNAL_DRY_RUN = 4
};

/* Log to standard error and to syslog.  PROGRAM begins each line. */
void journal_begin (const char *program, const char *volume, unsigned flags);

#define inform(...) tl_log (TL_INFO, __VA_ARGS__)

/* The level of the line that explains an exit STATUS.  The refusal of a typed
 * command is no fault of the pair.
 */
enum tl_level journal_level (int status);

/* Run a program and repeat its output, which then becomes one line.  The output
 * of a program that has failed is a warning.
 */
int run_aloud (struct run *run);

/* The same for a PROGRAM that has ended. */
int say_output (struct run *run, const char *program);

#endif
