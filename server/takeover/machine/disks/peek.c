/* The reads of a scan.  They bypass the page cache, since the other machine
 * writes to the same disks.  Each runs in a process that then exits, and so
 * frees nothing.
 */
#include "lib/block.h"

#include "machine/disks/labels.h"
#include "lib/run.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define PAGE 4096

static _Alignas (PAGE) unsigned char buffer[PAGE];

bool
take_pile_slot (int fd, off_t first, short type)
{
  for (off_t slot = first; slot < first + RUN_PILE; slot++) {
    struct flock lock = {.l_type = F_WRLCK, .l_start = slot, .l_len = 1};

    if (fcntl (fd, F_GETLK, &lock) != 0)
      return true;
    if (lock.l_type == F_UNLCK) {
      lock.l_type = type;
      fcntl (fd, F_SETLK, &lock);
      return true;
    }
  }
  return false;
}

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
  if (fd < 0 || take_pile_slot (fd, 0, F_RDLCK))
    return fd;
  close (fd);
  errno = ETIMEDOUT;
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
