/* twinlog-pools --leave and --drain: what a machine does before it stops. */
#include "takeover/machine.h"
#include "clock.h"
#include "facts.h"

#include <ctype.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define LIST_LIMIT 10000 /* milliseconds */

/* Has this machine's agent yet to list its pools in the present view? */
static bool
owes_list (const struct machine *m)
{
  const json_t *report = report_of_own_agent (m);
  const json_t *imports = json_object_get (report, "imports");

  return imports && m->facts.node.peer_role == TL_PRIMARY &&
         (!status_is_true (imports, "complete") ||
          (uint64_t)json_integer_value (json_object_get (report, "view")) !=
              m->facts.node.view);
}

/* The agent ends next.  Only its list keeps the other machine from fencing a
 * pool that has just replaced its log, and stays here (T8).
 */
int
goal_leave (struct machine *m)
{
  int64_t end;

  if (goal_begin (m) != TL_DONE || goal_give (m, TL_GOAL_LEAVE) != TL_DONE)
    return TL_FAILED;
  if (!m->facts.progress.given || m->options.dry_run)
    return TL_DONE;
  close (m->lock); /* the agent lists nothing beside an attempt */
  end = clock_milliseconds () + LIST_LIMIT;
  do {
    poll (NULL, 0, 100);
    node_look (m);
  } while (owes_list (m) && clock_milliseconds () < end);
  return TL_DONE;
}

static int
zpool (const struct machine *m, struct run *run, const char *const *argv)
{
  run_clear (run);
  *run =
      (struct run){.argv = argv, .limit = m->options.timeout, .patient = true};
  return run_one (run);
}

/* zpool lists a whole disk by its partition 1, but looks it up without that. */
static bool
cut_partition (char *path)
{
  size_t n = strlen (path);

  if (n > 6 && strcmp (path + n - 6, "-part1") == 0)
    path[n - 6] = '\0';
  else if (n > 3 && strcmp (path + n - 2, "p1") == 0 &&
           isdigit ((unsigned char)path[n - 3]))
    path[n - 2] = '\0';
  return strlen (path) < n;
}

/* The offline commits the log, and later log blocks go to the pool's disks.  If
 * ZFS refuses it, a sync at least closes the holes that errors have left.
 */
static bool
drain (const struct machine *m, const char *pool, char *path)
{
  const char *offline[] = {"zpool", "offline", "-t", pool, path, NULL};
  struct run run = {0};
  int status;

  if (!announce (m, "taking %s of pool %s offline", path, pool))
    return true;
  status = zpool (m, &run, offline);
  if (status != 0 && status != RUN_HUNG && cut_partition (path))
    status = zpool (m, &run, offline);
  if (status == RUN_HUNG)
    inform ("zpool offline does not end for pool %s: see twinlog status", pool);
  else if (status != 0) {
    inform ("pool %s keeps its log: %.*s; export the pool if you can", pool,
            (int)strcspn (run.output, "\n"), run.output);
    zpool (m, &run, (const char *[]){"zpool", "sync", pool, NULL});
  }
  run_clear (&run);
  return status == 0;
}

/* Without the lock, which an export that hangs may hold. */
int
goal_drain (struct machine *m)
{
  const char *pool = NULL;
  struct run run = {0};
  int status = TL_DONE;
  bool logs = false;
  char *line;

  node_configure (m);
  if (zpool (m, &run, (const char *[]){"zpool", "status", "-P", NULL}) != 0)
    status = stop (TL_FAILED, "zpool status fails: see the kernel's log");
  for (char *rest = run.output; (line = strsep (&rest, "\n"));) {
    /* The pool and each class of vdevs are indented by just one tab. */
    if (line[0] == '\t' && line[1] != ' ')
      logs = strncmp (line, "\tlogs", 5) == 0 &&
             !line[5 + strspn (line + 5, " \t")];
    line += strspn (line, " \t");
    if (strncmp (line, "pool: ", 6) == 0)
      pool = line + 6;
    else if (pool && logs && line[0] == '/') {
      line[strcspn (line, " \t")] = '\0';
      if (pools_is_log (m, line) && !drain (m, pool, line))
        status = TL_FAILED;
    }
  }
  run_clear (&run);
  return status;
}
