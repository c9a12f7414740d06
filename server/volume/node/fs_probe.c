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
  unsigned found; /* enum tl_fs */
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

/* ---- Signatures ---- */

/* vdev_label_t of OpenZFS, include/sys/vdev_impl.h: from 16 to 128 KiB it has
 * an XDR nvlist that ends in a zio_eck_t.  ZFS does not write the first 8 KiB,
 * so the signature of an earlier file system may survive there.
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

/* struct ext4_super_block of Linux, fs/ext4/ext4.h.  A file system without a
 * journal of its own has no flag.
 */
static unsigned
ext4_at (struct probe *p, uint64_t start)
{
  unsigned char super[0xe4];

  fetch (p, start + KIB, sizeof super, super);
  if (little (super + 0x38, 2) != 0xef53 || /* s_magic */
      little (super + 0x18, 4) > 6 ||       /* s_log_block_size */
      little (super + 0x4c, 4) != 1 ||      /* s_rev_level */
      little (super + 0x5a, 2) != 0)        /* s_block_group_nr: a backup */
    return 0;
  if (little (super + 0x60, 4) & 0x8) /* INCOMPAT_JOURNAL_DEV */
    return TL_FS_EXT4_JOURNAL;
  if ((little (super + 0x5c, 4) & 0x4) && /* COMPAT_HAS_JOURNAL */
      little (super + 0xe0, 4) != 0)      /* s_journal_inum */
    return TL_FS_EXT4;
  return 0;
}

/* struct xfs_dsb of Linux, fs/xfs/libxfs/xfs_format.h, with an internal log. */
static bool
is_xfs (struct probe *p, uint64_t start)
{
  unsigned char super[121];

  fetch (p, start, sizeof super, super);
  return memcmp (super, "XFSB", 4) == 0 && super[120] >= 9 &&
         super[120] <= 16 &&                       /* sb_blocklog */
         big (super + 4, 4) == 1u << super[120] && /* sb_blocksize */
         big (super + 48, 8) != 0;                 /* sb_logstart */
}

/* struct xlog_rec_header of Linux, fs/xfs/libxfs/xfs_log_format.h.  The log has
 * no superblock.  Once it has wrapped it may begin in the middle of a record,
 * of up to 256 KiB, whose sectors each begin with the number of the cycle.
 */
static bool
is_xfs_log (struct probe *p, uint64_t start)
{
  unsigned char header[304];
  uint64_t first = 0;

  for (uint64_t at = 0; at <= 256 * KIB; at += SECTOR) {
    uint64_t word;

    fetch (p, start + at, sizeof header, header);
    word = big (header, 4);
    if (word == 0xfeedbabe)
      return big (header + 4, 4) == big (header + 16, 4) && /* h_cycle, h_lsn */
             big (header + 8, 4) - 1 < 2 &&                 /* h_version */
             big (header + 300, 4) - 1 < 3;                 /* h_fmt */
    if (at == 0)
      first = word;
    /* The write of the newest cycle may be incomplete. */
    if (word == 0 || word + 1 < first || word > first + 1)
      return false;
  }
  return false;
}

/* Check one device that begins at START.  True if it is ZFS or a whole file
 * system: what follows is then its content.
 */
static bool
check_device (struct probe *p, uint64_t start, uint64_t length)
{
  unsigned found;

  if (is_zfs (p, start)) {
    p->zfs = true;
    return true;
  }
  found = is_xfs (p, start) ? TL_FS_XFS : ext4_at (p, start);
  /* An XFS log has at least 10 MiB.  The spare partition of a ZFS disk has 8,
   * and keeps what was there before.
   */
  if (!found && !(p->found & TL_FS_XFS_LOG) && length >= 10 * MIB &&
      is_xfs_log (p, start))
    found = TL_FS_XFS_LOG;
  p->found |= found;
  return found & (TL_FS_XFS | TL_FS_EXT4);
}

/* ---- Partition tables, with sectors of UNIT bytes ---- */

static void
check_partition (struct probe *p, uint64_t unit, uint64_t first, uint64_t count)
{
  uint64_t all = p->size / unit;

  if (first != 0 && first < all && count <= all - first)
    check_device (p, first * unit, count * unit);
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

static struct probe
probe (tl_fs_read *read, void *opaque, uint64_t size)
{
  struct probe p = {.read = read, .opaque = opaque, .size = size};

  p.zfs = is_zfs (&p, 0);
  if (p.zfs)
    return p;
  if (check_mbr (&p, SECTOR)) {
    if (!p.found && !p.zfs) /* a table does not tell the size of a sector */
      check_mbr (&p, 4 * KIB);
    return p;
  }
  for (uint64_t start = 0; start < size && start <= SEARCHED; start += MIB)
    if (check_device (&p, start, size - start))
      break;
  return p;
}

unsigned
tl_fs_probe (tl_fs_read *read, void *opaque, uint64_t size)
{
  return probe (read, opaque, size).found;
}

enum tl_content
tl_fs_content (tl_fs_read *read, void *opaque, uint64_t size)
{
  struct probe p = probe (read, opaque, size);

  if (p.zfs)
    return TL_CONTENT_ZFS;
  return p.found ? TL_CONTENT_OTHER : TL_CONTENT_UNKNOWN;
}
