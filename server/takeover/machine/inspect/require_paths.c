/* The way into the pools, through a machine's own file systems:
 * ["mountpoint", PATH, OVERLAY] and ["link", PATH, TARGET].
 */
#include "machine/inspect/require.h"
#include "machine/inspect/inspect.h"

#include "lib/fields.h"

#include <errno.h>
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

static bool
is_inside_pools (const struct requiring *r, const char *path)
{
  char copy[PATH_MAX];

  snprintf (copy, sizeof copy, "%s", path);
  return require_dataset_of (r->m, dirname (copy));
}

json_t *
require_entrances (const json_t *list)
{
  json_t *paths = json_object ();
  const json_t *item;

  FOR_REQUIRED (list, "mountpoint", item)
    json_object_set_new (paths, require_text (item, 1), json_true ());
  FOR_REQUIRED (list, "link", item)
    json_object_set_new (paths, require_text (item, 1), json_true ());
  return paths;
}

bool
require_is_on_pools (const struct requiring *r, const char *path)
{
  if (r->serves)
    return require_dataset_of (r->m, path);
  return require_nearest (r->entrances, path, NULL);
}

/* Empty, with errno, if PATH is no link. */
static const char *
target_of (const char *path, char target[PATH_MAX])
{
  ssize_t n = readlink (host_path ("%s", path), target, PATH_MAX - 1);

  while (n > 1 && target[n - 1] == '/')
    n--;
  target[n > 0 ? n : 0] = '\0';
  return target;
}

/* Shorten PATH to its parent; false if that is the root. */
static bool
go_up (char *path)
{
  char *slash = strrchr (path, '/');

  if (slash)
    *slash = '\0';
  return slash && path[0];
}

json_t *
require_entrance (const struct requiring *r, const char *path)
{
  char at[PATH_MAX];

  snprintf (at, sizeof at, "%s", path);
  while (is_inside_pools (r, at) && go_up (at))
    continue;
  return tl_json_string (at[0] ? at : "/");
}

json_t *
require_nearest (const json_t *object, const char *path, const json_t *limits)
{
  char at[PATH_MAX];

  snprintf (at, sizeof at, "%s", path);
  while (!json_object_get (object, at))
    if (json_object_get (limits, at) || !go_up (at))
      return NULL;
  return json_object_get (object, at);
}

void
require_add_way (json_t *ways, const char *directory)
{
  for (size_t i = strlen (directory); i > 0; i--)
    if (directory[i] == '/' || !directory[i])
      json_object_setn_new_nocheck (ways, directory, i, json_true ());
}

void
require_link (const struct requiring *r, const char *path)
{
  char at[PATH_MAX], target[PATH_MAX];

  snprintf (at, sizeof at, "%s", path);
  do
    if (target_of (at, target)[0] && !is_inside_pools (r, at))
      json_array_append_new (r->list, json_pack ("[s, o, o]", "link",
                                                 tl_json_string (at),
                                                 tl_json_string (target)));
  while (go_up (at));
}

void
require_mountpoint (const struct requiring *r, const char *path, bool overlay)
{
  if (!is_inside_pools (r, path))
    json_array_append_new (r->list, json_pack ("[s, o, b]", "mountpoint",
                                               tl_json_string (path), overlay));
}

/* zfs_mount_at of OpenZFS creates the directories that are missing.  This and
 * the next function return false if they lack the permission to find out.
 */
static bool
check_mountpoint (const struct requiring *r, const char *path, bool overlay,
                  json_t *lacks)
{
  enum tl_fact blocked = TL_NO;
  char at[PATH_MAX];
  struct stat st;

  snprintf (at, sizeof at, "%s", path);
  while (lstat (host_path ("%s", at), &st) == -1)
    if (errno == EACCES || !go_up (at))
      return errno != EACCES;
  if (stat (host_path ("%s", at), &st) == -1)
    blocked = errno == EACCES ? TL_UNKNOWN : TL_YES;
  else if (!S_ISDIR (st.st_mode))
    blocked = TL_YES;
  else if (!overlay)
    blocked = host_has_entries (path);
  if (blocked == TL_YES) {
    json_object_set_new (lacks, path, json_true ());
    inspect_found (r->into, TL_FINDING_SETUP_DIFFERS,
                   "ZFS could not mount %s; move %s out of the way", path, at);
  }
  return blocked != TL_UNKNOWN;
}

static bool
check_link (const struct requiring *r, const char *path, const char *wanted,
            json_t *lacks)
{
  char target[PATH_MAX];

  if (!target_of (path, target)[0] && errno == EACCES)
    return false;
  if (strcmp (target, wanted) != 0) {
    json_object_set_new (lacks, path, json_true ());
    inspect_found (r->into, TL_FINDING_SETUP_DIFFERS,
                   "make %s a symbolic link to %s", path, wanted);
  }
  return true;
}

void
require_check_paths (const struct requiring *r, json_t *lacks)
{
  const json_t *item;

  FOR_REQUIRED (r->list, "mountpoint", item) {
    const char *path = require_text (item, 1);
    bool overlay = json_is_true (json_array_get (item, 2));

    require_leave (r, path,
                   require_enter (r, path) &&
                       check_mountpoint (r, path, overlay, lacks));
  }
  FOR_REQUIRED (r->list, "link", item) {
    const char *path = require_text (item, 1);

    require_leave (r, path,
                   require_enter (r, path) &&
                       check_link (r, path, require_text (item, 2), lacks));
  }
}
