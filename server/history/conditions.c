/* The faults that raise an alert if they last, and another when they end. */
#include "history/observer.h"
#include "state/report.h"

#include <stdio.h>

#define RELAPSES_MOST 4

/* UNJUDGED: the status cannot tell, or another condition has the fault. */
enum health_of { GOOD, BAD, UNJUDGED };

static enum health_of
judge_node (const json_t *node, char why[EVENT_TEXT])
{
  snprintf (why, EVENT_TEXT, "it is stopped, does not start, or hangs");
  return node ? GOOD : BAD;
}

/* The serving machine's warning that explains an outage, or NULL. */
static const json_t *
outage_finding (const json_t *node)
{
  const char *primary = text_in (
      node, status_says (node, "role", "Primary") ? "node" : "peer-node");
  const json_t *entry;
  size_t i;

  json_array_foreach (json_object_get (node, "takeover-warnings"), i, entry)
    if (status_says (entry, "node", primary) &&
        tl_finding_is (tl_finding_of_word (text_in (entry, "reason")),
                       TL_IS_OUTAGE))
      return entry;
  return NULL;
}

static void
add_cause (char why[EVENT_TEXT], const char *cause)
{
  size_t used = strlen (why);

  if (!strstr (why, cause))
    snprintf (why + used, EVENT_TEXT - used, "%s%s", used ? "; " : "", cause);
}

static enum health_of
judge_service (const json_t *node, char why[EVENT_TEXT])
{
  bool here = status_says (node, "role", "Primary");
  const json_t *service =
      json_object_get (node, here ? "service" : "peer-service");
  const json_t *report = tl_serving_report (node);

  if (view_number (node) == 0)
    return UNJUDGED;
  if (!here && !status_says (node, "peer-role", "Primary"))
    snprintf (why, EVENT_TEXT, "this node sees no primary%s (%s)",
              is_connected (node) ? "" : ", but its peer may be serving",
              text_in (node, "next-text"));
  else if (here && status_is_true (node, "suspended"))
    snprintf (why, EVENT_TEXT, "%s", text_in (node, "suspended-reason"));
  else if (!json_is_array (json_object_get (service, "pools")))
    return UNJUDGED;
  else if (!status_is_true (report, "served") ||
           status_is_true (json_object_get (report, "hang"), "active"))
    snprintf (why, EVENT_TEXT, "%s", text_in (report, "text"));
  else if (!observer_serves (service))
    snprintf (why, EVENT_TEXT,
              "a pool or a service is not up (address: %s, NFS: %s)",
              text_in (service, "address"), text_in (service, "nfs"));
  else
    return GOOD;
  add_cause (why, text_in (outage_finding (node), "text"));
  add_cause (why, text_in (service, "address-text"));
  add_cause (why, text_in (service, "nfs-text"));
  return BAD;
}

bool
conditions_see_outage (const json_t *node)
{
  char why[EVENT_TEXT];

  return judge_service (node, why) == BAD;
}

static enum health_of
judge_copies (const json_t *node, char why[EVENT_TEXT])
{
  if (number_in (node, "copies") == 2)
    return GOOD;
  if (is_connected (node))
    snprintf (why, EVENT_TEXT, "the resync has not finished");
  else
    snprintf (why, EVENT_TEXT, "the peer is not connected (%s)",
              text_in (node, "disconnect-reason"));
  return status_says (node, "role", "Primary") ||
                 status_says (node, "peer-role", "Primary")
             ? BAD
             : UNJUDGED;
}

static enum health_of
judge_readiness (const json_t *node, char why[EVENT_TEXT])
{
  const json_t *ready = json_object_get (node, "takeover-ready");

  if (json_is_true (ready))
    return GOOD;
  if (!json_is_false (ready) || number_in (node, "copies") < 2 ||
      conditions_see_outage (node))
    return UNJUDGED;
  snprintf (why, EVENT_TEXT, "%s", text_in (node, "takeover-text"));
  return BAD;
}

static const struct rule {
  enum health_of (*judge) (const json_t *node, char why[EVENT_TEXT]);
  int fifths; /* of alert-delay=, as in scripts/prometheus/alerts.yml */
  const char *bad, *bad_text, *good, *good_text;
} rules[CONDITIONS] = {
    [CONDITION_NODE] = {judge_node, 2, "node-down", "the node has not answered",
                        "node-up", "the node answers again"},
    [CONDITION_SERVICE] = {judge_service, 2, "not-served",
                           "full service has not been confirmed", "served",
                           "the pools are served"},
    [CONDITION_COPIES] = {judge_copies, 5, "degraded",
                          "the pair has run on one machine", "protected",
                          "both machines have a copy again"},
    [CONDITION_READINESS] = {judge_readiness, 5, "not-ready",
                             "a takeover has not been assured", "ready",
                             "a crash would be taken over again"},
};

/* Connected machines see the same faults, so only one of them speaks. */
bool
conditions_peer_speaks (const json_t *node)
{
  if (!status_is_true (
          json_object_get (tl_fresh_report (node, "peer-machine"), "events"),
          "alerts") ||
      status_says (node, "role", "Primary"))
    return false;
  return status_says (node, "peer-role", "Primary") ||
         strcmp (text_in (node, "peer-node"), text_in (node, "node")) < 0;
}

void
condition_alerted (struct condition *c, int64_t at)
{
  if (!c->remind_at && at >= c->calm_at)
    c->relapses = 0;
  else if (!c->remind_at && c->relapses < RELAPSES_MOST)
    c->relapses++;
  c->calm_at = c->remind_at = at + DAY;
  c->owes_relief = true;
}

void
condition_ended (struct condition *c)
{
  *c = (struct condition){.relapses = c->relapses, .calm_at = c->calm_at};
}

static void
raise_alert (struct observer *o, enum condition_kind kind, const json_t *node,
             const char *why)
{
  struct condition *c = &o->conditions[kind];
  char time[32], periods[48] = "";

  if (kind == CONDITION_SERVICE)
    lasting_cover (o, node, outage_finding (node));
  else if (kind == CONDITION_READINESS)
    lasting_cover (
        o, node,
        json_array_get (json_object_get (node, "takeover-problems"), 0));
  if (c->failures > 1)
    snprintf (periods, sizeof periods, ", in %u periods", c->failures);
  event_alerts (event_add (o->events, rules[kind].bad,
                           "%s for at least %s%s: %s", rules[kind].bad_text,
                           event_duration (c->bad_for, time), periods, why));
  condition_alerted (c, o->now);
}

/* Each relapse makes the relief wait four times as long. */
static bool
has_settled (const struct observer *o, const struct condition *c)
{
  return c->good_for >= (o->delay / 5) << (c->remind_at ? 2 * c->relapses : 0);
}

void
conditions_look (struct observer *o, const json_t *node, int64_t step)
{
  for (enum condition_kind kind = 0; kind < CONDITIONS; kind++) {
    const struct rule *rule = &rules[kind];
    struct condition *c = &o->conditions[kind];
    char why[EVENT_TEXT];
    enum health_of health = kind == CONDITION_SERVICE && o->setting_up
                                ? UNJUDGED
                                : rule->judge (node, why);

    if (health == BAD) {
      c->failures += c->good_for > 0 || c->failures == 0;
      c->good_for = 0;
      if (c->bad_for >= o->delay * rule->fifths / 5 && o->now >= c->remind_at &&
          !conditions_peer_speaks (node))
        raise_alert (o, kind, node, why);
      c->bad_for += step;
    } else if (health == GOOD && !has_settled (o, c))
      c->good_for += step;
    else if (health == GOOD) {
      if (c->owes_relief)
        event_alerts (event_add (o->events, rule->good, "%s", rule->good_text));
      condition_ended (c);
    }
  }
}

void
conditions_recall (struct observer *o, const json_t *event, int64_t age)
{
  if (event_is (event, "promoted"))
    o->conditions[CONDITION_COPIES].owes_relief = true;
  for (enum condition_kind kind = 0; kind < CONDITIONS; kind++)
    if (event_is (event, rules[kind].bad))
      condition_alerted (&o->conditions[kind], o->now - age);
    else if (event_is (event, rules[kind].good))
      condition_ended (&o->conditions[kind]);
}
