/* twinlog-pools --leave and --drain: what a machine does before it stops. */
#include "takeover/machine.h"
#include "lib/clock.h"
#include "facts.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define LIST_LIMIT 10000 /* milliseconds */
#define READ_LIMIT 20000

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
  *run =
      (struct run){.argv = argv, .limit = m->options.timeout, .patient = true};
  return run_one (run);
}

/* The offline commits the log, and ZFS allocates no more blocks on it. */
static bool
take_offline (const struct machine *m, const struct listed_leaf *log)
{
  char guid[24]; /* zpool does not find a whole disk by the path it lists */
  const char *argv[] = {"zpool", "offline", "-t", log->pool, guid, NULL};
  struct run run = {0};

  snprintf (guid, sizeof guid, "%" PRIu64, log->guid);
  if (!announce (m, "taking %s of pool %s offline", log->path, log->pool))
    return true;
  if (zpool (m, &run, argv) == RUN_HUNG)
    inform ("zpool offline does not end for pool %s: see twinlog status",
            log->pool);
  else if (run.status != 0)
    inform ("pool %s keeps its log: %.*s; export the pool if you can",
            log->pool, (int)strcspn (run.output, "\n"), run.output);
  run_clear (&run);
  return run.status == 0;
}

/* This closes the holes that errors have left in the log. */
static void
sync_pool (const struct machine *m, const char *pool)
{
  struct run run = {0};

  if (announce (m, "syncing pool %s", pool))
    zpool (m, &run, (const char *[]){"zpool", "sync", pool, NULL});
  run_clear (&run);
}

/* The offline reads the log blocks of unmounted datasets.  If the device is
 * dead by then, ZFS suspends the pool: zil_destroy and zio_done of OpenZFS.
 */
static bool
works (struct machine *m, const struct listed_leaf *log)
{
  node_look (m);
  return log->open && m->facts.node.role == TL_PRIMARY &&
         !m->facts.node.suspended &&
         probe_device (m->log_device, READ_LIMIT) == TL_YES;
}

/* The other sides of a mirror go first.  Otherwise they alone would get the
 * later writes, and the other machine may not reach them.
 */
static bool
drain (struct machine *m, const struct listing *all,
       const struct listed_leaf *log)
{
  bool done = true;

  for (const struct listed_leaf *side = all->leaves;
       side < all->leaves + all->n; side++)
    if (side->vdev == log->vdev && side->open && !pools_is_log (m, side->path))
      done = done && take_offline (m, side);
  if (done && !log->offline && !works (m, log)) {
    sync_pool (m, log->pool); /* a log that waits may return meanwhile */
    if (!works (m, log)) {
      inform ("pool %s keeps its log, which waits or has failed: see twinlog "
              "status",
              log->pool);
      return false;
    }
  }
  if (done && (log->offline || take_offline (m, log)))
    return true;
  sync_pool (m, log->pool);
  return false;
}

/* Without the lock, which an export that hangs may hold. */
int
goal_drain (struct machine *m)
{
  int status = TL_DONE;
  struct listing all;

  node_configure (m);
  if (!listing_with_guids (m->options.timeout, &all))
    return stop (TL_FAILED,
                 "zpool status fails, or the pools have just changed: "
                 "see the kernel's log, and run this again");
  for (unsigned i = 0; i < all.n; i++) {
    const struct listed_leaf *log = &all.leaves[i];

    if (log->class != VDEV_LOG)
      continue;
    if (pools_is_log (m, log->path))
      status = drain (m, &all, log) ? status : TL_FAILED;
    else if (!m->facts.device && !log->open && !log->offline)
      sync_pool (m, log->pool); /* a closed /dev/nbdN names no volume */
  }
  listing_clear (&all);
  return status;
}
