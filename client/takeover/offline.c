#include "takeover/offline.h"

#include <stddef.h>

struct syncs {
  const struct run *offline;
  const char *const *pause, *const *sync;
};

/* A run has output once it has ended. */
static bool
next_command (struct run *run)
{
  const struct syncs *syncs = run->context;

  run->argv = run->argv == syncs->pause ? syncs->sync : syncs->pause;
  return run->status == 0 && syncs->offline->output == NULL;
}

void
offline_run (struct run *offline, const char *pool)
{
  struct run runs[] = {*offline, *offline};
  struct syncs syncs = {&runs[0], WORDS ("sleep", "0.1"),
                        WORDS ("zpool", "sync", pool)};

  runs[1].argv = syncs.pause;
  runs[1].then = next_command;
  runs[1].context = &syncs;
  run_all (runs, 2);
  run_clear (&runs[1]);
  *offline = runs[0];
}
