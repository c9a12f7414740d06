/* ["export", DIRECTORY, CLIENT, OPTIONS] for each export of the pools that is
 * not stored in them.  CLIENT is empty if only exportfs was told of it.
 */
#include "takeover/require.h"
#include "takeover/exports.h"
#include "takeover/inspect.h"

#include "control/status_json.h"

#include <glob.h>

#define IN_FORCE "/var/lib/nfs/etab"

static json_t *
configured (void)
{
  json_t *exports = json_object ();
  glob_t files = {0};

  exports_read (host_path ("/etc/exports"), exports);
  glob (host_path ("/etc/exports.d/*.exports"), 0, NULL, &files);
  for (size_t i = 0; i < files.gl_pathc; i++)
    if (strcmp (files.gl_pathv[i], host_path (ZFS_EXPORTS)) != 0)
      exports_read (files.gl_pathv[i], exports);
  globfree (&files);
  return exports;
}

static json_t *
requirement (const char *directory, const char *client, const char *options)
{
  return json_pack ("[s, o, o, o]", "export", tl_json_string (directory),
                    tl_json_string (client), tl_json_string (options));
}

/* With any other NFS server, a script may call exportfs at each takeover. */
static void
add_unconfigured (const struct requiring *r, const json_t *exports,
                  json_t *shared)
{
  json_t *in_force = json_object (), *known = json_object (), *clients;
  char dataset[POOL_NAME_SIZE], real[PATH_MAX];
  const char *directory;

  if (r->m->config && r->m->config->serve_nfs &&
      strcmp (r->m->options.share, ZFS_SHARE) == 0)
    exports_read (host_path (IN_FORCE), in_force);
  exports_read (host_path (ZFS_EXPORTS), known);
  json_object_foreach ((json_t *)exports, directory, clients)
    json_object_set_nocheck (known, realpath (directory, real) ?: directory,
                             clients);
  json_object_foreach (in_force, directory, clients)
    if (!json_object_get (known, directory) && realpath (directory, real) &&
        require_dataset_of (r->m, directory, dataset) &&
        !json_object_get (shared, dataset))
      json_array_append_new (r->list, requirement (directory, "", ""));
  json_decref (in_force);
  json_decref (known);
}

/* NFSv4 clients reach every export through the one with fsid=0. */
void
require_exports (const struct requiring *r, json_t *shared)
{
  json_t *exports = configured (), *clients, *value;
  const char *directory, *client;
  char dataset[POOL_NAME_SIZE];

  add_unconfigured (r, exports, shared);
  json_object_foreach (exports, directory, clients) {
    bool ours = require_dataset_of (r->m, directory, dataset);

    if (ours)
      json_object_set_new (shared, dataset, json_true ());
    json_object_foreach (clients, client, value) {
      const char *options = json_string_value (value);

      if (ours ||
          (r->m->config && r->m->config->serve_nfs &&
           (strstr (options, ",fsid=0,") || strstr (options, ",fsid=root,"))))
        json_array_append_new (r->list,
                               requirement (directory, client, options));
    }
  }
  json_decref (exports);
}

/* SET has requirements as text, so that both sides went through JSON. */
static void
add_to_set (json_t *set, json_t *export)
{
  char *text = allocated (json_dumps (export, 0));

  json_object_set_new (set, text, export);
  free (text);
}

void
require_check_exports (const struct requiring *r)
{
  json_t *exports = configured (), *met = json_object (), *clients, *value;
  const char *directory, *client;
  const json_t *export;

  json_object_foreach (exports, directory, clients) {
    add_to_set (met, requirement (directory, "", ""));
    json_object_foreach (clients, client, value)
      add_to_set (met,
                  requirement (directory, client, json_string_value (value)));
  }
  FOR_REQUIRED (r->list, "export", export) {
    char *text = allocated (json_dumps (export, 0));

    client = require_text (export, 2);
    if (!json_object_get (met, text))
      inspect_found (r->into, TL_FINDING_EXPORTS_DIFFER, "%s%s%s",
                     require_text (export, 1),
                     client[0] ? " for " : ", which only exportfs knows",
                     client);
    free (text);
  }
  json_decref (exports);
  json_decref (met);
}
