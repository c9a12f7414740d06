#include "history/exchange.h"

#include <stdio.h>

#define PIECE 2048     /* bytes, unless a single event is longer */
#define TAKEN_MOST 300 /* in an hour: the peer must not fill the journal */
#define SKEW 2000      /* milliseconds; less may be a delay */

static int64_t
clock_difference (const struct tl_agent_report *report, int64_t calendar)
{
  int64_t clock = number_in (report_events (report), "clock-ms");
  int64_t difference;

  if (!is_time (clock))
    return 0;
  difference = calendar - clock - (int64_t)report->age;
  return llabs (difference) > SKEW ? difference : 0;
}

json_t *
exchange_receive (struct exchange *x, const struct takeover_status *node,
                  int64_t now, int64_t calendar)
{
  const struct tl_agent_report *report = &node->peer;
  const json_t *next = json_object_get (report_events (report), "next"),
               *offered;
  json_t *fresh = json_array ();
  size_t i;

  if (now >= x->taken_end) {
    x->taken_end = now + HOUR;
    x->taken = 0;
  }
  json_array_foreach (next, i, offered) {
    json_auto_t *event = x->taken < TAKEN_MOST ? event_checked (offered) : NULL;

    if (!event)
      continue;
    snprintf (x->received, sizeof x->received, "%s", text_in (event, "id"));
    event_set (event, "volume", node->volume.name);
    event_set (event, "node", node->volume.peer);
    json_object_set_new (event, "peer", json_true ());
    json_object_set_new (event, "time-ms",
                         json_integer (number_in (event, "time-ms") +
                                       clock_difference (report, calendar)));
    if (!event_after (x->copies, x->received) &&
        !event_after (fresh, x->received)) {
      json_array_append (fresh, event);
      x->taken++;
    }
  }
  return fresh;
}

/* If the peer names no known event, it gets the recent ones. */
json_t *
exchange_offer (const struct exchange *x, const struct takeover_status *node)
{
  const json_t *theirs = report_events (&node->peer);
  size_t i = event_after (x->own, text_in (theirs, "received")), bytes = 0;
  size_t n = theirs ? json_array_size (x->own) : 0;
  json_t *next = json_array ();

  if (i == 0 && n > TAKEN_MOST / 2)
    i = n - TAKEN_MOST / 2;
  for (; i < n; i++) {
    json_t *event = json_array_get (x->own, i);

    bytes += json_dumpb (event, NULL, 0, JSON_COMPACT) + 1;
    if (bytes > PIECE && json_array_size (next) > 0)
      break;
    json_array_append (next, event);
  }
  return json_pack ("{s:s, s:o}", "received", x->received, "next", next);
}
