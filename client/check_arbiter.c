#include "check_arbiter.h"
#include "lib/clock.h"
#include "control.h"
#include "facts.h"

#include "core/takeover/readiness.h"

#include <poll.h>

/* Milliseconds. */
#define INTERVAL 20
#define MOST 10000

static json_t *
ask (const struct tl_node_config *config, bool again)
{
  return status_of (config->control, NULL, again ? "read-arbiter" : NULL);
}

json_t *
check_arbiter (const struct tl_node_config *config)
{
  int64_t end = clock_milliseconds () + MOST;
  json_t *node = ask (config, false);

  if (!json_object_get (node, "arbiter-comparing"))
    return node; /* of an earlier release */
  for (bool first = true;; first = false) {
    json_decref (node);
    node = ask (config, first);
    if (!status_is_true (node, "arbiter-comparing") ||
        clock_milliseconds () >= end)
      return node;
    poll (NULL, 0, INTERVAL);
  }
}

bool
check_arbiter_doubt (const json_t *node, char *line, size_t size)
{
  const json_t *shared = json_object_get (node, "arbiter-shared");
  char reason[256];

  if (!shared || json_is_true (shared) || !status_is_true (node, "arbiter"))
    return false;
  control_clean (command_word (node, "arbiter-shared-reason"), reason,
                 sizeof reason);
  tl_finding_line (json_is_false (shared) ? TL_FINDING_TWO_ARBITERS
                                          : TL_FINDING_ARBITER_UNPROVEN,
                   "", NULL, reason, line, size);
  return true;
}
