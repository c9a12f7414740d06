/* twinlog-arbiter-test: calls of the arbiter under test.  One thread. */
#ifndef TWINLOG_ARBITER_TRIAL_H
#define TWINLOG_ARBITER_TRIAL_H

#include "arbiter.h"
#include "lib/run.h"

#define CALL_TEXT 1024

struct trial {
  const char *commands[2]; /* of the two nodes */
  const char *volume;
  int64_t timeout; /* milliseconds for a call */
};

extern struct trial trial;

struct call {
  unsigned side;
  const char *old, *wanted; /* NULL: read */

  /* After call_finish. */
  int status;             /* 0, 1, or ARBITER_UNKNOWN for all else */
  char record[CALL_TEXT]; /* its standard output, without the newline */
  char reason[CALL_TEXT]; /* the first line of its standard error */

  struct run run;
  struct child *child;
};

void call_start (struct call *call);
void call_finish (struct call *call);
/* Repeat the call until it has an answer. */
void call_until_answered (struct call *call);

/* The arbiter breaks the contract: print one line, and exit with status 1. */
void trial_fail (const char *format, ...)
    __attribute__ ((noreturn, format (printf, 1, 2)));

#endif
