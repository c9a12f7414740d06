#include "attach/hold.h"
#include "attach/device.h"
#include "blockdev/timeouts.h"

/* Seconds that the kernel waits beyond the node's deadline and its time for the
 * arbiter: the node's own answer comes first.
 */
#define GRACE 5

struct hold_times
hold_times (const struct volume_status *node, unsigned reconnect)
{
  double deadline = node->deadline + node->arbiter_timeout;
  bool waits = node->log_waits;
  struct hold_times times = {.holds = waits || node->fence != TL_FENCE_OFF,
                             .answer = (unsigned)(deadline + 0.999) + GRACE};

  if (!waits && node->facts.policy != TL_POLICY_FREEZE &&
      !node->parameters.spool_freezes)
    times.request = times.answer;
  times.reconnect = times.holds ? TL_NBD_FOR_EVER : reconnect;
  return times;
}

bool
hold_continues (const struct volume_status *node, int index)
{
  char who[128];

  return tl_takeover_holds_log (&node->facts) &&
         device_in_use (index, who, sizeof who);
}

bool
hold_is_needless (const struct volume_status *node)
{
  return node->facts.disk == TL_DISK_RESTORED &&
         !tl_takeover_holds_log (&node->facts);
}
