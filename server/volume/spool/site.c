#include "site.h"
#include "file/file.h"
#include "lib/cleanup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* ---- What is there ---- */

/* Is DIRECTORY, on the way to PATH, in the file system of /dev? */
static bool
among_devices (const char *path, const struct stat *directory)
{
  struct stat dev, root;

  return stat ("/dev", &dev) == 0 && dev.st_dev == directory->st_dev &&
         (strncmp (path, "/dev/", 5) == 0 ||
          (stat ("/", &root) == 0 && root.st_dev != dev.st_dev));
}

static bool
is_dots (const struct dirent *entry)
{
  return strcmp (entry->d_name, ".") == 0 || strcmp (entry->d_name, "..") == 0;
}

static bool
is_bare (const struct tl_place *place)
{
  const struct dirent *entry;
  char path[TL_FD_PATH];
  struct stat parent;
  AUTO_CLOSEDIR DIR *all = NULL;

  if (fstatat (place->dir, "..", &parent, 0) == -1 ||
      parent.st_dev != place->directory.st_dev)
    return false;
  all = opendir (tl_fd_path (place->dir, path));
  if (!all)
    return false;
  do
    entry = readdir (all);
  while (entry && is_dots (entry));
  return !entry;
}

struct tl_site
tl_site_of (const char *path)
{
  struct tl_site site = {TL_SITE_UNREACHABLE, 0};
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  char why[TL_WHY];
  struct stat file;

  if (tl_place_find (&place, path, true, why) == -1) {
    /* udev removes a directory such as /dev/disk/by-id with its last link. */
    if (errno == ENOENT && strncmp (path, "/dev/", 5) == 0 &&
        strncmp (path, "/dev/shm/", 9) != 0)
      site.kind = TL_SITE_NO_DEVICE;
    return site;
  }
  site.directory = place.directory.st_dev;
  if (fstatat (place.dir, place.name, &file, 0) == 0)
    site.kind = S_ISREG (file.st_mode)   ? TL_SITE_FILE
                : S_ISBLK (file.st_mode) ? TL_SITE_DEVICE
                                         : TL_SITE_SPECIAL;
  else if (errno == ENOENT)
    site.kind = among_devices (path, &place.directory) ? TL_SITE_NO_DEVICE
                : is_bare (&place)                     ? TL_SITE_BARE
                                                       : TL_SITE_VACANT;
  return site;
}

/* ---- Is it RAM? ---- */

#define LAYERS 16 /* devices that are looked at */

/* The block devices below a path, by their directories in sysfs. */
struct stack {
  struct layer {
    char name[NAME_MAX + 32];
    bool loop; /* below a loop device */
  } at[LAYERS];
  unsigned n;
};

/* The kind of RAM of the file system of PATH; else add its device. */
static const char *
add_path (struct stack *stack, const char *path, bool loop)
{
  struct statfs fs;
  struct stat file;
  dev_t device;

  if (stat (path, &file) == -1 || statfs (path, &fs) == -1)
    return NULL;
  if (!S_ISBLK (file.st_mode) && fs.f_type == TMPFS_MAGIC)
    return "tmpfs";
  if (!S_ISBLK (file.st_mode) && (unsigned)fs.f_type == RAMFS_MAGIC)
    return "ramfs";
  device = S_ISBLK (file.st_mode) ? file.st_rdev : file.st_dev;
  if (stack->n < LAYERS) {
    struct layer *layer = &stack->at[stack->n++];

    snprintf (layer->name, sizeof layer->name, "/sys/dev/block/%u:%u",
              major (device), minor (device));
    layer->loop = loop;
  }
  return NULL;
}

/* The devices of device-mapper or md that DISK is made of. */
static void
add_slaves (struct stack *stack, const char *disk, bool loop)
{
  const struct dirent *entry;
  char path[PATH_MAX + 32];
  AUTO_CLOSEDIR DIR *all = NULL;

  snprintf (path, sizeof path, "%s/slaves", disk);
  all = opendir (path);
  while (all && stack->n < LAYERS && (entry = readdir (all)) != NULL)
    if (!is_dots (entry)) {
      struct layer *layer = &stack->at[stack->n++];

      snprintf (layer->name, sizeof layer->name, "/sys/class/block/%s",
                entry->d_name);
      layer->loop = loop;
    }
}

/* The kind of RAM that LAYER is; else add what is below it. */
static const char *
descend (struct stack *stack, const struct layer *layer, bool *loop)
{
  char disk[PATH_MAX], path[PATH_MAX + 32];
  FILE *backing;

  if (!realpath (layer->name, disk))
    return NULL;
  snprintf (path, sizeof path, "%s/partition", disk);
  if (access (path, F_OK) == 0)
    *strrchr (disk, '/') = '\0';
  *loop = layer->loop;
  if (strncmp (basename (disk), "zram", 4) == 0)
    return "zram";
  if (strncmp (basename (disk), "ram", 3) == 0)
    return "brd";
  add_slaves (stack, disk, layer->loop);
  snprintf (path, sizeof path, "%s/loop/backing_file", disk);
  backing = fopen (path, "re");
  if (!backing)
    return NULL;
  if (!fgets (path, sizeof path, backing))
    path[0] = '\0';
  fclose (backing);
  path[strcspn (path, "\n")] = '\0';
  *loop = true;
  return add_path (stack, path, true);
}

const char *
tl_site_ram (const char *path, bool *loop)
{
  char why[TL_WHY], directory[TL_FD_PATH];
  struct stack stack = {.n = 0};
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  const char *ram = NULL;

  *loop = false;
  if (access (path, F_OK) == 0)
    ram = add_path (&stack, path, false);
  else if (tl_place_find (&place, path, true, why) == 0)
    ram = add_path (&stack, tl_fd_path (place.dir, directory), false);
  for (unsigned i = 0; !ram && i < stack.n; i++)
    ram = descend (&stack, &stack.at[i], loop);
  return ram;
}
