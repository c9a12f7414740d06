/* Compares the LUNs of an iSCSI target with its configuration.  Both targetctl
 * and tgt-admin skip a device that they cannot open, and exit with 0.
 */
#include "machine/inspect/acks_search.h"
#include "machine/inspect/inspect.h"

#include <errno.h>
#include <glob.h>
#include <unistd.h>

#define LIO "/sys/kernel/config/target"
#define ISCSI LIO "/iscsi/"

/* Debian renames the directory and the unit of rtslib. */
static const struct layout {
  const char *folder, *saved, *unit;
} debian = {"/etc/rtslib-fb-target", "/etc/rtslib-fb-target/saveconfig.json",
            "rtslib-fb-targetctl"},
  upstream = {"/etc/target", "/etc/target/saveconfig.json", "target"};

static bool
is_absent (const char *path)
{
  return access (path, F_OK) == -1 && errno == ENOENT;
}

/* Add each of the LUNS in DIRECTORY to ALL, under its path below ISCSI. */
static void
add_luns (json_t *all, const char *directory, const json_t *luns)
{
  char path[PATH_MAX + 32];
  const json_t *lun;
  size_t i;

  json_array_foreach (luns, i, lun) {
    const char *backstore = text_in (lun, "storage_object");

    snprintf (path, sizeof path, "%s/lun_%d", directory,
              (int)number_in (lun, "index"));
    json_object_set_new (all, path,
                         json_string (backstore[0] ? backstore : directory));
  }
}

/* An initiator gets only the LUNs that are mapped in its ACL. */
static void
list_saved (const json_t *target, json_t *luns)
{
  const json_t *group, *acl;
  char base[512], path[PATH_MAX];
  size_t i, k;

  json_array_foreach (json_object_get (target, "tpgs"), i, group) {
    snprintf (base, sizeof base, "%s/tpgt_%d", text_in (target, "wwn"),
              (int)number_in (group, "tag"));
    snprintf (path, sizeof path, "%s/lun", base);
    add_luns (luns, path, json_object_get (group, "luns"));
    json_array_foreach (json_object_get (group, "node_acls"), k, acl) {
      snprintf (path, sizeof path, "%s/acls/%s", base,
                text_in (acl, "node_wwn"));
      add_luns (luns, path, json_object_get (acl, "mapped_luns"));
    }
  }
}

static void
find_unsaved (const json_t *luns, char path[INSPECT_DETAIL])
{
  size_t prefix = strlen (host_path (ISCSI));
  AUTO (globfree) glob_t found = {0};

  glob (host_path (ISCSI "*/tpgt_*/{lun,acls/*}/lun_*"), GLOB_BRACE, NULL,
        &found);
  for (size_t i = 0; i < found.gl_pathc && !path[0]; i++)
    if (!json_object_get (luns, found.gl_pathv[i] + prefix))
      snprintf (path, INSPECT_DETAIL, "%s", found.gl_pathv[i] + prefix);
}

/* A restart discards what is not saved, and saving discards what is missing. */
static void
compare_lio (const struct layout *layout, const json_t *saved,
             struct inspection *into)
{
  const char *path, *gone = NULL, *lacking = NULL;
  json_t *luns = json_object (), *item;
  char unsaved[INSPECT_DETAIL] = "";
  size_t i;

  /* LIO keeps a renamed zvol open, but would not find it again. */
  json_array_foreach (json_object_get (saved, "storage_objects"), i, item) {
    path = text_in (item, "dev");
    if (path[0] == '/' && is_absent (host_path ("%s", path)))
      gone = path;
  }
  json_array_foreach (json_object_get (saved, "targets"), i, item)
    if (status_says (item, "fabric", "iscsi"))
      list_saved (item, luns);
  json_object_foreach (luns, path, item)
    if (!lacking && is_absent (host_path (ISCSI "%s", path)))
      lacking = json_string_value (item);
  find_unsaved (luns, unsaved);
  if (lacking)
    into->is.unit_failed = TL_YES;
  if (unsaved[0] && (gone || lacking))
    inspect_found (
        into, TL_FINDING_LUN_MISSING,
        "%s is missing, and %s is not saved; compare targetcli ls with %s",
        gone ?: lacking, unsaved, layout->saved);
  else if (unsaved[0])
    inspect_found (into, TL_FINDING_LUN_MISSING,
                   "%s is not saved; run targetcli saveconfig", unsaved);
  else if (gone)
    inspect_found (into, TL_FINDING_LUN_MISSING,
                   "%s does not exist; restore it or correct %s, and run "
                   "systemctl restart %s",
                   gone, layout->saved, layout->unit);
  else if (lacking)
    inspect_found (
        into, TL_FINDING_LUN_MISSING,
        "LIO lacks the saved LUN of %s; unless you have deleted it, see "
        "journalctl -u %s, and restart that unit",
        lacking, layout->unit);
  json_decref (luns);
}

static bool
has (const char *path)
{
  return !is_absent (host_path ("%s", path));
}

/* The kernel uses /etc/target even without rtslib. */
static const struct layout *
find_layout (void)
{
  if (has (upstream.saved) && !has (debian.saved))
    return &upstream;
  if (has (debian.folder))
    return &debian;
  return has (upstream.folder) && has ("/usr/bin/targetctl") ? &upstream : NULL;
}

static void
inspect_lio (struct inspection *into)
{
  const struct layout *layout = has (LIO) ? find_layout () : NULL;
  json_auto_t *saved = NULL;

  if (!layout)
    return;
  saved =
      json_load_file (host_path ("%s", layout->saved), JSON_ALLOW_NUL, NULL);
  if (saved || !has (layout->saved))
    compare_lio (layout, saved, into);
  else
    inspect_found (into, TL_FINDING_LUN_MISSING,
                   "%s is unreadable; if this lasts, restore it from the "
                   "directory backup there",
                   layout->saved);
}

void
inspect_luns (struct inspection *into)
{
  char path[PATH_MAX];

  inspect_lio (into);
  if (acks_tgt_lacks (path)) {
    into->is.unit_failed = TL_YES;
    inspect_found (into, TL_FINDING_LUN_MISSING,
                   "tgt lacks %s; correct the device or /etc/tgt, and run "
                   "systemctl restart tgt",
                   path);
  }
}
