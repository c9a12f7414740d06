#include "names.h"
#include "lib/host.h"
#include "lib/say.h"
#include "query/volume.h"
#include "machine/pools_file.h"

#include <string.h>

const char *
names_only_volume (char error[NAMES_ERROR])
{
  static char name[TL_NAME_SIZE];
  struct volume_list list;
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
  volume_list_clear (&list);
  return n == 1 ? name : NULL;
}

static bool
is_volume (const char *name)
{
  struct volume_list list;
  bool is;

  volume_list (&list, name);
  is = list.n > 0;
  volume_list_clear (&list);
  return is;
}

json_t *
names_pools (const char *volume)
{
  json_t *names = json_array ();
  struct pools_file file;

  pools_file_read (volume, TL_FILE_OWN, &file);
  for (unsigned i = 0; i < file.n; i++)
    json_array_append_new (names, json_string (file.pools[i].name));
  pools_file_clear (&file);
  return names;
}

const char *
names_volume_of (const char *pool)
{
  static char name[TL_NAME_SIZE];
  const char *found = NULL;
  struct volume_list list;

  volume_list (&list, NULL);
  for (size_t v = 0; v < list.n && !found; v++) {
    json_t *pools = names_pools (list.all[v].name), *entry;
    size_t i;

    json_array_foreach (pools, i, entry)
      if (strcmp (json_string_value (entry), pool) == 0)
        found = memcpy (name, list.all[v].name, sizeof name);
    json_decref (pools);
  }
  volume_list_clear (&list);
  return found;
}

const char *
names_unreadable (void)
{
  static char name[TL_NAME_SIZE];
  const char *found = NULL;
  struct volume_list list;

  volume_list (&list, NULL);
  for (size_t v = 0; v < list.n && !found; v++) {
    struct pools_file file;

    pools_file_read (list.all[v].name, TL_FILE_OWN, &file);
    if (file.unknown)
      found = memcpy (name, list.all[v].name, sizeof name);
    pools_file_clear (&file);
  }
  volume_list_clear (&list);
  return found;
}

bool
names_mistaken (const char *name, char *error, size_t error_size)
{
  const char *volume =
      name && !is_volume (name) ? names_volume_of (name) : NULL;

  if (volume)
    snprintf (error, error_size, "%s is a pool; name its volume, %s", name,
              volume);
  return volume != NULL;
}

void
names_explain (const char *name, char *error, size_t error_size)
{
  struct volume_list list;
  unsigned n = 0;

  if (!name || is_volume (name) || names_mistaken (name, error, error_size))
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
  volume_list_clear (&list);
}
