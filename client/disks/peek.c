/* The reads of a scan.  They bypass the page cache, since the other machine
 * writes to the same disks.  Each runs in a process that then exits, and so
 * frees nothing.
 */
#include "disks/block.h"

#include "disks/labels.h"
#include "lib/run.h"

#include <blkid.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define PAGE 4096

static _Alignas(PAGE) unsigned char buffer[PAGE];

/* A process that waits for a dead disk cannot be killed, and the next scan may
 * come from another parent.  So each process marks one of RUN_PILE bytes of the
 * device with a read lock, and gives up if all are marked.  udev's flock is
 * independent of these locks.
 */
int
open_unless_piled_up (const char *path)
{
  int fd = open (path, O_RDONLY | O_DIRECT | O_NONBLOCK);

  if (fd < 0 && errno == EINVAL) /* a file system without direct I/O */
    fd = open (path, O_RDONLY | O_NONBLOCK);
  for (off_t slot = 0; fd >= 0 && slot < RUN_PILE; slot++) {
    struct flock lock = {.l_type = F_WRLCK, .l_start = slot, .l_len = 1};

    if (fcntl (fd, F_GETLK, &lock) != 0)
      return fd;
    if (lock.l_type == F_UNLCK) {
      lock.l_type = F_RDLCK;
      fcntl (fd, F_SETLK, &lock);
      return fd;
    }
  }
  if (fd >= 0) {
    close (fd);
    errno = ETIMEDOUT;
  }
  return -1;
}

static bool
fill (int fd, uint64_t offset, size_t length)
{
  return pread (fd, buffer, length, (off_t)offset) == (ssize_t)length;
}

int
peek_readable (const char *const *argv)
{
  int fd = open_unless_piled_up (argv[1]);

  if (fd >= 0) {
    errno = ENXIO; /* for a short read: the disk has lost its capacity */
    if (fill (fd, LABEL_SKIP, PAGE))
      return 0;
  }
  return errno == EIO || errno == ENXIO || errno == ENODEV ||
                 errno == ETIMEDOUT || errno == ENOLINK || errno == EREMOTEIO
             ? PEEK_FAILED
             : 1;
}

/* sysfs and libblkid count in sectors of 512 bytes.  The kernel gives an
 * extended partition a size of its own.
 */
static bool
is_known (struct blocks known, blkid_partition part)
{
  for (unsigned i = 0; i < known.n; i++)
    if (block_number (known.at[i], "start") ==
        (uint64_t)blkid_partition_get_start (part))
      return blkid_partition_is_extended (part) ||
             block_number (known.at[i], "size") ==
                 (uint64_t)blkid_partition_get_size (part);
  return false;
}

/* libblkid cannot use O_DIRECT, so the cached pages are dropped first. */
static bool
table_differs (int fd, struct blocks known)
{
  blkid_probe probe = blkid_new_probe ();
  blkid_partlist list;
  int n;

  if (probe == NULL || !fill (fd, 0, PAGE) || fcntl (fd, F_SETFL, 0) != 0 ||
      posix_fadvise (fd, 0, 0, POSIX_FADV_DONTNEED) != 0 ||
      blkid_probe_set_device (probe, fd, 0, 0) != 0)
    return false;
  list = blkid_probe_get_partitions (probe);
  n = list ? blkid_partlist_numof_partitions (list) : 0;
  for (int i = 0; i < n; i++)
    if (!is_known (known, blkid_partlist_get_partition (list, i)))
      return true;
  return (unsigned)n != known.n;
}

/* BLKRRPART removes all partitions and their links for a moment, also the
 * arbiter's, so it is not for a disk that has not changed.  The kernel refuses
 * it while a partition is open.
 */
int
peek_partitions (const char *const *argv)
{
  int fd = open_unless_piled_up (argv[1]);
  struct block block;

  if (fd < 0 || !block_find (argv[1], &block))
    return PEEK_FAILED;
  return !table_differs (fd, block_partitions (block)) ||
         ioctl (fd, BLKRRPART) != 0;
}
