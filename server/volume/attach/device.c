#include "attach/device.h"
#include "attach/ublk.h"
#include "blockdev/sysfs.h"
#include "blockdev/timeouts.h"
#include "lib/cleanup.h"
#include "lib/clock.h"

#include "core/view.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define INDEX_MOST 1048575
#define READER_TIME 3000 /* milliseconds for a process to close the device */
#define INTERVAL 50      /* milliseconds between looks */

int
device_parse (const char *name)
{
  unsigned long index;
  bool ublk;
  char *end;

  if (strncmp (name, "/dev/", 5) == 0)
    name += 5;
  ublk = strncmp (name, "ublkb", 5) == 0;
  if (!ublk && strncmp (name, "nbd", 3) != 0)
    return DEVICE_NONE;
  name += ublk ? 5 : 3;
  if (*name < '0' || *name > '9')
    return DEVICE_NONE;
  errno = 0;
  index = strtoul (name, &end, 10);
  if (errno || *end || index > INDEX_MOST)
    return DEVICE_NONE;
  return ublk ? device_ublk ((uint32_t)index) : (int)index;
}

struct device_word
device_word (int index)
{
  struct device_word word;

  snprintf (word.text, sizeof word.text, "%s%u",
            device_is_ublk (index) ? "ublkb" : "nbd", device_number (index));
  return word;
}

/* ---- sysfs ---- */

bool
device_get (int index, const char *file, char *text, size_t size)
{
  return tl_sysfs_line (device_word (index).text, file, text, size);
}

bool
device_set (int index, const char *file, const char *text)
{
  char path[PATH_MAX];
  AUTO_CLOSE int fd = -1;

  snprintf (path, sizeof path, TL_SYSFS_DISKS "/%s/%s",
            device_word (index).text, file);
  fd = open (path, O_WRONLY | O_CLOEXEC);
  return fd != -1 && write (fd, text, strlen (text)) == (ssize_t)strlen (text);
}

uint64_t
device_size (int index)
{
  char text[32];

  return device_get (index, "size", text, sizeof text)
             ? strtoull (text, NULL, 10) * 512
             : 0;
}

/* ---- Whose it is ---- */

void
device_identifier (const char *uuid, const char *volume, char *text)
{
  snprintf (text, DEVICE_IDENTIFIER_SIZE, TL_NBD_MARK "%s %s", uuid, volume);
}

static bool
read_identifier (int index, char text[DEVICE_IDENTIFIER_SIZE])
{
  char sequence[32];
  bool started;

  if (!device_is_ublk (index))
    return device_get (index, "backend", text, DEVICE_IDENTIFIER_SIZE);
  started = device_get (index, "diskseq", sequence, sizeof sequence);
  return ublk_record_read (device_number (index), started ? sequence : NULL,
                           text, DEVICE_IDENTIFIER_SIZE);
}

bool
device_has (int index, const char *identifier)
{
  char text[DEVICE_IDENTIFIER_SIZE];

  return read_identifier (index, text) && strcmp (text, identifier) == 0;
}

bool
device_volume (int index, char *volume, size_t size)
{
  char text[DEVICE_IDENTIFIER_SIZE];
  const char *last;

  if (!read_identifier (index, text) ||
      strncmp (text, TL_NBD_MARK, strlen (TL_NBD_MARK)) != 0)
    return false;
  last = strrchr (text, ' ') + 1;
  snprintf (volume, size, "%s", last);
  return true;
}

bool
device_is_of (int index, const char *volume)
{
  char name[TL_NAME_SIZE];

  return device_volume (index, name, sizeof name) && strcmp (name, volume) == 0;
}

struct search {
  const char *volume;
  int found;
};

static void
consider (int index, void *opaque)
{
  struct search *search = opaque;

  if (index != search->found && device_is_of (index, search->volume))
    search->found = search->found == DEVICE_NONE ? index : DEVICE_SEVERAL;
}

/* A ublk device leaves sysfs before its last user has closed it. */
int
device_find (const char *volume)
{
  AUTO_CLOSEDIR DIR *directory = opendir (TL_SYSFS_DISKS);
  struct search search = {volume, DEVICE_NONE};
  const struct dirent *entry;

  while (directory && (entry = readdir (directory))) {
    int index = device_parse (entry->d_name);

    if (index != DEVICE_NONE && !device_is_ublk (index))
      consider (index, &search);
  }
  ublk_record_each (consider, &search);
  return search.found;
}

/* ---- Who uses it ---- */

/* Is the file behind PATH the device, or a partition of it? */
static bool
is_device (const char *path, int index)
{
  char link[PATH_MAX], name[32];
  ssize_t n = readlink (path, link, sizeof link - 1);
  size_t length;

  snprintf (name, sizeof name, "/dev/%s", device_word (index).text);
  length = strlen (name);
  if (n <= 0)
    return false;
  link[n] = '\0';
  return strncmp (link, name, length) == 0 &&
         (link[length] < '0' || link[length] > '9');
}

bool
device_user_is_udev (const char *comm)
{
  return strcmp (comm, "(udev-worker)") == 0 ||
         strcmp (comm, "systemd-udevd") == 0;
}

static bool
only_looks (const char *pid)
{
  char path[64], name[32];
  AUTO_FCLOSE FILE *file = NULL;

  snprintf (path, sizeof path, "/proc/%s/comm", pid);
  file = fopen (path, "re");
  return file && fscanf (file, "%31[^\n]", name) == 1 &&
         device_user_is_udev (name);
}

static bool
process_has (const char *pid, int index)
{
  char path[PATH_MAX];
  const struct dirent *entry;
  AUTO_CLOSEDIR DIR *directory = NULL;

  if (only_looks (pid))
    return false;
  snprintf (path, sizeof path, "/proc/%s/fd", pid);
  directory = opendir (path);
  while (directory && (entry = readdir (directory))) {
    snprintf (path, sizeof path, "/proc/%s/fd/%s", pid, entry->d_name);
    if (entry->d_name[0] != '.' && is_device (path, index))
      return true;
  }
  return false;
}

static bool
find_process (int index, char *who, size_t size)
{
  AUTO_CLOSEDIR DIR *directory = opendir ("/proc");
  const struct dirent *entry;

  while (directory && (entry = readdir (directory)))
    if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9' &&
        process_has (entry->d_name, index)) {
      snprintf (who, size, "process %s has it open", entry->d_name);
      return true;
    }
  return false;
}

/* Whoever mounts, imports, swaps to or stacks on a device, or on a partition
 * of it, claims the whole for itself.
 */
static bool
is_claimed (int index, char *who, size_t size)
{
  char path[32];
  AUTO_CLOSE int fd = -1;

  snprintf (path, sizeof path, "/dev/%s", device_word (index).text);
  fd = open (path, O_RDONLY | O_EXCL | O_CLOEXEC | O_NONBLOCK);
  if (fd == -1 && errno == EBUSY) {
    snprintf (who, size,
              "it is mounted, in a pool, swapped to, or below "
              "another device");
    return true;
  }
  return false;
}

bool
device_in_use (int index, char *who, size_t size)
{
  return find_process (index, who, size) || is_claimed (index, who, size);
}

bool
device_stays_in_use (int index, char *who, size_t size)
{
  int64_t until = clock_milliseconds () + READER_TIME;

  while (find_process (index, who, size)) {
    if (clock_milliseconds () >= until)
      return true;
    poll (NULL, 0, INTERVAL);
  }
  return is_claimed (index, who, size);
}
