/* systemd turns DeviceAllow= into device numbers before a unit's first command,
 * and skips a device whose module is not loaded.  So the RDMA devices cannot be
 * in the unit file.  Setting the property appends to the list, and has systemd
 * resolve the list again before the next command.
 */
#include "unit/unit.h"
#include "lib/say.h"
#include "lib/host.h"
#include "lib/run.h"

#include <string.h>

#define LIMIT_MS 30000

static bool
step (const char *const *argv)
{
  struct run run = {.argv = argv, .limit = LIMIT_MS};
  int status = run_one (&run);

  if (status != 0)
    command_complain (TL_DONE,
                      "warning: rdma=auto: %s failed with status %d: %.*s; "
                      "reload the unit to try again",
                      argv[0], status, (int)strcspn (run.output, "\n"),
                      run.output);
  run_clear (&run);
  return status == 0;
}

void
unit_allow_rdma (void)
{
  char groups[4096], *unit;

  host_text ("/proc/self/cgroup", groups, sizeof groups);
  unit = strstr (groups, "/twinlog@");
  if (!unit++)
    return;
  unit[strcspn (unit, "/\n")] = '\0';
  if (step ((const char *[]){"modprobe", "-ab", "ib_uverbs", "rdma_ucm", NULL}))
    step ((const char *[]){"systemctl", "set-property", "--runtime", unit,
                           "DeviceAllow=/dev/infiniband/rdma_cm rw",
                           "DeviceAllow=char-infiniband_verbs rw", NULL});
}
