/* What makes the pools available to clients: the command of --share, and the
 * units that twinlog-serving@VOLUME.target wants (T9).
 */
#include "agent/agent.h"

#include <string.h>

#define UNIT_LIMIT 180000 /* milliseconds */
#define NO_SUCH_UNIT 5    /* exit status of systemctl */

static bool
systemctl (const struct machine *m, const char *verb, const char *option)
{
  char unit[128];
  struct run run = {.argv =
                        (const char *[]){"systemctl", verb, unit, option, NULL},
                    .limit = UNIT_LIMIT};

  snprintf (unit, sizeof unit, "twinlog-serving@%s.target", m->options.volume);
  run_aloud (&run);
  run_clear (&run);
  return run.status == 0 || run.status == NO_SUCH_UNIT;
}

static bool
share (struct machine *m, const char *command)
{
  struct run run = {.argv = (const char *[]){"sh", "-c", command, NULL},
                    .limit = m->options.timeout,
                    .patient = true};

  if (!command[0] || !announce (m, "sharing: %s", command))
    return true;
  if (run_aloud (&run) != 0)
    lack (m,
          "the pools are imported but not shared, or not as a whole: %s%s"
          "exit status %d",
          run.output, run.output[0] ? "; " : "", run.status);
  run_clear (&run);
  return run.status == 0;
}

static void
start_target (struct machine *m)
{
  if (!host_has_systemd () || !announce (m, "starting the services"))
    return;
  if (systemctl (m, "start", NULL))
    return;
  m->share_failed = true;
  lack (m,
        "a service has not started: see systemctl list-dependencies "
        "twinlog-serving@%s.target",
        m->options.volume);
}

enum tl_result
services_start (struct machine *m)
{
  const char *command = m->options.share;

  /* The command of --share may only start a service, which still runs. */
  if (m->serves_again && command[0] && strcmp (command, ZFS_SHARE) != 0)
    share (m, ZFS_SHARE);
  m->share_failed = !share (m, command);
  start_target (m);
  return TL_RESULT_DONE;
}

/* If a service does not stop, the export finds the pool busy and says so. */
enum tl_result
services_stop (struct machine *m, bool wait)
{
  /* Without --pool nothing is exported, so the services keep their pools. */
  if (m->options.program == PROGRAM_MOVE && m->facts.n_pools == 0)
    return TL_RESULT_DONE;
  if (!host_has_systemd () || !announce (m, "stopping the services"))
    return TL_RESULT_DONE;
  systemctl (m, "stop", wait ? NULL : "--no-block");
  return TL_RESULT_DONE;
}
