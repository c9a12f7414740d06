/* The exports that a move would leave behind, and those that it would add. */
#include "machine/inspect/inspect.h"
#include "serve/exports.h"
#include "serve/serve.h"

/* The exports in the list, as exports_read would return them. */
static json_t *
required (const struct requiring *r)
{
  json_t *exports = json_object ();
  const json_t *item;

  FOR_REQUIRED (r->list, "export", item) {
    const char *directory = require_text (item, 1);

    if (!json_object_get (exports, directory))
      json_object_set_new (exports, directory, json_object ());
    json_object_set (json_object_get (exports, directory),
                     require_text (item, 2), json_array_get (item, 3));
  }
  return exports;
}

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

  for (size_t i = 0; i < sizeof options / sizeof *options; i++)
    if (!strstr (one, options[i]) != !strstr (other, options[i]))
      return !strstr (one, ",sec=");
  return false;
}

/* exportfs renames and merges single hosts, but no other kind of client. */
static bool
may_be_renamed (const char *client, json_t *in_force)
{
  bool named = exports_is_name (client) || strchr (client, ':');
  const char *other;
  json_t *options;

  json_object_foreach (in_force, other, options)
    if (!strpbrk (other, "*?/@") && (named || exports_is_name (other)))
      return !strpbrk (client, "*?/@");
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
            : !may_be_renamed (client, in_force) &&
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

/* What the start of the server would withhold without a name server. */
static void
find_dependent (const struct requiring *r, json_t *exports)
{
  json_t *names = exports_names (exports), *value;
  const char *name;

  json_object_foreach (names, name, value) {
    json_t *one = json_pack ("{s:b}", name, true);
    json_t *wide = exports_too_wide (exports, one);
    struct run run = {.argv =
                          WORDS ("getent", "ahosts", name, "--no-addrconfig"),
                      .limit = INSPECT_LIMIT,
                      .without_dns = true};

    if (json_object_size (wide) > 0) {
      if (run_one (&run) != 0)
        inspect_also (r->into, TL_FINDING_HOST_DIFFERS,
                      "%s (not in /etc/hosts, so %s needs DNS too)", name,
                      json_object_iter_key (json_object_iter (wide)));
      run_clear (&run);
    }
    json_decref (wide);
    json_decref (one);
  }
  json_decref (names);
}

/* The standby's etab is a leftover, since it runs no server. */
static void
inspect_server (const struct requiring *r, const json_t *moving)
{
  json_t *exports = exports_by_real_path (), *in_force = json_object (),
         *clients;
  const char *directory;

  if (r->serves || r->m->unadopted)
    exports_read (host_path (EXPORTS_IN_FORCE), in_force);
  json_object_foreach (exports, directory, clients)
    if (r->serves && !inspect_exists (SERVE_UNRESOLVED) &&
        json_object_size (in_force) > 0 && inspect_exists (directory) &&
        require_is_on_pools (r, directory))
      compare_in_force (r, directory, clients,
                        json_object_get (in_force, directory));
  if (r->serves)
    find_dependent (r, exports);
  json_object_update (exports, in_force);
  find_local (r, exports, moving);
  json_decref (exports);
  json_decref (in_force);
}

void
inspect_exports (const struct requiring *r)
{
  json_t *moving = required (r);

  if (r->m->config && r->m->config->serve_nfs)
    inspect_server (r, moving);
  if (r->m->required)
    find_only_on_standby (r, moving);
  json_decref (moving);
}
