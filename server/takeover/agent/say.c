/* What the agent tells the operator and the system's log. */
#include "agent/agent.h"

int
stop (int status, const char *format, ...)
{
  char text[JOURNAL_LINE];

  FORMAT_INTO (text, format);
  tl_log (journal_level (status), "%s", text);
  return status;
}

bool
announce_as (enum tl_level level, const struct agent *a, const char *format,
             ...)
{
  char text[JOURNAL_LINE];

  FORMAT_INTO (text, format);
  tl_log (level, "%s%s", a->options.dry_run ? "dry run: " : "", text);
  return !a->options.dry_run;
}

enum tl_result
fail (struct agent *a, int status, const char *format, ...)
{
  FORMAT_INTO (a->failure, format);
  a->failure_status = status;
  return TL_RESULT_FAILED;
}

bool
step_is_permitted (struct agent *a, struct tl_decision decision)
{
  const char *assertion = tl_takeover_check (&a->facts, decision);

  if (assertion && assertion != a->failed_assertion)
    tl_log (TL_ERROR,
            "internal error: the step \"%s\" (%s) is withheld, since the "
            "assertion \"%s\" has failed",
            tl_step_word (decision.step), tl_reason_word (decision.reason),
            assertion);
  a->failed_assertion = assertion;
  return !assertion;
}
