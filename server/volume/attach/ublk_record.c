/* sysfs does not say whose a ublk device is, so a file does: NUMBER-TOKEN has
 * the identifier.  The kernel keeps the random token with the device, and a
 * later device of that number is not mistaken for ours.
 *
 * udev cannot ask for the token.  A link to the file is named after the disk's
 * sequence number, which is not used twice in one boot.
 */
#include "attach/device.h"
#include "attach/ublk.h"
#include "attach/ublk_control.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE 96

static void
path_of (uint32_t number, uint64_t token, char path[PATH_SIZE])
{
  snprintf (path, PATH_SIZE, UBLK_RECORDS "/%" PRIu32 "-%016" PRIx64, number,
            token);
}

bool
ublk_record_write (uint32_t number, uint64_t token, const char *identifier,
                   const char *sequence)
{
  char path[PATH_SIZE], link[PATH_SIZE];
  FILE *file;

  path_of (number, token, path);
  if (sequence) {
    snprintf (link, sizeof link, UBLK_RECORDS "/%s", sequence);
    return symlink (path, link) == 0;
  }
  mkdir (UBLK_RECORDS, 0755);
  file = fopen (path, "wxe");
  if (!file)
    return false;
  fprintf (file, "%s\n", identifier);
  return fclose (file) == 0;
}

static bool
read_file (const char *path, char *identifier, size_t size)
{
  AUTO_FCLOSE FILE *file = fopen (path, "re");
  bool found = file && fgets (identifier, (int)size, file);

  if (found)
    identifier[strcspn (identifier, "\n")] = '\0';
  return found;
}

bool
ublk_record_read (uint32_t number, const char *sequence, char *identifier,
                  size_t size)
{
  struct ublksrv_ctrl_dev_info info;
  char path[PATH_SIZE];

  snprintf (path, sizeof path, UBLK_RECORDS "/%s", sequence ?: "");
  if (sequence && read_file (path, identifier, size))
    return true;
  if (ublk_info (number, &info) != 0)
    return false;
  path_of (number, info.ublksrv_flags, path);
  return read_file (path, identifier, size);
}

static uint32_t
number_of (const char *path)
{
  return (uint32_t)strtoul (path + sizeof UBLK_RECORDS, NULL, 10);
}

void
ublk_record_each (void (*visit) (int index, void *opaque), void *opaque)
{
  AUTO (globfree) glob_t files = {0};

  glob (UBLK_RECORDS "/*-*", 0, NULL, &files);
  for (size_t i = 0; i < files.gl_pathc; i++)
    visit (device_ublk (number_of (files.gl_pathv[i])), opaque);
}

static bool
is_stale (const char *path)
{
  struct ublksrv_ctrl_dev_info info;
  char current[PATH_SIZE];
  int result = ublk_info (number_of (path), &info);

  if (result != 0)
    return result == -ENODEV;
  path_of (number_of (path), info.ublksrv_flags, current);
  return strcmp (path, current) != 0;
}

void
ublk_record_tidy (void)
{
  AUTO (globfree) glob_t files = {0};

  glob (UBLK_RECORDS "/*", 0, NULL, &files);
  for (size_t i = 0; i < files.gl_pathc; i++)
    if (strchr (files.gl_pathv[i], '-') && is_stale (files.gl_pathv[i]))
      unlink (files.gl_pathv[i]);
  for (size_t i = 0; i < files.gl_pathc; i++)
    if (access (files.gl_pathv[i], F_OK) == -1)
      unlink (files.gl_pathv[i]);
}
