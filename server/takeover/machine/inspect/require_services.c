/* ["unit", NAME] for each unit that the user has added to the serving target,
 * and ["nfs", SETTING, VALUE] for what clients notice of nfs.conf(5).
 */
#include "machine/inspect/require.h"
#include "machine/inspect/inspect.h"
#include "serve/serve.h"
#include "serve/units.h"

#include "lib/fields.h"

#include <glob.h>
#include <stdcountof.h>

#define TARGET                                                                 \
  "/{etc,run,lib,usr/lib}/systemd/{system,generator}/"                         \
  "twinlog-serving@{,%s}.target"

static const struct {
  const char *name, *preset;
  bool offer; /* no client minds if only the standby has it */
} settings[] = {
    {"nfsd vers3", "y", true},       {"nfsd vers4", "y", true},
    {"nfsd vers4.0", "y", true},     {"nfsd vers4.1", "y", true},
    {"nfsd vers4.2", "y", true},     {"nfsd tcp", "y", true},
    {"nfsd udp", "n", true},         {"nfsd rdma", "n", true},
    {"nfsd port", "2049", false},    {"mountd manage-gids", "n", false},
    {"exports rootdir", "/", false}, {"nfsd scope", "unset", false},
};

#define SETTINGS countof (settings)

/* The names of the user's files in the target's directories of these KINDS. */
static json_t *
added_to_target (const struct subject *m, const char *kinds)
{
  json_t *names = json_object ();
  AUTO (globfree) glob_t files = {0};

  glob (host_path (TARGET ".{%s}/*", m->volume, kinds), GLOB_BRACE, NULL,
        &files);
  for (size_t i = 0; i < files.gl_pathc; i++)
    if (strncmp (basename (files.gl_pathv[i]), "twinlog", strlen ("twinlog")) !=
        0)
      json_object_set_new (names, basename (files.gl_pathv[i]), json_true ());
  return names;
}

bool
require_owner (const struct subject *m, const char *units,
               char volume[NAME_MAX + 1])
{
  AUTO (globfree) glob_t files = {0};

  volume[0] = '\0';
  glob (host_path (TARGET ".{wants,requires}/%s", "?*", units), GLOB_BRACE,
        NULL, &files);
  for (size_t i = 0; i < files.gl_pathc && strcmp (volume, m->volume) != 0;
       i++) {
    const char *name = strrchr (files.gl_pathv[i], '@') + 1;

    snprintf (volume, NAME_MAX + 1, "%.*s",
              (int)(strstr (name, ".target.") - name), name);
  }
  return volume[0];
}

bool
require_has_units (const struct subject *m)
{
  json_auto_t *added = added_to_target (m, "wants,requires,d");

  return json_object_size (added) > 0;
}

static bool
has_command (const struct subject *m)
{
  return m->share[0] && strcmp (m->share, ZFS_SHARE) != 0;
}

bool
require_may_mount (const struct subject *m)
{
  return has_command (m) || require_has_units (m);
}

/* Clients would arrive before any other service has mounted anything. */
bool
require_has_hook (const struct subject *m)
{
  AUTO (units_clear) struct units units = {};
  bool any;

  if (has_command (m))
    return true;
  if (!require_has_units (m))
    return false;
  if (!m->config || !m->config->serve_nfs)
    return true;
  units_list (m->volume, &units);
  any = units.n == 0; /* unknown */
  for (unsigned i = 0; i < units.n; i++)
    any = any || (units.at[i].kind & (UNIT_NEEDED | UNIT_MOUNT));
  return any;
}

/* The value of each setting; NULL if nfsconf does not tell. */
static json_t *
read_settings (const struct requiring *r)
{
  json_t *values;
  int status;

  if (!r->m->config || !r->m->config->serve_nfs)
    return NULL;
  status = serve_settings_read (false);
  if (status == RUN_HUNG)
    inspect_found (r->into, TL_FINDING_NOT_INSPECTED,
                   "nfsconf does not finish");
  /* It fails if there is no file, and then the defaults apply. */
  values = status == 0 || status == 1 ? json_object () : NULL;
  for (size_t i = 0; i < SETTINGS; i++)
    json_object_set_new (
        values, settings[i].name,
        tl_json_string (serve_switch (settings[i].name, settings[i].preset)));
  return values;
}

void
require_services (const struct requiring *r)
{
  json_auto_t *units = added_to_target (r->m, "wants,requires");
  json_auto_t *values = read_settings (r);
  json_t *value;
  const char *name;

  json_object_foreach (units, name, value)
    json_array_append_new (r->list, json_pack ("[s, s]", "unit", name));
  for (size_t i = 0; i < SETTINGS; i++) {
    value = json_object_get (values, settings[i].name);
    if (value &&
        !(settings[i].offer && strcmp (json_string_value (value), "n") == 0))
      json_array_append_new (
          r->list, json_pack ("[s, s, O]", "nfs", settings[i].name, value));
  }
}

void
require_check_services (const struct requiring *r)
{
  json_auto_t *units = added_to_target (r->m, "wants,requires");
  json_auto_t *values = read_settings (r);
  const json_t *item, *value;

  FOR_REQUIRED (r->list, "unit", item)
    if (!json_object_get (units, require_text (item, 1)))
      inspect_found (r->into, TL_FINDING_SETUP_DIFFERS,
                     "set up %s, and run systemctl add-wants "
                     "twinlog-serving@%s.target '%s'",
                     require_text (item, 1), r->m->volume,
                     require_text (item, 1));
  FOR_REQUIRED (r->list, "nfs", item) {
    value = json_object_get (values, require_text (item, 1));
    if (value && !json_equal (value, json_array_get (item, 2)))
      inspect_found (r->into, TL_FINDING_SETUP_DIFFERS,
                     "%s is %s, but %s on the serving machine; copy "
                     "/etc/nfs.conf and /etc/nfs.conf.d from there",
                     require_text (item, 1), json_string_value (value),
                     require_text (item, 2));
  }
}
