/* ["groups"], and ["group", ID, NAME, DIGEST] for each local group of users
 * that has members.  With manage-gids, the server's lists decide a client's
 * access.
 */
#include "machine/inspect/require.h"
#include "serve/serve.h"

#include "lib/fields.h"

#include <grp.h>
#include <pwd.h>
#include <xxhash.h>

#define USERS 100 /* the only such group among the system's */
#define FIRST_ID 1000

static bool
matters (const struct requiring *r)
{
  return r->m->config && r->m->config->serve_nfs &&
         strcmp (serve_switch ("mountd manage-gids", "n"), "y") == 0;
}

static json_t *
read_users (void)
{
  AUTO_FCLOSE FILE *file = fopen (host_path ("/etc/passwd"), "re");
  json_t *users = json_object ();

  for (const struct passwd *user; file && (user = fgetpwent (file));)
    json_object_set_new_nocheck (users, user->pw_name,
                                 json_sprintf ("%u", user->pw_uid));
  return users;
}

/* Clients send ids.  A user of a directory service counts by name. */
static uint32_t
digest_of (const struct group *group, const json_t *users)
{
  uint32_t digest = 0;

  for (char **name = group->gr_mem; *name; name++) {
    const char *id = string_in (users, *name) ?: *name;

    digest += XXH32 (id, strlen (id), 0);
  }
  return digest;
}

/* The requirements, by their ids. */
static json_t *
read_groups (void)
{
  AUTO_FCLOSE FILE *file = fopen (host_path ("/etc/group"), "re");
  json_t *groups = json_object ();
  json_auto_t *users = NULL;
  char id[16];

  if (!file)
    return groups;
  users = read_users ();
  for (const struct group *group; (group = fgetgrent (file));)
    if (group->gr_mem[0] &&
        (group->gr_gid >= FIRST_ID || group->gr_gid == USERS)) {
      snprintf (id, sizeof id, "%u", group->gr_gid);
      json_object_set_new (groups, id,
                           json_pack ("[s, s, o, I]", "group", id,
                                      tl_json_string (group->gr_name),
                                      (json_int_t)digest_of (group, users)));
    }
  return groups;
}

void
require_groups (const struct requiring *r)
{
  json_t *groups = matters (r) ? read_groups () : NULL, *group;
  const char *id;

  if (groups)
    json_array_append_new (r->list, json_pack ("[s]", "groups"));
  json_object_foreach (groups, id, group)
    json_array_append (r->list, group);
  json_decref (groups);
}

void
require_check_groups (const struct requiring *r)
{
  json_t *groups = NULL, *ours;
  const json_t *item;
  const char *id;

  FOR_REQUIRED (r->list, "groups", item)
    groups = groups ?: read_groups ();
  FOR_REQUIRED (r->list, "group", item) {
    ours = json_object_get (groups, require_text (item, 1));
    if (!json_equal (json_array_get (ours, 3), json_array_get (item, 3)))
      inspect_also (r->into, TL_FINDING_GROUPS_DIFFER, "%s",
                    require_text (item, 2));
    json_object_del (groups, require_text (item, 1));
  }
  json_object_foreach (groups, id, ours)
    inspect_also (r->into, TL_FINDING_GROUPS_DIFFER, "%s",
                  require_text (ours, 2));
  json_decref (groups);
}
