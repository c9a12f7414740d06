#include "names.h"
#include "lib/host.h"
#include "lib/say.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/fields.h"
#include "attach/device.h"
#include "query/status.h"
#include "query/volume.h"
#include "machine/pools_file.h"

#include <string.h>
#include <unistd.h>

const char *
names_only_volume (char error[NAMES_ERROR])
{
  static char name[TL_NAME_SIZE];
  AUTO (volume_list_clear) struct volume_list list = {0};
  unsigned n = 0;
  bool certain;

  volume_list (&list, NULL);
  certain = !list.doubt[0];
  snprintf (error, NAMES_ERROR, "name a volume: %s",
            !certain ? list.doubt
            : list.n ? ""
                     : "this machine has none");
  for (size_t i = 0; certain && i < list.n; i++)
    if (list.all[i].chosen) {
      size_t used = strlen (error);

      memcpy (name, list.all[i].name, sizeof name);
      snprintf (error + used, NAMES_ERROR - used, "%s%s", n++ ? ", " : "",
                name);
    }
  return n == 1 ? name : NULL;
}

/* A device outlasts the file and the node of its volume. */
bool
names_is_volume (const char *name)
{
  char device[DEVICE_NAME_SIZE];
  AUTO (volume_list_clear) struct volume_list list = {0};
  bool is;

  if (!tl_name_valid (name))
    return false;
  volume_list (&list, name);
  is = list.n > 0;
  device_name_path (name, device);
  return is || access (host_path ("%s", device), F_OK) == 0;
}

json_t *
names_pools (const char *volume)
{
  json_t *names = json_array ();
  AUTO (pools_file_clear) struct pools_file file = {0};

  pools_file_read (volume, TL_FILE_OWN, &file);
  for (unsigned i = 0; i < file.n; i++)
    json_array_append_new (names, json_string (file.pools[i].name));
  return names;
}

const char *
names_volume_of (const char *pool)
{
  static char name[TL_NAME_SIZE];
  const char *found = NULL;
  AUTO (volume_list_clear) struct volume_list list = {0};

  volume_list (&list, NULL);
  for (size_t v = 0; v < list.n && !found; v++) {
    json_auto_t *pools = names_pools (list.all[v].name);
    json_t *entry;
    size_t i;

    json_array_foreach (pools, i, entry)
      if (strcmp (json_string_value (entry), pool) == 0)
        found = memcpy (name, list.all[v].name, sizeof name);
  }
  return found;
}

const char *
names_unreadable (void)
{
  static char name[TL_NAME_SIZE];
  const char *found = NULL;
  AUTO (volume_list_clear) struct volume_list list = {0};

  volume_list (&list, NULL);
  for (size_t v = 0; v < list.n && !found; v++) {
    AUTO (pools_file_clear) struct pools_file file = {0};

    pools_file_read (list.all[v].name, TL_FILE_OWN, &file);
    if (file.unknown)
      found = memcpy (name, list.all[v].name, sizeof name);
  }
  return found;
}

static bool
node_reports (const struct volume *volume, const char *pool)
{
  json_auto_t *node = status_of (volume->control, volume->name, NULL);
  json_t *entry;
  bool found = false;
  size_t i;

  json_array_foreach (
      json_object_get (json_object_get (node, "service"), "pools"), i, entry)
    found |= status_says (entry, "name", pool);
  return found;
}

/* Setup writes the pool's name into the first line of the volume's file. */
static bool
was_set_up_for (const struct volume *volume, const char *pool)
{
  char line[512], name[256];

  return volume->file[0] && host_line (volume->file, line, sizeof line) &&
         sscanf (line, NAMES_HEAD "%*[0-9] (%255[^)]", name) == 1 &&
         strcmp (name, pool) == 0;
}

/* Only root can read the agent's list, and a new machine has none yet. */
static bool
is_used_by (const struct volume *volume, const char *pool)
{
  AUTO (pools_file_clear) struct pools_file file = {0};
  bool found = false;

  pools_file_read (volume->name, TL_FILE_OWN, &file);
  for (unsigned i = 0; i < file.n; i++)
    found |= strcmp (file.pools[i].name, pool) == 0;
  if (file.n == 0)
    found = was_set_up_for (volume, pool) ||
            (file.unknown && node_reports (volume, pool));
  return found;
}

/* Keeps NAME until the program exits. */
static const char *
keep (const char *name)
{
  static json_t *kept;
  json_t *copy = allocated (json_string (name));

  kept = kept ?: allocated (json_array ());
  json_array_append_new (kept, copy);
  return json_string_value (copy);
}

const char *
names_resolve (const char *word, char *error, size_t error_size)
{
  char candidates[NAMES_ERROR] = "";
  AUTO (volume_list_clear) struct volume_list list = {0};
  unsigned n = 0;

  if (strpbrk (word, "=/") || names_is_volume (word))
    return word;
  volume_list (&list, NULL);
  for (size_t i = 0; i < list.n; i++) {
    const struct volume *v = &list.all[i];
    size_t used = strlen (candidates);

    /* Only the full list has a volume that is merely an enabled unit. */
    if (strcmp (v->name, word) == 0) {
      n = 0;
      break;
    }
    if (v->chosen && is_used_by (v, word))
      snprintf (candidates + used, sizeof candidates - used, "%s%s",
                n++ ? ", " : "", v->name);
  }
  if (n <= 1)
    return n ? keep (candidates) : word;
  snprintf (error, error_size, "several volumes have a pool %s; name one: %s",
            word, candidates);
  return NULL;
}

void
names_explain (const char *name, char *error, size_t error_size)
{
  AUTO (volume_list_clear) struct volume_list list = {0};
  unsigned n = 0;

  if (!name || names_is_volume (name))
    return;
  volume_list (&list, NULL);
  for (size_t i = 0; !list.doubt[0] && i < list.n; i++)
    if (list.all[i].chosen) {
      size_t used;

      if (n == 0)
        snprintf (error, error_size, "this machine has no volume %s, only",
                  name);
      used = strlen (error);
      snprintf (error + used, error_size - used, "%s %s", n++ ? "," : "",
                list.all[i].name);
    }
}
