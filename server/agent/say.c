/* What the agent tells the operator and the system's log. */
#include "agent/agent.h"
#include "lib/control.h"

#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#define LINE 8192

/* TEXT gets FORMAT and the arguments after it. */
#define FORMAT_INTO(text, format)                                              \
  do {                                                                         \
    va_list list;                                                              \
    va_start (list, format);                                                   \
    vsnprintf (text, sizeof (text), format, list);                             \
    va_end (list);                                                             \
  } while (0)

static const struct options *speaker;
static bool in_journal; /* standard error is the system's log already */

void
say_begin (const struct options *options)
{
  const char *stream = getenv ("JOURNAL_STREAM");
  char own[64] = "";
  struct stat st;

  speaker = options;
  if (fstat (STDERR_FILENO, &st) == 0)
    snprintf (own, sizeof own, "%ju:%ju", (uintmax_t)st.st_dev,
              (uintmax_t)st.st_ino);
  in_journal = stream && strcmp (stream, own) == 0;
  openlog (options->name, 0, LOG_USER);
  /* The operator's terminal may go away: what was begun continues. */
  signal (SIGPIPE, SIG_IGN);
  signal (SIGHUP, SIG_IGN);
  signal (SIGCHLD, SIG_DFL);
}

void
inform (const char *format, ...)
{
  char text[LINE], clean[LINE];

  FORMAT_INTO (text, format);
  control_clean (text, clean, sizeof clean);
  if (in_journal && speaker->program == PROGRAM_POOLS)
    fprintf (stderr, "%s\n", clean); /* the journal adds the name */
  else
    fprintf (stderr, "%s: %s\n", speaker->name, clean);
  if (!in_journal)
    syslog (LOG_NOTICE, "%s: %s", speaker->volume, clean);
}

int
stop (int status, const char *format, ...)
{
  char text[LINE];

  FORMAT_INTO (text, format);
  inform ("%s", text);
  return status;
}

bool
announce (const struct machine *m, const char *format, ...)
{
  char text[LINE];

  FORMAT_INTO (text, format);
  inform ("%s%s", m->options.dry_run ? "dry run: " : "", text);
  return !m->options.dry_run;
}

void
lack (struct machine *m, const char *format, ...)
{
  size_t used = strlen (m->missing);
  char text[1024];

  FORMAT_INTO (text, format);
  snprintf (m->missing + used, sizeof m->missing - used, "%s%s",
            used ? "; " : "", text);
}

enum tl_result
fail (struct machine *m, int status, const char *format, ...)
{
  FORMAT_INTO (m->failure, format);
  m->failure_status = status;
  return TL_RESULT_FAILED;
}

int
run_aloud (struct run *run)
{
  run_one (run);
  return say_output (run, run->argv[0]);
}

int
say_output (struct run *run, const char *program)
{
  char *text = run->stderr_apart ? run->errors : run->output;

  for (char *line = text, *end; *line; line = end) {
    end = strchrnul (line, '\n');
    inform ("  %.*s", (int)(end - line), line);
    if (*end) {
      *end = end[1] ? ' ' : '\0';
      end++;
    }
  }
  if (run->status == RUN_HUNG)
    inform ("%s has not finished after %d s%s", program,
            (int)(run->took / 1000),
            run->patient ? ", and is left running" : "");
  return run->status;
}
