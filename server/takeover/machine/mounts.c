/* The mounts and keys of the datasets of a pool. */
#include "machine/here.h"
#include "machine/zfs/file_systems.h"
#include "machine/zfs/table.h"

/* The N COLUMNS of each dataset of POOL; the caller clears the result. */
static struct zfs_table
list (const char *pool, const char *columns, unsigned n)
{
  struct zfs_query query = {.dataset = pool,
                            .columns = columns,
                            .patient = true,
                            .limit = here.options.timeout};

  return zfs_table_read (&query, n);
}

/* The dataset is the last of three or four words. */
static void
for_dataset (char *missing, const char *doing, const char *const argv[4])
{
  struct run run = patient (argv);
  const char *name = argv[3] ?: argv[2];

  inform ("%s %s", doing, name);
  if (run_aloud (&run) != 0)
    lack (missing, "%s %s failed: %s", doing, name, run.output);
  run_clear (&run);
}

void
machine_load_keys (const char *pool, char missing[MISSING_SIZE])
{
  struct zfs_table table = list (pool, "keystatus,keylocation,name", 3);

  for (unsigned i = 0; i < table.n; i++) {
    char **field = table.rows[i];

    if (is (field[0], "unavailable") && strstr (field[1], "://"))
      for_dataset (missing, "loading the key of",
                   (const char *[]){"zfs", "load-key", field[2], NULL});
  }
  zfs_table_clear (&table);
}

/* What a failed export has unmounted, what is noted as mounted, and what an
 * import mounts.
 */
static bool
is_wanted (const struct mount_order *order, const struct file_system *one)
{
  if (one->facts.mounted || !one->mountable)
    return false;
  if (file_system_is_in (order->before, one->name))
    return true;
  if (one->facts.manual)
    return tl_mount_is_noted (one->facts.note);
  return one->facts.automatic && one->facts.note != TL_MOUNT_NO;
}

static bool
would_hide (const struct file_system *upper, const struct file_system *lower)
{
  return upper->wanted &&
         (upper->unlocked || (upper->facts.manual && !upper->locked)) &&
         lower->facts.mounted && host_is_below (lower->point, upper->point);
}

/* zfs unmount includes the descendants, wherever they are mounted. */
static void
want_again (struct file_system *rows, unsigned n, const char *name)
{
  for (unsigned i = 0; i < n; i++)
    if (rows[i].facts.mounted && rows[i].point[0] == '/' &&
        (is (rows[i].name, name) || host_is_below (rows[i].name, name)))
      rows[i].wanted = true;
}

/* The import mounts a dataset also below one that it has left out. */
static void
make_way (char *missing, struct file_system *rows, unsigned n)
{
  for (unsigned i = n; i-- > 0;)
    for (unsigned k = 0; k < i && !rows[i].wanted; k++)
      if (would_hide (&rows[k], &rows[i])) {
        for_dataset (missing, "unmounting",
                     WORDS ("zfs", "unmount", rows[i].name));
        want_again (rows, n, rows[i].name);
      }
}

static void
mount_one (const struct mount_order *order, const struct file_system *one,
           char *missing)
{
  if (one->locked && one->facts.manual) /* no boot would mount it either */
    inform ("%s stays unmounted, since its key is not loaded: %s", one->name,
            order->key_remedy);
  else if (one->locked)
    lack (missing, "%s is not mounted, since its key is not loaded: %s",
          one->name, order->key_remedy);
  else if (is (one->point, "legacy"))
    for_dataset (missing, "mounting", WORDS ("mount", "--source", one->name));
  else if (one->facts.note == TL_MOUNT_READONLY)
    for_dataset (missing, "mounting",
                 WORDS ("zfs", "mount", "-oro", one->name));
  else
    for_dataset (missing, "mounting", WORDS ("zfs", "mount", one->name));
}

bool
machine_mount (const struct mount_order *order, char missing[MISSING_SIZE])
{
  const char *pool = order->pool;
  struct file_systems all;
  int status = file_systems_list (pool, here.options.timeout, &all);
  bool locked = false, withholds = false;

  for (unsigned i = 0; i < all.n; i++)
    locked = locked || all.at[i].locked;
  if (locked && order->loads_keys) {
    machine_load_keys (pool, missing);
    file_systems_clear (&all);
    status = file_systems_list (pool, here.options.timeout, &all);
  }
  if (status != 0 && status != RUN_MISSING)
    lack (missing, "zfs does not list the datasets of pool %s", pool);
  for (unsigned i = 0; i < all.n; i++) {
    if (!order->follows_notes || (tl_mount_is_noted (all.at[i].facts.note) &&
                                  file_system_has_twin (&all, &all.at[i])))
      all.at[i].facts.note = TL_MOUNT_UNNOTED;
    all.at[i].wanted = is_wanted (order, &all.at[i]);
    withholds = withholds || all.at[i].facts.note == TL_MOUNT_NO;
  }
  make_way (missing, all.at, all.n);
  for (unsigned i = 0; i < all.n; i++)
    if (all.at[i].wanted)
      mount_one (order, &all.at[i], missing);
  file_systems_clear (&all);
  return withholds;
}

/* Each name is between newlines. */
char *
machine_mounted (const char *pool)
{
  struct zfs_table table = list (pool, "mounted,name", 2);
  char *text = NULL;
  size_t size;
  FILE *names = allocated (open_memstream (&text, &size));

  for (unsigned i = 0; i < table.n; i++)
    if (is (table.rows[i][0], "yes"))
      fprintf (names, "\n%s\n", table.rows[i][1]);
  fclose (names);
  zfs_table_clear (&table);
  return text;
}

char *
machine_locked_dataset (const char *pool)
{
  struct zfs_query query = {
      .dataset = pool, .columns = "keystatus,name", .limit = SCAN_LIMIT};
  struct zfs_table table = zfs_table_read (&query, 2);
  char *name = NULL;

  for (unsigned i = 0; i < table.n && !name; i++)
    if (is (table.rows[i][0], "unavailable"))
      name = strdup (table.rows[i][1]);
  zfs_table_clear (&table);
  return name;
}
