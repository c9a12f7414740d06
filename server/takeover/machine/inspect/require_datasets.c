/* Which of the datasets in use would a takeover bring back, and with what?  It
 * loads the keys that need no prompt, and mounts by canmount= and rule Z3.
 */
#include "machine/inspect/require.h"
#include "machine/inspect/inspect.h"
#include "serve/exports.h"
#include "machine/zfs/file_systems.h"
#include "file/mounts.h"
#include "lib/line.h"

#include <unistd.h>

#define LIST_LIMIT 80000 /* milliseconds: a pool may have many datasets */
#define FILE_URI "file://"

enum {
  NAME,
  IS_MOUNTED,
  CANMOUNT,
  SHARENFS,
  ROOT,
  KEY,
  FORMAT,
  LOCATION,
  MOUNTPOINT,
  OVERLAY,
  ITERATIONS,
  ZONED,
  RECEIVING,
  COLUMNS,
  NOTE = COLUMNS /* only that of the dataset itself, as a number */
};

static const char columns[] =
    "name,mounted,canmount,sharenfs,encryptionroot,"
    "keystatus,keyformat,keylocation,mountpoint,overlay,pbkdf2iters,"
    "zoned,receive_resume_token," MOUNT_NOTE;

/* Read once, since an inspection is a process of its own. */
json_t *
require_mounts (void)
{
  static json_t *points;
  struct tl_mount_table mounts;

  if (points)
    return points;
  points = json_object ();
  mounts = tl_mounts_open (host_path (TL_MOUNT_TABLE));
  while (tl_mounts_next (&mounts))
    json_object_set_new_nocheck (
        points, mounts.point,
        json_string (strcmp (mounts.type, "zfs") ? "" : mounts.source));
  tl_mounts_close (&mounts);
  return points;
}

json_t *
require_mounts_below (const char *directory)
{
  static json_t *below;
  const char *point;
  json_t *dataset;

  if (below)
    return json_object_get (below, directory);
  below = json_object ();
  json_object_foreach (require_mounts (), point, dataset) {
    AUTO_FREE char *above = allocated (strdup (point));

    for (char *slash; (slash = strrchr (above, '/'));) {
      *slash = '\0';
      json_object_set_nocheck (require_member (below, above), point, dataset);
    }
  }
  return json_object_get (below, directory);
}

const char *
require_mount_in (const json_t *points, const char *path)
{
  char real[PATH_MAX], *slash;
  const json_t *mount;

  if (!realpath (path, real))
    snprintf (real, sizeof real, "%s", path);
  while (!(mount = json_object_get (points, real)) &&
         (slash = strrchr (real, '/')))
    *slash = '\0';
  return json_string_value (mount) ?: "";
}

const char *
require_mount_of (const char *path)
{
  return require_mount_in (require_mounts (), path);
}

const char *
require_dataset_of (const struct subject *m, const char *path)
{
  const char *dataset = require_mount_of (path);
  size_t length = strcspn (dataset, "/");

  for (unsigned p = 0; p < m->facts->n_pools; p++)
    if (strlen (m->pools[p]->name) == length &&
        strncmp (m->pools[p]->name, dataset, length) == 0)
      return dataset;
  return NULL;
}

/* Add the row of each dataset to ALL, by its name. */
static bool
list (const char *pool, json_t *all)
{
  struct zfs_query query = {
      .dataset = pool, .columns = columns, .exact = true, .limit = LIST_LIMIT};
  AUTO (zfs_table_clear)
  struct zfs_table table = zfs_table_read (&query, COLUMNS);
  json_auto_t *notes = json_object ();
  int status =
      table.status
          ?: file_systems_notes (pool, &table, NOTE, LIST_LIMIT, notes);

  for (unsigned d = 0; d < table.n; d++) {
    char **field = table.rows[d];
    json_t *row = json_array ();

    for (unsigned i = 0; i < COLUMNS; i++)
      json_array_append_new (row, json_string_nocheck (field[i]));
    json_array_append (row, json_object_get (notes, field[NAME]));
    json_object_set_new (all, field[NAME], row);
  }
  return status == 0;
}

static bool
is (const json_t *row, size_t column, const char *word)
{
  return strcmp (require_text (row, column), word) == 0;
}

/* Of an encryption root; NULL if the key comes from elsewhere. */
static const char *
key_file (const json_t *row)
{
  const char *location = require_text (row, LOCATION);

  return strncmp (location, FILE_URI, strlen (FILE_URI)) == 0
             ? location + strlen (FILE_URI)
             : NULL;
}

static const char *
key_format (const json_t *root)
{
  return require_text (root,
                       is (root, FORMAT, "passphrase") ? ITERATIONS : FORMAT);
}

static bool
is_automatic (const json_t *row)
{
  return is (row, CANMOUNT, "on") && require_text (row, MOUNTPOINT)[0] == '/' &&
         !is (row, ZONED, "on") && is (row, RECEIVING, "-") &&
         require_number (row, NOTE) != TL_MOUNT_NO;
}

/* The keys of a pool are loaded right after its import. */
static bool
is_mounted_first (const json_t *holder, const json_t *root)
{
  const char *one = require_text (holder, NAME),
             *other = require_text (root, NAME);
  size_t pool = strcspn (one, "/");

  return pool == strcspn (other, "/") && strncmp (one, other, pool) == 0 &&
         !is (holder, KEY, "available") && is (holder, CANMOUNT, "on") &&
         !is (holder, MOUNTPOINT, "legacy");
}

static bool
stays_locked (const struct requiring *r, const json_t *all, const json_t *root)
{
  const char *holder =
      key_file (root) ? require_dataset_of (r->m, key_file (root)) : NULL;

  return is (root, LOCATION, "prompt") ||
         (holder && !is_mounted_first (json_object_get (all, holder), root));
}

/* Before the first agent has noted anything, setup asks what it would note. */
static bool
is_carried (const struct requiring *r, const json_t *row)
{
  if (!r->m->unadopted)
    return tl_mount_is_noted (require_number (row, NOTE));
  return is (row, NAME, require_mount_of (require_text (row, MOUNTPOINT))) &&
         !require_may_mount (r->m);
}

/* WAYS has the exported directories, and all above them. */
static void
judge_unmounted (const struct requiring *r, const json_t *all,
                 const json_t *ways, const json_t *row)
{
  const char *name = require_text (row, NAME),
             *point = require_text (row, MOUNTPOINT);
  enum tl_mount_note note = require_number (row, NOTE);

  /* The first agent notes the mounts as it finds them. */
  if (note == TL_MOUNT_NO || (r->m->unadopted && is_automatic (row))) {
    if (json_object_get (ways, point) || !is (row, SHARENFS, "off"))
      inspect_also (r->into, TL_FINDING_LEFT_UNMOUNTED, "%s", name);
  } else if (stays_locked (r, all,
                           json_object_get (all, require_text (row, ROOT))))
    return;
  else if (tl_mount_is_noted (note))
    inspect_also (r->into, TL_FINDING_EXTRA_MOUNT,
                  "%s (until zfs inherit " MOUNT_NOTE " %s)", name,
                  SHELL_WORD (name));
  else if (is_automatic (row))
    inspect_also (r->into, TL_FINDING_EXTRA_MOUNT, "%s at %s", name, point);
}

/* Would a takeover mount it?  A unit of the user may mount a legacy dataset. */
static bool
judge (const struct requiring *r, const json_t *all, const json_t *ways,
       const json_t *row, bool shared)
{
  const char *name = require_text (row, NAME), *root = require_text (row, ROOT);
  enum tl_finding finding =
      shared ? TL_FINDING_EXPORT_UNMOUNTED : TL_FINDING_DATASET_UNMOUNTED;

  if (is (row, KEY, "available") && key_file (row))
    require_key (r, name, key_file (row), key_format (row));
  if (is (row, IS_MOUNTED, "no")) {
    judge_unmounted (r, all, ways, row);
    return is_automatic (row) &&
           !stays_locked (r, all, json_object_get (all, root));
  }
  if (require_text (row, MOUNTPOINT)[0] == '/')
    require_mountpoint (r, require_text (row, MOUNTPOINT),
                        !is (row, OVERLAY, "off"));
  if (is (row, KEY, "available") &&
      stays_locked (r, all, json_object_get (all, root)))
    inspect_found (r->into, finding,
                   "%s; put its key into a file on both machines, and run zfs "
                   "set keylocation=file://FILE %s",
                   name, SHELL_WORD (root));
  else if (is (row, MOUNTPOINT, "legacy")) {
    bool hook = shared && require_has_hook (r->m);

    inspect_found (
        r->into, hook ? TL_FINDING_DATASET_UNMOUNTED : finding,
        "%s; unless a unit of twinlog-serving@%s.target mounts it "
        "and has Before=twinlog-nfs@%s.service, give it a mountpoint",
        name, r->m->volume, r->m->volume);
    return hook;
  } else if (require_number (row, NOTE) == TL_MOUNT_NO)
    inspect_found (r->into, finding, "%s; run zfs inherit " MOUNT_NOTE " %s",
                   name, SHELL_WORD (name));
  else if (is (row, CANMOUNT, "noauto") && !is_carried (r, row))
    inspect_found (r->into, finding, "%s; run zfs set canmount=on %s", name,
                   SHELL_WORD (name));
  else if (is (row, IS_MOUNTED, "yes") && !is (row, ZONED, "on") &&
           (is (row, CANMOUNT, "off") || is (row, MOUNTPOINT, "none")))
    inspect_found (r->into, TL_FINDING_DATASET_UNMOUNTED,
                   "%s; give it a mountpoint and canmount=on", name);
  else
    return true;
  return false;
}

/* Add ROW to the KEYS of require_offers.  MOUNTS: a takeover would mount it. */
static void
add_key (const struct requiring *r, const json_t *root, const json_t *row,
         bool mounts, json_t *keys, json_t *files)
{
  const char *key = key_file (root) ?: "",
             *point = require_text (row, MOUNTPOINT);
  json_t *value;

  if (is (row, KEY, "unavailable") && is_automatic (row))
    key = require_locked (r, require_text (row, ROOT),
                          key[0] && require_dataset_of (r->m, key) ? "" : key,
                          key_format (root), files);
  value = mounts ? tl_json_string (key) : json_null ();
  json_object_set_new (keys, require_text (row, NAME), value);
  if (is (row, IS_MOUNTED, "no") && !is (row, CANMOUNT, "off") &&
      point[0] == '/' && !json_object_get (require_mounts (), point))
    json_object_set (keys, point, value);
}

/* DIRECTORY is exported, perhaps through a bind mount of the dataset in ROW. */
static void
judge_place (const struct requiring *r, const json_t *row,
             const char *directory, json_t *keys)
{
  const char *point = require_text (row, MOUNTPOINT), *path;
  char real_point[PATH_MAX], real[PATH_MAX];

  if (point[0] != '/')
    return;
  point = realpath (point, real_point) ?: point;
  path = realpath (directory, real) ?: directory;
  if (strcmp (path, point) != 0 && !host_is_below (path, point) &&
      !require_has_hook (r->m)) {
    json_object_set_new (keys, directory, json_null ());
    inspect_found (r->into, TL_FINDING_EXPORT_UNMOUNTED,
                   "%s at %s; add a unit for that bind mount to "
                   "twinlog-serving@%s.target on both machines, with "
                   "Before=twinlog-nfs@%s.service",
                   require_text (row, NAME), directory, r->m->volume,
                   r->m->volume);
  }
}

/* No property says whether a dataset has an intent log.  One that only receives
 * raw streams has none, and is usually read-only.
 */
static void
warn_of_locked (const struct requiring *r, const char *pool)
{
  struct zfs_query query = {.dataset = pool,
                            .columns = "keystatus,readonly,encryptionroot",
                            .limit = INSPECT_LIMIT};
  AUTO (zfs_table_clear) struct zfs_table table = zfs_table_read (&query, 3);

  for (unsigned i = 0; i < table.n; i++) {
    char **field = table.rows[i];

    if (strcmp (field[0], "unavailable") == 0 && strcmp (field[1], "off") == 0)
      inspect_offline_warning (r->into, "is locked", field[2],
                               "set readonly=on if it only receives raw "
                               "streams, or else run zfs load-key");
  }
}

/* After zfs unshare, or a zfs mount without zfs share. */
static void
find_unshared (const struct requiring *r, json_t *all)
{
  json_auto_t *exports = json_object ();
  json_t *row;
  const char *name;

  if (access (host_path (ZFS_EXPORTS), R_OK) == -1)
    return;
  exports_read (host_path (ZFS_EXPORTS), exports);
  json_object_foreach (all, name, row) {
    const char *point = require_text (row, MOUNTPOINT);

    if (is (row, IS_MOUNTED, "yes") && !is (row, SHARENFS, "off") &&
        !is (row, ZONED, "on") && point[0] == '/' &&
        !json_object_get (exports, point))
      inspect_also (r->into, TL_FINDING_EXTRA_EXPORT, "sharenfs of %s", name);
  }
}

bool
require_datasets (const struct requiring *r)
{
  json_auto_t *all = json_object (), *shared = json_object ();
  json_auto_t *keys = json_object (), *sharenfs = json_object ();
  json_auto_t *ways = json_object (), *locked_files = json_object ();
  json_t *row;
  const json_t *export;
  bool locked = false;
  const char *name;

  for (unsigned p = 0; p < r->m->facts->n_pools; p++)
    if (!list (r->m->pools[p]->name, all))
      return false;
  json_object_foreach (all, name, row)
    if (is (row, IS_MOUNTED, "yes") && !is (row, SHARENFS, "off"))
      json_object_set_new (shared, name, json_object ());
  find_unshared (r, all);
  require_exports (r, shared);
  FOR_REQUIRED (r->list, "export", export)
    require_add_way (ways, require_text (export, 1));
  json_object_foreach (all, name, row) {
    json_t *directories = json_object_get (shared, name), *value;
    const char *directory;

    locked = locked || is (row, KEY, "unavailable");
    add_key (r, json_object_get (all, require_text (row, ROOT)), row,
             judge (r, all, ways, row, directories != NULL), keys,
             locked_files);
    if (!is (row, SHARENFS, "off") &&
        (is (row, IS_MOUNTED, "yes") || is_automatic (row)))
      json_object_set (sharenfs, name, json_array_get (row, MOUNTPOINT));
    json_object_foreach (directories, directory, value)
      judge_place (r, row, directory, keys);
  }
  require_offers (r, keys, sharenfs);
  for (unsigned p = 0; p < r->m->facts->n_pools && locked; p++)
    warn_of_locked (r, r->m->pools[p]->name);
  return true;
}
