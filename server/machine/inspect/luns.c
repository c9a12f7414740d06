/* Compares the LUNs of an iSCSI target with its configuration.  Both targetctl
 * and tgt-admin skip a device that they cannot open, and exit with 0.
 */
#include "machine/inspect/acks_search.h"
#include "machine/inspect/inspect.h"

#include <errno.h>
#include <glob.h>
#include <unistd.h>

#define SAVED "/etc/rtslib-fb-target/saveconfig.json"
#define LIO "/sys/kernel/config/target"
#define ISCSI LIO "/iscsi/"

static const char *
text_at (const json_t *object, const char *key)
{
  return json_string_value (json_object_get (object, key)) ?: "";
}

static int
number_at (const json_t *object, const char *key)
{
  return (int)json_integer_value (json_object_get (object, key));
}

static bool
is_absent (const char *path)
{
  return access (path, F_OK) == -1 && errno == ENOENT;
}

/* Add the backstore of each LUN to LUNS, under the LUN's path below ISCSI. */
static void
list_saved (const json_t *target, json_t *luns)
{
  const json_t *group, *lun;
  char path[PATH_MAX];
  size_t i, k;

  json_array_foreach (json_object_get (target, "tpgs"), i, group)
    json_array_foreach (json_object_get (group, "luns"), k, lun) {
      snprintf (path, sizeof path, "%s/tpgt_%d/lun/lun_%d",
                text_at (target, "wwn"), number_at (group, "tag"),
                number_at (lun, "index"));
      json_object_set_new (luns, path,
                           json_string (text_at (lun, "storage_object")));
    }
}

static void
find_unsaved (const json_t *luns, json_t *into)
{
  size_t prefix = strlen (host_path (ISCSI));
  glob_t found = {0};

  glob (host_path (ISCSI "*/tpgt_*/lun/lun_*"), 0, NULL, &found);
  for (size_t i = 0; i < found.gl_pathc; i++)
    if (!json_object_get (luns, found.gl_pathv[i] + prefix))
      inspect_found (into, TL_FINDING_LUN_MISSING,
                     "%s is not saved; run targetcli saveconfig",
                     found.gl_pathv[i] + prefix);
  globfree (&found);
}

/* The first finding stays.  The advice to save comes last, since saving would
 * discard a missing LUN.
 */
static void
compare_lio (const json_t *saved, json_t *into)
{
  json_t *luns = json_object (), *item;
  const char *path;
  size_t i;

  /* LIO keeps a renamed zvol open, but would not find it again. */
  json_array_foreach (json_object_get (saved, "storage_objects"), i, item) {
    path = text_at (item, "dev");
    if (path[0] == '/' && is_absent (host_path ("%s", path)))
      inspect_found (into, TL_FINDING_LUN_MISSING,
                     "%s does not exist; restore it or correct " SAVED
                     ", and run systemctl restart rtslib-fb-targetctl",
                     path);
  }
  json_array_foreach (json_object_get (saved, "targets"), i, item)
    if (strcmp (text_at (item, "fabric"), "iscsi") == 0)
      list_saved (item, luns);
  json_object_foreach (luns, path, item)
    if (is_absent (host_path (ISCSI "%s", path)))
      inspect_found (into, TL_FINDING_LUN_MISSING,
                     "LIO lacks the saved LUN of %s; see journalctl -u "
                     "rtslib-fb-targetctl, and restart that unit",
                     json_string_value (item));
  find_unsaved (luns, into);
  json_decref (luns);
}

static void
inspect_lio (json_t *into)
{
  json_t *saved;

  if (is_absent (host_path (LIO)) || is_absent (host_path (SAVED)))
    return;
  saved = json_load_file (host_path (SAVED), JSON_ALLOW_NUL, NULL);
  if (saved)
    compare_lio (saved, into);
  else
    inspect_found (into, TL_FINDING_LUN_MISSING,
                   SAVED " is unreadable; if this lasts, restore it from the "
                         "directory backup there");
  json_decref (saved);
}

void
inspect_luns (json_t *into)
{
  char path[PATH_MAX];

  inspect_lio (into);
  if (acks_tgt_lacks (path))
    inspect_found (into, TL_FINDING_LUN_MISSING,
                   "tgt lacks %s; correct the device or /etc/tgt, and run "
                   "systemctl restart tgt",
                   path);
}
