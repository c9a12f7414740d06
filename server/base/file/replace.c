#include "replace.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define CREATE (O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC)
#define RANDOM_TRIES 100

static bool
join (char path[PATH_MAX], const char *name, const char *suffix)
{
  if (snprintf (path, PATH_MAX, "%s%s", name, suffix) < PATH_MAX)
    return true;
  errno = ENAMETOOLONG;
  return false;
}

/* mkostemp takes neither a directory nor a mode. */
static int
create_random (int dir, const char *name, mode_t mode, char temporary[PATH_MAX])
{
  for (unsigned i = 0; i < RANDOM_TRIES; i++) {
    unsigned number;
    char suffix[8];
    int fd;

    if (getrandom (&number, sizeof number, GRND_NONBLOCK) == -1)
      number = (unsigned)getpid () + i;
    snprintf (suffix, sizeof suffix, ".%06x", number & 0xffffff);
    if (!join (temporary, name, suffix))
      return -1;
    fd = openat (dir, temporary, CREATE, mode);
    if (fd != -1 || errno != EEXIST)
      return fd;
  }
  return -1;
}

static int
create (int dir, const char *name, const struct tl_replacement *with,
        char temporary[PATH_MAX])
{
  if (with->concurrent)
    return create_random (dir, name, with->mode, temporary);
  if (!join (temporary, with->temporary ?: name,
             with->temporary ? "" : ".new") ||
      (unlinkat (dir, temporary, 0) == -1 && errno != ENOENT))
    return -1;
  return openat (dir, temporary, CREATE, with->mode);
}

static bool
write_text (int fd, const char *text)
{
  while (*text) {
    ssize_t n = write (fd, text, strlen (text));

    if (n != -1)
      text += n;
    else if (errno != EINTR)
      return false;
  }
  return true;
}

static bool
fill_and_close (int fd, const struct tl_replacement *with)
{
  int error;

  if ((!with->text || write_text (fd, with->text)) &&
      (!with->newline || write_text (fd, "\n")) &&
      (!with->finish || with->finish (fd, with->context)) &&
      (with->durability == TL_DURABLE_NOT || fsync (fd) == 0))
    return close (fd) == 0;
  error = errno;
  close (fd);
  errno = error;
  return false;
}

static bool
put_in_place (int dir, const char *temporary, const char *name, bool must_exist)
{
  if (!must_exist)
    return renameat (dir, temporary, dir, name) == 0;
  if (renameat2 (dir, temporary, dir, name, RENAME_EXCHANGE) == -1)
    return false;
  unlinkat (dir, temporary, 0);
  return true;
}

enum tl_replace_result
tl_file_replace (int dir, const char *name, const struct tl_replacement *with)
{
  char temporary[PATH_MAX];
  int fd = create (dir, name, with, temporary);

  if (fd == -1)
    return TL_REPLACE_NOT_BEGUN;
  if (!fill_and_close (fd, with) ||
      !put_in_place (dir, temporary, name, with->must_exist)) {
    int error = errno;

    unlinkat (dir, temporary, 0);
    errno = error;
    return TL_REPLACE_FAILED;
  }
  if (with->durability == TL_DURABLE_FULLY && fsync (dir) == -1)
    return TL_REPLACE_NOT_SYNCED;
  return TL_REPLACE_DONE;
}
