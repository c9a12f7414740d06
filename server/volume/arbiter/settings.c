/* The configuration file of a volume, for the arbiter's programs. */
#include "settings.h"

#include "arbiter.h"
#include "query/volume.h"

void
settings_check_name (const char *name, const char *what)
{
  if (!tl_name_valid (name))
    arbiter_fail ("'%.80s' is not the name of a %s; use 1 to 63 letters, "
                  "digits, '.', '_' and '-'",
                  name, what);
}

const struct tl_node_config *
settings_read (const char *file, const char *volume, const char *advice)
{
  static struct tl_parameters parameters;
  char error[1024];

  if (!volume_read (&parameters, volume_file (file, volume), volume, false,
                    error, sizeof error))
    arbiter_fail ("%s; %s", error, advice);
  return &parameters.config;
}
