#include "host.h"

#include "cleanup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *
host_root (void)
{
  const char *root = getenv ("TWINLOG_SYSROOT");

  return root ? root : "";
}

const char *
host_path (const char *format, ...)
{
  static _Thread_local char paths[4][PATH_MAX];
  static _Thread_local unsigned next;
  char *path = paths[next++ % 4];
  size_t used;
  va_list list;

  snprintf (path, PATH_MAX / 2, "%s", host_root ());
  used = strlen (path);
  va_start (list, format);
  vsnprintf (path + used, PATH_MAX - used, format, list);
  va_end (list);
  return path;
}

bool
host_is_below (const char *path, const char *directory)
{
  size_t length = strlen (directory);

  return strncmp (path, directory, length) == 0 && path[length] == '/';
}

ssize_t
host_text (const char *path, char *text, size_t size)
{
  AUTO_CLOSE int fd = open (path, O_RDONLY | O_CLOEXEC);
  ssize_t n = fd < 0 ? -1 : read (fd, text, size - 1);

  text[n < 0 ? 0 : n] = '\0';
  return n;
}

bool
host_line (const char *path, char *line, size_t size)
{
  ssize_t n = host_text (path, line, size);

  line[strcspn (line, "\n")] = '\0';
  return n >= 0;
}

unsigned
host_zfs_release (void)
{
  char version[32], *rest;
  unsigned long major;

  host_line (host_path ("/sys/module/zfs/version"), version, sizeof version);
  major = strtoul (version, &rest, 10);
  return *rest == '.' ? (unsigned)(100 * major + strtoul (rest + 1, NULL, 10))
                      : 0;
}

static bool
find_in (const char *list, const char *name, char file[PATH_MAX])
{
  while (list && *list) {
    int length = (int)strcspn (list, ":");

    if (snprintf (file, PATH_MAX, "%.*s/%s", length, list, name) < PATH_MAX &&
        access (file, X_OK) == 0)
      return true;
    list += length + (list[length] == ':');
  }
  return false;
}

bool
host_find_program (const char *name, const char *more, char file[PATH_MAX])
{
  return find_in (getenv ("PATH"), name, file) || find_in (more, name, file);
}

bool
host_has_program (const char *name)
{
  char file[PATH_MAX];

  return host_find_program (name, NULL, file);
}

bool
host_become (uid_t user, gid_t group)
{
  const struct passwd *entry;

  if (user == 0 || user == geteuid ())
    return true;
  entry = getpwuid (user);
  if (entry)
    group = entry->pw_gid;
  return (entry ? initgroups (entry->pw_name, group) : setgroups (0, NULL)) ==
             0 &&
         setgid (group) == 0 && setuid (user) == 0;
}

/* An import also sleeps, to see whether another machine uses the pool.  ZFS
 * then lists it under the heading of import_progress.
 */
bool
host_at_work (pid_t session)
{
  char text[1024], *at;
  bool found = false;
  glob_t threads;

  if (host_text ("/proc/spl/kstat/zfs/import_progress", text, sizeof text) >
          0 &&
      (at = strchr (text, '\n')) != NULL && at[strspn (at, "\n")] != '\0')
    return true;
  if (glob ("/proc/[0-9]*/task/[0-9]*", GLOB_NOSORT, NULL, &threads) != 0)
    return false;
  for (size_t i = 0; i < threads.gl_pathc && !found; i++) {
    const char *thread = threads.gl_pathv[i];
    char path[64];

    if (getsid ((pid_t)strtol (thread + strlen ("/proc/"), NULL, 10)) !=
        session)
      continue;
    snprintf (path, sizeof path, "%s/stat", thread);
    found = host_text (path, text, sizeof text) > 0 &&
            (at = strrchr (text, ')')) != NULL &&
            (strncmp (at, ") R", 3) == 0 || strncmp (at, ") D", 3) == 0);
  }
  globfree (&threads);
  return found;
}

bool
host_has_systemd (void)
{
  return access (host_path ("/run/systemd/system"), F_OK) == 0;
}

enum tl_fact
host_has_entries (const char *path)
{
  AUTO_CLOSEDIR DIR *directory = opendir (host_path ("%s", path));
  unsigned n = 0;

  if (!directory)
    return errno == EACCES ? TL_UNKNOWN : TL_NO;
  while (n <= 2 && readdir (directory))
    n++;
  return n > 2 ? TL_YES : TL_NO;
}
