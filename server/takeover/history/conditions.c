/* The faults that raise an alert if they last, and another when they end. */
#include "history/observer.h"
#include "status/headline.h"

#include <stdio.h>

#define RELAPSES_MOST 4

/* UNJUDGED: the status cannot tell, or another condition has the fault. */
enum health_of { GOOD, BAD, UNJUDGED };

static enum health_of
judge_node (const struct takeover_status *node, char why[EVENT_TEXT])
{
  snprintf (why, EVENT_TEXT, "it is stopped, does not start, or hangs");
  return node->volume.json ? GOOD : BAD;
}

/* The serving machine's warning that explains an outage, or an empty one. */
static struct status_finding
outage_finding (const struct takeover_status *node)
{
  const char *primary =
      is_primary (node) ? node->volume.node : node->volume.peer;
  struct status_finding entry;

  for (size_t i = 0; status_finding (node, i, &entry); i++)
    if (entry.warning && entry.node && strcmp (entry.node, primary) == 0 &&
        tl_finding_is (entry.kind, TL_IS_OUTAGE))
      break;
  return entry;
}

static void
add_cause (char why[EVENT_TEXT], const char *cause)
{
  size_t used = strlen (why);

  if (!strstr (why, cause))
    snprintf (why + used, EVENT_TEXT - used, "%s%s", used ? "; " : "", cause);
}

/* A silent agent is a finding.  Only the title of a headline has a time. */
static enum health_of
judge_service (const struct takeover_status *node, char why[EVENT_TEXT])
{
  bool here = is_primary (node);
  const struct service_status *service =
      here ? &node->service : &node->peer_service;
  struct headline headline;

  if (view_number (node) == 0 ||
      ((here || peer_is_primary (node)) && !node->volume.facts.suspended &&
       service->has_pool == TL_UNKNOWN))
    return UNJUDGED;
  headline_of (node, 0, &headline);
  if (headline.state == TL_CLIENTS_SERVED)
    return GOOD;
  snprintf (why, EVENT_TEXT, "%s", headline.status);
  add_cause (why, outage_finding (node).text);
  return BAD;
}

bool
conditions_see_outage (const struct takeover_status *node)
{
  char why[EVENT_TEXT];

  return judge_service (node, why) == BAD;
}

static enum health_of
judge_copies (const struct takeover_status *node, char why[EVENT_TEXT])
{
  if (node->volume.facts.copies == 2)
    return GOOD;
  if (is_connected (node))
    snprintf (why, EVENT_TEXT, "the resync has not finished");
  else
    snprintf (why, EVENT_TEXT, "the peer is not connected (%s)",
              text_in (node->volume.json, "disconnect-reason"));
  return is_primary (node) || peer_is_primary (node) ? BAD : UNJUDGED;
}

static enum health_of
judge_readiness (const struct takeover_status *node, char why[EVENT_TEXT])
{
  if (node->ready == TL_YES)
    return GOOD;
  if (node->ready == TL_UNKNOWN || node->volume.facts.copies < 2 ||
      conditions_see_outage (node))
    return UNJUDGED;
  snprintf (why, EVENT_TEXT, "%s",
            text_in (node->volume.json, "takeover-text"));
  return BAD;
}

static const struct rule {
  enum health_of (*judge) (const struct takeover_status *node,
                           char why[EVENT_TEXT]);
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
                             "takeover readiness has not been confirmed",
                             "ready", "a crash would be taken over again"},
};

/* Connected machines see the same faults, so only one of them speaks. */
bool
conditions_peer_speaks (const struct takeover_status *node)
{
  if (!report_sends_alerts (&node->peer) || is_primary (node))
    return false;
  return peer_is_primary (node) ||
         strcmp (node->volume.peer, node->volume.node) < 0;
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
name_outage (const struct takeover_status *node, char text[HEADLINE_TITLE])
{
  struct headline headline;

  headline_of (node, 0, &headline);
  if (headline.state != TL_CLIENTS_UNKNOWN)
    snprintf (text, HEADLINE_TITLE, "%s: %s", headline.subject,
              headline.state == TL_CLIENTS_IN_PART ? "served only in part"
                                                   : "not served");
}

static void
raise_alert (struct observer *o, enum condition_kind kind,
             const struct takeover_status *node, const char *why)
{
  struct condition *c = &o->conditions[kind];
  struct status_finding first;
  char time[32], periods[48] = "", fault[HEADLINE_TITLE];

  snprintf (fault, sizeof fault, "%s", rules[kind].bad_text);
  if (kind == CONDITION_SERVICE) {
    name_outage (node, fault);
    lasting_cover (o, node, outage_finding (node));
  } else if (kind == CONDITION_READINESS && status_finding (node, 0, &first) &&
             !first.warning)
    lasting_cover (o, node, first);
  if (c->failures > 1)
    snprintf (periods, sizeof periods, ", in %u periods", c->failures);
  event_alerts (event_add (o->events, rules[kind].bad,
                           "%s for at least %s%s: %s", fault,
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
conditions_look (struct observer *o, const struct takeover_status *node,
                 int64_t step)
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
