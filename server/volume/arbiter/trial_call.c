/* Runs the arbiter under test as a node does: through the shell, as a process
 * group of its own, with TWINLOG_NODE.
 */
#include "trial.h"

#include "lib/line.h"

#include <ctype.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TRIES 10
#define PAUSE_MS 50

struct trial trial;

void
trial_fail (const char *format, ...)
{
  char line[ARBITER_LINE];
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (line, sizeof line, format, arguments);
  va_end (arguments);
  tl_one_line (line);
  fflush (stdout);
  fprintf (stderr, "twinlog-arbiter-test: FAILED: %s\n", line);
  exit (1);
}

void
call_start (struct call *call)
{
  char *script;

  if (asprintf (&script, "exec %s \"$@\"", trial.commands[call->side]) == -1)
    arbiter_fail ("cannot start the arbiter: %m");
  call->run = (struct run){
      .argv = (const char *[]){"/bin/sh", "-c", script, "sh",
                               call->old ? "cas" : "read", trial.volume,
                               call->old, call->wanted, NULL},
      .limit = trial.timeout,
      .stderr_apart = true,
      .env = call->side ? "TWINLOG_NODE=test-b" : "TWINLOG_NODE=test-a"};
  call->child = run_start (&call->run);
  call->run.argv = NULL;
  free (script);
}

static void
take_text (const char *all, char text[CALL_TEXT])
{
  int n = (int)strnlen (all, CALL_TEXT - 1);

  while (n > 0 && isspace ((unsigned char)all[n - 1]))
    n--;
  snprintf (text, CALL_TEXT, "%.*s", n, all);
}

void
call_finish (struct call *call)
{
  call->status = run_wait (&call->run, call->child);
  /* An arbiter that uses timeout(1) may exit with the same status. */
  if (call->status == RUN_HUNG && call->run.took >= trial.timeout)
    trial_fail ("%s gives no answer within %.1f s", trial.commands[call->side],
                (double)trial.timeout / 1000);
  take_text (call->run.output, call->record);
  take_text (call->run.errors, call->reason);
  run_clear (&call->run);
  call->reason[strcspn (call->reason, "\n")] = '\0';
  if (call->status > (call->old ? ARBITER_LOST : ARBITER_DONE))
    call->status = ARBITER_UNKNOWN;
}

void
call_until_answered (struct call *call)
{
  for (unsigned i = 0; i < TRIES; i++) {
    poll (NULL, 0, (int)i * PAUSE_MS);
    call_start (call);
    call_finish (call);
    if (call->status != ARBITER_UNKNOWN)
      return;
  }
  trial_fail ("%s %s %s gives no answer in %d tries: %s",
              trial.commands[call->side], call->old ? "cas" : "read",
              trial.volume, TRIES,
              call->reason[0] ? call->reason : "it gives no reason");
}
