/* What an alert says: what happened, what was lost, and what to do. */
#include "history/alert.h"
#include "lib/clock.h"
#include "lib/journal.h"
#include "status/headline.h"

#define LISTED 30 /* events */

/* The most serious comes first, and names an alert with several events.  The
 * headline says what to do now, and the advice what remains afterwards.
 */
static const struct wording {
  const char *kind, *title, *advice;
  bool harmless; /* to the data */
} wordings[] = {
    {"loss", "acknowledged writes may be lost",
     "tell the users, and check the data that was being written; see \"A loss "
     "was accepted\" in twinlog-recovery(7)",
     false},
    {"takeover", "took over the pools",
     "find and repair the cause of the takeover before you move the pools back",
     false},
    {"stalled", "a takeover has not finished", NULL, false},
    {"reset", "the machine reset itself",
     "repair the cause of the reset before you move the pools back; see \"A "
     "machine has reset itself\" in twinlog-recovery(7)",
     false},
    {"not-served", "the service was interrupted", NULL, false},
    {"node-down", "the node does not answer", NULL, false},
    {"crash", "the machine restarted unexpectedly",
     "check this machine's power supply and watchdog, and run: journalctl -k "
     "-b -1",
     false},
    {"degraded", "the pair runs on one machine", NULL, true},
    {"not-ready", "a crash might not be taken over", NULL, true},
    {"finding", "a fault needs attention",
     "apply the remedy of each finding in this mail, since no reminder "
     "follows; "
     "see \"FINDINGS\" in twinlog-readiness(7)",
     true},
    {"protected", "both machines have a copy again", NULL, true},
    {"ready", "a crash would be taken over again", NULL, true},
    {"served", "the pools are served", NULL, true},
    {"node-up", "the node answers again", NULL, true},
    {"test", "test", NULL, true},
    {NULL, "see the history", NULL, false},
};

static bool
any_says (const struct alert *alert, const char *key, const char *word)
{
  const json_t *event;
  size_t i;

  json_array_foreach (alert->events, i, event)
    if (status_says (event, key, word))
      return true;
  return false;
}

static const struct wording *
wording_of (const struct alert *alert)
{
  const struct wording *w = wordings;

  while (w->kind && !any_says (alert, "event", w->kind))
    w++;
  return w;
}

const char *
alert_kind (const struct alert *alert)
{
  return wording_of (alert)->kind ?: "unknown";
}

static bool
is_kind (const struct alert *alert, const char *kind)
{
  return strcmp (alert_kind (alert), kind) == 0;
}

static void
find_headline (const struct alert *alert, struct headline *headline)
{
  struct takeover_status status = takeover_status_of (alert->node);

  if (alert->node)
    headline_of (&status, clock_calendar (), headline);
  else
    headline_of_silence (alert->config->volume, alert->config->node, headline);
}

/* The headline is the present, and the title is the event.  The subject is
 * ASCII, so that it needs no encoding.
 */
const char *
alert_subject (const struct alert *alert, char text[EVENT_TEXT])
{
  struct headline headline;
  bool repeats;

  find_headline (alert, &headline);
  repeats = is_kind (alert, headline.state == TL_CLIENTS_SERVED ? "served"
                                                                : "not-served");
  snprintf (text, EVENT_TEXT, "twinlog %s on %s: %s%s%s%s",
            alert->config->volume, alert->config->node, headline.title,
            repeats ? "" : "; ", repeats ? "" : wording_of (alert)->title,
            json_array_size (alert->events) > 1 ? " (and other events)" : "");
  for (char *at = text; *at; at++)
    if (*at < ' ' || *at > '~')
      *at = '?';
  return text;
}

/* Indented, so that no line means anything to a mailer.  It is not wrapped, so
 * that a command can be pasted.
 */
__attribute__ ((format (printf, 2, 3))) static void
paragraph (FILE *out, const char *format, ...)
{
  char text[EVENT_TEXT], clean[EVENT_TEXT];

  FORMAT_INTO (text, format);
  fprintf (out, "  %s\n", event_clean (text, clean));
}

static const char *
loss_text (const struct alert *alert)
{
  const json_t *node = alert->node;
  struct volume_status volume = volume_status_of (node);

  if (any_says (alert, "loss", "possible"))
    return "Possibly: the log may lack its last writes.";
  if (any_says (alert, "loss", "unknown"))
    return "Unknown. If the promotion could lose writes, the node's log says "
           "so.";
  if (any_says (alert, "loss", "none") && text_in (node, "log-loss")[0])
    return "The log itself lost nothing.";
  if (any_says (alert, "loss", "none"))
    return "The log lost nothing. Only writes that bypass it, as with "
           "sync=disabled or an async export, can be lost; twinlog check "
           "names such settings.";
  if (wording_of (alert)->harmless)
    return "This event has lost no data.";
  if (!text_in (node, "log-loss")[0] && volume.facts.drained)
    return "No loss is on record, and in write-through every acknowledged "
           "write is on the pool's disks.";
  if (!text_in (node, "log-loss")[0] && volume.promotion.loss == TL_LOSS_NONE)
    return "The log lost nothing when this machine became the primary.";
  if (!text_in (node, "log-loss")[0] &&
      volume.facts.mark.kind == TL_MARK_DRAINED)
    return "Nothing, if the arbiter confirms that write-through was on.";
  if (status_says (node, "survival-reason", "no-copy"))
    return "Possibly: neither node has a current copy of the log in RAM.";
  return "Unknown to this machine. A machine that takes over says so in its "
         "own alert, and in twinlog history.";
}

void
alert_write_body (const struct alert *alert, FILE *out)
{
  const char *advice = wording_of (alert)->advice;
  const char *volume = alert->config->volume;
  size_t n = json_array_size (alert->events);
  struct headline headline;
  char time[40];

  find_headline (alert, &headline);
  paragraph (out, "%s", headline.title);
  paragraph (out, "status: %s", headline.status);
  paragraph (out, "action: %s",
             headline.action[0] ? headline.action : advice ?: "none");
  fprintf (out, "\nWhat happened on %s:\n", alert->config->node);
  if (n > LISTED)
    paragraph (out, "(The history has %zu earlier events.)", n - LISTED);
  for (size_t i = n > LISTED ? n - LISTED : 0; i < n; i++) {
    const json_t *event = json_array_get (alert->events, i);

    paragraph (out, "%s: %s", event_time (event, time),
               text_in (event, "text"));
  }
  fputs ("\nWas anything lost?\n", out);
  paragraph (out, "%s", loss_text (alert));
  if (text_in (alert->node, "log-loss")[0])
    paragraph (out, "Nobody has acknowledged the loss that was %s.",
               text_in (alert->node, "log-loss"));
  if (advice && headline.action[0]) {
    fputs ("\nAfterwards:\n", out);
    paragraph (out, "%s", advice);
  }
  fprintf (out,
           "\nFor details:\n  twinlog status %s\n  twinlog check %s\n"
           "  twinlog history %s\n",
           volume, volume, volume);
}
