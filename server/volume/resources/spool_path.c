#include "resources/spool_path.h"

#include "file/file.h"
#include "resources/saved_file.h"
#include "spool/site.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

int
tl_spooling_fail (const char *path, const char *problem, char *error,
                  size_t error_size)
{
  snprintf (error, error_size, "spool=%s: %s", path, problem);
  return -1;
}

struct tl_spool_config
tl_spooling_config (const struct tl_node_config *config, const char *path)
{
  return (struct tl_spool_config){.path = path,
                                  .size = config->size,
                                  .volume = config->volume,
                                  .node = config->node};
}

/* Does PATH, with END behind it, have the name of SPOOL? */
static bool
has_name (const struct tl_place *spool, const char *path, const char *end)
{
  char whole[PATH_MAX + 16], why[TL_WHY];
  struct tl_place place;

  if (!path)
    return false;
  snprintf (whole, sizeof whole, "%s%s", path, end);
  if (tl_place_find (&place, whole, true, why) == -1)
    return false;
  tl_place_close (&place);
  return place.directory.st_dev == spool->directory.st_dev &&
         place.directory.st_ino == spool->directory.st_ino &&
         strcmp (place.name, spool->name) == 0;
}

/* The node would replace the spool by one of these, which may not exist yet. */
int
tl_spooling_check_name (const struct tl_node_config *config, char *error,
                        size_t error_size)
{
  static const char *const ends[] = {"",
                                     ".new",
                                     ".lock",
                                     ".peer",
                                     ".peer.new",
                                     ".checkpoint",
                                     ".checkpoint.new",
                                     TL_SAVED_SUFFIX,
                                     TL_OWN_KEY_SUFFIX,
                                     ".key.new"};
  struct tl_place spool;
  char why[TL_WHY];
  bool taken;

  if (tl_place_find (&spool, config->spool, true, why) == -1)
    return 0; /* the open says why */
  tl_place_close (&spool);
  taken = has_name (&spool, config->control, "") ||
          has_name (&spool, config->nbd, "");
  for (size_t i = 0; i < countof (ends); i++)
    taken = taken || has_name (&spool, config->state, ends[i]);
  return taken ? tl_spooling_fail (
                     config->spool,
                     "the node uses this file for state=, control= or nbd=; "
                     "give the spool a file of its own",
                     error, error_size)
               : 0;
}

bool
tl_is_same_file (const char *one, const char *other)
{
  struct stat a, b;

  return stat (one, &a) == 0 && stat (other, &b) == 0 &&
         (S_ISBLK (a.st_mode) && S_ISBLK (b.st_mode)
              ? a.st_rdev == b.st_rdev
              : a.st_dev == b.st_dev && a.st_ino == b.st_ino);
}

int
tl_spooling_check (const struct tl_node_config *config,
                   const struct tl_record *record, const char *in_use,
                   char *error, size_t error_size)
{
  struct tl_spool_config spool = tl_spooling_config (config, config->spool);
  const char *ram;
  char why[TL_SPOOL_WHY];
  bool loop;

  if (tl_spooling_check_name (config, error, error_size) == -1)
    return -1;
  if (record)
    spool.uuid = record->uuid;
  if (record && record->spool != 0 &&
      tl_site_of (spool.path).kind == TL_SITE_BARE)
    return tl_spooling_fail (spool.path, TL_SITE_UNMOUNTED, error, error_size);
  if (tl_spool_inspect (&spool, in_use && tl_is_same_file (in_use, spool.path),
                        why, sizeof why) != 0) {
    snprintf (error, error_size, "spool=%s", why);
    return -1;
  }
  ram = tl_site_ram (spool.path, &loop);
  if (!ram || loop)
    return 0;
  snprintf (error, error_size, "spool=%s: " TL_SPOOL_IN_RAM, spool.path, ram);
  return -1;
}
