#include "ocf/ocf.h"
#include "lib/clock.h"
#include "lib/options.h"
#include "lib/printable.h"
#include "query/control.h"

#include "core/view.h"

#include <ctype.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

/* Milliseconds. */
#define DEFAULT_TIMEOUT 20000 /* Pacemaker's */
#define PAUSE 250

#define REASON_SIZE 127 /* bytes of an exit reason that Pacemaker keeps */
#define MORE "; see the log"

static int64_t timeout, end;

const char *
ocf_parameter (const char *name)
{
  char variable[64], *value;

  snprintf (variable, sizeof variable, "OCF_RESKEY_%s", name);
  value = getenv (variable);
  if (!value)
    return NULL;
  while (isspace ((unsigned char)*value))
    value++;
  for (size_t n = strlen (value); n && isspace ((unsigned char)value[n - 1]);)
    value[--n] = '\0';
  return value[0] ? value : NULL;
}

static int64_t
milliseconds (const char *name)
{
  return strtoll (ocf_parameter (name) ?: "0", NULL, 10);
}

bool
ocf_is_probe (void)
{
  return milliseconds ("CRM_meta_interval") == 0;
}

int64_t
ocf_time_left (void)
{
  int64_t left = end - clock_milliseconds ();

  return left > 1 ? left : 1;
}

void
ocf_reserve_time (int64_t milliseconds)
{
  end -= milliseconds;
}

int64_t
ocf_time_to_finish (void)
{
  return timeout / 4;
}

bool
ocf_retry (void)
{
  poll (NULL, 0, PAUSE);
  return ocf_time_left () > PAUSE;
}

int
ocf_run (const char *const *argv, int64_t most, char said[OCF_LINE])
{
  struct run run = {.argv = argv, .limit = most ?: ocf_time_left ()};

  run_one (&run);
  if (run.status == RUN_HUNG || run.status == RUN_MISSING)
    snprintf (said, OCF_LINE, "%s %s", argv[0],
              run.status == RUN_HUNG ? "timed out" : "is not installed");
  else
    snprintf (said, OCF_LINE, "%.*s", (int)strcspn (run.output, "\n"),
              run.output);
  run_clear (&run);
  return run.status;
}

/* The length of as many clauses of the long TEXT as fit before MORE: half of a
 * command would be bad advice.
 */
static int
clauses (const char *text)
{
  int most = REASON_SIZE - (int)strlen (MORE);

  for (int n = most; n > 0; n--)
    if (strchr (":;,", text[n]) && text[n + 1] == ' ')
      return n;
  return most;
}

int
ocf_exit (int status, const char *format, ...)
{
  char text[1024], clean[1024];
  va_list list;

  va_start (list, format);
  vsnprintf (text, sizeof text, format, list);
  va_end (list);
  control_clean (text, clean, sizeof clean);
  if (strlen (clean) <= REASON_SIZE)
    fprintf (stderr, "ocf-exit-reason:%s\n", clean);
  else
    fprintf (stderr, "%s\nocf-exit-reason:%.*s" MORE "\n", clean,
             clauses (clean), clean);
  return status;
}

static int
usage (FILE *file, const char *program, const struct ocf_action *actions)
{
  fprintf (file, "usage: %s meta-data", program);
  for (; actions->name; actions++)
    fprintf (file, " | %s", actions->name);
  fputs ("\nPacemaker runs this agent; see twinlog-pacemaker(7).\n", file);
  return file == stdout ? OCF_SUCCESS : OCF_ERR_UNIMPLEMENTED;
}

int
ocf_main (int argc, char **argv, const char *meta_data,
          const struct ocf_action *actions)
{
  const char *word = argc == 2 ? argv[1] : "";
  const char *volume = ocf_parameter ("volume");
  const struct ocf_action *action = actions;
  struct option_reader reader = {.program = "twinlog", .rest = argv + 1};
  enum option_token token = option_next (&reader);

  printable_begin ();
  if (token == TOKEN_VERSION)
    return option_answer (&reader, token);
  if (strcmp (word, "meta-data") == 0) {
    fputs (meta_data, stdout);
    return command_written ();
  }
  if (strcmp (word, "usage") == 0 || token == TOKEN_HELP)
    return usage (stdout, argv[0], actions);
  while (action->name && strcmp (action->name, word) != 0)
    action++;
  if (!action->name)
    return usage (stderr, argv[0], actions);
  if (!volume || !tl_name_valid (volume)) {
    /* Nothing can have been started, and a failed stop costs a fence. */
    if (strcmp (word, "stop") == 0)
      return OCF_SUCCESS;
    return ocf_exit (OCF_ERR_CONFIGURED,
                     "volume=%s: expected the name of a volume, such as slog0",
                     volume ?: "");
  }
  signal (SIGCHLD, SIG_DFL);
  signal (SIGPIPE, SIG_IGN);
  openlog ("twinlog-ocf", LOG_PID, LOG_DAEMON);
  tl_log_open (&(struct tl_log_setup){.route = TL_TO_SYSLOG,
                                      .syslog_name = ocf_parameter ("volume")});
  timeout = milliseconds ("CRM_meta_timeout") ?: DEFAULT_TIMEOUT;
  /* The last third is for the score and the answer. */
  end = clock_milliseconds () + timeout * 2 / 3;
  return action->run (volume);
}
