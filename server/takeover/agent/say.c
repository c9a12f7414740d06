/* What the agent tells the operator and the system's log. */
#include "agent/agent.h"

int
stop (int status, const char *format, ...)
{
  char text[JOURNAL_LINE];

  FORMAT_INTO (text, format);
  inform ("%s", text);
  return status;
}

bool
announce (const struct agent *a, const char *format, ...)
{
  char text[JOURNAL_LINE];

  FORMAT_INTO (text, format);
  inform ("%s%s", a->options.dry_run ? "dry run: " : "", text);
  return !a->options.dry_run;
}

enum tl_result
fail (struct agent *a, int status, const char *format, ...)
{
  FORMAT_INTO (a->failure, format);
  a->failure_status = status;
  return TL_RESULT_FAILED;
}
