/* The machine itself: its kernel's files, its locks, and its reset. */
#include "agent/agent.h"
#include "lib/clock.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/reboot.h>
#include <sys/stat.h>
#include <unistd.h>

bool
host_has_systemd (void)
{
  return access (host_path ("/run/systemd/system"), F_OK) == 0;
}

bool
host_is_stopping (void)
{
  struct run run = {
      .argv = (const char *[]){"systemctl", "is-system-running", NULL},
      .limit = PATIENCE};
  bool stopping;

  run_one (&run);
  stopping = strcmp (run.output, "stopping\n") == 0;
  run_clear (&run);
  return stopping;
}

/* A command and a unit have different environments, and must meet here. */
static void
lock_path (const char *volume, const char *suffix, char path[PATH_MAX])
{
  snprintf (path, PATH_MAX, "%s",
            host_path ("/run/twinlog-%s.%s", volume, suffix));
}

static int
open_lock (const char *path, int flags)
{
  return open (path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags, 0600);
}

int
host_lock (const char *volume, const char *suffix, int64_t wait)
{
  int64_t until = clock_milliseconds () + wait;
  char path[PATH_MAX];
  int fd;

  if (host_root ()[0])
    mkdir (host_path ("/run"), 0755);
  lock_path (volume, suffix, path);
  fd = open_lock (path, O_CREAT);
  while (fd != -1 && flock (fd, LOCK_EX | LOCK_NB) == -1) {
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

static bool
is_locked (const char *path)
{
  int fd = open_lock (path, 0);
  bool locked =
      fd == -1 ? errno != ENOENT : flock (fd, LOCK_SH | LOCK_NB) == -1;

  if (fd != -1)
    close (fd);
  return locked;
}

bool
host_is_locked (const char *volume, const char *suffix)
{
  char path[PATH_MAX];

  lock_path (volume, suffix, path);
  return is_locked (path);
}

bool
host_is_importing (const char *volume)
{
  char pattern[PATH_MAX];
  glob_t locks = {0};
  bool locked;
  int status;

  lock_path (volume, "import.*", pattern);
  status = glob (pattern, GLOB_ERR, NULL, &locks);
  locked = status != 0 && status != GLOB_NOMATCH;
  for (size_t i = 0; i < locks.gl_pathc && !locked; i++)
    locked = is_locked (locks.gl_pathv[i]);
  globfree (&locks);
  return locked;
}

bool
host_is_requested (const char *volume, const char *suffix)
{
  return host_is_locked (volume, suffix) && errno == EWOULDBLOCK;
}

static bool
sync_directory (const char *path)
{
  char why[TL_WHY];
  int fd = tl_file_directory (path, why);
  bool done = fd != -1 && fsync (fd) == 0;

  if (fd != -1)
    close (fd);
  return done;
}

bool
host_replace (const char *path, const char *text)
{
  char fresh[PATH_MAX], why[TL_WHY];
  bool done;
  int fd;

  snprintf (fresh, sizeof fresh, "%s.new", path);
  tl_file_remove (fresh, 0);
  fd = tl_file_open (fresh, O_WRONLY | O_CREAT | O_EXCL, TL_FILE_OWN, why);
  if (fd == -1)
    return false;
  done = dprintf (fd, "%s\n", text) > 0 && fsync (fd) == 0 &&
         rename (fresh, path) == 0;
  close (fd);
  return done && sync_directory (path);
}

/* An earlier call may have removed the file, and then failed to sync. */
bool
host_remove (const char *path)
{
  if (unlink (path) == -1 && errno != ENOENT)
    return false;
  return sync_directory (path) || errno == ENOENT;
}

/* Unlike reboot(2), the SysRq key waits for no driver to shut down. */
void
host_reset (void)
{
  int fd = open (host_path ("/proc/sysrq-trigger"), O_WRONLY | O_CLOEXEC);

  if (fd == -1 || write (fd, "b", 1) != 1)
    inform ("cannot write to /proc/sysrq-trigger: %m");
  if (fd != -1)
    close (fd);
  if (!host_root ()[0] && reboot (RB_AUTOBOOT) == -1)
    inform ("cannot reset this machine: %m");
}
