/* Rule Z4: a scrub or resilver gets less time while twinlog waits for ZFS.  The
 * stand-in for zpool prints the two parameters.
 */
#include "machine/here.h"
#include "unit.h"

#include <signal.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#define PARAMETERS "sys/module/zfs/parameters"
#define RESILVER PARAMETERS "/zfs_resilver_min_time_ms"
#define SCRUB PARAMETERS "/zfs_scrub_min_time_ms"
#define FREE PARAMETERS "/zfs_free_min_time_ms"
#define RECORD "run/twinlog.scan"
#define SITE "3000 1000"
#define LOW "100 100"

static void
begin (void)
{
  static const char *const directories[] = {"run", "sys", "sys/module",
                                            "sys/module/zfs", PARAMETERS};
  char path[PATH_MAX];

  for (int i = 0; i < UNIT_COUNT (directories); i++)
    mkdir (unit_path (directories[i]), 0700);
  unlink (unit_path (RECORD));
  unit_file (RESILVER, "3000\n");
  unit_file (SCRUB, "1000\n");
  unit_file (FREE, "500\n");
  unit_file ("zpool", "#!/bin/sh\ncd \"$TWINLOG_SYSROOT\"\n"
                      "printf '%s %s' $(cat " RESILVER " " SCRUB ")\n");
  chmod (unit_path ("zpool"), 0700);
  snprintf (path, sizeof path, "%s:/usr/bin:/bin", unit_scratch);
  setenv ("PATH", path, 1);
  setenv ("TWINLOG_SYSROOT", unit_scratch, 1);
  here.options = (struct options){.volume = "slog", .search = ""};
}

static const char *
values (void)
{
  static char text[32];
  char resilver[16], scrub[16];

  host_line (unit_path (RESILVER), resilver, sizeof resilver);
  host_line (unit_path (SCRUB), scrub, sizeof scrub);
  snprintf (text, sizeof text, "%s %s", resilver, scrub);
  return text;
}

/* A guard may be the process that restores them. */
static void
await_values (const char *expected)
{
  for (int i = 0; i < 2000 && !is (values (), expected); i++)
    poll (NULL, 0, 5);
  ck_assert_str_eq (values (), expected);
}

static void
expect_seen (struct outcome zpool, const char *expected)
{
  ck_assert_str_eq (zpool.text, expected);
}

/* A process group that has imported a pool, and continues. */
static pid_t
start_importer (void)
{
  int status;
  pid_t child = unit_fork ();

  if (child == 0) {
    setpgid (0, 0);
    expect_seen (machine_import (&(struct import_order){
                     .pool = &(struct labelled){.guid = 1}}),
                 LOW);
    raise (SIGSTOP);
    _exit (0);
  }
  ck_assert (waitpid (child, &status, WUNTRACED) > 0 && WIFSTOPPED (status));
  return child;
}

static void
kill_group (pid_t child)
{
  ck_assert (kill (-child, SIGKILL) == 0 && waitpid (child, NULL, 0) == child);
}

START_TEST (export_and_logs)
{
  struct log_order order = {.verb = ZPOOL_ONLINE, .pool = "tank"};

  begin ();
  expect_seen (machine_export ("tank", false, -1), LOW);
  await_values (SITE);
  expect_seen (machine_change_log (&order), LOW);
  await_values (SITE);
  order.routine = true;
  expect_seen (machine_change_log (&order), SITE);
}
END_TEST

START_TEST (overlap_and_kill)
{
  pid_t first, second;

  begin ();
  first = start_importer ();
  second = start_importer ();
  kill_group (first);
  expect_seen (machine_export ("tank", false, -1), LOW);
  machine_await (50);
  ck_assert_str_eq (values (), LOW);
  kill_group (second);
  await_values (SITE);
}
END_TEST

START_TEST (destroy)
{
  char value[16];
  int lock;

  begin ();
  lock = scan_time_lower ();
  host_line (unit_path (FREE), value, sizeof value);
  ck_assert_str_eq (value, "100");
  scan_time_restore (lock);
  machine_unlock (
      lock_within (open (unit_path (RECORD), O_RDWR), LOCK_EX, 10000));
  await_values (SITE);
  host_line (unit_path (FREE), value, sizeof value);
  ck_assert_str_eq (value, "500");
}
END_TEST

/* The state after the guard was killed too. */
START_TEST (next_turn)
{
  const long site[] = {3000, 1000};
  int fd;

  begin ();
  fd = creat (unit_path (RECORD), 0600);
  ck_assert (write (fd, site, sizeof site) == sizeof site && close (fd) == 0);
  unit_file (RESILVER, "100\n");
  unit_file (SCRUB, "100\n");
  machine_await (0);
  ck_assert_str_eq (values (), SITE);
  unit_file (SCRUB, "100\n");
  machine_await (0);
  ck_assert_str_eq (values (), "3000 100");
}
END_TEST

START_TEST (administrator)
{
  pid_t importer;

  begin ();
  importer = start_importer ();
  unit_file (RESILVER, "5000\n");
  kill_group (importer);
  await_values ("5000 1000");

  begin ();
  importer = start_importer ();
  unit_file (SCRUB, "2000\n");
  expect_seen (machine_export ("tank", false, -1), LOW);
  kill_group (importer);
  await_values ("3000 2000");

  begin ();
  unit_file (RESILVER, "50\n");
  expect_seen (machine_export ("tank", false, -1), "50 100");
  await_values ("50 1000");
}
END_TEST

/* The limit admits a parameter, but no record. */
START_TEST (full_run)
{
  struct rlimit before;
  int lock;

  begin ();
  signal (SIGXFSZ, SIG_IGN);
  getrlimit (RLIMIT_FSIZE, &before);
  setrlimit (RLIMIT_FSIZE,
             &(struct rlimit){sizeof (long) - 1, before.rlim_max});
  lock = scan_time_lower ();
  setrlimit (RLIMIT_FSIZE, &before);
  ck_assert_str_eq (values (), SITE);
  scan_time_restore (lock);
}
END_TEST

START_TEST (dry_run)
{
  begin ();
  here.options.dry_run = true;
  expect_seen (machine_export ("tank", false, -1), SITE);
  ck_assert_int_eq (access (unit_path (RECORD), F_OK), -1);
}
END_TEST

UNIT_MAIN ("scan-time", export_and_logs, overlap_and_kill, destroy, next_turn,
           administrator, full_run, dry_run)
