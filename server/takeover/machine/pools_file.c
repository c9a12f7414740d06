#include "machine/pools_file.h"
#include "lib/fields.h"

#include "state/mark.h"

static bool
parse_pools (const json_t *pools, struct pools_file *file)
{
  const json_t *entry;
  size_t i;

  if (!json_is_array (pools) || json_array_size (pools) > TL_POOLS_MAX)
    return false;
  json_array_foreach (pools, i, entry) {
    struct recorded_pool *pool = &file->pools[i];

    if (tl_decimal_parse (json_object_get (entry, "guid"), &pool->guid) == -1)
      return false;
    pool->claim = decimal_in (entry, "claim");
    pool->name = command_word (entry, "name");
    pool->entry = entry;
  }
  file->n = (unsigned)i;
  return true;
}

void
pools_file_parse (const char *text, struct pools_file *file)
{
  json_t *json = json_loads (text, 0, NULL);

  *file =
      (struct pools_file){.key = decimal_in (json, "key"),
                          .reset_at = number_in (json, "reset"),
                          .peer_zfs = (unsigned)decimal_in (json, "peer-zfs"),
                          .json = json};
  file->unknown = number_in (json, "version") != POOLS_FILE_VERSION ||
                  !parse_pools (json_object_get (json, "pools"), file);
}

void
pools_file_clear (struct pools_file *file)
{
  json_decref (file->json);
}
