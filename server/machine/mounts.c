/* The mounts and keys of the datasets of a pool. */
#include "machine/here.h"

/* The COLUMNS of each dataset of POOL; the caller clears the result. */
static struct run
list (const char *pool, const char *columns)
{
  struct run run = patient ((const char *[]){"zfs", "list", "-H", "-r", "-t",
                                             "filesystem,volume", "-o", columns,
                                             pool, NULL});

  run.stderr_apart = true;
  run_one (&run);
  return run;
}

static void
for_dataset (char *missing, const char *doing, const char *const argv[4])
{
  struct run run = patient (argv);

  inform ("%s %s", doing, argv[2]);
  if (run_aloud (&run) != 0)
    lack (missing, "%s %s failed: %s", doing, argv[2], run.output);
  run_clear (&run);
}

void
machine_load_keys (const char *pool, char missing[MISSING_SIZE])
{
  struct run run = list (pool, "keystatus,keylocation,name");
  char *rest = run.output, *field[3];

  while (zfs_next_row (&rest, field, 3))
    if (is (field[0], "unavailable") && strstr (field[1], "://"))
      for_dataset (missing, "loading the key of",
                   (const char *[]){"zfs", "load-key", field[2], NULL});
  run_clear (&run);
}

static bool
was_mounted (const char *before, const char *dataset)
{
  char line[POOL_NAME_SIZE + 2];

  snprintf (line, sizeof line, "\n%s\n", dataset);
  return before && strstr (before, line);
}

enum { MOUNTED, CANMOUNT, KEY, ZONED, RECEIVING, MOUNTPOINT, NAME, COLUMNS };

struct row {
  char *field[COLUMNS];
  bool wanted; /* it is to be mounted */
};

/* What an import mounts, and what a failed export has unmounted. */
static bool
is_wanted (const char *before, char *const *field)
{
  return is (field[MOUNTED], "no") && !is (field[ZONED], "on") &&
         is (field[RECEIVING], "-") &&
         (was_mounted (before, field[NAME]) ||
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
make_way (char *missing, struct row *rows, unsigned n)
{
  for (unsigned i = n; i-- > 0;)
    for (unsigned k = 0; k < i && !rows[i].wanted; k++)
      if (would_hide (&rows[k], &rows[i])) {
        for_dataset (
            missing, "unmounting",
            (const char *[]){"zfs", "unmount", rows[i].field[NAME], NULL});
        rows[i].wanted = true;
      }
}

void
machine_mount (const struct mount_order *order, char missing[MISSING_SIZE])
{
  const char *pool = order->pool;
  static const char columns[] =
      "mounted,canmount,keystatus,zoned,receive_resume_token,mountpoint,name";
  struct run run = list (pool, columns);
  struct row *rows = NULL, row;
  unsigned n = 0;

  if (strstr (run.output, "\tunavailable\t") && order->loads_keys) {
    machine_load_keys (pool, missing);
    run_clear (&run);
    run = list (pool, columns);
  }
  if (run.status != 0 && run.status != RUN_MISSING)
    lack (missing, "zfs does not list the datasets of pool %s", pool);
  for (char *rest = run.output; zfs_next_row (&rest, row.field, COLUMNS);) {
    row.wanted = is_wanted (order->before, row.field);
    *APPEND (rows, n) = row;
  }
  if (rows)
    qsort (rows, n, sizeof *rows, by_mountpoint);
  make_way (missing, rows, n);
  for (unsigned i = 0; i < n; i++) {
    char *const *field = rows[i].field;

    if (!rows[i].wanted)
      continue;
    if (is (field[KEY], "unavailable"))
      lack (missing, "%s is not mounted, since its key is not loaded: %s",
            field[NAME], order->key_remedy);
    else if (is (field[MOUNTPOINT], "legacy"))
      for_dataset (missing, "mounting",
                   (const char *[]){"mount", "--source", field[NAME], NULL});
    else
      for_dataset (missing, "mounting",
                   (const char *[]){"zfs", "mount", field[NAME], NULL});
  }
  free (rows);
  run_clear (&run);
}

/* Each name is between newlines. */
char *
machine_mounted (const char *pool)
{
  struct run run = list (pool, "mounted,name");
  char *rest = run.output, *field[2], *text = NULL;
  size_t size;
  FILE *names = allocated (open_memstream (&text, &size));

  while (zfs_next_row (&rest, field, 2))
    if (is (field[0], "yes"))
      fprintf (names, "\n%s\n", field[1]);
  fclose (names);
  run_clear (&run);
  return text;
}

char *
machine_locked_dataset (const char *pool)
{
  struct run run = {.argv = WORDS ("zfs", "list", "-H", "-r", "-t",
                                   "filesystem,volume", "-o", "keystatus,name",
                                   pool),
                    .limit = SCAN_LIMIT};
  char *field[2], *name = NULL;

  run_one (&run);
  for (char *rest = run.output; !name && zfs_next_row (&rest, field, 2);)
    if (is (field[0], "unavailable"))
      name = strdup (field[1]);
  run_clear (&run);
  return name;
}
