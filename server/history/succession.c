/* A takeover or a move, as the receiving machine sees it. */
#include "history/observer.h"
#include "state/report.h"
#include "lib/clock.h"

#include <stdio.h>

#define STALLED_AFTER 60000 /* milliseconds */

static int64_t
reported_at (const struct observer *o, const json_t *report)
{
  return o->now - milliseconds_in (report, "seconds-old");
}

static int64_t
connections (const json_t *node)
{
  return number_in (json_object_get (node, "counters"), "connections");
}

/* ---- On the standby ---- */

/* A hang has begun long before the peer reports it. */
static void
note_service (struct observer *o, const json_t *node)
{
  const json_t *report = json_object_get (node, "peer-machine");
  const json_t *service = json_object_get (node, "peer-service");
  const json_t *hang = json_object_get (report, "hang");
  int64_t heard_at = o->now - milliseconds_in (node, "seconds-since-peer");
  int64_t at = reported_at (o, report);
  struct succession *s = &o->succession;
  bool served = s->peer_served;

  s->peer_served = false;
  if (status_is_true (hang, "active"))
    s->served_at = earlier (
        s->served_at, earlier (at - milliseconds_in (hang, "pool-seconds"),
                               at - milliseconds_in (hang, "nfs-seconds")));
  else if (!is_connected (node)) {
    if (served && connections (node) == connections (o->before) &&
        !status_is_true (node, "peer-stopped"))
      s->served_at = heard_at;
  } else if (status_says (node, "peer-role", "Primary")) {
    s->peer_served =
        observer_serves (service) && !status_is_true (report, "link-down");
    if (s->peer_served)
      s->served_at = at;
    else if (!json_is_array (json_object_get (service, "pools")) &&
             o->now > s->served_at + 60000)
      s->served_at = 0; /* it may serve without an agent that says so */
  }
}

/* A later attempt to connect replaces the reason of the disconnect. */
static void
note_cause (struct observer *o, const json_t *node)
{
  const json_t *report = json_object_get (node, "peer-machine");
  const char *peer = text_in (node, "peer-node");
  struct succession *s = &o->succession;

  if (status_says (node, "peer-role", "Primary"))
    s->cause[0] = '\0';
  else if (s->cause[0] || !status_says (o->before, "peer-role", "Primary"))
    return;
  else if (status_says (report, "next", "reset"))
    snprintf (s->cause, sizeof s->cause, "%s announced its reset: %.200s", peer,
              text_in (report, "text"));
  else if (status_is_true (node, "peer-stopped"))
    snprintf (s->cause, sizeof s->cause, "the node on %s was stopped", peer);
  else if (!is_connected (node) ||
           connections (node) != connections (o->before))
    snprintf (s->cause, sizeof s->cause, "the connection to %s was lost (%s)",
              peer, text_in (node, "disconnect-reason"));
}

/* ---- The promotion ---- */

/* The arbiter promotes a member only if no view has come between.  Since then,
 * a new member and a mark may each have taken one more view.
 */
static bool
has_all_writes (const json_t *before, const json_t *node)
{
  const json_t *restored =
      json_object_get (json_object_get (before, "spool"), "restored");
  bool drained =
      status_says (json_object_get (node, "mark"), "kind", "drained");
  int64_t members = (int64_t)json_array_size (
      json_object_get (json_object_get (node, "view"), "members"));

  if (status_is_true (node, "handed-over") ||
      status_is_true (restored, "complete") ||
      status_is_true (restored, "lossless") ||
      (drained &&
       status_says (json_object_get (before, "mark"), "kind", "drained")))
    return true;
  return status_is_true (node, "arbiter") &&
         view_number (node) <= view_number (before) + members + drained &&
         json_array_size (json_object_get (json_object_get (before, "view"),
                                           "members")) == 2 &&
         (status_says (before, "disk-state", "UpToDate") ||
          status_says (before, "disk-state", "Consistent"));
}

/* The node may have confirmed a checkpoint, or read a mark, since BEFORE. */
static const char *
loss_of (const json_t *before, const json_t *node)
{
  const json_t *mark = json_object_get (node, "mark");
  const json_t *restored =
      json_object_get (json_object_get (before, "spool"), "restored");
  bool lacked = status_is_true (before, "may-accept-loss") ||
                status_says (before, "disk-state", "Outdated");

  if (has_all_writes (before, node))
    return "none";
  if (json_is_object (restored))
    lacked =
        !status_is_true (restored, "clean") &&
        milliseconds_in (json_object_get (node, "parameters"), "spool-lag");
  return status_says (mark, "kind", "lost") ||
                 (lacked && !status_says (mark, "kind", "drained"))
             ? "possible"
             : "unknown";
}

/* The last primary has the role again.  An accepted loss has its own event. */
static void
resumed (struct observer *o, const json_t *node)
{
  const json_t *report = json_object_get (node, "machine");
  const char *loss = loss_of (o->before, node);

  event_set (event_add (o->events, "resumed",
                        "this node is the primary again, in view %lld",
                        (long long)view_number (node)),
             "loss", loss);
  if (strcmp (loss, "possible") == 0 && !text_in (report, "log-loss")[0] &&
      !status_says (json_object_get (node, "mark"), "kind", "lost"))
    event_set (
        event_alerts (event_add (
            o->events, "loss",
            "this node was promoted while %s, so the last writes may be lost",
            text_in (o->before, "disk-state"))),
        "loss", loss);
}

static json_t *
add_facts (const struct succession *s, json_t *event)
{
  if (s->cause[0])
    event_set (event, "cause", s->cause);
  return event_set (event, "loss", s->loss);
}

static void
promoted (struct observer *o, const json_t *node)
{
  const json_t *report = tl_fresh_report (node, "peer-machine");
  struct succession *s = &o->succession;

  s->stage = STAGE_PROMOTED;
  s->handed_over = status_is_true (node, "handed-over");
  if (s->handed_over)
    snprintf (s->cause, sizeof s->cause, "%.200s",
              report && !json_object_get (report, "events")
                  ? "a handover, whose reason the peer does not report"
                  : text_in (report, "moving"));
  snprintf (s->loss, sizeof s->loss, "%s", loss_of (o->before, node));
  add_facts (s, event_add (o->events, s->handed_over ? "handover" : "promoted",
                           "this node is the primary, in view %lld",
                           (long long)view_number (node)));
}

/* ---- The service ---- */

/* 0: unknown. */
static int64_t
pause_until (const struct observer *o, const json_t *report)
{
  int64_t from = o->succession.served_at, to = reported_at (o, report);

  return from > 0 && to > from ? to - from : 0;
}

static void
set_pause (json_t *event, int64_t pause)
{
  if (pause)
    json_object_set_new (event, "pause-ms", json_integer (pause));
}

static const char *
loss_in_words (const char *loss)
{
  if (strcmp (loss, "none") == 0)
    return "the log lost no write";
  return strcmp (loss, "possible") == 0 ? "the last writes may be lost"
                                        : "it is unknown if writes were lost";
}

static void
conclude (struct observer *o, const json_t *node, const json_t *report)
{
  struct succession *s = &o->succession;
  int64_t pause = pause_until (o, report);
  bool planned = s->handed_over && !s->cause[0];
  char text[32];
  json_t *event;

  if (strcmp (s->loss, "unknown") == 0 && text_in (report, "log-loss")[0])
    strcpy (s->loss, "possible");
  event = event_add (
      o->events, planned ? "move" : "takeover",
      "took over from %s%s; cause: %s; pause: %s; %s",
      text_in (node, "peer-node"),
      status_is_true (report, "served") ? "" : ", but not everything is served",
      planned       ? "a handover"
      : s->cause[0] ? s->cause
                    : "unknown",
      pause ? event_duration (pause, text) : "unknown",
      loss_in_words (s->loss));
  set_pause (add_facts (s, event), pause);
  if (!planned)
    event_alerts (event);
  if (!s->handed_over)
    o->conditions[CONDITION_COPIES].owes_relief = true;
  s->stage =
      pause && !status_says (report, "nfs", "off") ? STAGE_GRACE : STAGE_NONE;
}

static void
note_stall (struct observer *o, const json_t *node)
{
  struct succession *s = &o->succession;

  s->stalls_at = s->stalls_at ?: o->now + STALLED_AFTER;
  if (s->stalls_at == -1 || o->now < s->stalls_at || s->handed_over)
    return;
  s->stalls_at = -1;
  event_alerts (add_facts (
      s,
      event_add (o->events, "stalled",
                 "taking over from %s, but not serving yet (%.200s); cause: %s",
                 text_in (node, "peer-node"), text_in (node, "next-text"),
                 s->cause[0] ? s->cause : "unknown")));
}

static void
await_grace (struct observer *o, const json_t *report)
{
  const json_t *grace = json_object_get (report, "nfs-grace");
  int64_t pause = pause_until (o, report);
  char text[32];

  if (!json_is_false (json_object_get (grace, "active")))
    return;
  set_pause (event_add (o->events, "grace-ended",
                        "NFS accepts new opens and locks; their pause: %s",
                        event_duration (pause, text)),
             pause);
  o->succession.stage = STAGE_NONE;
}

void
succession_look (struct observer *o, const json_t *node)
{
  const char *primary = text_in (json_object_get (node, "view"), "primary");
  const json_t *report = json_object_get (node, "machine");
  struct succession *s = &o->succession;

  if (s->stage != STAGE_STANDBY && view_number (node) > 0 &&
      !status_says (node, "node", primary)) {
    *s = (struct succession){.stage = STAGE_STANDBY};
    event_add (o->events, "standby", "the primary is %s, in view %lld", primary,
               (long long)view_number (node));
  }
  if (s->stage == STAGE_STANDBY) {
    note_service (o, node);
    note_cause (o, node);
  }
  if (!status_says (node, "role", "Primary"))
    return;
  if (view_number (node) == 1) /* the volume was created again */
    s->stage = STAGE_NONE;
  if (s->stage == STAGE_STANDBY)
    promoted (o, node);
  else if (view_number (o->before) > 0 &&
           !status_says (o->before, "role", "Primary"))
    resumed (o, node);
  if (s->stage == STAGE_PROMOTED && status_is_true (report, "tried") &&
      (status_is_true (report, "served") ||
       json_array_size (json_object_get (report, "pools")) > 0) &&
      observer_serves (json_object_get (node, "service")))
    conclude (o, node, report);
  if (s->stage == STAGE_PROMOTED)
    note_stall (o, node);
  if (s->stage == STAGE_GRACE)
    await_grace (o, report);
}

void
succession_recall (struct succession *s, const json_t *event)
{
  if (event_is (event, "standby"))
    *s = (struct succession){.stage = STAGE_STANDBY};
  else if (event_is (event, "stalled"))
    s->stalls_at = -1;
  else if (event_is (event, "takeover") || event_is (event, "move"))
    s->stage = STAGE_NONE;
  else if (event_is (event, "promoted") || event_is (event, "handover")) {
    s->stage = STAGE_PROMOTED;
    s->handed_over = event_is (event, "handover");
    event_ascii (text_in (event, "cause"), s->cause);
    snprintf (s->loss, sizeof s->loss, "%s", text_in (event, "loss"));
  }
}
