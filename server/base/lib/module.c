#include "module.h"
#include "host.h"
#include "run.h"

#include <unistd.h>

static bool
is_loaded (const char *name)
{
  return access (host_path ("/sys/module/%s", name), F_OK) == 0;
}

/* modprobe also succeeds for a blacklisted module, and after `install NAME
 * /bin/true`.
 */
bool
module_load (const char *name, int64_t limit)
{
  if (is_loaded (name))
    return true;
  if (geteuid () != 0)
    return run_succeeds (limit, WORDS ("modprobe", "--dry-run", name));
  run_succeeds (limit, WORDS ("modprobe", "-bq", name));
  return is_loaded (name);
}
