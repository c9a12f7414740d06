/* The proposed line cpu-latency=, and its cost. */
#include "setup/setup.h"

#include "resources/cpu_latency.h"

#include <fcntl.h>

/* Microseconds.  It admits C1, which Linux's intel_idle.c gives 1 or 2 on
 * Xeons, where C6 has over 100.  tuned's latency-performance has it too.
 */
#define USUAL 3
#define MOST 1000 /* of the parameter */
#define STATE "/sys/devices/system/cpu/cpu0/cpuidle/state%u/latency"

/* A node with the parameter does not start without the device. */
static bool
has_device (void)
{
  AUTO_CLOSE int fd =
      open (host_path (TL_CPU_LATENCY_PATH), O_WRONLY | O_CLOEXEC);

  return fd != -1;
}

/* A limit below the lightest sleep state would make all idle CPUs spin. */
static unsigned long
choose_limit (void)
{
  unsigned long lightest = 0;
  char text[32];

  for (unsigned i = 0;
       lightest == 0 && host_line (host_path (STATE, i), text, sizeof text);
       i++)
    lightest = strtoul (text, NULL, 10);
  return lightest > USUAL ? lightest : USUAL;
}

void
setup_propose_latency (struct setup_job *job)
{
  struct setup_lines *lines = &job->lines;
  const char *plain = lines_value (lines, TL_KEY_CPU_LATENCY, NULL);
  unsigned long limit = choose_limit ();
  char text[32];

  snprintf (text, sizeof text, "%lu", limit);
  if (job->facts.imported == TL_YES) {
    if (!plain && !job->corrects && limit <= MOST && has_device ())
      lines_add (lines, "cpu-latency", NULL, text);
  } else if (plain && strcmp (plain, "off") != 0 && job->name[0] &&
             !lines_value (lines, TL_KEY_CPU_LATENCY, job->name) &&
             !has_device ())
    lines_add (lines, "cpu-latency", job->name, "off");
}

void
setup_explain_latency (const struct setup_job *job)
{
  if (job->parameters.config.limits_latency)
    puts ("  # cpu-latency= shortens commits, but costs power; "
          "cpu-latency=off declines it.");
  else if (!has_device ())
    puts ("  # cpu-latency= stays off here, because " TL_CPU_LATENCY_PATH
          " cannot be opened.");
}
