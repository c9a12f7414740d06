/* Finds ZFS, XFS and ext3 or ext4 on a volume by their on-disk signatures.  It
 * knows no node, and trusts no byte that it reads.
 */
#ifndef TWINLOG_NODE_FS_PROBE_H
#define TWINLOG_NODE_FS_PROBE_H

#include "core/hold.h"

#include <stddef.h>
#include <stdint.h>

/* Flags. */
enum tl_fs {
  TL_FS_XFS_LOG = 1,      /* the external log of an XFS */
  TL_FS_EXT4_JOURNAL = 2, /* the external journal of an ext3 or ext4 */
  TL_FS_XFS = 4,          /* a whole XFS, with its log */
  TL_FS_EXT4 = 8          /* a whole ext3 or ext4, with its journal */
};

/* Whatever the volume holds, a probe reads at most this often, and at most 512
 * bytes at a time.
 */
#define TL_FS_READS 2048

/* Copy a range that lies within the volume to BYTES. */
typedef void tl_fs_read (void *opaque, uint64_t offset, size_t length,
                         void *bytes);

/* The flags of what a volume of SIZE bytes holds.  The probe checks the start
 * of each GPT or MBR partition.  Without a partition table it checks each MiB
 * boundary of the first 128 MiB, for LVM and for loop devices with an offset.
 * It never looks inside a ZFS device, whose log may contain any data.
 */
unsigned tl_fs_probe (tl_fs_read *read, void *opaque, uint64_t size);

/* The same probe, for rule T11.  ZFS in any partition counts. */
enum tl_content tl_fs_content (tl_fs_read *read, void *opaque, uint64_t size);

#endif
