/* Import, mount and export.  What fails with one pool is named in the last
 * line, and keeps no other pool from being served.
 */
#include "agent/agent.h"
#include "lib/clock.h"
#include "machine/zfs/exports.h"

#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ENDING 100000 /* milliseconds for programs that are being stopped */

static struct run
patient (const struct machine *m, const char *const *argv)
{
  return (struct run){
      .argv = argv, .limit = m->options.timeout, .patient = true};
}

/* The COLUMNS of each dataset of pool P; the caller clears the result. */
static struct run
list (const struct machine *m, unsigned p, const char *columns)
{
  struct run run = patient (
      m, (const char *[]){"zfs", "list", "-H", "-r", "-t", "filesystem,volume",
                          "-o", columns, m->pools[p].is.name, NULL});

  run.stderr_apart = true;
  run_one (&run);
  return run;
}

bool
zfs_next_row (char **rest, char **fields, unsigned n)
{
  for (char *line; (line = strsep (rest, "\n"));) {
    unsigned i = 0;

    while (i < n && (fields[i] = strsep (&line, "\t")))
      i++;
    if (i == n)
      return true;
  }
  return false;
}

static bool
is (const char *field, const char *word)
{
  return strcmp (field, word) == 0;
}

static void
for_dataset (struct machine *m, const char *doing, const char *const argv[4])
{
  struct run run = patient (m, argv);

  inform ("%s %s", doing, argv[2]);
  if (run_aloud (&run) != 0)
    lack (m, "%s %s failed: %s", doing, argv[2], run.output);
  run_clear (&run);
}

void
zfs_load_keys (struct machine *m, unsigned p)
{
  struct run run = list (m, p, "keystatus,keylocation,name");
  char *rest = run.output, *field[3];

  while (zfs_next_row (&rest, field, 3))
    if (is (field[0], "unavailable") && strstr (field[1], "://"))
      for_dataset (m, "loading the key of",
                   (const char *[]){"zfs", "load-key", field[2], NULL});
  run_clear (&run);
}

static bool
was_mounted (const struct pool *pool, const char *dataset)
{
  char line[POOL_NAME_SIZE + 2];

  snprintf (line, sizeof line, "\n%s\n", dataset);
  return pool->mounted && strstr (pool->mounted, line);
}

enum { MOUNTED, CANMOUNT, KEY, ZONED, RECEIVING, MOUNTPOINT, NAME, COLUMNS };

struct row {
  char *field[COLUMNS];
  bool wanted; /* it is to be mounted */
};

/* What an import mounts, and what a failed export has unmounted. */
static bool
is_wanted (const struct pool *pool, char *const *field)
{
  return is (field[MOUNTED], "no") && !is (field[ZONED], "on") &&
         is (field[RECEIVING], "-") &&
         (was_mounted (pool, field[NAME]) ||
          (is (field[CANMOUNT], "on") && field[MOUNTPOINT][0] == '/'));
}

static int
by_mountpoint (const void *a, const void *b)
{
  char *const *one = ((const struct row *)a)->field;
  char *const *other = ((const struct row *)b)->field;

  return strcmp (one[MOUNTPOINT], other[MOUNTPOINT])
             ?: strcmp (one[NAME], other[NAME]);
}

static bool
would_hide (const struct row *upper, const struct row *lower)
{
  return upper->wanted && is (upper->field[KEY], "available") &&
         is (lower->field[MOUNTED], "yes") &&
         host_is_below (lower->field[MOUNTPOINT], upper->field[MOUNTPOINT]);
}

/* The import mounts a plain dataset also below one that is still locked. */
static void
make_way (struct machine *m, struct row *rows, unsigned n)
{
  for (unsigned i = n; i-- > 0;)
    for (unsigned k = 0; k < i && !rows[i].wanted; k++)
      if (would_hide (&rows[k], &rows[i])) {
        for_dataset (
            m, "unmounting",
            (const char *[]){"zfs", "unmount", rows[i].field[NAME], NULL});
        rows[i].wanted = true;
      }
}

static void
mount_rest (struct machine *m, unsigned p)
{
  static const char columns[] =
      "mounted,canmount,keystatus,zoned,receive_resume_token,mountpoint,name";
  struct run run = list (m, p, columns);
  struct row *rows = NULL, row;
  unsigned n = 0;

  if (strstr (run.output, "\tunavailable\t") && !m->serves_again) {
    zfs_load_keys (m, p);
    run_clear (&run);
    run = list (m, p, columns);
  }
  if (run.status != 0 && run.status != RUN_MISSING)
    lack (m, "zfs does not list the datasets of pool %s", m->pools[p].is.name);
  for (char *rest = run.output; zfs_next_row (&rest, row.field, COLUMNS);) {
    row.wanted = is_wanted (&m->pools[p], row.field);
    *APPEND (rows, n) = row;
  }
  if (rows)
    qsort (rows, n, sizeof *rows, by_mountpoint);
  make_way (m, rows, n);
  for (unsigned i = 0; i < n; i++) {
    char *const *field = rows[i].field;

    if (!rows[i].wanted)
      continue;
    if (is (field[KEY], "unavailable"))
      lack (m, "%s is not mounted, since its key is not loaded: %s",
            field[NAME],
            m->pool_facts[p].log_retired ? "see twinlog check"
                                         : "run zfs mount -l on it");
    else if (is (field[MOUNTPOINT], "legacy"))
      for_dataset (m, "mounting",
                   (const char *[]){"mount", "--source", field[NAME], NULL});
    else
      for_dataset (m, "mounting",
                   (const char *[]){"zfs", "mount", field[NAME], NULL});
  }
  free (rows);
  run_clear (&run);
}

enum tl_result
zfs_mount (struct machine *m, unsigned p)
{
  if (!m->pool_facts[p].log_dropped)
    inform ("pool %s is imported already", m->pools[p].is.name);
  if (!m->options.dry_run)
    mount_rest (m, p);
  return TL_RESULT_DONE;
}

/* After an export with a dead log, the log's label still says "active".  zpool
 * takes the pool's state from the first top-level vdev that it finds, and would
 * demand -f.  If it is given only the disks, it opens the log by the path in
 * the pool's configuration.
 */
static bool
hides_log (const struct machine *m, struct tl_decision decision)
{
  const struct labelled *pool = &m->pools[decision.pool].is;

  return decision.step == TL_STEP_IMPORT && pool->n > 0 &&
         pool->log_label == TL_LABEL_ACTIVE &&
         m->pool_facts[decision.pool].label == TL_LABEL_EXPORTED;
}

/* -m drops the writes that are only in the log, so it needs the mark of W10.
 * After a fence by reservations, only from the disks of that fence (F4).
 */
static struct run
run_import (struct machine *m, struct tl_decision decision, int lock)
{
  const struct labelled *pool = &m->pools[decision.pool].is;
  bool fenced = m->facts.fence == TL_FENCE_RESERVATION;
  bool searches = !fenced && !hides_log (m, decision);
  char *search = allocated (strdup (m->options.search)), *rest = search,
       guid[24];
  struct run run = patient (m, NULL);
  glob_t logs = {0};
  const char **argv;
  unsigned n = 0;

  if (fenced)
    glob ("/dev/disk/by-id/twinlog-*", 0, NULL, &logs);
  argv =
      allocate (10 + 2 * (pool->n + logs.gl_pathc + strlen (m->options.search)),
                sizeof *argv);
  argv[n++] = "zpool";
  argv[n++] = "import";
  if (decision.step == TL_STEP_IMPORT_FORCED)
    argv[n++] = "-f";
  if (decision.reason == TL_BECAUSE_LOG_LOST) {
    argv[n++] = "-m";
    argv[n++] = "-N";
  }
  argv[n++] = "-o";
  argv[n++] = "cachefile=none";
  for (size_t i = 0; i < logs.gl_pathc; i++) {
    argv[n++] = "-d";
    argv[n++] = logs.gl_pathv[i];
  }
  for (unsigned i = 0; !searches && i < pool->n; i++)
    if (fenced ? tl_takeover_uses (&m->facts, decision, &pool->leaves[i])
               : pool->leaves[i].found) {
      argv[n++] = "-d";
      argv[n++] = pool->disks[i].path;
    }
  for (const char *path; searches && (path = strsep (&rest, " \t\n"));)
    if (path[0]) {
      argv[n++] = "-d";
      argv[n++] = path;
    }
  snprintf (guid, sizeof guid, "%" PRIu64, pool->guid);
  argv[n] = pool->guid ? guid : pool->name;
  run.argv = argv;
  run.keep_fd = lock;
  run_aloud (&run);
  free (argv);
  free (search);
  globfree (&logs);
  return run;
}

/* The exit status of zpool says little.  If a dataset could not be mounted, it
 * is 1 up to OpenZFS 2.1, and 0 from 2.2 on.
 */
enum tl_result
zfs_import (struct machine *m, struct tl_decision decision)
{
  unsigned p = decision.pool;
  const char *name = m->pools[p].is.name;
  const struct tl_pool_facts *facts = &m->pool_facts[p];
  enum tl_result result = TL_RESULT_FAILED;
  bool drops = decision.reason == TL_BECAUSE_LOG_LOST;
  uint64_t txg = facts->imported_txg;
  struct run run;
  int lock;

  if (!announce (m, "importing pool %s%s", name,
                 drops ? " without its log" : ""))
    return TL_RESULT_DONE;
  /* zpool inherits the lock, since it may outlive this process. */
  lock = host_lock (m->options.volume, pool_import_lock (m, p), 1000);
  if (lock == -1) {
    lack (m, "pool %s is not imported: cannot lock its import: %m", name);
    return result;
  }
  if (!pool_record_import (m, p)) {
    close (lock);
    return result;
  }
  if (!exports_drop_stale ())
    inform ("cannot remove old shares from " ZFS_EXPORTS ": %m");
  run = run_import (m, decision, lock);
  if (run.status != 0 && run.status != RUN_HUNG &&
      logs_offer_partitions (m, p)) {
    run_clear (&run);
    run = run_import (m, decision, lock);
    logs_unlink_partitions (m);
  }
  close (lock);
  pool_look (m, p, false);
  if (facts->place == TL_POOL_AWAY && facts->imported_txg != txg)
    pool_store_txg (m, p, txg); /* the export is still the last */
  if (facts->place != TL_POOL_HERE) {
    if (!drops)
      inform (
          "do not import it with -m: that drops acknowledged writes that are "
          "only in its log");
    lack (m, "pool %s is not imported: %s", name,
          run.status == RUN_HUNG ? "zpool import has not finished"
                                 : run.output);
  } else if (facts->suspended)
    lack (m, "pool %s is %s: see zpool status", name, m->pools[p].health);
  else {
    result = TL_RESULT_DONE;
    if (run.status == RUN_HUNG)
      lack (m, "pool %s is imported, but zpool import has not finished", name);
    else if (!drops)
      mount_rest (m, p);
  }
  run_clear (&run);
  return result;
}

/* Is systemd stopping units whose programs may use the pools? */
static bool
others_are_ending (void)
{
  struct run run = {
      .argv = (const char *[]){"systemctl", "list-jobs", "--no-legend", NULL},
      .limit = PATIENCE};
  char *rest, *line, unit[256], type[16], state[16];
  bool ending = false;

  run_one (&run);
  for (rest = run.output; (line = strsep (&rest, "\n"));)
    if (sscanf (line, "%*s %255s %15s %15s", unit, type, state) == 3 &&
        strncmp (unit, "twinlog", 7) != 0 && is (type, "stop") &&
        is (state, "running"))
      ending = true;
  run_clear (&run);
  return ending;
}

static void
remember_mounts (struct machine *m, unsigned p)
{
  struct run run = list (m, p, "mounted,name");
  char *rest = run.output, *field[2];
  size_t size;
  FILE *names = open_memstream (&m->pools[p].mounted, &size);

  while (names && zfs_next_row (&rest, field, 2))
    if (is (field[0], "yes"))
      fprintf (names, "\n%s\n", field[1]);
  if (names)
    fclose (names);
  run_clear (&run);
}

/* An export first unshares all datasets, then unmounts them, and undoes neither
 * if it fails.
 */
enum tl_result
zfs_export (struct machine *m, unsigned p)
{
  const char *name = m->pools[p].is.name;
  const char *const argv[] = {"zpool", "export", name, NULL};
  int64_t until = clock_milliseconds () + ENDING;
  bool again = m->facts.goal == TL_GOAL_LEAVE;

  if (!announce (m, "exporting pool %s", name))
    return TL_RESULT_DONE;
  remember_mounts (m, p);
  for (bool first = true;; first = false) {
    struct run run = patient (m, argv);

    (first ? run_aloud : run_one) (&run);
    fail (m, TL_FAILED, "pool %s stays here: %.*s", name,
          (int)strcspn (run.output, "\n"),
          run.status == RUN_HUNG ? "" : run.output);
    run_clear (&run);
    if (run.status != 0)
      pool_look (m, p, false);
    if (run.status == 0 || m->pool_facts[p].place == TL_POOL_AWAY)
      return TL_RESULT_DONE;
    if (run.status == RUN_HUNG) {
      lack (m,
            "pool %s may be exported later: see zpool list, and run this "
            "again",
            name);
      m->pools[p].export_hangs = true;
      return fail (m, TL_FAILED, "the export of pool %s has not finished",
                   name);
    }
    if (!again)
      return TL_RESULT_FAILED;
    again = clock_milliseconds () < until && others_are_ending ();
    poll (NULL, 0, again ? 500 : 0);
  }
}
