/* What an alert says: what happened, what was lost, and what to do. */
#include "history/alert.h"
#include "lib/journal.h"

#define WIDTH 72
#define LISTED 30 /* events */

/* The most serious comes first, and names an alert with several events. */
static const struct wording {
  const char *kind, *title, *advice;
} wordings[] = {
    {"loss", "acknowledged writes may be lost",
     "Tell the users, and check the data that was being written. "
     "See \"A loss was accepted\" in twinlog-recovery(7)."},
    {"takeover", "took over the pools",
     "Repair the cause. If the other machine is off, start it; it rejoins "
     "automatically. Do not restart this machine until the status shows "
     "copies:2. "
     "See \"A node comes back\" in twinlog-recovery(7)."},
    {"stalled", "a takeover has not finished",
     "Do not restart this machine. Read the agent's log. "
     "See \"THE TAKEOVER NEEDS HELP\" in twinlog-recovery(7)."},
    {"reset", "the machine reset itself",
     "Repair the cause before you move the pools back. "
     "See \"A machine has reset itself\" in twinlog-recovery(7)."},
    {"not-served", "the pools may not be served",
     "Read the status on both machines before you restart or power off either. "
     "See \"FROM SYMPTOM TO RECIPE\" in twinlog-recovery(7)."},
    {"node-down", "the node does not answer",
     "Read the status on the other machine before you restart anything. "
     "See \"The node does not answer\" in twinlog-recovery(7)."},
    {"crash", "the machine restarted unexpectedly",
     "Check its power supply, its watchdog, and journalctl -k -b -1. "
     "See \"FROM SYMPTOM TO RECIPE\" in twinlog-recovery(7)."},
    {"degraded", "the pair runs on one machine",
     "Check the standby and the replication link. Do not restart the primary "
     "until the status shows copies:2. "
     "See \"A node comes back\" in twinlog-recovery(7)."},
    {"not-ready", "a crash might not be taken over",
     "Run twinlog check, which names each fault and its remedy. "
     "See \"The pair is not ready\" in twinlog-recovery(7)."},
    {"finding", "a fault needs attention",
     "Apply the remedy above, and run twinlog check. No reminder follows. "
     "Look up the name in brackets under \"FINDINGS\" in "
     "twinlog-readiness(7)."},
    {"protected", "both machines have a copy again", NULL},
    {"ready", "a crash would be taken over again", NULL},
    {"served", "the pools are served", NULL},
    {"node-up", "the node answers again", NULL},
    {"test", "test", NULL},
    {NULL, "see the history", "Read the status on both machines."},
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

/* Only valid names and fixed text, so nothing needs to be encoded. */
const char *
alert_subject (const struct alert *alert, char text[EVENT_TEXT])
{
  snprintf (text, EVENT_TEXT, "twinlog %s on %s: %s%s", alert->config->volume,
            alert->config->node, wording_of (alert)->title,
            json_array_size (alert->events) > 1 ? " (and other events)" : "");
  return text;
}

/* Indented, so that no line means anything to a mailer. */
__attribute__ ((format (printf, 2, 3))) static void
paragraph (FILE *out, const char *format, ...)
{
  char text[EVENT_TEXT], clean[EVENT_TEXT], *rest = clean, *word;
  int column = 0;

  FORMAT_INTO (text, format);
  event_ascii (text, clean);
  while ((word = strsep (&rest, " "))) {
    if (column > 0 && column + 1 + strlen (word) > WIDTH) {
      fputc ('\n', out);
      column = 0;
    }
    column += fprintf (out, "%s%s", column ? " " : "  ", word);
  }
  fputc ('\n', out);
}

static const char *
loss_text (const struct alert *alert)
{
  const json_t *node = alert->node;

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
  if (!wording_of (alert)->advice ||
      strcmp (alert_kind (alert), "not-ready") == 0 ||
      strcmp (alert_kind (alert), "finding") == 0 ||
      strcmp (alert_kind (alert), "degraded") == 0)
    return "Not by this event.";
  if (status_says (node, "survival-reason", "no-copy"))
    return "Possibly: neither node has a current copy of the log in RAM.";
  return "Unknown to this machine. A machine that takes over says so in its "
         "own alert, and in twinlog history.";
}

static void
write_state (const json_t *node, FILE *out)
{
  if (!node) {
    paragraph (out, "The node does not answer.");
    return;
  }
  paragraph (out, "role: %s; peer: %s; copies: %d", text_in (node, "role"),
             text_in (node, "peer-role"), (int)number_in (node, "copies"));
  if (text_in (node, "survival-text")[0])
    paragraph (out, "data: %s", text_in (node, "survival-text"));
  if (!status_says (node, "next", "nothing"))
    paragraph (out, "next: %s (%s)", text_in (node, "next"),
               text_in (node, "next-text"));
  if (text_in (node, "takeover-text")[0])
    paragraph (out, "takeover: %s (%s)", text_in (node, "takeover-verdict"),
               text_in (node, "takeover-text"));
}

void
alert_write_body (const struct alert *alert, FILE *out)
{
  const struct wording *w = wording_of (alert);
  const char *volume = alert->config->volume;
  size_t n = json_array_size (alert->events);
  char time[40];

  fprintf (out, "What happened on %s:\n", alert->config->node);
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
  fputs ("\nThe state now:\n", out);
  write_state (alert->node, out);
  fputs ("\nWhat to do:\n", out);
  if (!w->advice && text_in (alert->node, "log-loss")[0])
    w = wordings;
  paragraph (out, "%s", w->advice ?: "This event needs no action.");
  fprintf (out,
           "\nFor details:\n  twinlog status %s\n  twinlog check %s\n"
           "  twinlog history %s\n",
           volume, volume, volume);
}
