/* The exports that a move would leave behind, and those that it would add. */
#include "machine/inspect/inspect.h"
#include "serve/exports.h"
#include "serve/health.h"
#include "serve/serve.h"
#include "config/registration.h"
#include "query/volume.h"

#include <fnmatch.h>
#include <stdcountof.h>

/* Without the pools, their mount points may remain as empty directories. */
static void
find_local (const struct requiring *r, json_t *exports, const json_t *moving)
{
  const char *directory;
  json_t *clients;

  json_object_foreach (exports, directory, clients)
    if (require_is_on_pools (r, directory))
      continue;
    else if (r->serves && json_object_get (moving, directory))
      inspect_also (r->into, TL_FINDING_LOCAL_ROOT, "%s", directory);
    else if (!json_object_get (moving, directory) &&
             (r->serves ? inspect_exists (directory)
                        : json_object_get (require_mounts (), directory) ||
                              host_has_entries (directory) == TL_YES))
      inspect_also (r->into, TL_FINDING_LOCAL_EXPORT, "%s", directory);
}

/* etab spells out every default, and regroups the options of several sec=. */
static bool
access_differs (const char *one, const char *other)
{
  static const char *const options[] = {",rw,", ",no_root_squash,",
                                        ",all_squash,"};

  for (size_t i = 0; i < countof (options); i++)
    if (!strstr (one, options[i]) != !strstr (other, options[i]))
      return !strstr (one, ",sec=");
  return false;
}

static void
compare_in_force (const struct requiring *r, const char *directory,
                  json_t *clients, json_t *in_force)
{
  const char *client;
  json_t *options;

  json_object_foreach (clients, client, options) {
    const char *now = string_in (in_force, client);

    if (now ? access_differs (json_string_value (options), now)
            : exports_lacks (in_force, client) &&
                  !require_is_unresolved (r, client))
      inspect_also (r->into, TL_FINDING_EXTRA_EXPORT, "%s for %s%s", directory,
                    client, now ? " with other options" : "");
  }
}

static void
find_only_on_standby (const struct requiring *r, const json_t *moving)
{
  json_t *exports = exports_configured (false), *clients, *options;
  const char *directory, *client;

  json_object_foreach (exports, directory, clients) {
    const json_t *there = json_object_get (moving, directory);

    if (there ? json_object_get (there, "") != NULL
              : !require_is_on_pools (r, directory))
      continue;
    json_object_foreach (clients, client, options)
      if (!json_object_get (there, client))
        inspect_also (r->into, TL_FINDING_EXTRA_EXPORT, "%s for %s", directory,
                      client);
  }
  json_decref (exports);
}

/* The standby's etab is a leftover, since it runs no server. */
static void
inspect_server (const struct requiring *r, const json_t *moving)
{
  json_auto_t *exports = exports_by_real_path (), *in_force = json_object ();
  json_t *clients;
  const char *directory;

  if (r->serves || r->m->unadopted)
    exports_read (serve_nfs_table ("etab"), in_force);
  json_object_foreach (exports, directory, clients)
    if (r->serves && !inspect_exists (SERVE_EXPORTS_FAULT) &&
        json_object_size (in_force) > 0 && inspect_exists (directory) &&
        require_is_on_pools (r, directory))
      compare_in_force (r, directory, clients,
                        json_object_get (in_force, directory));
  json_object_update (exports, in_force);
  find_local (r, exports, moving);
}

/* ---- Several volumes ---- */

/* A move of the pools would fail the clients of a server that RUNS here. */
static void
name_foreign (struct inspection *into, const char *path, const char *server,
              const char *volume, bool runs)
{
  char text[INSPECT_DETAIL];

  snprintf (text, sizeof text, "%.200s (%s belongs to %.64s)", path, server,
            volume);
  inspect_also (into, TL_FINDING_LOCAL_EXPORT, "%s", text);
  if (runs)
    memcpy (into->foreign_export, text, sizeof text);
}

static void
find_of_other_server (const struct requiring *r)
{
  json_auto_t *exports = NULL, *in_force = NULL;
  json_t *clients;
  char file[PATH_MAX], volume[NAME_MAX + 1];
  const char *directory;

  if (!serve_find_nfs (host_path (TL_CONFIG_DIRECTORY), r->m->volume, file))
    return;
  volume_of_file (file, volume);
  exports = exports_by_real_path ();
  in_force = json_object ();
  if (health_read (volume, SERVICE_NFS, false).is.state != TL_SERVICE_OFF)
    exports_read (serve_nfs_table ("etab"), in_force);
  json_object_update (exports, in_force);
  json_object_foreach (exports, directory, clients)
    if (require_is_on_pools (r, directory))
      name_foreign (r->into, directory, "NFS", volume,
                    json_object_get (in_force, directory));
}

/* The kernel's targets list only what they serve now.  A move finds the others
 * by their open files.  Nothing looks through the device mapper.
 */
void
inspect_servers (const struct subject *m, const json_t *served,
                 struct inspection *into)
{
  static const struct {
    const char *name, *units;
    bool in_kernel;
  } servers[] = {{"LIO", "{rtslib-fb-targetctl,target}.service", true},
                 {"nvmet", "nvmet{,cli}.service", true},
                 {"tgt", "tgt{,d}.service", false},
                 {"Samba", "smb{,d}.service", false}};
  char volume[NAME_MAX + 1];
  const json_t *item;

  for (size_t i = 0; i < countof (servers); i++) {
    if (!require_owner (m, servers[i].units, volume))
      continue;
    FOR_REQUIRED (served, servers[i].name, item) {
      const char *path = require_text (item, 1),
                 *dataset = require_text (item, 2);
      bool own = strcmp (volume, m->volume) == 0;

      if (!own && dataset[0])
        name_foreign (into, dataset, servers[i].name, volume,
                      servers[i].in_kernel);
      else if (own && !dataset[0] && inspect_exists (path) &&
               fnmatch ("/dev/@(dm-|mapper/)*", path, FNM_EXTMATCH) != 0)
        inspect_also (into, TL_FINDING_LOCAL_EXPORT, "%s (%s)", path,
                      servers[i].name);
    }
  }
}

void
inspect_exports (const struct requiring *r)
{
  json_auto_t *moving = require_exported (r);

  if (r->m->config && r->m->config->serve_nfs)
    inspect_server (r, moving);
  else if (r->serves)
    find_of_other_server (r);
  if (r->m->required)
    find_only_on_standby (r, moving);
}
