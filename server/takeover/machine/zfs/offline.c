#include "machine/zfs/offline.h"
#include "lib/host.h"
#include "lib/journal.h"

#include <string.h>

struct syncs {
  const struct run *offline;
  const char *const *pause, *const *sync;
};

/* A run has output once it has ended.  A sync that fails is repeated, since
 * a suspended pool may resume.
 */
static bool
next_command (struct run *run)
{
  const struct syncs *syncs = run->context;
  bool paused = run->argv == syncs->pause;

  if (syncs->offline->output != NULL || (paused && run->status != 0))
    return false;
  run->argv = paused ? syncs->sync : syncs->pause;
  return true;
}

/* An unknown version gets the syncs, which only cost CPU time. */
static bool
needs_syncs (void)
{
  char version[64];

  return !host_line (host_path ("/sys/module/zfs/version"), version,
                     sizeof version) ||
         strverscmp (version, "2.2") >= 0;
}

void
offline_run (struct run *offline, const char *pool)
{
  struct run runs[] = {*offline, *offline};
  struct syncs syncs = {&runs[0], WORDS ("sleep", "0.1"),
                        WORDS ("zpool", "sync", pool)};

  runs[1].argv = needs_syncs () ? syncs.pause : NULL;
  runs[1].then = next_command;
  runs[1].context = &syncs;
  run_all (runs, 2);
  if (runs[0].status != RUN_HUNG)
    say_output (&runs[1], runs[1].argv == syncs.sync ? "zpool sync" : "sleep");
  run_clear (&runs[1]);
  *offline = runs[0];
}
