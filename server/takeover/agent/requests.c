/* The requests of commands to the watcher. */
#include "agent/watcher.h"

void
requests_look (struct watcher *w)
{
  struct requests *requests = &w->a->requests;

  machine_requests (requests);
  for (unsigned i = 0; i < requests->n; i++)
    if (requests->all[i].kind == REQUEST_INSPECTION)
      machine_reply (requests->all[i].id,
                     json_pack ("{s:I}", "number",
                                (json_int_t)machine_count_inspections (true)),
                     true);
}

bool
request_stands (const struct agent *a, enum request_kind kind, uint64_t pool)
{
  for (unsigned i = 0; i < a->requests.n; i++)
    if (a->requests.all[i].kind == kind && a->requests.all[i].pool == pool)
      return true;
  return false;
}

/* ---- Inspections ---- */

bool
inspect_is_offered (const struct held_report *report)
{
  return json_object_get (report->json, "requests") && report->current &&
         report->age < TL_REPORT_VALID;
}

/* Does its agent owe an inspection for REQUEST, which is counted in KEY? */
static bool
owes (const struct held_report *report, const struct held_report *other,
      const char *key, int64_t request)
{
  const json_t *inspection = json_object_get (report->json, "inspection");

  return inspect_is_offered (report) &&
         (!status_is_true (inspection, "valid") ||
          number_in (inspection, key) < request ||
          (inspect_is_offered (other) &&
           require_is_unchecked (report->json, other->json)));
}

static bool
hangs (const struct held_report *report)
{
  return machine_report_of (report->json).hangs;
}

bool
inspect_peer_owes (const struct node_status *status, int64_t request)
{
  return inspect_is_offered (&status->own) && status->has_peer_parameters &&
         status->peer_fence == status->fence && !hangs (&status->peer) &&
         owes (&status->peer, &status->own, "peer-requests", request);
}

/* A machine that hangs may never finish its own. */
bool
inspect_is_awaited (const struct node_status *status, int64_t request)
{
  return (!hangs (&status->own) &&
          owes (&status->own, &status->peer, "requests", request)) ||
         inspect_peer_owes (status, request);
}
