/* Finds ZFS on a volume by its on-disk signature.  It knows no node, and trusts
 * no byte that it reads.
 */
#ifndef TWINLOG_NODE_FS_PROBE_H
#define TWINLOG_NODE_FS_PROBE_H

#include <stddef.h>
#include <stdint.h>

/* Whatever the volume holds, a probe reads at most this often, and at most 512
 * bytes at a time.
 */
#define TL_FS_READS 2048

/* Copy a range that lies within the volume to BYTES. */
typedef void tl_fs_read (void *opaque, uint64_t offset, size_t length,
                         void *bytes);

/* Has a volume of SIZE bytes a ZFS label?  The probe checks the start of each
 * GPT or MBR partition.  Without a partition table it checks each MiB boundary
 * of the first 128 MiB, for LVM and for loop devices with an offset.
 */
bool tl_fs_has_zfs (tl_fs_read *read, void *opaque, uint64_t size);

#endif
