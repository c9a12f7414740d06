/* A node takes a new size= only if the volume is drained: rule W11 of
 * twinlog-views(7).  So twinlog-pools --leave requests write-through, while
 * there are still two copies.  The request is a lock, which cannot be left
 * behind.
 */
#include "agent/watcher.h"
#include "lib/clock.h"
#include "lib/facts.h"

#include <poll.h>

#define LOCK "resize"

/* Milliseconds. */
#define DRAIN_LIMIT 90000
#define LINGER 15000 /* from the end of --leave to the end of the node */

static const json_t *
write_through_of (const json_t *report)
{
  return json_object_get (report, "write-through");
}

/* Can the primary's agent answer the request, and has it yet to do so? */
static bool
is_awaited (const struct machine *m)
{
  const json_t *own = write_through_of (report_of_own_agent (m));
  const json_t *peer = write_through_of (node_peer_report (m));

  if (!own || !peer || m->facts.node.peer_role != TL_PRIMARY ||
      !tl_takeover_peer_has_agent (&m->facts))
    return false;
  return report_number_of (json_object_get (peer, "peer-request")) == 0 ||
         !(m->facts.node.drained || status_says (peer, "state", "refused"));
}

void
resize_prepare (struct machine *m)
{
  int64_t until = clock_milliseconds () + DRAIN_LIMIT;

  if (m->facts.fence == TL_FENCE_OFF || !m->file_usable || !m->status ||
      m->parameters.config.size == m->config->size ||
      !announce (m, "size= has changed: requesting write-through"))
    return;
  m->must_drain = true;
  if (host_lock (m->options.volume, LOCK, 1000) == -1) {
    inform ("cannot request write-through: %m");
    return;
  }
  for (; is_awaited (m) && clock_milliseconds () < until; node_look (m))
    poll (NULL, 0, 200);
}

bool
resize_is_requested (struct watcher *w)
{
  if (w->m->facts.busy && host_is_locked (w->m->options.volume, LOCK))
    w->resize_until = w->now + LINGER;
  return w->now < w->resize_until;
}
