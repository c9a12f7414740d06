/* The mounts and keys of the datasets of a pool. */
#include "machine/here.h"
#include "machine/zfs/file_systems.h"
#include "machine/zfs/table.h"
#include "serve/exports.h"

#define REPAIR_LIMIT 20000 /* milliseconds */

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
static bool
for_dataset (char *missing, const char *doing, const char *const argv[4])
{
  struct run run = patient (argv);
  const char *name = argv[3] ?: argv[2];

  run.without_dns = is (argv[1], "share") && services_export_later ();
  inform ("%s %s", doing, name);
  if (run_aloud (&run) != 0)
    lack (missing, "%s %s failed: %s", doing, name, run.output);
  return outcome_of (&run).status == 0;
}

/* A repair fails again and again, so it logs only its success.  A key server
 * must not keep it waiting.
 */
static bool
try_dataset (char *missing, const char *doing, const char *const argv[4])
{
  bool done = run_succeeds (REPAIR_LIMIT, argv);

  if (done)
    inform ("%s %s has succeeded", doing, argv[3] ?: argv[2]);
  return done;
}

/* Is ROOT among NAMES, or above one of them? */
static bool
leads_to (const char *names, const char *root)
{
  char start[POOL_NAME_SIZE + 2];

  snprintf (start, sizeof start, "\n%s/", root);
  return dataset_is_in (names, root) || strstr (names, start);
}

/* FAILED, unless it is NULL, gets the roots whose key file or URL has failed.
 */
static void
load_keys (const char *pool, const char *only, FILE *failed, char *missing)
{
  struct zfs_table table = list (pool, "keystatus,keylocation,name", 3);

  for (unsigned i = 0; i < table.n; i++) {
    char **field = table.rows[i];
    const char *const argv[] = {"zfs", "load-key", field[2], NULL};

    if (is (field[0], "unavailable") && strstr (field[1], "://") &&
        (!only || leads_to (only, field[2])) &&
        !(only ? try_dataset : for_dataset) (missing, "loading the key of",
                                             argv) &&
        failed)
      fprintf (failed, "\n%s\n", field[2]);
  }
  zfs_table_clear (&table);
}

void
machine_load_keys (const char *pool, char missing[MISSING_SIZE])
{
  load_keys (pool, NULL, NULL, missing);
}

/* What a failed export has unmounted, what is noted as mounted, and what an
 * import mounts.
 */
static bool
is_wanted (const struct mount_order *order, const struct file_system *one)
{
  if (one->facts.mounted || !one->mountable ||
      (order->only && !dataset_is_in (order->only, one->name)))
    return false;
  if (dataset_is_in (order->before, one->name))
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

static bool
hides_any (const struct file_systems *all, const struct file_system *upper)
{
  for (unsigned i = 0; i < all->n; i++)
    if (all->at[i].facts.mounted &&
        host_is_below (all->at[i].point, upper->point))
      return true;
  return false;
}

/* False if it is still owed.  No boot would mount a dataset that has both
 * canmount=noauto and a passphrase.
 */
static bool
mount_one (const struct mount_order *order, const struct file_system *one,
           bool keys_failed, char *missing)
{
  bool owed = keys_failed || !one->facts.manual;
  const char *const *argv = is (one->point, "legacy")
                                ? WORDS ("mount", "--source", one->name)
                            : one->facts.note == TL_MOUNT_READONLY
                                ? WORDS ("zfs", "mount", "-oro", one->name)
                                : WORDS ("zfs", "mount", one->name, NULL);

  if (!one->locked)
    return (order->only ? try_dataset : for_dataset) (missing, "mounting",
                                                      argv);
  if (owed)
    lack (missing, "%s is not mounted, since its key is not loaded: %s",
          one->name, order->key_remedy);
  else
    inform ("%s stays unmounted, since its key is not loaded: %s", one->name,
            order->key_remedy);
  return !owed;
}

static void
mount_wanted (const struct mount_order *order, const struct file_systems *all,
              FILE *failed, char *missing)
{
  bool keys_failed = ftell (failed) > 0;

  if (!order->only)
    make_way (missing, all->at, all->n);
  for (const struct file_system *one = all->at; one < all->at + all->n; one++)
    if (one->wanted && ((order->only && hides_any (all, one)) ||
                        !mount_one (order, one, keys_failed, missing)))
      fprintf (failed, "\n%s\n", one->name);
}

struct mount_result
machine_mount (const struct mount_order *order, char missing[MISSING_SIZE])
{
  const char *pool = order->pool;
  struct mount_result result = {0};
  struct file_systems all;
  int status = file_systems_list (pool, here.options.timeout, &all);
  bool locked = false;
  size_t size;
  FILE *failed = allocated (open_memstream (&result.unmounted, &size));

  for (unsigned i = 0; i < all.n; i++)
    locked = locked || all.at[i].locked;
  if (locked && order->loads_keys) {
    load_keys (pool, order->only, failed, missing);
    file_systems_clear (&all);
    status = file_systems_list (pool, here.options.timeout, &all);
  }
  for (unsigned i = 0; i < all.n; i++) {
    if (!order->follows_notes || (tl_mount_is_noted (all.at[i].facts.note) &&
                                  file_system_has_twin (&all, &all.at[i])))
      all.at[i].facts.note = TL_MOUNT_UNNOTED;
    all.at[i].wanted = is_wanted (order, &all.at[i]);
    result.withholds |= all.at[i].facts.note == TL_MOUNT_NO;
  }
  mount_wanted (order, &all, failed, missing);
  fclose (failed);
  if (status != 0 && status != RUN_MISSING) {
    lack (missing, "zfs does not list the datasets of pool %s", pool);
    free (result.unmounted);
    result.unmounted = NULL;
  }
  file_systems_clear (&all);
  return result;
}

/* zfs share refuses a dataset that is shared, and only the NFS shares are in a
 * file.  The kernel may have cached the directory below a late mount.
 */
bool
machine_share_mounted (const char *pool, const char *only,
                       char missing[MISSING_SIZE])
{
  enum { MOUNTED, NFS, SMB, POINT, NAME, COLUMNS };
  struct zfs_table table =
      list (pool, "mounted,sharenfs,sharesmb,mountpoint,name", COLUMNS);
  json_t *exports = json_object ();
  bool shared = table.status == 0 || table.status == RUN_MISSING;

  if (!shared)
    lack (missing, "zfs does not list the datasets of pool %s", pool);
  exports_read (host_path (ZFS_EXPORTS), exports);
  for (unsigned i = 0; i < table.n; i++) {
    char **field = table.rows[i];
    const char *const argv[] = {"zfs", "share", field[NAME], NULL};

    if (!is (field[MOUNTED], "yes") || field[POINT][0] != '/' ||
        (only && !dataset_is_in (only, field[NAME])) ||
        json_object_get (exports, field[POINT]))
      continue;
    if (!is (field[NFS], "off"))
      shared &= for_dataset (missing, "sharing", argv);
    else if (!is (field[SMB], "off"))
      try_dataset (missing, "sharing", argv);
  }
  if (only)
    run_succeeds (REPAIR_LIMIT, WORDS ("exportfs", "-f"));
  json_decref (exports);
  zfs_table_clear (&table);
  return shared;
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
