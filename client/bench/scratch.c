#include "bench/scratch.h"
#include "lib/child.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"
#include "lib/say.h"
#include "names.h"
#include "size/size.h"
#include "lib/line.h"

#include "lib/exit.h"
#include "machine/pools_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#define PREFIX "/twinlog-bench-"
#define MARK "twinlog:scratch"
#define IDLE 60000         /* milliseconds that a ZFS command may do nothing */
#define TRIES 5            /* to destroy; the pause between them doubles */
#define FIRST_PAUSE 200000 /* microseconds */
#define SPACE_PART 20      /* of the free space is the budget */
#define SPACE_LEAST_MIB 160
#define BUDGET_MOST (UINT64_C (1) << 30)
#define WHY 512

/* Unless OUTPUT is NULL, the caller frees it.  An exit status, with WHY. */
static int
attempt (const char *const *argv, int64_t limit, char **output, char why[WHY])
{
  struct run run = {
      .argv = argv, .limit = limit, .patient = true, .stderr_apart = true};
  int status = run_one (&run);

  if (status == RUN_HUNG)
    snprintf (why, WHY, "%s does not answer; see zpool status", argv[0]);
  else if (status == RUN_MISSING)
    snprintf (why, WHY, "cannot run %s; is ZFS installed?", argv[0]);
  else if (!run.errors[0])
    snprintf (why, WHY, "%s %s exited with %d", argv[0], argv[1], status);
  else
    snprintf (why, WHY, "%.*s", (int)strcspn (run.errors, "\n"), run.errors);
  if (output) {
    *output = run.output;
    run.output = NULL;
  }
  run_clear (&run);
  return status == 0 ? TL_DONE : status == RUN_HUNG ? TL_TIMED_OUT : TL_FAILED;
}

static int
call (const char *const *argv, int64_t limit, char **output)
{
  char why[WHY];
  int status = attempt (argv, limit, output, why);

  return status == TL_DONE ? status : command_complain (status, "%s", why);
}

/* ---- Destroying ---- */

/* Is NAME still as create made it?  The mark repeats the name, so a dataset
 * that was renamed is not.  A child or a received copy has no local mark.
 */
static int
is_untouched (const char *name, bool *untouched, char why[WHY])
{
  static const char properties[] = MARK ",canmount,mountpoint";
  char expected[2 * SCRATCH_NAME], *values;
  int status = attempt (WORDS ("zfs", "get", "-H", "-s", "local", "-o", "value",
                               properties, name),
                        IDLE, &values, why);

  snprintf (expected, sizeof expected, "%s\noff\nnone\n", name);
  *untouched = status == TL_DONE && strcmp (values, expected) == 0;
  free (values);
  return status;
}

/* A recursive snapshot of the parent includes the dataset.  Without -r and -R,
 * ZFS refuses if it has a child, a clone or a hold.
 */
static int
destroy (const char *name, char why[WHY])
{
  char snapshots[SCRATCH_NAME + 2];
  bool untouched;
  int status = is_untouched (name, &untouched, why);

  if (status == TL_DONE && !untouched)
    command_complain (0, "keeping %s: it is not as twinlog bench creates it",
                      name);
  if (!untouched ||
      attempt (WORDS ("zfs", "destroy", name), IDLE, NULL, why) == TL_DONE)
    return status;
  snprintf (snapshots, sizeof snapshots, "%s@%%", name);
  attempt (WORDS ("zfs", "destroy", snapshots), IDLE, NULL, why);
  return attempt (WORDS ("zfs", "destroy", name), IDLE, NULL, why);
}

/* Destroy the pool's temporary datasets, or the ONLY one, if it exists. */
static int
sweep (const struct scratch *s, const char *only, char why[WHY])
{
  char *names, *rest;
  int status = attempt (
      WORDS ("zfs", "list", "-Hr", "-t", "filesystem", "-o", "name", s->pool),
      IDLE, &names, why);

  rest = names;
  for (const char *name; status == TL_DONE && (name = strsep (&rest, "\n"));)
    if (only
            ? strcmp (name, only) == 0
            : strncmp (strrchr (name, '/') ?: "", PREFIX, strlen (PREFIX)) == 0)
      status = destroy (name, why);
  free (names);
  return status;
}

/* A killed process can close the leash before the kernel has unmounted the
 * dataset, which takes a transaction group.
 */
static int
remove_own (const struct scratch *s)
{
  char why[WHY];

  for (unsigned i = 0; sweep (s, s->name, why) != TL_DONE; i++) {
    if (i + 1 == TRIES)
      return command_complain (
          TL_FAILED, "%s may be left: %s; correct that, and run this again",
          s->name, why);
    attempt (WORDS ("zpool", "sync", s->pool), IDLE, NULL, why);
    usleep (FIRST_PAUSE << i);
  }
  return TL_DONE;
}

/* ---- The keeper ---- */

/* There is no time limit, or the dataset could appear after the keeper's end.
 * The payload repeats, so deduplication would save most of the writes.
 */
static int
create (const struct scratch *s)
{
  char mark[sizeof MARK + SCRATCH_NAME];

  snprintf (mark, sizeof mark, MARK "=%s", s->name);
  return call (WORDS ("zfs", "create", "-o", mark, "-o", "canmount=off", "-o",
                      "mountpoint=none", "-o", "readonly=off", "-o",
                      "dedup=off", "-o", "com.sun:auto-snapshot=false", "-o",
                      "syncoid:sync=false", s->name),
               0, NULL);
}

static int
keep (const struct scratch *s, int leash)
{
  char status;

  setsid ();
  prctl (PR_SET_NAME, "bench-keeper"); /* it outlives killall twinlog */
  for (int number = 1; number < NSIG; number++)
    if (number != SIGCHLD)
      signal (number, SIG_IGN);
  status = (char)create (s);
  if (write (leash, &status, 1) == 1)
    while (read (leash, &status, 1) > 0)
      ;
  return remove_own (s);
}

/* ---- The measuring process ---- */

static int
examine (struct scratch *s)
{
  char *values, type[16], sync[16] = "", bias[16] = "";
  uint64_t available = 0;
  int status = call (WORDS ("zfs", "get", "-Hp", "-o", "value",
                            "type,available,sync,logbias", s->parent),
                     IDLE, &values);
  int n = sscanf (values, "%15s %" SCNu64 " %15s %15s", type, &available, sync,
                  bias);

  free (values);
  if (status != TL_DONE)
    return status;
  if (n != 4 || strcmp (type, "filesystem") != 0)
    return command_complain (TL_FAILED,
                             "%s is not a file system; use --pool %s",
                             s->parent, SHELL_WORD (s->pool));
  if (available >> 20 < SPACE_LEAST_MIB)
    return command_complain (TL_REFUSED,
                             "%s has only %" PRIu64
                             " MiB available; the benchmark needs %d",
                             s->parent, available >> 20, SPACE_LEAST_MIB);
  s->budget = MIN (available / SPACE_PART, BUDGET_MOST);
  s->sync_disabled = strcmp (sync, "disabled") == 0;
  s->bypasses_log = strcmp (bias, "throughput") == 0;
  return TL_DONE;
}

/* The mount would make the export of a move fail, and a sick pool has more
 * urgent work.
 */
static int
examine_pool (struct scratch *s)
{
  const char *volume = names_volume_of (s->pool);
  struct size_log log;
  char *health, why[WHY];
  int status;

  if (volume)
    return command_complain (TL_REFUSED,
                             "%s already logs to the volume %s; --pool is for "
                             "a pool without twinlog",
                             s->pool, volume);
  volume = names_unreadable ();
  if (volume)
    return command_complain (TL_REFUSED,
                             "cannot read " POOLS_FILE
                             ", so %s may log to that volume; restart "
                             "twinlog-pools@%s, which writes the file",
                             volume, s->pool, volume);
  status =
      call (WORDS ("zpool", "list", "-Ho", "health", s->pool), IDLE, &health);
  health[strcspn (health, "\n")] = '\0';
  if (status == TL_DONE && strcmp (health, "ONLINE") != 0)
    status = command_complain (TL_REFUSED,
                               "%s is %s; repair it first, see zpool status",
                               s->pool, health);
  free (health);
  if (status != TL_DONE)
    return status;
  status = size_read_log (s->pool, &log, why, sizeof why);
  if (status != TL_DONE)
    return command_complain (status, "%s", why);
  s->has_log = log.room > 0;
  return TL_DONE;
}

/* The lock lasts until this process and the keeper have exited.  It is on a
 * file that exists anyway, and that ZFS does not lock.
 */
static int
exclude_others (void)
{
  int fd = open (host_path ("/dev/zfs"), O_RDONLY | O_CLOEXEC);

  if (fd == -1)
    return command_complain (TL_FAILED, "cannot open /dev/zfs: %m");
  if (flock (fd, LOCK_EX | LOCK_NB) == -1)
    return command_complain (
        TL_FAILED, "another twinlog bench --pool is running; wait for it");
  return TL_DONE;
}

int
scratch_prepare (struct scratch *s)
{
  char why[WHY];
  int status;

  if (geteuid () != 0)
    return command_complain (
        TL_FAILED, "--pool creates a temporary dataset; run this as root");
  signal (SIGCHLD, SIG_DFL); /* else the exit status of zfs is lost */
  snprintf (s->pool, sizeof s->pool, "%.*s", (int)strcspn (s->parent, "/"),
            s->parent);
  status = examine_pool (s) ?: exclude_others ();
  if (status == TL_DONE && sweep (s, NULL, why) != TL_DONE)
    command_complain (0, "cannot clean up after an earlier run: %s", why);
  return status ?: examine (s);
}

/* Only ZFS's programs obey canmount and mountpoint; the kernel does not. */
static int
mount_detached (struct scratch *s)
{
  AUTO_CLOSE int context = fsopen ("zfs", FSOPEN_CLOEXEC);

  if (context != -1 &&
      fsconfig (context, FSCONFIG_SET_STRING, "source", s->name, 0) == 0 &&
      fsconfig (context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
    s->root = fsmount (context, FSMOUNT_CLOEXEC, 0);
  if (s->root == -1)
    return command_complain (TL_FAILED, "cannot mount %s: %m", s->name);
  return TL_DONE;
}

int
scratch_begin (struct scratch *s)
{
  unsigned char status;
  uint64_t id;
  int ends[2];

  s->root = s->leash = s->keeper = -1;
  if (getrandom (&id, sizeof id, 0) != sizeof id ||
      socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == -1)
    return command_complain (TL_FAILED, "cannot begin: %m");
  snprintf (s->name, sizeof s->name, "%s" PREFIX "%016" PRIx64, s->parent, id);
  s->leash = ends[0];
  s->keeper = child_fork (CHILD_OUTLIVES);
  if (s->keeper == 0) {
    close (s->leash);
    _exit (keep (s, ends[1]));
  }
  close (ends[1]);
  if (read (s->leash, &status, 1) != 1)
    return command_complain (TL_FAILED, "cannot run a process to create %s",
                             s->name);
  return status == TL_DONE ? mount_detached (s) : status;
}

int
scratch_end (struct scratch *s)
{
  int status;

  if (s->root != -1)
    close (s->root);
  if (s->leash != -1)
    close (s->leash);
  if (s->keeper == -1)
    return TL_DONE;
  status = child_exit_code (child_wait (s->keeper), -1);
  return status == -1 ? remove_own (s) : status;
}

int
scratch_set (const struct scratch *s, const char *assignment)
{
  return call (WORDS ("zfs", "set", assignment, s->name), IDLE, NULL);
}

int
scratch_drain (const struct scratch *s)
{
  return call (WORDS ("zpool", "sync", s->pool), IDLE, NULL);
}
