#include "attach/device.h"
#include "attach/ublk.h"

#include <glob.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DIRECTORY "/dev/disk/by-id"
#define UDEV "/run/udev/control" /* is there while udev runs */
#define UDEV_TIME 5000           /* milliseconds that it has */
#define INTERVAL 10              /* milliseconds between looks */

void
device_name_path (const char *volume, char *path)
{
  snprintf (path, DEVICE_NAME_SIZE, DIRECTORY "/twinlog-%s", volume);
}

static bool
leads_to (const char *path, int index)
{
  char target[PATH_MAX];
  ssize_t n = readlink (path, target, sizeof target - 1);
  const char *base;

  if (n <= 0)
    return false;
  target[n] = '\0';
  base = strrchr (target, '/');
  return strcmp (base ? base + 1 : target, device_word (index).text) == 0;
}

static bool
udev_makes (const char *path, int index)
{
  if (access (UDEV, F_OK) == -1)
    return false;
  for (int waited = 0; waited < UDEV_TIME; waited += INTERVAL) {
    if (leads_to (path, index))
      return true;
    poll (NULL, 0, INTERVAL);
  }
  return false;
}

/* Have udev look at the device and its partitions again. */
static void
announce (int index)
{
  const struct device_word word = device_word (index);
  char pattern[96];
  glob_t files = {0};
  int prefix = snprintf (pattern, sizeof pattern, "/sys/block/%s/", word.text);

  device_set (index, "uevent", "change");
  snprintf (pattern + prefix, sizeof pattern - (size_t)prefix, "%sp*/uevent",
            word.text);
  glob (pattern, 0, NULL, &files);
  for (size_t i = 0; i < files.gl_pathc; i++)
    device_set (index, files.gl_pathv[i] + prefix, "change");
  globfree (&files);
}

/* The event of the connection came before the kernel had the identifier that
 * the rule looks at: hence another one.
 */
bool
device_name_make (const char *volume, int index)
{
  char path[DEVICE_NAME_SIZE], fresh[DEVICE_NAME_SIZE + 32], target[32];

  device_name_path (volume, path);
  announce (index);
  if (udev_makes (path, index))
    return true;
  mkdir ("/dev/disk", 0755);
  mkdir (DIRECTORY, 0755);
  snprintf (target, sizeof target, "../../%s", device_word (index).text);
  snprintf (fresh, sizeof fresh, "%s.%d", path, (int)getpid ());
  unlink (fresh);
  if (symlink (target, fresh) == -1)
    return false;
  if (rename (fresh, path) == 0)
    return true;
  unlink (fresh);
  return false;
}

void
device_name_remove (const char *volume, int index)
{
  char path[DEVICE_NAME_SIZE];

  device_name_path (volume, path);
  /* One that is dead, but open still, would be given the name again. */
  if (!device_is_of (index, volume))
    device_set (index, "uevent", "change");
  if (leads_to (path, index))
    unlink (path);
  if (device_is_ublk (index))
    ublk_record_tidy ();
}
