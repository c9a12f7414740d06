/* The lines of /etc/fstab for which a boot would need the pools. */
#include "machine/inspect/inspect.h"
#include "lib/cleanup.h"

#include <glob.h>
#include <mntent.h>
#include <stdcountof.h>

#define ZVOLS "/dev/zvol/"

static const char *
after (const char *text, const char *prefix)
{
  return strncmp (text, prefix, strlen (prefix)) == 0 ? text + strlen (prefix)
                                                      : NULL;
}

/* The device of a SOURCE such as UUID="1234", by the links of udev. */
static bool
resolve (const char *source, char device[PATH_MAX])
{
  static const char *const tags[][2] = {{"UUID=", "uuid"},
                                        {"LABEL=", "label"},
                                        {"PARTUUID=", "partuuid"},
                                        {"PARTLABEL=", "partlabel"}};

  for (size_t i = 0; i < countof (tags); i++) {
    const char *value = after (source, tags[i][0]);

    if (!value)
      continue;
    value += strspn (value, "\"'");
    return realpath (host_path ("/dev/disk/by-%s/%.*s", tags[i][1],
                                (int)strcspn (value, "\"'"), value),
                     device);
  }
  return after (source, "/dev/") && realpath (host_path ("%s", source), device);
}

/* Only the machine that has the pools knows the other names of their zvols. */
static bool
is_zvol (const struct subject *m, const char *source)
{
  char device[PATH_MAX], real[PATH_MAX], pattern[PATH_MAX];
  bool found = false, deeper = true;

  if (!resolve (source, device) || !after (basename (device), "zd"))
    return false;
  snprintf (pattern, sizeof pattern, "%s", host_path (ZVOLS "*"));
  for (size_t n = strlen (pattern); deeper && n + 3 < sizeof pattern; n += 2) {
    glob_t links = {0};

    memcpy (pattern + n, "/*", 3);
    deeper = glob (pattern, 0, NULL, &links) == 0;
    for (size_t i = 0; i < links.gl_pathc && !found; i++)
      found = inspect_has_dataset (
                  m, after (links.gl_pathv[i], host_path (ZVOLS))) &&
              realpath (links.gl_pathv[i], real) && strcmp (real, device) == 0;
    globfree (&links);
  }
  return found;
}

/* TEXT may list paths, as the options of an overlay do.  Only their names are
 * compared, since a path may lead to a dead NFS server.
 */
static bool
has_path (const struct requiring *r, const char *text)
{
  AUTO_FREE char *copy = allocated (strdup (text));

  for (char *rest = copy, *path; (path = strsep (&rest, ",=:"));)
    if (require_nearest (r->entrances, path, NULL))
      return true;
  return false;
}

static bool
needs_pools (const struct requiring *r, const struct mntent *line)
{
  const char *source = line->mnt_fsname;

  if (has_path (r, line->mnt_dir) || has_path (r, line->mnt_opts))
    return true;
  if (strcmp (line->mnt_type, "zfs") == 0 ||
      strcmp (line->mnt_type, "auto") == 0) {
    if (inspect_has_dataset (r->m, source))
      return true;
  } else if (strchr (source, '#')) /* PROGRAM#PATH of FUSE */
    source = strchr (source, '#') + 1;
  return inspect_has_dataset (r->m, after (source, ZVOLS)) ||
         is_zvol (r->m, source) || (source[0] == '/' && has_path (r, source));
}

/* OPTION begins with "no", and a later option without that undoes it. */
static bool
says (const struct mntent *line, const char *option)
{
  struct mntent rest = {.mnt_opts = hasmntopt (line, option)};

  while (rest.mnt_opts && (rest.mnt_opts = hasmntopt (&rest, option))) {
    rest.mnt_opts = hasmntopt (&rest, option + strlen ("no"));
    if (!rest.mnt_opts)
      return true;
  }
  return false;
}

/* See add_mount in systemd's fstab-generator.c. */
static bool
boot_requires (const struct mntent *line)
{
  return !says (line, "noauto") && !says (line, "nofail") &&
         !hasmntopt (line, "x-systemd.automount") &&
         !hasmntopt (line, "x-systemd.wanted-by") &&
         (!hasmntopt (line, "x-systemd.required-by") ||
          strstr (line->mnt_opts, "required-by=local-fs"));
}

void
inspect_fstab (const struct requiring *r)
{
  FILE *file = setmntent (host_path ("/etc/fstab"), "re");
  char text[3 * PATH_MAX];
  struct mntent line;

  if (!file)
    return;
  while (getmntent_r (file, &line, text, sizeof text))
    if (boot_requires (&line) && needs_pools (r, &line))
      inspect_also (r->into, TL_FINDING_FSTAB, "%s on %s", line.mnt_fsname,
                    line.mnt_dir);
  endmntent (file);
}
