#include "lib/journal.h"
#include "lib/exit.h"

#include <signal.h>
#include <string.h>
#include <syslog.h>

static bool unattended;

void
journal_begin (const char *program, const char *volume, unsigned flags)
{
  bool named = (flags & JOURNAL_UNIT) && tl_log_in_journal ();

  unattended = flags & JOURNAL_UNATTENDED;
  tl_log_open (&(struct tl_log_setup){.route = TL_TO_BOTH,
                                      .stderr_name = named ? NULL : program,
                                      .syslog_name = volume,
                                      .one_line = true,
                                      .dry_run = flags & JOURNAL_DRY_RUN,
                                      .retries = true});
  openlog (program, 0, LOG_USER);
  /* The operator's terminal may go away: what was begun continues. */
  signal (SIGPIPE, SIG_IGN);
  signal (SIGHUP, SIG_IGN);
  signal (SIGCHLD, SIG_DFL);
}

enum tl_level
journal_level (int status)
{
  if (status == TL_DONE)
    return TL_INFO;
  return unattended || (status != TL_USAGE && status != TL_REFUSED &&
                        status != TL_UNREACHABLE)
             ? TL_ERROR
             : TL_NOTICE;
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
  enum tl_level level = run->status == 0 ? TL_INFO : TL_WARNING;

  for (char *line = text, *end; *line; line = end) {
    end = strchrnul (line, '\n');
    tl_log (level, "  %.*s", (int)(end - line), line);
    if (*end) {
      *end = end[1] ? ' ' : '\0';
      end++;
    }
  }
  if (run->status == RUN_HUNG)
    tl_log (TL_ERROR, "%s has not finished after %d s%s", program,
            (int)(run->took / 1000),
            run->patient ? ", and is left running" : "");
  return run->status;
}
