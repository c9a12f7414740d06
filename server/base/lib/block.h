/* Block devices, by their names in the kernel, such as sda1.  block.c reads
 * only sysfs and never waits for a disk.  The functions of peek.c and refresh.c
 * do wait, and are for FUNCTION of struct run.
 */
#ifndef TWINLOG_LIB_BLOCK_H
#define TWINLOG_LIB_BLOCK_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define BLOCK_NAME_SIZE 64

struct block {
  char name[BLOCK_NAME_SIZE];
};

/* Free AT. */
struct blocks {
  struct block *at;
  unsigned n;
};

enum block_kind {
  BLOCK_SCSI,
  BLOCK_MULTIPATH, /* of SCSI disks */
  BLOCK_NVME,      /* also a multipath device of NVMe namespaces */
  BLOCK_OTHER,
};

/* False unless PATH is a block device. */
bool block_find (const char *path, struct block *block);
bool block_numbered (dev_t device, struct block *block);

/* Its node in /dev. */
void block_node (struct block block, char *path, size_t size);

/* The first line of a file in its sysfs directory; false and empty if none. */
bool block_text (struct block block, const char *file, char *text, size_t size);

/* Write to such a file, or to any PATH in sysfs.  That may wait for a disk. */
bool block_put (struct block block, const char *file, const char *text);
bool sysfs_put (const char *path, const char *text);

uint64_t block_number (struct block block, const char *file);

/* The devices in "holders" or "slaves". */
struct blocks block_list (struct block block, const char *directory);

/* The paths of the multipath device DISK, or else DISK itself.  A regular file
 * has one with an empty name.
 */
struct blocks block_paths (const char *disk);

/* A file name that all names of a disk and of its partitions share. */
struct block block_identity (const char *path);

/* These two know the partitions of the kernel and of kpartx. */
struct blocks block_partitions (struct block block);
struct block block_whole (struct block block);

/* Its place on the whole disk, in units of 512 bytes; false if unknown. */
bool block_start (struct block block, uint64_t *sector);

bool block_same (struct block a, struct block b);
bool block_is_multipath (struct block block);

/* Is it a path of a multipath device, part of another device, or a partition of
 * either?  ZFS cannot use it then.
 */
bool block_is_claimed (struct block block);

/* Is it a network block device, a zvol or a drive for removable media?  Opening
 * one can wait for ever, or for the pool itself.
 */
bool block_is_unsafe (struct block block);

/* Of the whole disk PATH.  A regular file counts as SCSI, for tests. */
enum block_kind block_kind (const char *path);

#define PEEK_FAILED 3

/* Open PATH for direct reads.  -1 with errno, which is ETIMEDOUT if RUN_PILE
 * other processes still have it open in this way.
 */
int open_unless_piled_up (const char *path);

/* ARGV[1] is a device.  Read one block.  The result is 0; PEEK_FAILED if the
 * disk or the way to it has failed; or 1 after any other error.
 */
int peek_readable (const char *const *argv);

/* ARGV[1] is a whole disk.  If it has a partition of ZFS, and its table differs
 * from the kernel's, the kernel gets the new table, and the result is 0.
 */
int refresh_partitions (const char *const *argv);

/* Mark one of RUN_PILE bytes of FD, from FIRST on, with a lock of TYPE.  False
 * if other processes have marked them all.
 */
bool take_pile_slot (int fd, off_t first, short type);

/* ARGV[1] is a whole disk.  The kernel asks again for its size. */
int refresh_size (const char *const *argv);

/* ARGV has whole disks.  Their SCSI adapters look for new LUNs; 0 if any has.
 */
int refresh_adapters (const char *const *argv);

#endif
