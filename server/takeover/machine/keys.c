/* The keys of encrypted datasets. */
#include "machine/here.h"
#include "machine/zfs/file_systems.h"

#define FILE_URI "file://"

enum { STATUS, LOCATION, NAME, COLUMNS };

static struct zfs_table
list (const char *pool, bool patient)
{
  struct zfs_query query = {.dataset = pool,
                            .columns = "keystatus,keylocation,name",
                            .patient = patient,
                            .limit =
                                patient ? here.options.timeout : SCAN_LIMIT};

  return zfs_table_read (&query, COLUMNS);
}

static bool
is_file (const char *location)
{
  return strncmp (location, FILE_URI, strlen (FILE_URI)) == 0;
}

/* Is ROOT among NAMES, or above one of them? */
static bool
leads_to (const char *names, const char *root)
{
  char start[POOL_NAME_SIZE + 2];

  snprintf (start, sizeof start, "\n%s/", root);
  return dataset_is_in (names, root) || strstr (names, start);
}

/* The dataset that will have the key file at LOCATION once it is mounted, or
 * NULL.  INSIDE is the location while that dataset is mounted on /tmp.
 */
static const char *
find_holder (const struct file_systems *all, const char *location,
             char inside[PATH_MAX])
{
  const char *file = location + strlen (FILE_URI), *holder = NULL;
  struct run links = patient (WORDS ("realpath", "-m", "--", file));

  if (!all || !is_file (location))
    return NULL;
  if (access (host_path ("%s", file), F_OK) == -1 && run_one (&links) == 0) {
    *strchrnul (links.output, '\n') = '\0';
    file = links.output;
  }
  FOR_FILE_SYSTEMS (one, all)
    if (!one->locked && host_is_below (file, one->point) &&
        (one->wanted || one->facts.mounted)) {
      holder = one->wanted ? one->name : NULL;
      snprintf (inside, PATH_MAX, FILE_URI "/tmp%s",
                file + strlen (one->point));
    }
  run_clear (&links);
  return holder;
}

/* The holder may belong below the dataset that it unlocks, so it cannot be
 * mounted in its place yet.
 */
static bool
load (const struct mount_order *order, const struct file_systems *all,
      char *const *field, char *missing)
{
  static const char script[] = "{ " MOUNT_ON_TMP "ro || " MOUNT_ON_TMP
                               "rw; } && zfs load-key -L \"$2\" \"$3\"";
  char inside[PATH_MAX];
  const char *root = field[NAME],
             *holder = find_holder (all, field[LOCATION], inside);
  struct run run = patient (holder ? IN_PRIVATE (script, holder, inside, root)
                                   : WORDS ("zfs", "load-key", root));

  if (order->only) {
    bool loaded = run_succeeds (REPAIR_LIMIT, run.argv);

    if (loaded)
      inform ("loading the key of %s has succeeded", root);
    return loaded;
  }
  inform ("loading the key of %s", root);
  if (run_aloud (&run) != 0)
    lack (missing, "loading the key of %s failed: %s", root, run.output);
  return outcome_of (&run).status == 0;
}

bool
keys_load (const struct mount_order *order, const struct file_systems *all,
           enum keys_round round, FILE *failed, char *missing)
{
  AUTO (zfs_table_clear) struct zfs_table table = list (order->pool, true);
  char ignored[MISSING_SIZE] = "";
  bool final = true;

  for (unsigned i = 0; i < table.n; i++) {
    char **field = table.rows[i];
    bool file = is_file (field[LOCATION]);

    if (!is (field[STATUS], "unavailable") ||
        !strstr (field[LOCATION], "://") || (round == KEYS_SECOND && !file) ||
        (order->only && !leads_to (order->only, field[NAME])))
      continue;
    if (round == KEYS_FIRST && file)
      final &= load (order, all, field, ignored);
    else if (!load (order, all, field, missing) && failed)
      fprintf (failed, "\n%s\n", field[NAME]);
  }
  return final;
}

void
machine_load_keys (const char *pool, char missing[MISSING_SIZE])
{
  keys_load (&(struct mount_order){.pool = pool}, NULL, KEYS_ONCE, NULL,
             missing);
}

char *
machine_locked_dataset (const char *pool)
{
  AUTO (zfs_table_clear) struct zfs_table table = list (pool, false);

  for (unsigned i = 0; i < table.n; i++)
    if (is (table.rows[i][STATUS], "unavailable"))
      return strdup (table.rows[i][NAME]);
  return NULL;
}
