/* The locks: flock(2) on files in /run, which a program can inherit. */
#include "machine/here.h"

#include <glob.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>

/* A command and a unit have different environments, and must meet here. */
static const char *
lock_path (const char *name)
{
  return host_path ("/run/twinlog-%s.%s", here.options.volume, name);
}

static int
open_lock (const char *path, int flags)
{
  return open (path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags, 0600);
}

int
lock_within (int fd, int operation, int64_t limit)
{
  int64_t until = clock_milliseconds () + limit;

  while (fd != -1 && flock (fd, operation | LOCK_NB) == -1) {
    int error = errno;

    if (error != EWOULDBLOCK || clock_milliseconds () >= until) {
      close (fd);
      errno = error;
      return -1;
    }
    poll (NULL, 0, 20);
  }
  return fd;
}

int
machine_lock (const char *name, int64_t limit)
{
  if (host_root ()[0])
    mkdir (host_path ("/run"), 0755);
  return lock_within (open_lock (lock_path (name), O_CREAT), LOCK_EX, limit);
}

static bool
is_locked (const char *path)
{
  AUTO_CLOSE int fd = open_lock (path, 0);

  return fd == -1 ? errno != ENOENT : flock (fd, LOCK_SH | LOCK_NB) == -1;
}

bool
machine_is_locked (const char *name)
{
  return is_locked (lock_path (name));
}

bool
machine_is_importing (void)
{
  AUTO (globfree) glob_t locks = {0};
  int status = glob (lock_path (IMPORT_LOCK "*"), GLOB_ERR, NULL, &locks);
  bool locked = status != 0 && status != GLOB_NOMATCH;

  for (size_t i = 0; i < locks.gl_pathc && !locked; i++)
    locked = is_locked (locks.gl_pathv[i]);
  return locked;
}

void
machine_unlock (int lock)
{
  if (lock != -1)
    close (lock);
}

uint64_t
machine_load_power_off (int lock, uint64_t key)
{
  uint64_t noted[2];

  return pread (lock, noted, sizeof noted, 0) == sizeof noted && noted[0] == key
             ? noted[1]
             : 0;
}

bool
machine_store_power_off (int lock, uint64_t key, uint64_t view)
{
  const uint64_t noted[] = {key, view};

  return pwrite (lock, noted, sizeof noted, 0) != -1;
}
