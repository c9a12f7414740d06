/* Which leaves of a listing are on a twinlog volume. */
#include "machine/zfs/listing.h"
#include "attach/device.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>

#define REPLACED "/old" /* ZFS appends this to the path during a replace */

struct names {
  const char *link;
  char device[PATH_MAX]; /* empty: the volume has none */
};

/* Does LINE name DEVICE, or a partition: DEVICE, then PART and a number? */
static bool
names_device (const char *line, const char *device, const char *part)
{
  const char *end = strstr (line, device);

  if (!end)
    return false;
  end += strlen (device);
  if (strncmp (end, part, strlen (part)) == 0)
    end += strlen (part) + strspn (end + strlen (part), "0123456789");
  return !*end || isspace ((unsigned char)*end);
}

/* A disconnected device loses its link, but stays while a pool has it open. */
static void
find_device (const char *volume, struct names *names)
{
  int index;

  if (realpath (names->link, names->device))
    return;
  names->device[0] = '\0';
  index = device_find (volume);
  if (index >= 0)
    snprintf (names->device, PATH_MAX, "/dev/%s", device_word (index).text);
}

static bool
is_on_volume (const struct names *names, const char *path)
{
  char real[PATH_MAX];

  return names_device (path, names->link, "-part") ||
         (names->device[0] &&
          names_device (realpath (path, real) ?: path, names->device, "p"));
}

static int
partition_of (const struct names *names, const struct listed_leaf *leaf)
{
  char path[PATH_MAX], real[PATH_MAX], *end;

  snprintf (path, sizeof path, "%s", leaf->path);
  end = strrchr (path, '/');
  if (end && strcmp (end, REPLACED) == 0)
    *end = '\0';
  if (!is_on_volume (names, path))
    return -1;
  if (leaf->by_id)
    end = strchr (path + strlen (names->link), 't'); /* -partN */
  else
    end = strchr (basename (realpath (path, real) ?: path), 'p');
  return end ? (int)strtol (end + 1, NULL, 10) : 0;
}

void
listing_find_volume (struct listing *listing, const char *volume,
                     const char *link)
{
  struct names names = {.link = link};

  find_device (volume, &names);
  for (unsigned i = 0; i < listing->n; i++) {
    struct listed_leaf *leaf = &listing->leaves[i];

    leaf->on_volume = is_on_volume (&names, leaf->path);
    leaf->by_id = strncmp (leaf->path, link, strlen (link)) == 0;
    leaf->partition =
        leaf->class == VDEV_LOG ? partition_of (&names, leaf) : -1;
  }
}
