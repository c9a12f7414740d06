/* The order of twinlog maintenance, in the record and in the reports: rule T16
 * of twinlog-agent(7).
 */
#include "agent/watcher.h"
#include "lib/cleanup.h"

#include <stdlib.h>

#define RECORD_VERSION 1

void
maintenance_hear (struct agent *a)
{
  struct tl_maintenance *m = &a->facts.memory.maintenance;

  m->now = machine_now ();
  node_status_maintenance (&a->node, m);
}

static struct tl_maintenance_order
order_of (struct tl_maintenance m)
{
  m.now = machine_now ();
  return (struct tl_maintenance_order){m.number, tl_maintenance_left (&m),
                                       m.estimated};
}

/* A damaged record is no order.  The peer may still know it. */
static void
recall (struct agent *a)
{
  AUTO_FREE char *text = machine_load (RECORD_MAINTENANCE, 0);
  json_auto_t *record = text ? json_loads (text, 0, NULL) : NULL;
  int64_t stored_at = number_in (record, "time");
  struct tl_maintenance_order order = {decimal_in (record, "number"),
                                       milliseconds_in (record, "seconds"),
                                       status_is_true (record, "estimated")};

  a->facts.memory.maintenance.now = machine_now ();
  if (number_in (record, "version") == RECORD_VERSION && stored_at >= 0)
    tl_maintenance_recall (&a->facts.memory.maintenance, order,
                           machine_calendar () - stored_at);
}

static void
store (struct watcher *w)
{
  struct tl_maintenance_order order = order_of (w->a->facts.memory.maintenance);
  json_auto_t *record = json_pack (
      "{s:o, s:f, s:b, s:i, s:I}", "number", tl_decimal_json (order.number),
      "seconds", (double)order.left / TL_SECOND_MS, "estimated",
      order.estimated, "version", RECORD_VERSION, "time",
      (json_int_t)machine_calendar ());
  AUTO_FREE char *text = json_dumps (record, JSON_COMPACT);
  bool done = text && machine_store (RECORD_MAINTENANCE, 0, text);

  if (!done && !w->order_at)
    tl_log (TL_WARNING, "cannot write %s: %m",
            machine_record_name (RECORD_MAINTENANCE, 0));
  w->order_at = done ? 0 : w->now + STORE_AGAIN;
}

/* The expiry is recorded too, since the wall clock may be set back. */
static void
note_change (struct watcher *w, struct tl_maintenance *was)
{
  const struct tl_maintenance *is = &w->a->facts.memory.maintenance;
  bool lasts = tl_maintenance_left (is) > 0;

  if (is->number != was->number || is->until != was->until ||
      lasts != (tl_maintenance_left (was) > 0)) {
    store (w);
    report_soon (w);
  } else if (w->order_at && w->now >= w->order_at)
    store (w);
  *was = *is;
}

void
maintenance_look (struct watcher *w)
{
  struct agent *a = w->a;
  struct tl_maintenance *m = &a->facts.memory.maintenance, was = *m;

  if (was.now == 0)
    recall (a);
  maintenance_hear (a);
  note_change (w, &was);
  for (unsigned i = 0; i < a->requests.n; i++) {
    const struct agent_request *request = &a->requests.all[i];

    if (request->kind != REQUEST_MAINTENANCE)
      continue;
    tl_maintenance_command (m, request->seconds * TL_SECOND_MS,
                            machine_calendar (), machine_random ());
    note_change (w, &was);
    machine_reply (request->id,
                   json_pack ("{s:o, s:b}", "number",
                              tl_decimal_json (m->number), "recorded",
                              !w->order_at),
                   true);
  }
}

void
maintenance_report (const struct agent *a, struct tl_agent_report *report)
{
  const struct tl_maintenance *m = &a->facts.memory.maintenance;
  const struct tl_maintenance_order *theirs = &a->node.peer.order;
  uint64_t left = tl_maintenance_left (m);

  report->order = order_of (*m);
  report->maintenance.reported = left > 0;
  report->maintenance.left = left + TL_SECOND_MS - 1; /* rounded up */
  report->maintenance.peer = tl_takeover_peer_has_agent (&a->facts) &&
                             theirs->number == m->number && theirs->left > 0;
}
