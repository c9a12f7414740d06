/* Disks that fail, for one process: a library for LD_PRELOAD.
 *
 * Where a file PATH.fault is there, what the process writes to the file PATH,
 * or flushes there, fails with the error whose name that has, ENOSPC or EIO; or
 * with `hang` it waits until there is no such file any more.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define EXPORT __attribute__ ((visibility ("default")))

/* What is wrong with the disk of FD now, in WORD. */
static bool
is_faulty (int fd, char *word, size_t size)
{
  char link[32], path[PATH_MAX + 8];
  ssize_t n;
  int fault;

  snprintf (link, sizeof link, "/proc/self/fd/%d", fd);
  n = readlink (link, path, PATH_MAX);
  if (n == -1)
    return false;
  memcpy (path + n, ".fault", sizeof ".fault");
  fault = open (path, O_RDONLY | O_CLOEXEC);
  if (fault == -1)
    return false;
  n = read (fault, word, size - 1);
  close (fault);
  word[n > 0 ? n : 0] = '\0';
  return true;
}

/* False with errno: the disk fails. */
static bool
come_to_disk (int fd)
{
  char word[16];

  while (is_faulty (fd, word, sizeof word)) {
    if (strcmp (word, "hang") != 0) {
      errno = strcmp (word, "ENOSPC") == 0 ? ENOSPC : EIO;
      return false;
    }
    usleep (10000);
  }
  return true;
}

EXPORT ssize_t
pwrite64 (int fd, const void *bytes, size_t n, off64_t offset)
{
  return come_to_disk (fd) ? syscall (SYS_pwrite64, fd, bytes, n, offset) : -1;
}

EXPORT int
fdatasync (int fd)
{
  return come_to_disk (fd) ? (int)syscall (SYS_fdatasync, fd) : -1;
}
