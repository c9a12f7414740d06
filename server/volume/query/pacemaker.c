#include "pacemaker.h"
#include "lib/run.h"

#include "core/core.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LIMIT 10000 /* milliseconds for a program's answer */
#define SAVED_CIB "CIB_file=/var/lib/pacemaker/cib/cib.xml"
#define NO_SUCH_OBJECT 105 /* cibadmin's exit status */

static int
status_of (const char *const *argv, const char *env)
{
  struct run run = {.argv = argv, .env = env, .limit = LIMIT};

  run_one (&run);
  run_clear (&run);
  return run.status;
}

bool
pacemaker_has_started (const char *volume)
{
  char path[256];

  snprintf (path, sizeof path, PACEMAKER_DIRECTORY "/%s", volume);
  return access (path, F_OK) == 0;
}

bool
pacemaker_manages (const char *volume)
{
  char xpath[256];
  const char *argv[] = {"cibadmin", "--query", "--xpath", xpath, NULL};
  int status;

  if (pacemaker_has_started (volume))
    return true;
  snprintf (xpath, sizeof xpath,
            "//primitive[@provider='twinlog']/instance_attributes/"
            "nvpair[@name='volume' and normalize-space(@value)='%s']",
            volume);
  status = status_of (argv, NULL);
  if (status != 0 && status != NO_SUCH_OBJECT && status != RUN_MISSING)
    status = status_of (argv, SAVED_CIB);
  return status == 0;
}

static bool
unit_is_on (const char *unit)
{
  return status_of ((const char *[]){"systemctl", "is-enabled", unit, NULL},
                    NULL) == 0 ||
         status_of ((const char *[]){"systemctl", "is-active", unit, NULL},
                    NULL) == 0;
}

unsigned
pacemaker_conflicts (const struct pacemaker_rivals *rivals,
                     void (*say) (void *opaque, const char *line), void *opaque)
{
  static const char *const units[] = {"pools", "attach"};
  const char *volume = rivals->volume;
  char line[512], unit[128];
  unsigned n = 0;

  if (rivals->takeover || rivals->auto_promote) {
    snprintf (line, sizeof line,
              "%s= is on, and Pacemaker also manages %s: remove that "
              "parameter, and %s the node",
              rivals->takeover ? "takeover" : "auto-promote", volume,
              rivals->takeover ? "restart" : "reload");
    say (opaque, line);
    n++;
  }
  if (strcmp (rivals->policy, tl_policy_name (TL_POLICY_FREEZE)) != 0) {
    snprintf (line, sizeof line,
              "on-partner-loss=%s can lose writes, since Pacemaker manages %s: "
              "set on-partner-loss=freeze, and reload the node",
              rivals->policy, volume);
    say (opaque, line);
    n++;
  }
  for (size_t i = 0; i < countof (units); i++) {
    snprintf (unit, sizeof unit, "twinlog-%s@%s", units[i], volume);
    if (!unit_is_on (unit))
      continue;
    snprintf (line, sizeof line,
              "%s is on, and Pacemaker also manages %s: run systemctl disable "
              "--now %s",
              unit, volume, unit);
    say (opaque, line);
    n++;
  }
  return n;
}
