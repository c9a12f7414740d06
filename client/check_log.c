#include "check_log.h"
#include "query/facts.h"

#include "config/automation.h"

#include <stdio.h>

static void
warn (json_t *warnings, const char *what, const char *when, const char *advice)
{
  json_array_append_new (
      warnings,
      json_sprintf ("%s fails a ZFS log %s. A takeover or crash before the "
                    "next transaction group then loses acknowledged writes; %s",
                    what, when, advice));
}

json_t *
check_log (const struct tl_node_config *config, const json_t *node)
{
  struct tl_core_config core = {.policy = config->policy,
                                .spool_lag = config->spool_lag,
                                .spool_required = config->spool_required};
  struct tl_hold_facts facts = tl_hold_facts_of (config);
  struct volume_status is = volume_status_of (node);
  json_t *warnings = json_array ();
  char client[64] = "plain nbd-client";

  facts.content = TL_CONTENT_ZFS;
  if (config->explicit_error)
    warn (warnings, "on-partner-loss=error", "when the peer is lost",
          "set on-partner-loss=freeze, or leave it out if the peer takes over "
          "automatically");
  if (config->spool_required && !config->spool_freezes)
    warn (warnings, "on-spool-failure=error", "when a spool fails",
          "set on-spool-failure=freeze");
  if (is.plain_device != -1)
    snprintf (client, sizeof client, "plain nbd-client on /dev/nbd%d",
              is.plain_device);
  /* With takeover=, the agent attaches the volume. */
  if (is.plain_device != -1 ||
      (config->fence == TL_FENCE_OFF &&
       (tl_hold_waits (tl_hold_rule (&facts, &core)) || is.log_waits)))
    warn (warnings, client, "when nbdkit exits or its -timeout expires",
          "use twinlog attach");
  return warnings;
}

void
check_log_show (const json_t *warnings, const char *margin)
{
  for (size_t i = 0; i < json_array_size (warnings); i++)
    printf ("%swarning: %s.\n", margin,
            json_string_value (json_array_get (warnings, i)));
}
