/* The way into the pools, through a machine's own file systems:
 * ["mountpoint", PATH, OVERLAY] and ["link", PATH, TARGET].
 */
#include "takeover/require.h"
#include "takeover/inspect.h"

#include "control/status_json.h"

#include <dirent.h>
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

static bool
is_inside_pools (const struct requiring *r, const char *path)
{
  char copy[PATH_MAX], dataset[POOL_NAME_SIZE];

  snprintf (copy, sizeof copy, "%s", path);
  return require_dataset_of (r->m, dirname (copy), dataset);
}

/* Empty if PATH is no link. */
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

static bool
has_entries (const char *path)
{
  DIR *directory = opendir (host_path ("%s", path));
  unsigned n = 0;

  if (!directory)
    return false;
  while (n <= 2 && readdir (directory))
    n++;
  closedir (directory);
  return n > 2;
}

/* zfs_mount_at of OpenZFS creates the directories that are missing. */
static void
check_mountpoint (const struct requiring *r, const char *path, bool overlay)
{
  char at[PATH_MAX];
  struct stat st;

  snprintf (at, sizeof at, "%s", path);
  while (lstat (host_path ("%s", at), &st) == -1)
    if (!go_up (at))
      return;
  if (stat (host_path ("%s", at), &st) == -1 || !S_ISDIR (st.st_mode) ||
      (!overlay && has_entries (path)))
    inspect_found (r->into, TL_FINDING_SETUP_DIFFERS,
                   "ZFS could not mount %s; move %s out of the way", path, at);
}

void
require_check_paths (const struct requiring *r)
{
  char target[PATH_MAX];
  const json_t *item;

  FOR_REQUIRED (r->list, "mountpoint", item)
    check_mountpoint (r, require_text (item, 1),
                      json_is_true (json_array_get (item, 2)));
  FOR_REQUIRED (r->list, "link", item)
    if (strcmp (target_of (require_text (item, 1), target),
                require_text (item, 2)) != 0)
      inspect_found (r->into, TL_FINDING_SETUP_DIFFERS,
                     "make %s a symbolic link to %s", require_text (item, 1),
                     require_text (item, 2));
}
