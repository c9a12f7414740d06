#include "history/observer.h"
#include "lib/clock.h"

#include <stdio.h>

#define STEP_MOST 10000 /* milliseconds; a longer gap is no evidence */
#define CHANGES_MOST 24 /* in six hours */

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
writes_through (const struct volume_status *volume)
{
  return volume->facts.mark.kind == TL_MARK_DRAINED;
}

static void
note_changes (struct observer *o, const struct takeover_status *node)
{
  if (o->was.facts.connected && !is_connected (node) && may_note (o))
    event_add (o->events, "disconnected", "lost the connection to %s: %s",
               node->volume.peer,
               text_in (node->volume.json, "disconnect-reason"));
  if (!o->before || !is_primary (node))
    return;
  if (o->was.facts.copies < 2 && node->volume.facts.copies == 2 && may_note (o))
    event_add (o->events, "in-sync", "both nodes have a copy");
  if (writes_through (&o->was) != writes_through (&node->volume) &&
      may_note (o))
    event_add (o->events, "write-through", "write-through is %s",
               writes_through (&node->volume) ? "on" : "off");
}

/* The agent withdraws the record if the promotion is refused. */
static void
note_loss (struct observer *o, const struct takeover_status *node)
{
  char loss[EVENT_TEXT];

  event_clean (node->own.log_loss, loss);
  if (!loss[0] || !is_primary (node) || strcmp (loss, o->loss) == 0)
    return;
  memcpy (o->loss, loss, sizeof loss);
  event_set (event_alerts (event_add (o->events, "loss", "%s", loss)), "loss",
             "possible");
}

static void
note_maintenance (struct observer *o, const struct takeover_status *node)
{
  struct tl_maintenance_order order = node->own.order;
  bool changed = o->order != 0 && order.number != o->order;

  if (!report_is_fresh (&node->own) || !node->own.has_step)
    return;
  if (order.left > 0 && (!o->maintained || changed))
    event_add (o->events, "maintenance",
               "automatic moves and resets are suspended for %u min",
               (unsigned)((order.left - 1) / (60 * TL_SECOND_MS) + 1));
  else if (order.left == 0 && o->maintained)
    event_add (o->events, "maintenance-ended", "maintenance %s",
               tl_maintenance_is_off (order.number) ? "was turned off"
                                                    : "has expired");
  o->maintained = order.left > 0;
  o->order = order.number;
}

void
observer_recall (struct observer *o, const json_t *event, int64_t age)
{
  lasting_recall (o, event, age);
  if (status_is_true (event, "peer"))
    return;
  if (event_is (event, "loss"))
    event_clean (text_in (event, "text"), o->loss);
  if (event_is (event, "maintenance") || event_is (event, "maintenance-ended"))
    o->maintained = event_is (event, "maintenance");
  succession_recall (&o->succession, event);
  conditions_recall (o, event, age);
}

void
observer_look (struct observer *o, const struct takeover_status *node,
               int64_t now)
{
  int64_t step = earlier (now - o->now, STEP_MOST);

  o->now = now;
  if (node->volume.json) {
    o->was = volume_status_of (o->before);
    note_changes (o, node);
    succession_look (o, node);
    note_loss (o, node);
    note_maintenance (o, node);
    json_decref (o->before);
    o->before = json_incref ((json_t *)node->volume.json);
  }
  conditions_look (o, node, step);
  lasting_look (o, node, step);
}
