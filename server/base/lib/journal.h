/* What the agent tells the operator and the system's log.  One thread. */
#ifndef TWINLOG_LIB_JOURNAL_H
#define TWINLOG_LIB_JOURNAL_H

#include "lib/run.h"

#include <stdarg.h>
#include <stdio.h>

#define JOURNAL_LINE 8192

/* TEXT gets FORMAT and the arguments after it. */
#define FORMAT_INTO(text, format)                                              \
  do {                                                                         \
    va_list list;                                                              \
    va_start (list, format);                                                   \
    vsnprintf (text, sizeof (text), format, list);                             \
    va_end (list);                                                             \
  } while (0)

/* PROGRAM begins each line, unless the journal adds it for the UNIT. */
void journal_begin (const char *program, const char *volume, bool unit);

void inform (const char *format, ...) __attribute__ ((format (printf, 1, 2)));

/* Run a program and repeat its output, which then becomes one line. */
int run_aloud (struct run *run);

/* The same for a PROGRAM that has ended. */
int say_output (struct run *run, const char *program);

#endif
