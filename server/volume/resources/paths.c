#include "resources/paths.h"
#include "file/file.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* As much as a state file may hold, and more. */
#define TRIAL_BYTES 32768

/* The directory of an absolute PATH, to be freed. */
static char *
parent_of (const char *path)
{
  const char *slash = strrchr (path, '/');

  while (slash && slash > path && slash[-1] == '/')
    slash--;
  if (!slash || slash == path)
    return strdup ("/");
  return strndup (path, (size_t)(slash - path));
}

static int
make_directory (const char *path, char why[TL_WHY])
{
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};

  if (tl_place_find (&place, path, false, why) == -1)
    return -1;
  if (mkdirat (place.dir, place.name, 0700) == -1)
    return errno == EEXIST ? 0 : tl_why_errno (why);
  return 1;
}

int
tl_path_make_parent (const char *key, const char *path, char *error,
                     size_t error_size)
{
  char *directory = parent_of (path), why[TL_WHY];
  int r;

  if (!directory) {
    snprintf (error, error_size, "%s=%s: no memory", key, path);
    return -1;
  }
  r = make_directory (directory, why);
  if (r == -1)
    snprintf (error, error_size, "%s=%s: cannot make the directory %s: %s", key,
              path, directory, why);
  free (directory);
  return r;
}

void
tl_path_remove_parent (const char *path)
{
  AUTO_FREE char *directory = parent_of (path);

  if (directory)
    tl_file_remove (directory, AT_REMOVEDIR);
}

static int
write_trial (int fd)
{
  static const char zeroes[4096];

  for (size_t done = 0; done < TRIAL_BYTES;) {
    ssize_t n = write (fd, zeroes, sizeof zeroes);

    if (n == -1)
      return -1;
    done += (size_t)n;
  }
  return fsync (fd);
}

/* The file has no name, so that a crash leaves nothing behind.  Not every file
 * system has O_TMPFILE.
 */
static int
create_trial (const struct tl_place *place, const char *path)
{
  char trial[PATH_MAX + 8], space[TL_PLACE_PATH];
  int fd = openat (place->dir, ".", O_WRONLY | O_TMPFILE | O_CLOEXEC, 0600);

  if (fd != -1)
    return fd;
  snprintf (trial, sizeof trial, "%s.XXXXXX",
            tl_place_path (place, path, space));
  fd = mkostemp (trial, O_CLOEXEC);
  if (fd != -1)
    unlink (trial);
  return fd;
}

int
tl_path_try_beside (const char *path, char why[TL_WHY])
{
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  AUTO_CLOSE int fd = -1;

  if (tl_place_find (&place, path, false, why) == -1)
    return -1;
  fd = create_trial (&place, path);
  return fd == -1 || write_trial (fd) == -1 ? tl_why_errno (why) : 0;
}

int
tl_path_check_writable (const char *key, const char *path, char *error,
                        size_t error_size)
{
  char why[TL_WHY];

  if (tl_path_try_beside (path, why) == 0)
    return 0;
  snprintf (error, error_size,
            "%s=%s: cannot write files in that directory: %s", key, path, why);
  return -1;
}
