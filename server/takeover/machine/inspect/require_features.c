/* ["feature", GUID, POOL, ACTIVE] for each feature that a pool has enabled.
 * ZFS refuses to import a pool for writing if it lacks an active one:
 * spa_features_check of OpenZFS.
 */
#include "machine/inspect/require.h"
#include "machine/inspect/inspect.h"

#include "lib/fields.h"

#include <dirent.h>
#include <unistd.h>

#define FEATURES "/sys/module/zfs/features.pool"

/* The GUID of each feature of the module, by the name of its property. */
static json_t *
known_features (void)
{
  AUTO_CLOSEDIR DIR *directory = opendir (host_path (FEATURES));
  json_t *known = json_object ();
  char name[128];

  for (const struct dirent *e; directory && (e = readdir (directory));)
    if (host_line (host_path (FEATURES "/%s/uname", e->d_name), name,
                   sizeof name))
      json_object_set_new (known, name, json_string (e->d_name));
  return known;
}

/* A zpool that is older than the module calls a feature unsupported. */
static void
add_property (const struct requiring *r, const char *pool, const json_t *known,
              const char *line)
{
  char name[128], value[16];
  const char *guid = NULL;

  if (sscanf (line, "feature@%127s %15s", name, value) == 2)
    guid = string_in (known, name);
  else if (sscanf (line, "unsupported@%127s %15s", name, value) == 2)
    guid = name;
  if (guid && strcmp (value, "disabled") != 0)
    json_array_append_new (
        r->list, json_pack ("[s, o, o, b]", "feature", tl_json_string (guid),
                            tl_json_string (pool),
                            strcmp (value, "enabled") != 0 &&
                                strcmp (value, "inactive") != 0));
}

bool
require_features (const struct requiring *r, const char *pool)
{
  AUTO (run_clear)
  struct run run =
      run_ask (INSPECT_LIMIT, WORDS ("zpool", "get", "-H", "-o",
                                     "property,value", "all", pool));
  json_auto_t *known = known_features ();

  for (char *rest = run.output, *line; (line = strsep (&rest, "\n"));)
    add_property (r, pool, known, line);
  return run.status == 0;
}

void
require_check_features (const struct requiring *r)
{
  const json_t *feature;

  if (access (host_path (FEATURES), F_OK) == -1)
    return; /* there is no module, which is a finding of its own */
  FOR_REQUIRED (r->list, "feature", feature)
    if (strchr (require_text (feature, 1), '/') ||
        access (host_path (FEATURES "/%s", require_text (feature, 1)), F_OK))
      inspect_found (r->into,
                     json_is_true (json_array_get (feature, 3))
                         ? TL_FINDING_FEATURE_MISSING
                         : TL_FINDING_FEATURE_ENABLED,
                     "%s of pool %s", require_text (feature, 1),
                     require_text (feature, 2));
}
