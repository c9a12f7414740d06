/* A node takes a new size= only if the volume is drained: rule W11 of
 * twinlog-views(7).  So twinlog pools leave requests write-through, while
 * there are still two copies.  The request ends with that command.
 */
#include "agent/watcher.h"

/* Milliseconds. */
#define DRAIN_LIMIT 90000
#define LINGER 15000 /* from the end of pools leave to the end of the node */

/* Can the primary's agent answer the request, and has it yet to do so? */
static bool
is_awaited (const struct agent *a)
{
  const struct tl_reported_write_through *peer =
      &report_of_peer (a)->write_through;

  if (!report_of_own_agent (a)->write_through.reported || !peer->reported ||
      a->facts.node.peer_role != TL_PRIMARY ||
      !tl_takeover_peer_has_agent (&a->facts))
    return false;
  return peer->peer_request == 0 ||
         !(a->facts.node.drained || peer->state == TL_THROUGH_REFUSED);
}

void
resize_prepare (struct agent *a)
{
  int64_t until = machine_now () + DRAIN_LIMIT;

  if (a->facts.fence == TL_FENCE_OFF || !a->node.answers || !a->node.resized ||
      !announce (a, "size= has changed: requesting write-through"))
    return;
  a->must_drain = true;
  machine_request (REQUEST_RESIZE, 0);
  for (; is_awaited (a) && machine_now () < until; node_look (a)) {
    machine_request (REQUEST_RESIZE, 0);
    machine_await_node ();
  }
}

bool
resize_is_requested (struct watcher *w)
{
  if (w->a->facts.host.busy && request_stands (w->a, REQUEST_RESIZE, 0))
    w->resize_until = w->now + LINGER;
  return w->now < w->resize_until;
}
