/* Preloaded into twinlog-arbiter-disk, it gives the file PATH the faults of a
 * disk, while a file with one of these names exists:
 *
 *   PATH.hangs   reads and writes wait
 *   PATH.late    writes wait; PATH.waits shows that one does
 *   PATH.fenced  writes fail as under another machine's reservation
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#define EXPORT __attribute__ ((visibility ("default")))

static const char *
beside (int fd, const char *suffix)
{
  static char path[PATH_MAX + 16];
  char link[32];
  ssize_t n;

  snprintf (link, sizeof link, "/proc/self/fd/%d", fd);
  n = readlink (link, path, PATH_MAX);
  snprintf (path + (n > 0 ? n : 0), 16, "%s", suffix);
  return path;
}

static bool
has (int fd, const char *fault)
{
  return access (beside (fd, fault), F_OK) == 0;
}

EXPORT ssize_t
pread64 (int fd, void *buffer, size_t size, off64_t offset)
{
  const struct iovec part = {buffer, size};

  while (has (fd, ".hangs"))
    usleep (10000);
  return preadv (fd, &part, 1, offset);
}

/* A fortified program calls this if the compiler knows the buffer's size. */
EXPORT ssize_t
__pread64_chk (int fd, void *buffer, size_t size, off64_t offset, size_t room)
{
  assert (size <= room);
  return pread64 (fd, buffer, size, offset);
}

EXPORT ssize_t
pwrite64 (int fd, const void *buffer, size_t size, off64_t offset)
{
  const struct iovec part = {(void *)buffer, size};

  if (has (fd, ".late"))
    close (creat (beside (fd, ".waits"), 0600));
  while (has (fd, ".hangs") || has (fd, ".late"))
    usleep (10000);
  if (has (fd, ".fenced")) {
    errno = EBADE;
    return -1;
  }
  return pwritev (fd, &part, 1, offset);
}
