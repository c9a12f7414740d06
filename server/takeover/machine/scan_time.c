/* The time that a scrub, resilver or destroy takes of each transaction group:
 * rule Z4 of twinlog-agent(7).
 *
 * A process that needs the low values holds a shared lock on RECORD, and the
 * site's values return under the exclusive lock.  Only a value above LOW is
 * recorded, so the holders need no order among themselves.
 */
#include "machine/here.h"
#include "lib/child.h"
#include "lib/cleanup.h"

#include <stdcountof.h>
#include <sys/file.h>
#include <sys/stat.h>

#define RECORD "/run/twinlog.scan" /* a long for each parameter; 0: none */
#define PARAMETER "/sys/module/zfs/parameters/zfs_%s_min_time_ms"
#define LOW 100         /* milliseconds */
#define LOCK_LIMIT 1000 /* milliseconds */

static const char *const scans[] = {"resilver", "scrub", "free"};
#define SCANS countof (scans)

/* 0 without ZFS. */
static long
get (unsigned scan)
{
  char text[24];

  host_line (host_path (PARAMETER, scans[scan]), text, sizeof text);
  return strtol (text, NULL, 10);
}

static bool
set (unsigned scan, long value)
{
  AUTO_CLOSE int fd =
      open (host_path (PARAMETER, scans[scan]), O_WRONLY | O_TRUNC);

  return fd != -1 && dprintf (fd, "%ld\n", value) > 0;
}

static int
open_record (int flags)
{
  return open (host_path (RECORD), O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags,
               0600);
}

/* Any value but LOW is the administrator's. */
static void
restore (int flags)
{
  long site[SCANS] = {0};
  AUTO_CLOSE int fd = open_record (0);
  bool done = fd != -1 && flock (fd, LOCK_EX | flags) == 0 &&
              read (fd, site, sizeof site) > 0;

  for (unsigned i = 0; done && i < SCANS; i++)
    done = site[i] <= LOW || get (i) != LOW || set (i, site[i]);
  if (done && ftruncate (fd, 0) == -1)
    tl_log (TL_WARNING, "cannot clear " RECORD ": %m");
}

/* The guard outlives every holder, since it has a session of its own.  Its
 * working directory must not keep a pool busy.
 */
static int
start_guard (const char *const *argv)
{
  pid_t guard = child_fork (CHILD_OUTLIVES);

  if (guard == 0 && chdir ("/") == 0)
    restore (0);
  return guard == -1;
}

int
scan_time_lower (void)
{
  struct run guard = {
      .argv = WORDS ("guard"), .function = start_guard, .limit = PATIENCE};
  int lock = here.options.dry_run || get (0) + get (1) + get (2) == 0
                 ? -1
                 : lock_within (open_record (O_CREAT), LOCK_SH, LOCK_LIMIT);
  bool guarded = false;

  for (unsigned i = 0; lock != -1 && i < SCANS; i++) {
    long site = get (i);

    if (site <= LOW)
      continue;
    guarded = guarded || run_one (&guard) == 0;
    run_clear (&guard);
    if (guarded &&
        pwrite (lock, &site, sizeof site, i * sizeof site) == sizeof site)
      set (i, LOW);
  }
  return lock;
}

void
scan_time_restore (int lock)
{
  struct stat st;

  machine_unlock (lock);
  if (stat (host_path (RECORD), &st) == 0 && st.st_size > 0 &&
      !here.options.dry_run)
    restore (LOCK_NB);
}
