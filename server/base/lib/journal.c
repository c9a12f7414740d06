#include "lib/journal.h"
#include "lib/say.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

static const char *speaker, *subject;
static bool in_journal; /* standard error is the system's log already */
static bool in_unit;

void
journal_begin (const char *program, const char *volume, bool unit)
{
  const char *stream = getenv ("JOURNAL_STREAM");
  char own[64] = "";
  struct stat st;

  speaker = program;
  subject = volume;
  in_unit = unit;
  if (fstat (STDERR_FILENO, &st) == 0)
    snprintf (own, sizeof own, "%ju:%ju", (uintmax_t)st.st_dev,
              (uintmax_t)st.st_ino);
  in_journal = stream && strcmp (stream, own) == 0;
  openlog (program, 0, LOG_USER);
  /* The operator's terminal may go away: what was begun continues. */
  signal (SIGPIPE, SIG_IGN);
  signal (SIGHUP, SIG_IGN);
  signal (SIGCHLD, SIG_DFL);
}

void
inform (const char *format, ...)
{
  char text[JOURNAL_LINE], clean[JOURNAL_LINE];

  FORMAT_INTO (text, format);
  control_clean (text, clean, sizeof clean);
  if (in_journal && in_unit)
    fprintf (stderr, "%s\n", clean); /* the journal adds the name */
  else
    fprintf (stderr, "%s: %s\n", speaker, clean);
  if (!in_journal)
    syslog (LOG_NOTICE, "%s: %s", subject, clean);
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
