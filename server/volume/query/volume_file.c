/* The configuration file of a volume. */
#include "volume.h"
#include "lib/host.h"

#include "file/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SUFFIX ".conf"

const char *
volume_file (const char *file, const char *name)
{
  return file ?: host_path (TL_CONFIG_DIRECTORY "/%s.conf", name);
}

void
volume_of_file (const char *file, char volume[NAME_MAX + 1])
{
  const char *name = basename (file);
  size_t length = strlen (name);

  if (length > strlen (SUFFIX) &&
      strcmp (name + length - strlen (SUFFIX), SUFFIX) == 0)
    length -= strlen (SUFFIX);
  snprintf (volume, NAME_MAX + 1, "%.*s", (int)length, name);
}

bool
volume_read (struct tl_parameters *parameters, const char *file,
             const char *name, bool commands, char *error, size_t size)
{
  static const struct tl_host host = {.absolute_path = tl_path_absolute};

  tl_parameters_init (parameters, &host);
  if (commands) {
    char why[TL_WHY];
    int fd = tl_file_open (file, O_PATH, TL_FILE_COMMANDS, why);

    if (fd == -1) {
      snprintf (error, size, "%s: %s", file, why);
      return false;
    }
    close (fd);
  }
  if (tl_parameters_set (parameters, "config", file, error, size) == -1 ||
      tl_parameters_check (parameters, error, size) == -1)
    return false;
  if (!name || strcmp (parameters->config.volume, name) == 0)
    return true;
  snprintf (error, size, "%s is for the volume %s, not for %s", file,
            parameters->config.volume, name);
  return false;
}

bool
volume_each_file (const char *directory, const char *prefix, const char *suffix,
                  volume_found *found, void *opaque)
{
  size_t before = strlen (prefix), after = strlen (suffix), used;
  char path[PATH_MAX + NAME_MAX];
  struct dirent **entries;
  int n = scandir (directory, &entries, NULL, alphasort);

  if (n == -1)
    return errno == ENOENT;
  snprintf (path, PATH_MAX, "%s/", directory);
  used = strlen (path);
  for (int i = 0; i < n; i++) {
    char *name = entries[i]->d_name;
    size_t length = strlen (name);

    if (name[0] != '.' && length > before + after &&
        strncmp (name, prefix, before) == 0 &&
        strcmp (name + length - after, suffix) == 0) {
      memcpy (path + used, name, length + 1);
      name[length - after] = '\0';
      found (opaque, path, name + before);
    }
    free (entries[i]);
  }
  free (entries);
  return true;
}
