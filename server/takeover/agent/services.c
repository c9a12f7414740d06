/* What makes the pools available to clients: the command of --share, and the
 * units that twinlog-serving@VOLUME.target wants (T9).
 */
#include "agent/agent.h"

#include <string.h>

void
services_note (const struct agent *a, enum record record, bool set)
{
  if (!a->options.dry_run && machine_has_record (record, 0) != set &&
      !machine_store (record, 0, set ? "" : NULL))
    inform ("cannot update %s: %m", machine_record_name (record, 0));
}

static bool
share (struct agent *a, const char *command)
{
  struct outcome run;

  if (!command[0] || !announce (a, "sharing: %s", command))
    return true;
  run = machine_share (command);
  if (run.status != 0)
    lack (a->missing,
          "the pools are imported but not shared, or not as a whole: %s%s"
          "exit status %d",
          run.text, run.text[0] ? "; " : "", run.status);
  return run.status == 0;
}

static void
start_target (struct agent *a)
{
  if (!machine_has_services () || !announce (a, "starting the services"))
    return;
  if (machine_set_services (SERVICES_START))
    return;
  a->share_failed = true;
  lack (a->missing,
        "a service has not started: see systemctl list-dependencies "
        "twinlog-serving@%s.target",
        a->options.volume);
}

enum tl_result
services_start (struct agent *a)
{
  const char *command = a->options.share;

  /* The command of --share may only start a service, which still runs. */
  if (a->serves_again && command[0] && strcmp (command, ZFS_SHARE) != 0)
    share (a, ZFS_SHARE);
  a->share_failed = !share (a, command);
  /* Z3.  Neither an import nor zfs share -a can leave a dataset out. */
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (a->pools[p].withholds)
      machine_unmount_noted (a->pools[p].is.name, a->pools[p].mounted);
  start_target (a);
  return TL_RESULT_DONE;
}

/* If a service does not stop, the export finds the pool busy and says so. */
enum tl_result
services_stop (struct agent *a, bool wait)
{
  /* Without --pool nothing is exported, so the services keep their pools. */
  if (a->options.program == PROGRAM_MOVE && a->facts.n_pools == 0)
    return TL_RESULT_DONE;
  if (!machine_has_services () || !announce (a, "stopping the services"))
    return TL_RESULT_DONE;
  if (a->options.program == PROGRAM_MOVE && !a->options.force &&
      !machine_set_services (SERVICES_STOP_ADDED))
    return fail (a, TL_FAILED,
                 "an added service may still run, and keep the pool busy; "
                 "--force pauses the clients and tries anyway");
  machine_set_services (wait ? SERVICES_STOP : SERVICES_BEGIN_STOP);
  return TL_RESULT_DONE;
}
