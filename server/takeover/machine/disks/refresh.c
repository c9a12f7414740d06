/* Brings the kernel up to date with what the other machine has done to the
 * shared disks.  Each function runs in a process that then exits.
 */
#include "machine/disks/exchange.h"

#include "machine/disks/labels.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/run.h"

#include "file/little.h"

#include <blkid.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/blkpg.h>
#include <linux/fs.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define PAGE 4096
#define SECTOR 512         /* the unit of sysfs and libblkid */
#define TRIES 10           /* while the arbiter or udev has a partition open */
#define PAUSE 100          /* milliseconds */
#define RESCAN_LIMIT 60000 /* milliseconds; the caller has its own */

static _Alignas (PAGE) unsigned char buffer[2 * PAGE];

static bool
fill (int fd, uint64_t offset)
{
  return pread (fd, buffer, sizeof buffer, (off_t)offset) == sizeof buffer;
}

/* ---- Sizes ---- */

/* Linux follows the size of an NVMe or virtio disk by itself. */
static bool
resize (const char *disk, struct block block)
{
  struct exchange rescan = {.disk = disk,
                            .kind = block_kind (disk),
                            .command = COMMAND_RESCAN,
                            .limit = RESCAN_LIMIT,
                            .outcome = OUTCOME_FAILED};
  char name[256];

  if (rescan.kind == BLOCK_SCSI || rescan.kind == BLOCK_MULTIPATH)
    batch_run ((struct exchange *[]){&rescan}, 1);
  if (!block_is_multipath (block))
    return rescan.outcome == OUTCOME_GOOD;
  block_text (block, "dm/name", name, sizeof name);
  return run_succeeds (
      0, (const char *[]){"multipathd", "resize", "map", name, NULL});
}

int
refresh_size (const char *const *argv)
{
  struct block block;

  return !block_find (argv[1], &block) || !resize (argv[1], block);
}

/* Does the GPT in the buffer place its backup beyond the known end? */
static bool
has_grown (struct block block)
{
  uint64_t sector = block_number (block, "queue/logical_block_size");

  return sector >= SECTOR && sector <= PAGE &&
         memcmp (buffer + sector, "EFI PART", 8) == 0 &&
         little (buffer + sector + 32, 8) >=
             block_number (block, "size") * SECTOR / sector;
}

/* ---- Partitions ---- */

/* The kernel gives an extended partition a size of its own.  sysfs does not
 * have the start of a partition of kpartx.
 */
static bool
is_known (struct blocks known, blkid_partition part)
{
  for (unsigned i = 0; i < known.n; i++) {
    uint64_t start = block_number (known.at[i], "start");

    if ((start == 0 || start == (uint64_t)blkid_partition_get_start (part)) &&
        (blkid_partition_is_extended (part) ||
         block_number (known.at[i], "size") ==
             (uint64_t)blkid_partition_get_size (part)))
      return true;
  }
  return false;
}

static bool
has_label (int fd, blkid_loff_t start)
{
  uint64_t at = (uint64_t)start * SECTOR + LABEL_SKIP;

  return (fill (fd, at) && label_begins (buffer)) ||
         (fill (fd, at + LABEL_SIZE) && label_begins (buffer));
}

/* A disk without a label of ZFS is none of ours, or zpool is still at work on
 * it.  *TABLE is NULL if ZFS has the whole disk; it could not open a multipath
 * map that old partitions hold.  libblkid cannot use O_DIRECT, so the cached
 * pages are dropped first.
 */
static bool
is_outdated (int fd, struct blocks known, blkid_partlist *table)
{
  blkid_probe probe = blkid_new_probe ();
  bool differs;
  int n;

  if (probe == NULL || fcntl (fd, F_SETFL, 0) != 0 ||
      posix_fadvise (fd, 0, 0, POSIX_FADV_DONTNEED) != 0 ||
      blkid_probe_set_device (probe, fd, 0, 0) != 0)
    return false;
  *table = blkid_probe_get_partitions (probe);
  n = *table ? blkid_partlist_numof_partitions (*table) : 0;
  if (n == 0) {
    *table = NULL;
    return known.n > 0 && has_label (fd, 0);
  }
  differs = (unsigned)n != known.n;
  for (int i = 0; i < n; i++)
    differs |= !is_known (known, blkid_partlist_get_partition (*table, i));
  for (int i = 0; i < n && differs; i++)
    if (has_label (fd, blkid_partition_get_start (
                           blkid_partlist_get_partition (*table, i))))
      return true;
  return false;
}

static bool
tell_kernel (int fd, int operation, struct blkpg_partition part)
{
  return ioctl (fd, BLKPG,
                &(struct blkpg_ioctl_arg){.op = operation,
                                          .datalen = sizeof part,
                                          .data = &part}) == 0;
}

/* The kernel refuses while it is open, and a mounted one will stay open. */
static void
remove_partition (int fd, struct block block)
{
  struct blkpg_partition part = {.pno = (int)block_number (block, "partition")};
  char path[PATH_MAX];

  block_node (block, path, sizeof path);
  for (unsigned i = 0; !tell_kernel (fd, BLKPG_DEL_PARTITION, part); i++) {
    int alone = errno == EBUSY && i < TRIES
                    ? open (path, O_RDONLY | O_NONBLOCK | O_EXCL)
                    : -1;

    if (alone == -1)
      return;
    close (alone);
    poll (NULL, 0, PAUSE);
  }
}

/* Unlike BLKRRPART, this leaves the partitions alone that have not changed. The
 * kernel refuses to add one that it has, or one that overlaps another.
 */
static bool
update (int fd, struct blocks known, blkid_partlist table)
{
  int n = blkid_partlist_numof_partitions (table);
  bool added = false;

  for (unsigned k = 0; k < known.n; k++) {
    blkid_partition part = blkid_partlist_get_partition_by_partno (
        table, (int)block_number (known.at[k], "partition"));

    if (!part || !is_known ((struct blocks){&known.at[k], 1}, part))
      remove_partition (fd, known.at[k]);
  }
  for (int i = 0; i < n; i++) {
    blkid_partition part = blkid_partlist_get_partition (table, i);

    added |=
        !blkid_partition_is_extended (part) &&
        tell_kernel (fd, BLKPG_ADD_PARTITION,
                     (struct blkpg_partition){
                         .start = blkid_partition_get_start (part) * SECTOR,
                         .length = blkid_partition_get_size (part) * SECTOR,
                         .pno = blkid_partition_get_partno (part)});
  }
  return added;
}

int
refresh_partitions (const char *const *argv)
{
  int fd = open_unless_piled_up (argv[1]);
  blkid_partlist table;
  struct blocks known;
  struct block block;

  if (fd < 0 || !block_find (argv[1], &block) || !fill (fd, 0))
    return PEEK_FAILED;
  /* libblkid would reject a GPT that is too large, and take the old backup. */
  if (has_grown (block) && (!resize (argv[1], block) || has_grown (block)))
    return 1;
  known = block_partitions (block);
  if (!is_outdated (fd, known, &table))
    return 1;
  if (block_is_multipath (block))
    return !run_succeeds (0,
                          (const char *[]){"kpartx", table ? "-u" : "-d", "-s",
                                           "-p", "-part", argv[1], NULL});
  if (table)
    return !update (fd, known, table);
  for (unsigned k = 0; k < known.n; k++)
    remove_partition (fd, known.at[k]);
  return 0;
}

/* ---- New LUNs ---- */

static void
scan_adapter (struct block block, uint64_t *scanned)
{
  char path[PATH_MAX], device[PATH_MAX];
  unsigned host, channel;

  snprintf (path, sizeof path, "/sys/class/block/%s/device", block.name);
  /* A scan resets the link of an ATA port, which has no shared disk anyway. */
  if (!realpath (path, device) || strstr (device, "/ata") ||
      sscanf (basename (device), "%u:%u:", &host, &channel) != 2)
    return;
  for (; *scanned; scanned++)
    if (*scanned == host + UINT64_C (1))
      return;
  *scanned = host + UINT64_C (1);
  snprintf (path, sizeof path, "/sys/class/scsi_host/host%u/scan", host);
  sysfs_put (path, "- - -");
}

int
refresh_adapters (const char *const *argv)
{
  struct blocks all = {0};
  AUTO_FREE uint64_t *scanned = NULL;
  struct block block;

  while (*++argv)
    if (block_find (*argv, &block)) {
      struct blocks paths = block_list (block, "slaves");

      *APPEND (all.at, all.n) = block;
      for (unsigned i = 0; i < paths.n; i++)
        *APPEND (all.at, all.n) = paths.at[i];
      free (paths.at);
    }
  scanned = allocate (all.n + 1, sizeof *scanned);
  for (unsigned i = 0; i < all.n; i++)
    scan_adapter (all.at[i], scanned);
  free (all.at);
  return scanned[0] == 0 || !run_succeeds (0, WORDS ("udevadm", "settle"));
}
