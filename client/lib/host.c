#include "host.h"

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
