#include "node/fs_probe.h"
#include "lib/byte.h"
#include "file/little.h"

#define SECTOR UINT64_C (512)
#define KIB UINT64_C (1024)
#define MIB (1024 * KIB)
#define SEARCHED (128 * MIB) /* of a volume without a partition table */
#define PARTITIONS 128       /* of a table, at most */

struct probe {
  tl_fs_read *read;
  void *opaque;
  uint64_t size;
  unsigned reads;
  bool zfs;
};

/* Zeroes beyond the end of the volume, and once the reads are used up. */
static void
fetch (struct probe *p, uint64_t offset, size_t length, unsigned char *bytes)
{
  if (offset > p->size || length > p->size - offset ||
      p->reads == TL_FS_READS) {
    memset (bytes, 0, length);
    return;
  }
  p->reads++;
  p->read (p->opaque, offset, length, bytes);
}

static uint64_t
big (const unsigned char *at, unsigned bytes)
{
  return tl_get (&(struct tl_reader){.at = at, .left = bytes}, bytes);
}

/* vdev_label_t of OpenZFS, include/sys/vdev_impl.h: from 16 to 128 KiB it has
 * an XDR nvlist that ends in a zio_eck_t.
 */
static bool
is_zfs (struct probe *p, uint64_t start)
{
  const uint64_t zec_magic = UINT64_C (0x210da7ab10c7a11);
  unsigned char bytes[8];

  fetch (p, start + 16 * KIB, 4, bytes);
  if (bytes[0] != 1 || bytes[1] > 1 || bytes[2] != 0 || bytes[3] != 0)
    return false;
  fetch (p, start + 128 * KIB - 40, 8, bytes);
  return little (bytes, 8) == zec_magic || big (bytes, 8) == zec_magic;
}

/* ---- Partition tables, with sectors of UNIT bytes ---- */

static void
check_partition (struct probe *p, uint64_t unit, uint64_t first, uint64_t count)
{
  uint64_t all = p->size / unit;

  if (first != 0 && first < all && count <= all - first)
    p->zfs = p->zfs || is_zfs (p, first * unit);
}

/* block/partitions/efi.h of Linux. */
static void
check_gpt (struct probe *p, uint64_t unit)
{
  unsigned char header[88], entry[48];

  fetch (p, unit, sizeof header, header);
  if (memcmp (header, "EFI PART", 8) != 0)
    return;
  for (uint64_t i = 0; i < little (header + 80, 4) && i < PARTITIONS; i++) {
    fetch (p, little (header + 72, 8) * unit + i * little (header + 84, 4),
           sizeof entry, entry);
    if (little (entry, 8) != 0) /* its type */
      check_partition (p, unit, little (entry + 32, 8),
                       little (entry + 40, 8) - little (entry + 32, 8) + 1);
  }
}

/* block/partitions/msdos.c of Linux.  An extended partition is a chain of such
 * tables, whose links count from the start of the first one.  False if there is
 * no partition.
 */
static bool
check_mbr (struct probe *p, uint64_t unit)
{
  uint64_t table = 0, extended = 0, next;
  unsigned char sector[SECTOR];
  bool any = false;

  for (unsigned n = 0; n < PARTITIONS; n++, table = next) {
    fetch (p, table * unit, sizeof sector, sector);
    if (little (sector + 510, 2) != 0xaa55)
      break;
    next = 0;
    for (unsigned at = 446; at < 510; at += 16) {
      uint64_t first = little (sector + at + 8, 4);
      unsigned type = sector[at + 4];

      if (type == 0 || (sector[at] & 0x7f) != 0)
        continue;
      any = true;
      if (type == 0xee)
        check_gpt (p, unit);
      else if (type == 0x05 || type == 0x0f || type == 0x85)
        next = extended + first;
      else
        check_partition (p, unit, table + first, little (sector + at + 12, 4));
    }
    if (next == 0)
      break;
    if (extended == 0)
      extended = next;
  }
  return any;
}

bool
tl_fs_has_zfs (tl_fs_read *read, void *opaque, uint64_t size)
{
  struct probe p = {.read = read, .opaque = opaque, .size = size};

  if (is_zfs (&p, 0))
    return true;
  if (check_mbr (&p, SECTOR)) {
    if (!p.zfs) /* a table does not tell the size of a sector */
      check_mbr (&p, 4 * KIB);
    return p.zfs;
  }
  for (uint64_t start = MIB; start < size && start <= SEARCHED; start += MIB)
    if (is_zfs (&p, start))
      return true;
  return false;
}
