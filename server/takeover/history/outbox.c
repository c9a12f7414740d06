#include "history/outbox.h"
#include "lib/clock.h"

#include <stdio.h>

#define SHARE (HOUR / 4)
#define SINGLY 3 /* more waiting events become a summary */

/* Findings in a row share an alert, and do not count toward a summary. */
static size_t
first_alert_size (const json_t *due)
{
  size_t findings = 0, others = 0, i;
  const json_t *event;

  json_array_foreach (due, i, event)
    if (!event_is (event, "finding"))
      others++;
    else if (others == 0)
      findings++;
  return others > SINGLY ? json_array_size (due) : findings ?: 1;
}

json_t *
outbox_next (const struct outbox *box, const json_t *events, int64_t now,
             int64_t calendar)
{
  int64_t credit = now + OUTBOX_BURST * SHARE - box->paid_at;
  json_t *due, *event;

  if (now < box->retry_at || credit < SHARE)
    return NULL;
  due = json_array ();
  for (size_t i = event_after (events, box->through);
       (event = json_array_get (events, i)); i++)
    if (status_is_true (event, "alert") &&
        calendar - number_in (event, "time-ms") < 7 * DAY)
      json_array_append (due, event);
  if (json_array_size (due) == 0) {
    json_decref (due);
    return NULL;
  }
  if (credit >= SINGLY * SHARE)
    for (size_t n = first_alert_size (due); json_array_size (due) > n;)
      json_array_remove (due, n);
  return due;
}

void
outbox_sent (struct outbox *box, const char *id, int64_t now)
{
  snprintf (box->through, sizeof box->through, "%s", id);
  box->paid_at = earlier (
      (box->paid_at && box->paid_at > now ? box->paid_at : now) + SHARE,
      now + OUTBOX_BURST * SHARE);
  box->retry_pause = 0;
}

bool
outbox_failed (struct outbox *box, int64_t now, int64_t delay)
{
  bool first = box->retry_pause == 0;

  box->retry_pause = earlier (first ? delay / 5 : 2 * box->retry_pause, HOUR);
  box->retry_at = now + box->retry_pause;
  return first;
}
