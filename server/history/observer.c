#include "history/observer.h"
#include "lib/clock.h"

#include <stdio.h>

#define STEP_MOST 10000 /* milliseconds; a longer gap is no evidence */
#define CHANGES_MOST 24 /* in six hours */

static bool
is_up (const json_t *service, const char *key)
{
  return status_says (service, key, "up") ||
         status_says (service, key, "off") ||
         status_says (service, key, "degraded");
}

bool
observer_serves (const json_t *service)
{
  const json_t *pools = json_object_get (service, "pools"), *pool;
  bool any = json_array_size (pools) == 0;
  size_t i;

  json_array_foreach (pools, i, pool)
    any |= status_says (pool, "place", "here") &&
           !status_says (pool, "health", "SUSPENDED");
  return any && is_up (service, "address") && is_up (service, "nfs");
}

/* A flapping link must not push the takeovers out of the history. */
static bool
may_note (struct observer *o)
{
  char text[32];

  if (o->now >= o->changes_end) {
    o->changes_end = o->now + 6 * HOUR;
    o->changes = 0;
  }
  if (o->changes++ == CHANGES_MOST)
    event_add (o->events, "flapping",
               "the redundancy keeps changing; for %s, only the node's log has "
               "each change",
               event_duration (o->changes_end - o->now, text));
  return o->changes <= CHANGES_MOST;
}

static bool
writes_through (const json_t *node)
{
  return status_says (json_object_get (node, "mark"), "kind", "drained");
}

static void
note_changes (struct observer *o, const json_t *node)
{
  if (is_connected (o->before) && !is_connected (node) && may_note (o))
    event_add (o->events, "disconnected", "lost the connection to %s: %s",
               text_in (node, "peer-node"),
               text_in (node, "disconnect-reason"));
  if (!o->before || !status_says (node, "role", "Primary"))
    return;
  if (number_in (o->before, "copies") < 2 && number_in (node, "copies") == 2 &&
      may_note (o))
    event_add (o->events, "in-sync", "both nodes have a copy");
  if (writes_through (o->before) != writes_through (node) && may_note (o))
    event_add (o->events, "write-through", "write-through is %s",
               writes_through (node) ? "on" : "off");
}

/* The agent withdraws the record if the promotion is refused. */
static void
note_loss (struct observer *o, const json_t *node)
{
  char loss[EVENT_TEXT];

  event_ascii (text_in (json_object_get (node, "machine"), "log-loss"), loss);
  if (!loss[0] || !status_says (node, "role", "Primary") ||
      strcmp (loss, o->loss) == 0)
    return;
  memcpy (o->loss, loss, sizeof loss);
  event_set (event_alerts (event_add (o->events, "loss", "%s", loss)), "loss",
             "possible");
}

void
observer_recall (struct observer *o, const json_t *event, int64_t age)
{
  lasting_recall (o, event, age);
  if (status_is_true (event, "peer"))
    return;
  if (event_is (event, "loss"))
    event_ascii (text_in (event, "text"), o->loss);
  succession_recall (&o->succession, event);
  conditions_recall (o, event, age);
}

void
observer_look (struct observer *o, json_t *node, int64_t now)
{
  int64_t step = earlier (now - o->now, STEP_MOST);

  o->now = now;
  if (node) {
    note_changes (o, node);
    succession_look (o, node);
    note_loss (o, node);
    json_decref (o->before);
    o->before = json_incref (node);
  }
  conditions_look (o, node, step);
  lasting_look (o, node, step);
}
