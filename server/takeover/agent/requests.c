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
inspect_is_offered (const struct tl_agent_report *report)
{
  return report->has_step && report_is_fresh (report);
}

/* Does the agent of REPORT owe an inspection, if it has ANSWERED the request?
 */
static bool
owes (const struct tl_agent_report *report, const struct tl_agent_report *other,
      bool answered)
{
  uint64_t offered =
      inspect_is_offered (other) ? other->requirements.offered : 0;
  bool unchecked = offered != 0 && report->requirements.reported &&
                   report->inspection.checked != offered;

  /* A machine that hangs may never finish its inspection. */
  if (!inspect_is_offered (report) || report->hang.active == TL_YES)
    return false;
  return !report->inspection.valid || !answered || unchecked;
}

bool
inspect_peer_owes (const struct node_status *status, int64_t request)
{
  return inspect_is_offered (&status->own) && status->has_peer_parameters &&
         status->peer_fence == status->fence &&
         owes (&status->peer, &status->own,
               status->peer.inspection.peer_requests >= request);
}

bool
inspect_is_awaited (const struct node_status *status, int64_t request)
{
  return owes (&status->own, &status->peer,
               status->own.inspection.requests >= request) ||
         inspect_peer_owes (status, request);
}
