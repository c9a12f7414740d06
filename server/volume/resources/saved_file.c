#include "resources/saved_file.h"

#include "file/file.h"
#include "spool/spool.h"
#include "state/state.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/statvfs.h>

#define MIB (1u << 20)

void
tl_saved_name (const struct tl_node_config *config, char path[PATH_MAX])
{
  snprintf (path, PATH_MAX, "%s" TL_SAVED_SUFFIX, config->state);
}

int
tl_saved_remove (const struct tl_node_config *config, char *error,
                 size_t error_size)
{
  char path[PATH_MAX];

  tl_saved_name (config, path);
  if (tl_file_remove (path, 0) == 0)
    return tl_state_sync (config->state, error, error_size);
  if (errno == ENOENT)
    return 0;
  snprintf (error, error_size,
            "%.700s: cannot remove the outdated saved copy: %m; remove it",
            path);
  return -1;
}

/* A file that is there already gives its blocks to the next copy. */
bool
tl_saved_lacks_room (const struct tl_node_config *config, uint64_t bytes,
                     char *why, size_t why_size)
{
  uint64_t needed = tl_spool_sparse_space (config->size, bytes), room;
  char path[PATH_MAX], unused[TL_WHY];
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  struct statvfs fs;
  struct stat file;

  tl_saved_name (config, path);
  if (tl_place_find (&place, path, false, unused) == -1 ||
      fstatvfs (place.dir, &fs) != 0 || fs.f_blocks == 0)
    return false;
  room = (uint64_t)fs.f_bavail * fs.f_frsize +
         (lstat (path, &file) == 0 ? (uint64_t)file.st_blocks * 512 : 0);
  snprintf (why, why_size,
            "%.700s needs %" PRIu64 " MiB, and %" PRIu64 " MiB are free", path,
            (needed + MIB - 1) / MIB, room / MIB);
  return room < needed;
}
