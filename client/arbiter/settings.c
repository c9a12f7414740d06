/* The configuration file of a volume, for the arbiter's programs. */
#include "settings.h"

#include "arbiter.h"

#include "config/parameters.h"

#include <stdio.h>
#include <string.h>

void
settings_check_name (const char *name, const char *what)
{
  if (!tl_name_valid (name))
    arbiter_fail ("'%.80s' is not the name of a %s; use 1 to 63 letters, "
                  "digits, '.', '_' and '-'",
                  name, what);
}

/* These programs never change their directory, and use no address. */
static int
any_address (const char *text, char *error, size_t error_size)
{
  return 0;
}

const struct tl_node_config *
settings_read (const char *file, const char *volume, const char *advice)
{
  static const struct tl_host host = {.absolute_path = strdup,
                                      .check_address = any_address};
  static struct tl_parameters parameters;
  char usual[128], error[1024];

  snprintf (usual, sizeof usual, "/etc/twinlog/%s.conf", volume);
  file = file ? file : usual;
  tl_parameters_init (&parameters, &host);
  if (tl_parameters_set (&parameters, "config", file, error, sizeof error) ||
      tl_parameters_check (&parameters, error, sizeof error))
    arbiter_fail ("%s; %s", error, advice);
  if (strcmp (parameters.config.volume, volume) != 0)
    arbiter_fail ("%s is for the volume %s, not for %s; %s", file,
                  parameters.config.volume, volume, advice);
  return &parameters.config;
}
