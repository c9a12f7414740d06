#include "status/headline_draft.h"

#include "lib/line.h"
#include "lib/say.h"

#include <time.h>

#define POOLS_NAMED 3

/* ---- Texts ---- */

/* The date is left out on the day of NOW. */
static const char *
clock_text (int64_t at, int64_t now, char text[32])
{
  time_t then = (time_t)(at / 1000), today = (time_t)(now / 1000);
  struct tm a = {0}, b = {0};

  localtime_r (&then, &a);
  localtime_r (&today, &b);
  strftime (text, 32,
            a.tm_year == b.tm_year && a.tm_yday == b.tm_yday ? "%H:%M"
                                                             : "%F %H:%M",
            &a);
  return text;
}

static void
append (char *text, size_t size, const char *glue, const char *more)
{
  size_t used = strlen (text);

  snprintf (text + used, size - used, "%s%s", used ? glue : "", more);
}

void
draft_add_status (struct draft *d, const char *text)
{
  if (!strstr (d->is->status, text))
    append (d->is->status, HEADLINE_TEXT, "; ", text);
}

void
draft_add_since (struct draft *d, int64_t ago)
{
  char time[32];

  if (ago > 0)
    append (d->title, sizeof d->title, " since ",
            clock_text (d->now - ago, d->now, time));
}

/* The manual has a recipe under the word of each finding. */
static void
act_on (struct draft *d, struct status_finding finding)
{
  if (finding.kind == TL_FINDING_DISK_MISSING ||
      finding.kind == TL_FINDING_ARBITER_DISK)
    ACTION (d, "follow \"Replacing a disk\" in twinlog-guide(7)");
  else if (finding.kind == TL_FINDING_NO_AGENT && finding.node)
    draft_start_agent (d, finding.node);
  else if (finding.kind == TL_FINDING_LOSES_WRITES && finding.node &&
           d->report.n_pools == 1)
    ACTION (d, "on %s, run: twinlog setup %s", finding.node,
            SHELL_WORD (d->report.pools[0].name));
  else if (finding.kind == TL_FINDING_BUSY)
    draft_wait (d);
  else
    ACTION (d, "follow the entry %s in twinlog-readiness(7)",
            finding.kind < TL_FINDINGS ? tl_finding_word (finding.kind)
                                       : "FINDINGS");
}

/* The status omits the table's remedy, which ends the line. */
void
draft_quote (struct draft *d, struct status_finding finding)
{
  char remedy[HEADLINE_TEXT] = "; ";
  const char *end;

  if (finding.kind < TL_FINDINGS)
    tl_finding_remedy (finding.kind, d->volume, remedy, sizeof remedy);
  end = remedy[2] ? strstr (finding.text, remedy) : NULL;
  STATUS (d, "%.*s", end ? (int)(end - finding.text) : HEADLINE_TEXT - 1,
          finding.text);
  act_on (d, finding);
}

bool
draft_quote_kind (struct draft *d, enum tl_finding kind)
{
  struct status_finding finding;

  for (size_t i = 0; status_finding (d->node, i, &finding); i++)
    if (finding.kind == kind) {
      draft_quote (d, finding);
      return true;
    }
  return false;
}

/* ---- Actions that several states share ---- */

void
draft_start_agent (struct draft *d, const char *node)
{
  ACTION (d, "on %s, run: systemctl start twinlog-pools@%s", node, d->volume);
}

/* Anybody can show another key, so the administrator has to compare it. */
bool
draft_other_key (struct draft *d)
{
  const json_t *tls = json_object_get (d->json, "tls");
  bool here = status_says (tls, "refused", "here");
  const char *refuser = here ? d->here : d->peer;

  if (!here && !status_says (tls, "refused", "there"))
    return false;
  STATUS (d, "%s refuses the key %s, because it has pinned another", refuser,
          text_in (tls, here ? "refused-fingerprint" : "fingerprint"));
  ACTION (d,
          "if the status on %s has the same key, on %s, run: twinlog "
          "forget-peer %s",
          d->peer, refuser, d->volume);
  return true;
}

void
draft_repair_arbiter (struct draft *d)
{
  draft_add_status (d, text_in (d->json, "arbiter-reason"));
  ACTION (d,
          "restart neither machine; to find the fault, on both, run: "
          "twinlog arbiter status %s",
          d->volume);
}

void
draft_split_brain (struct draft *d)
{
  STATUS (d, "split brain: each node has data that its peer lacks");
  ACTION (d, "immediately follow " RECIPE ("Split brain"));
}

void
draft_wait (struct draft *d)
{
  ACTION (d, "wait; to follow it, run: twinlog status %s --watch", d->volume);
}

/* ---- The headline ---- */

/* An old report still has the names. */
static void
name_subject (struct draft *d)
{
  const struct tl_agent_report *const reports[] = {&d->report, &d->node->own,
                                                   &d->node->peer};
  char *subject = d->is->subject, name[48];

  for (size_t r = 0; r < 3 && !subject[0]; r++)
    for (unsigned i = 0; i < reports[r]->n_pools && i <= POOLS_NAMED; i++)
      append (subject, sizeof d->is->subject, ", ",
              i < POOLS_NAMED
                  ? control_clean (reports[r]->pools[i].name, name, sizeof name)
                  : "...");
  if (!subject[0])
    control_clean (d->volume, subject, sizeof d->is->subject);
}

/* The serving machine is the one that would move or reset. */
static void
add_maintenance (struct draft *d)
{
  int64_t left = (int64_t)report_maintenance_left (d->serving ? &d->report
                                                              : &d->node->own);
  char time[32];

  if (left <= 0)
    return;
  d->is->maintenance = (left + 999) / 1000;
  append (d->title, sizeof d->title, ", in MAINTENANCE until ",
          clock_text (d->now + left, d->now, time));
  draft_add_status (
      d, "automatic moves and resets are suspended, but takeovers are not");
  if (d->is->level == HEADLINE_OK)
    d->is->level = HEADLINE_NOTICE;
  if (!d->is->action[0])
    ACTION (d, "to end the maintenance sooner, run: twinlog maintenance %s off",
            d->volume);
}

static void
finish (struct draft *d)
{
  struct headline *is = d->is;

  snprintf (is->title, sizeof is->title, "%s: %s", is->subject, d->title);
  control_clean (is->title, is->title, sizeof is->title);
  control_clean (is->status, is->status, sizeof is->status);
  control_clean (is->action, is->action, sizeof is->action);
}

void
headline_of (const struct takeover_status *node, int64_t now,
             struct headline *headline)
{
  const struct volume_status *volume = &node->volume;
  struct draft d = {.node = node,
                    .facts = &volume->facts,
                    .json = volume->json,
                    .volume = volume->name,
                    .here = volume->node,
                    .peer = text_in (volume->json, "peer-node")[0]
                                ? volume->peer
                                : "the peer",
                    .takeover = volume->fence != TL_FENCE_OFF,
                    .report = serving_report (node),
                    .now = now,
                    .is = headline};

  *headline = (struct headline){0};
  d.plain = !d.takeover && !volume->parameters.serve_address &&
            !node->own.has_step && !node->peer.has_step;
  if (d.facts->role == TL_PRIMARY) {
    d.serving = d.here;
    d.standby = d.peer;
    d.service = &node->service;
  } else if (peer_serves (d.facts)) {
    d.serving = d.peer;
    d.standby = d.here;
    d.service = &node->peer_service;
  }
  name_subject (&d);
  if (d.serving)
    draft_with_primary (&d);
  else
    draft_without_primary (&d);
  add_maintenance (&d);
  finish (&d);
}

void
headline_of_silence (const char *subject, const char *node,
                     struct headline *headline)
{
  struct draft d = {.is = headline};

  *headline = (struct headline){.level = HEADLINE_WARNING};
  control_clean (subject, headline->subject, sizeof headline->subject);
  TITLE (&d, "UNKNOWN on %s", node);
  STATUS (&d, "the node on %s does not answer; the other machine may serve",
          node);
  ACTION (&d,
          "restart nothing before you have read the other machine's status; "
          "follow " RECIPE ("The node does not answer"));
  finish (&d);
}

json_t *
headline_json (const struct headline *headline)
{
  static const char *const levels[] = {"ok", "notice", "warning", "critical"};
  json_t *served = headline->state == TL_CLIENTS_UNKNOWN
                       ? json_null ()
                       : json_boolean (headline->state == TL_CLIENTS_SERVED);

  return json_pack ("{s:s, s:o, s:s, s:o, s:o, s:o, s:I}", "state",
                    tl_clients_word (headline->state), "served", served,
                    "level", levels[headline->level], "text",
                    tl_json_string (headline->title), "status-text",
                    tl_json_string (headline->status), "action-text",
                    tl_json_string (headline->action), "maintenance-seconds",
                    (json_int_t)headline->maintenance);
}
