#include "attach/hold.h"
#include "attach/device.h"
#include "lib/facts.h"

#include "config/automation.h"

#define FOR_EVER 1000000000U /* seconds: the kernel has no such setting */
/* Seconds that the kernel waits beyond the node's deadline and its time for the
 * arbiter: the node's own answer comes first.
 */
#define GRACE 5

struct hold_times
hold_times (const json_t *node, unsigned reconnect)
{
  double deadline =
      json_number_value (json_object_get (node, "deadline-seconds")) +
      json_number_value (json_object_get (node, "arbiter-timeout-seconds"));
  bool waits = status_is_true (node, "log-waits");
  /* With takeover=, a node of an earlier release closes the connection. */
  struct hold_times times = {.holds = waits ||
                                      fence_of_status (node) != TL_FENCE_OFF,
                             .answer = (unsigned)(deadline + 0.999) + GRACE};

  if (!waits && !status_says (node, "policy", "freeze") &&
      !status_says (json_object_get (node, "parameters"), "on-spool-failure",
                    "freeze"))
    times.request = times.answer;
  times.reconnect = times.holds ? FOR_EVER : reconnect;
  return times;
}

bool
hold_is_known (const json_t *node)
{
  return status_says (node, "role", "Primary") ||
         status_says (node, "log-reason",
                      tl_hold_word (TL_FAILS_DISCONNECTED)) ||
         status_says (node, "log-reason", tl_hold_word (TL_FAILS_EXPLICIT));
}

bool
hold_continues (const json_t *node, int index)
{
  struct tl_node_facts facts;
  char who[128];

  facts_of_status (node, &facts);
  return tl_takeover_holds_log (&facts) &&
         device_in_use (index, who, sizeof who);
}

bool
hold_is_needless (const json_t *node)
{
  struct tl_node_facts facts;

  facts_of_status (node, &facts);
  return facts.disk == TL_DISK_RESTORED && !tl_takeover_holds_log (&facts);
}
