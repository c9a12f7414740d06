/* The volume as a block device: its partitions, their labels, and its users. */
#include "machine/here.h"
#include "attach/device.h"
#include "machine/disks/label_reads.h"

#include <glob.h>

#define PARTITIONS 128 /* of a GPT */
#define RESERVED 9 /* ZFS leaves this partition of a whole disk unused ... */
#define RESERVED_MAX (UINT64_C (64) << 20) /* ... and it is small */

const char *
machine_volume_path (void)
{
  return here.log_device;
}

enum device_use
machine_volume_use (char who[256])
{
  int device = here.plain_device ? device_parse (basename (here.log_device))
                                 : device_find (here.options.volume);

  if (device < 0)
    return DEVICE_ABSENT;
  return who && device_in_use (device, who, 256) ? DEVICE_IN_USE : DEVICE_IDLE;
}

bool
machine_volume_is_readable (int64_t limit)
{
  return probe_device (here.log_device, limit) == TL_YES;
}

bool
machine_scan_volume (int64_t limit, struct scan *scan, char why[DISK_WHY])
{
  return scan_log (here.log_device, limit, scan, why);
}

/* ---- Partitions ---- */

struct places {
  struct place {
    unsigned number;
    char path[DISK_PATH_SIZE];
  } *at;
  unsigned n;
};

static void
add_part (struct places *parts, uint64_t number, const char *path)
{
  struct place *part = APPEND (parts->at, parts->n);

  part->number = (unsigned)number;
  snprintf (part->path, sizeof part->path, "%.*s", DISK_PATH_SIZE - 1, path);
}

/* The kernel knows a partition before udev has made its link. */
static void
find_parts (const char *device, struct places *parts)
{
  char path[DISK_PATH_SIZE + 8];
  struct blocks blocks = {0};
  struct block whole;
  AUTO (globfree) glob_t files = {0};

  add_part (parts, 0, device);
  snprintf (path, sizeof path, "%s-part*", device);
  if (block_find (device, &whole))
    blocks = block_partitions (whole);
  else
    glob (path, 0, NULL, &files);
  for (unsigned i = 0; i < blocks.n; i++) {
    uint64_t number = block_number (blocks.at[i], "partition");

    block_node (blocks.at[i], path, DISK_PATH_SIZE);
    if (number != RESERVED ||
        block_number (blocks.at[i], "size") * 512 > RESERVED_MAX)
      add_part (parts, number, path);
  }
  for (size_t i = 0; i < files.gl_pathc; i++)
    add_part (parts, strtoull (strrchr (files.gl_pathv[i], 't') + 1, NULL, 10),
              files.gl_pathv[i]);
  free (blocks.at);
}

bool
machine_read_parts (int64_t limit, struct parts *parts)
{
  struct places places = {0};
  AUTO_FREE struct label_read *reads = NULL;
  bool readable = true;

  find_parts (here.log_device, &places);
  *parts = (struct parts){allocate (places.n, sizeof *parts->at), places.n};
  reads = allocate (places.n, sizeof *reads);
  for (unsigned k = 0; k < places.n; k++)
    reads[k].path = places.at[k].path;
  labels_read (reads, places.n, limit, false);
  for (unsigned k = 0; k < places.n; k++) {
    struct label *label = &reads[k].label;
    struct part *part = &parts->at[k];

    readable &=
        reads[k].result != LABEL_HUNG && reads[k].result != LABEL_UNREADABLE;
    part->number = places.at[k].number;
    if (reads[k].result == LABEL_FOUND) {
      part->leaf = label->guid;
      part->pool = label->pool_guid;
      part->live = label->txg != 0 && label->state != LABEL_DESTROYED;
      snprintf (part->name, sizeof part->name, "%s", label->name);
    }
    label_clear (label);
  }
  free (places.at);
  return readable;
}

static const char *
name_of (unsigned partition)
{
  static char path[DISK_PATH_SIZE + 16];

  snprintf (path, sizeof path, "%s-part%u", here.log_device, partition);
  return path;
}

bool
machine_link_partitions (void)
{
  bool linked = false;

  for (unsigned i = 1; i <= PARTITIONS; i++)
    linked |= symlink (basename (here.log_device), name_of (i)) == 0;
  return linked;
}

/* The links of udev lead to a device node, and not to another link. */
void
machine_unlink_partitions (void)
{
  for (unsigned i = 1; i <= PARTITIONS; i++) {
    char target[DISK_PATH_SIZE] = "";

    if (readlink (name_of (i), target, sizeof target - 1) > 0 &&
        strcmp (target, basename (here.log_device)) == 0)
      unlink (name_of (i));
  }
}
