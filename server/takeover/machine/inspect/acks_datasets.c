/* The properties of the datasets, and the search as a whole. */
#include "machine/inspect/acks_search.h"
#include "lib/clock.h"
#include "lib/say.h"
#include "machine/inspect/require.h"
#include "lib/line.h"
#include "lib/journal.h"

#include "lib/fields.h"
#include "machine/zfs/table.h"

#include <fnmatch.h>

#define INHERITED "inherited from "

void
acks_add (const struct search *s, const char *format, ...)
{
  char line[1024], clean[sizeof line];

  FORMAT_INTO (line, format);
  json_array_append_new (s->found->lines, tl_json_string (control_clean (
                                              line, clean, sizeof clean)));
}

const char *
acks_names (const json_t *names, char text[ACKS_NAMES])
{
  char *end = text;
  size_t n = json_array_size (names), i;

  /* The first always fits, and leaves room for the count. */
  for (i = 0;
       i < n && (i == 0 || end - text + strlen (require_text (names, i)) <
                               POOL_NAME_SIZE);
       i++)
    end += snprintf (end, POOL_NAME_SIZE + 2, "%s%s", i ? ", " : "",
                     require_text (names, i));
  *end = '\0';
  if (i < n)
    snprintf (end, 32, " and %zu more", n - i);
  return text;
}

/* ---- The table ---- */

static const char *
field (const struct search *s, const char *dataset, const char *property,
       size_t index)
{
  return require_text (
      json_object_get (json_object_get (s->datasets, dataset), property),
      index);
}

const char *
acks_value (const struct search *s, const char *dataset, const char *property)
{
  return field (s, dataset, property, 0);
}

const char *
acks_origin (const struct search *s, const char *dataset, const char *property)
{
  const char *source = field (s, dataset, property, 1);

  return strncmp (source, INHERITED, strlen (INHERITED)) == 0
             ? source + strlen (INHERITED)
             : dataset;
}

bool
acks_is_default (const struct search *s, const char *dataset,
                 const char *property)
{
  return strcmp (field (s, dataset, property, 1), "default") == 0;
}

/* udev's link has a plus for each blank. */
static void
add_zvol (const struct search *s, const char *name)
{
  char link[PATH_MAX], real[PATH_MAX];

  snprintf (link, sizeof link, "/dev/zvol/%s", name);
  for (char *blank; (blank = strchr (link, ' '));)
    *blank = '+';
  json_object_set_new_nocheck (s->zvols,
                               realpath (host_path ("%s", link), real) ?: link,
                               json_string_nocheck (name));
}

static bool
list (const struct search *s, const char *pool, int64_t limit)
{
  struct zfs_query query = {
      .dataset = pool,
      .columns = "name,property,value,source",
      .properties = "type,sync,sharenfs,sharesmb,acltype,xattr,readonly,"
                    "canmount,mountpoint",
      .limit = limit > 0 ? limit : 1};
  AUTO (zfs_table_clear) struct zfs_table table = zfs_table_read (&query, 4);

  for (unsigned i = 0; i < table.n; i++) {
    char **row = table.rows[i];

    json_object_set_new (require_member (s->datasets, row[0]), row[1],
                         json_pack ("[o, o]", json_string_nocheck (row[2]),
                                    json_string_nocheck (row[3])));
    if (strcmp (row[1], "type") == 0 && strcmp (row[2], "volume") == 0)
      add_zvol (s, row[0]);
  }
  return table.status == 0;
}

/* A locked dataset must not pass for its parent. */
static void
add_unmounted (const struct search *s)
{
  json_t *value;
  const char *name;

  json_object_update (s->points, require_mounts ());
  json_object_foreach (s->datasets, name, value) {
    const char *point = acks_value (s, name, "mountpoint");

    if (point[0] == '/' && !json_object_get (s->points, point) &&
        strcmp (acks_value (s, name, "canmount"), "on") == 0)
      json_object_set_new_nocheck (s->points, point, json_string (name));
  }
}

/* The partition zd16p1 belongs to zd16. */
const char *
acks_zvol_of (const struct search *s, const char *path)
{
  char real[PATH_MAX];

  if (!realpath (host_path ("%s", path), real))
    snprintf (real, sizeof real, "%s", path);
  if (fnmatch ("*/zd+([0-9])p+([0-9])", real, FNM_EXTMATCH) == 0)
    *strrchr (real, 'p') = '\0';
  return string_in (s->zvols, real);
}

const char *
acks_file_system_of (const struct search *s, const char *path)
{
  const char *dataset = require_mount_in (s->points, path);

  return json_object_get (s->datasets, dataset) ? dataset : NULL;
}

const char *
acks_state_dataset (const struct search *s)
{
  return (s->nfs_state ? acks_file_system_of (s, s->nfs_state) : NULL) ?: "";
}

static bool
is_below_any (const char *point, const json_t *directories)
{
  for (const char *slash = point; slash; slash = strchr (slash + 1, '/'))
    if (json_object_getn (directories, point, (size_t)(slash - point) ?: 1))
      return true;
  return false;
}

json_t *
acks_file_systems (const struct search *s, json_t *directories)
{
  json_auto_t *crossed = json_object ();
  json_t *found = json_object (), *value;
  const char *path, *dataset;
  char real[PATH_MAX];

  json_object_foreach (directories, path, value) {
    if ((dataset = acks_file_system_of (s, path)))
      json_object_set_new (found, dataset, json_true ());
    if (json_is_true (value))
      json_object_set_nocheck (crossed, realpath (path, real) ?: path, value);
  }
  if (json_object_size (crossed) > 0)
    json_object_foreach (s->points, path, value)
      if (json_object_get (s->datasets, json_string_value (value) ?: "") &&
          is_below_any (path, crossed))
        json_object_set_new (found, json_string_value (value), json_true ());
  return found;
}

const char *
acks_note_served (const struct search *s, const char *server, const char *path)
{
  const char *dataset = acks_zvol_of (s, path) ?: acks_file_system_of (s, path);

  if (path[0] != '/')
    return NULL;
  json_array_append_new (
      s->found->served,
      json_pack ("[s, o, s]", server, tl_json_string (path), dataset ?: ""));
  return dataset;
}

/* ---- sync=always ---- */

bool
acks_is_always (const struct search *s, const char *dataset)
{
  return strcmp (acks_value (s, dataset, "sync"), "always") == 0;
}

void
acks_need_always (const struct search *s, const char *server,
                  const char *dataset)
{
  if (!acks_is_always (s, dataset))
    json_object_set_new_nocheck (
        s->always, dataset,
        json_sprintf ("%s exports %s with a write cache", server, dataset));
}

/* ---- sync=disabled ---- */

static void
name_disabled (const struct search *s, const char *origin, const json_t *heirs,
               bool has_state)
{
  acks_add (s, "%s has sync=disabled%s%s%s; run zfs set sync=standard %s",
            origin, json_array_size (heirs) > 0 ? ", inherited by " : "",
            acks_names (heirs, (char[ACKS_NAMES]){}),
            has_state ? ", so the NFS clients' locks can be lost too" : "",
            SHELL_WORD (origin));
}

static void
find_disabled (const struct search *s)
{
  const char *state = acks_state_dataset (s);
  json_t *origins = json_object (), *value;
  const char *name;

  json_object_foreach (s->datasets, name, value) {
    const char *origin = acks_origin (s, name, "sync");

    if (strcmp (acks_value (s, name, "sync"), "disabled") != 0)
      continue;
    if (!json_object_get (origins, origin))
      json_object_set_new_nocheck (origins, origin, json_array ());
    if (origin != name)
      json_array_append_new (json_object_get (origins, origin),
                             json_string_nocheck (name));
  }
  json_object_foreach (origins, name, value)
    name_disabled (s, name, value,
                   strcmp (acks_origin (s, state, "sync"), name) == 0);
  json_decref (origins);
}

/* ---- The search ---- */

/* sync=standard is advised before sync=always, so that the last remedy wins. */
struct acks
acks_find (const struct tl_node_config *config, const json_t *pools,
           int64_t limit)
{
  json_auto_t *datasets = json_object (), *zvols = json_object ();
  json_auto_t *always = json_object (), *points = json_object (), *samba = NULL;
  json_auto_t *inherent = NULL;
  struct acks found = {.changes = json_array (),
                       .lines = json_array (),
                       .served = json_array (),
                       .listed = true};
  struct search s = {.found = &found,
                     .has_setup = config && config->fence != TL_FENCE_OFF,
                     .nfs_state = config ? config->serve_nfs : NULL,
                     .datasets = datasets,
                     .zvols = zvols,
                     .points = points,
                     .always = always};
  int64_t end = clock_milliseconds () + limit;

  acks_of_module (&s);
  for (size_t i = 0; i < json_array_size (pools); i++)
    if (!list (&s, require_text (pools, i), end - clock_milliseconds ())) {
      acks_add (&s,
                "the settings of %s are unknown, because zfs get fails or is "
                "too slow; see zpool status",
                require_text (pools, i));
      found.listed = false;
    }
  if (json_object_size (s.datasets) > 0) {
    add_unmounted (&s);
    find_disabled (&s);
    acks_of_nfs (&s);
    samba = acks_of_samba (&s);
    acks_of_targets (&s);
    acks_of_tgt (&s);
    inherent = acks_of_attributes (&s, samba);
    acks_settle (&s, "sync", "always", always);
  }
  found.n_remedies = json_array_size (found.lines);
  json_array_append (found.lines, inherent);
  return found;
}

void
acks_clear (struct acks *acks)
{
  json_decref (acks->changes);
  json_decref (acks->lines);
  json_decref (acks->served);
}
