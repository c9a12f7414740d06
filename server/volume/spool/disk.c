#include "disk.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The page cache is for others: it keeps little more than this of a spool. */
#define CACHED (8u << 20)

static void
choose_way (struct tl_disk *disk, size_t length)
{
  bool direct = length >= TL_DISK_DIRECT && !disk->never;

  if (direct != disk->direct) {
    disk->never = fcntl (disk->fd, F_SETFL, direct ? O_DIRECT : 0) == -1;
    disk->direct = direct && !disk->never;
  }
  if (!disk->direct)
    disk->cached += length;
  if (disk->cached >= CACHED)
    tl_disk_forget (disk);
}

/* Can what errno stopped be tried again? */
static bool
can_go_on (struct tl_disk *disk, size_t left)
{
  if (errno == EINVAL && disk->direct) {
    disk->never = true;
    choose_way (disk, left);
    return true;
  }
  return errno == EINTR;
}

int
tl_disk_reserve (struct tl_disk *disk, uint64_t length)
{
  /* Without fallocate(2) the C library writes single bytes: no O_DIRECT. */
  choose_way (disk, 0);
  do
    errno = posix_fallocate (disk->fd, 0, (off_t)length);
  while (errno == EINTR);
  return errno == 0 ? 0 : -1;
}

int
tl_disk_read (struct tl_disk *disk, uint64_t offset, size_t length, void *bytes)
{
  char *at = bytes;
  ssize_t r;

  choose_way (disk, length);
  for (size_t left = length; left > 0; left -= (size_t)r) {
    r = pread (disk->fd, at, left, (off_t)offset);
    if (r == -1 && can_go_on (disk, left)) {
      r = 0;
      continue;
    }
    if (r == 0)
      errno = EIO; /* it has become shorter */
    if (r <= 0)
      return -1;
    at += r;
    offset += (uint64_t)r;
  }
  return 0;
}

int
tl_disk_write (struct tl_disk *disk, uint64_t offset, size_t length,
               const void *bytes)
{
  const char *at = bytes;
  ssize_t r;

  choose_way (disk, length);
  for (size_t left = length; left > 0; left -= (size_t)r) {
    r = pwrite (disk->fd, at, left, (off_t)offset);
    if (r == -1 && can_go_on (disk, left))
      r = 0;
    if (r == -1)
      return -1;
    at += r;
    offset += (uint64_t)r;
  }
  return 0;
}

/* This waits for all that is in it. */
static void
end_queue (struct tl_disk *disk)
{
  if (disk->queue)
    syscall (SYS_io_destroy, disk->queue);
  disk->queue = 0;
}

/* Give the disk all pieces at once, which takes a fraction of the CPU that the
 * page cache would.  Notes which were WRITTEN whole.  libaio would only add a
 * dependency whose name differs between releases of Debian.
 */
static void
write_side_by_side (struct tl_disk *disk, const struct tl_disk_piece *pieces,
                    unsigned n, bool *written)
{
  struct iocb requests[TL_DISK_PIECES], *list[TL_DISK_PIECES];
  struct io_event ends[TL_DISK_PIECES];
  long left, ended;

  choose_way (disk, TL_DISK_DIRECT);
  /* Not at the start: nbdkit forks after that, and a child has no queue. */
  if (!disk->direct ||
      (!disk->queue &&
       syscall (SYS_io_setup, (long)TL_DISK_PIECES, &disk->queue) == -1))
    return;
  for (unsigned i = 0; i < n; i++) {
    requests[i] = (struct iocb){.aio_data = i,
                                .aio_lio_opcode = IOCB_CMD_PWRITE,
                                .aio_fildes = (uint32_t)disk->fd,
                                .aio_buf = (uintptr_t)pieces[i].bytes,
                                .aio_nbytes = pieces[i].length,
                                .aio_offset = (int64_t)pieces[i].offset};
    list[i] = &requests[i];
  }
  left = syscall (SYS_io_submit, disk->queue, (long)n, list);
  while (left > 0) {
    ended = syscall (SYS_io_getevents, disk->queue, left, left, ends, NULL);
    if (ended == -1 && errno != EINTR) {
      end_queue (disk);
      return;
    }
    for (long i = 0; i < ended; i++, left--)
      written[ends[i].data] =
          ends[i].res == (int64_t)pieces[ends[i].data].length;
  }
}

int
tl_disk_write_pieces (struct tl_disk *disk, const struct tl_disk_piece *pieces,
                      unsigned n)
{
  bool written[TL_DISK_PIECES] = {false};
  size_t length = 0;

  for (unsigned i = 0; i < n; i++)
    length += pieces[i].length;
  if (n > 1 && length >= TL_DISK_DIRECT && !disk->never)
    write_side_by_side (disk, pieces, n, written);
  for (unsigned i = 0; i < n; i++)
    if (!written[i] && tl_disk_write (disk, pieces[i].offset, pieces[i].length,
                                      pieces[i].bytes) == -1)
      return -1;
  return 0;
}

int
tl_disk_flush (struct tl_disk *disk)
{
  struct stat st;

  if (fdatasync (disk->fd) == -1)
    return -1;
  /* While one page is cached, each direct write has to search the cache. */
  if (disk->direct && disk->cached > 0)
    tl_disk_forget (disk);
  /* Without a name it ends with this process, or its device is gone. */
  if (fstat (disk->fd, &st) == 0 && st.st_nlink == 0) {
    errno = ENOENT;
    return -1;
  }
  return 0;
}

void
tl_disk_forget (struct tl_disk *disk)
{
  /* Of pages that are not written yet it begins the writing. */
  posix_fadvise (disk->fd, 0, 0, POSIX_FADV_DONTNEED);
  disk->cached = 0;
}

void
tl_disk_close (struct tl_disk *disk)
{
  end_queue (disk);
  close (disk->fd);
}
