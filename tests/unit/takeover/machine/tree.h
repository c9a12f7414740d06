/* A fake /proc and /sys below TWINLOG_SYSROOT. */
#ifndef TWINLOG_TESTS_TREE_H
#define TWINLOG_TESTS_TREE_H

#include "lib/host.h"
#include "unit.h"

#include <sys/stat.h>
#include <unistd.h>

/* The path for NAME, with its directories and without an earlier file. */
static inline const char *
place_for (const char *name)
{
  static char path[PATH_MAX];

  snprintf (path, sizeof path, "%s", host_path ("%s", name));
  for (char *slash = path; (slash = strchr (slash + 1, '/')); *slash = '/') {
    *slash = '\0';
    mkdir (path, 0700);
  }
  unlink (path);
  return path;
}

static inline void
put (const char *name, const char *text)
{
  FILE *file = fopen (place_for (name), "w");

  ck_assert (file && fputs (text, file) >= 0 && fclose (file) == 0);
}

static inline void
put_link (const char *name, const char *target)
{
  ck_assert_int_eq (symlink (target, place_for (name)), 0);
}

#endif
