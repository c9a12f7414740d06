#include "check/log.h"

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
check_log (const struct tl_node_config *config)
{
  json_t *warnings = json_array ();

  if (config->policy == TL_POLICY_ERROR)
    warn (warnings, "on-partner-loss=error", "when the peer is lost",
          "remove that parameter");
  if (config->spool_required && !config->spool_freezes)
    warn (warnings, "on-spool-failure=error", "when a spool fails",
          "set on-spool-failure=freeze");
  return warnings;
}

void
check_log_show (const json_t *warnings, const char *margin)
{
  for (size_t i = 0; i < json_array_size (warnings); i++)
    printf ("%swarning: %s.\n", margin,
            json_string_value (json_array_get (warnings, i)));
}
