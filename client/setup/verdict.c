/* The end of a setup: would a crash be taken over? */
#include "setup/setup.h"
#include "check/takeover.h"
#include "history/alert.h"
#include "lib/clock.h"
#include "query/wake.h"
#include "status/read.h"

#include "rules/readiness.h"

#define SETTLE 60000 /* milliseconds for a new pool's problems to clear */

/* Does the verdict depend on a setup that the other machine has yet to finish?
 */
static bool
is_peers_turn (const struct setup_job *job)
{
  json_t *node = status_of (job->parameters.config.control, job->volume, NULL);
  enum tl_finding first = takeover_status_of (node).reason;

  json_decref (node);
  return first == TL_FINDING_NOT_CREATED || first == TL_FINDING_DISCONNECTED ||
         (first == TL_FINDING_NO_POOL && job->facts.imported != TL_YES);
}

/* An agent can take minutes to share or inspect a pool with many datasets. */
static bool
is_in_progress (const json_t *verdict)
{
  enum tl_finding first = tl_finding_of_word (command_word (verdict, "reason"));

  return first == TL_FINDING_BUSY || first == TL_FINDING_NOT_INSPECTED;
}

static void
print_progress (const json_t *verdict)
{
  char clean[1024];

  printf ("Still waiting: %s\n",
          control_clean (command_word (verdict, "text"), clean, sizeof clean));
}

static void
name_peers_turn (const struct setup_job *job)
{
  if (job->facts.imported == TL_YES)
    lines_print_command (job);
  else
    puts ("The other machine does the rest.  If its twinlog setup has exited, "
          "run it again.");
}

static void
name_mail (const struct setup_job *job)
{
  char why[EVENT_TEXT];

  if (alert_target (&job->parameters.config, CHANNEL_MAIL) &&
      !alert_has_mailer (why))
    printf ("# No mail can be sent: %s.\n", why);
  printf ("# twinlog test-alert %s shows whether root gets mail.\n",
          job->volume);
}

int
setup_conclude (const struct setup_job *job)
{
  int64_t now = clock_milliseconds (), end = now + job->timeout;
  int64_t settled = now + SETTLE, quiet = settled;
  bool waits = is_peers_turn (job), ready, loses;
  json_t *verdict;

  setup_require_pin (job);
  if (waits)
    name_peers_turn (job);
  if (waits && job->no_wait)
    return TL_DONE;
  puts ("Waiting until a crash would be taken over.");
  for (;; wake_for_node (job->parameters.config.control, job->volume,
                         WAKE_PATIENCE),
          waits = is_peers_turn (job)) {
    now = clock_milliseconds ();
    setup_require_pin (job);
    if (waits && job->no_wait) { /* a passing finding had hidden it */
      name_peers_turn (job);
      return TL_DONE;
    }
    if (waits && now < end) {
      quiet = settled = now + SETTLE;
      continue;
    }
    verdict = check_takeover (&job->parameters.config, true);
    ready = status_is_true (verdict, "ready");
    if (is_in_progress (verdict)) {
      waits = true;
      now = clock_milliseconds ();
      settled = now + SETTLE;
      if (now >= quiet && now < end) {
        print_progress (verdict);
        quiet = settled;
      }
    }
    if (ready || now >= end || now >= settled)
      break;
    json_decref (verdict);
  }
  printf ("# twinlog size %s shows, under load, if the log overflows.\n",
          SHELL_WORD (job->pool));
  name_mail (job);
  if (ready)
    printf ("# Setup cannot see what the clients see, so rehearse while one of "
            "them reads:\n# run twinlog move %s on the serving machine, and "
            "then on the other.\n",
            job->volume);
  check_takeover_findings (verdict, false);
  /* The peer's losses are for its own setup. */
  loses = check_loses_writes (verdict, job->parameters.config.node);
  json_decref (verdict);
  if (ready)
    return loses ? TL_FAILED : TL_DONE;
  return waits ? TL_TIMED_OUT : TL_FAILED;
}
