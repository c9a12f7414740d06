/* The machine itself: its clocks, its service manager, and its power. */
#include "machine/here.h"
#include "attach/device.h"
#include "lib/manager.h"

#include <poll.h>
#include <sys/random.h>
#include <time.h>

struct here here;

void
machine_open (const struct options *options)
{
  char name[DEVICE_NAME_SIZE];

  here.options = *options;
  device_name_path (options->volume, name);
  snprintf (here.log_device, sizeof here.log_device, "%s",
            host_path ("%s", name));
  journal_begin (options->name, options->volume,
                 (options->program == PROGRAM_POOLS
                      ? JOURNAL_UNIT | JOURNAL_UNATTENDED
                      : 0) |
                     (options->notify ? JOURNAL_UNATTENDED : 0) |
                     (options->dry_run ? JOURNAL_DRY_RUN : 0));
}

int64_t
machine_now (void)
{
  return clock_milliseconds ();
}

int64_t
machine_calendar (void)
{
  return time (NULL);
}

uint64_t
machine_uptime (void)
{
  char text[64];

  host_line (host_path ("/proc/uptime"), text, sizeof text);
  return (uint64_t)(strtod (text, NULL) * TL_SECOND_MS);
}

uint64_t
machine_random (void)
{
  uint64_t id;

  if (getrandom (&id, sizeof id, 0) != sizeof id)
    id = (uint64_t)clock_milliseconds () << 1;
  return id | 1;
}

void
machine_sleep (int time)
{
  poll (NULL, 0, time);
}

/* ---- systemd ---- */

bool
machine_is_stopping (void)
{
  AUTO (run_clear)
  struct run run = {.argv = WORDS ("systemctl", "is-system-running"),
                    .limit = PATIENCE};

  run_one (&run);
  return is (run.output, "stopping\n");
}

bool
machine_units_are_ending (void)
{
  AUTO (run_clear)
  struct run run = {.argv = WORDS ("systemctl", "list-jobs", "--no-legend"),
                    .limit = PATIENCE};
  char *rest, *line, unit[256], type[16], state[16];

  run_one (&run);
  for (rest = run.output; (line = strsep (&rest, "\n"));)
    if (sscanf (line, "%*s %255s %15s %15s", unit, type, state) == 3 &&
        strncmp (unit, "twinlog", 7) != 0 && is (type, "stop") &&
        is (state, "running"))
      return true;
  return false;
}

void
machine_tell_manager (bool ready, const char *text)
{
  static char told[512];
  char line[sizeof told];

  snprintf (line, sizeof line, "%sSTATUS=%s",
            ready ? TL_MANAGER_READY "\n" : "", text);
  if (text[0] && strcmp (line, told) != 0 && tl_manager_tell (line))
    memcpy (told, line, sizeof told);
}

void
machine_keep_alive (int64_t limit)
{
  static int64_t told, again_at;
  char line[64];

  if (limit == told && (limit == 0 || machine_now () < again_at))
    return;
  snprintf (line, sizeof line, "WATCHDOG_USEC=%lld\nWATCHDOG=1",
            (long long)limit * 1000);
  if (tl_manager_tell (line))
    told = limit;
  again_at = machine_now () + 3000;
}

/* ---- Power ---- */

void
machine_reboot (void)
{
  struct run run = {.argv = WORDS ("systemctl", "reboot"), .limit = PATIENCE};

  run_aloud (&run);
  run_clear (&run);
}

int
machine_power_off (const char *command, int64_t limit)
{
  struct run run = {.argv = WORDS ("sh", "-c", command), .limit = limit};

  run_aloud (&run);
  run_clear (&run);
  return run.status;
}
