/* The file or partition that a spool is in. */
#include "internal.h"
#include "site.h"
#include "file/file.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

static const char *
what_helps (void)
{
  switch (errno) {
  case ENOENT:
    return "; mount its file system, or create its directory first";
  case EACCES:
  case EPERM:
  case EROFS:
    return "; the node's user must be able to write there";
  default:
    return "";
  }
}

static int
cannot_open (const struct tl_spool *spool, const char *why, char *error,
             size_t error_size)
{
  if (errno == EBUSY)
    snprintf (error, error_size,
              "%s: the spool is in use, by another node or as a file system; "
              "stop that, or give each node a spool of its own",
              spool->path);
  else
    snprintf (error, error_size, "%s: cannot open the spool: %s%s", spool->path,
              why ? why : strerror (errno), what_helps ());
  return -1;
}

/* Could the missing file be made?  -1 with errno and WHY. */
static int
may_create (const char *path, char why[TL_WHY])
{
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  int r;

  if (tl_place_find (&place, path, true, why) == -1)
    return -1;
  r = faccessat (place.dir, ".", R_OK | W_OK | X_OK, AT_EACCESS);
  return r == -1 ? tl_why_errno (why) : 0;
}

/* The descriptor, or -1 with errno and WHY. */
static int
open_for (const char *path, enum tl_spool_use use, bool device,
          char why[TL_WHY])
{
  /* The kernel gives a partition to one user only who asks with O_EXCL. */
  int alone = device ? O_EXCL : 0, fd;

  if (use == TL_SPOOL_TAKE || use == TL_SPOOL_CREATE)
    return tl_file_open (path,
                         O_RDWR | O_NONBLOCK | alone |
                             (use == TL_SPOOL_CREATE && !device ? O_CREAT : 0),
                         TL_FILE_DATA, why);
  /* Only for an instant: a node may start while the spool is being read. */
  if (use == TL_SPOOL_LOOK && device) {
    fd = tl_file_open (path, O_RDONLY | O_NONBLOCK | alone, TL_FILE_DATA, why);
    if (fd == -1)
      return -1;
    close (fd);
  }
  return tl_file_open (path, O_RDONLY | O_NONBLOCK, TL_FILE_DATA, why);
}

/* Has another process locked it?  If not, a writer now has. */
static bool
is_locked (int fd, enum tl_spool_use use)
{
  struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

  if (use == TL_SPOOL_PEEK)
    return false;
  if (use == TL_SPOOL_LOOK)
    return fcntl (fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  return fcntl (fd, F_OFD_SETLK, &lock) == -1 &&
         (errno == EAGAIN || errno == EACCES);
}

int
tl_spool_open_file (struct tl_spool *spool, enum tl_spool_use use, char *error,
                    size_t error_size)
{
  bool reads = use == TL_SPOOL_LOOK || use == TL_SPOOL_PEEK;
  struct tl_site site = tl_site_of (spool->path);
  int read_only = 0;
  char why[TL_WHY];
  off_t size;

  if (site.kind == TL_SITE_NO_DEVICE)
    return tl_spool_fail_with (spool,
                               "the partition of the spool is missing; attach "
                               "its disk, or correct spool=",
                               error, error_size);
  if (site.kind == TL_SITE_SPECIAL)
    return tl_spool_fail_with (spool,
                               "cannot be the spool: neither a file nor a "
                               "partition; name one, or a file that does not "
                               "exist yet",
                               error, error_size);
  if (reads && tl_site_vacant (&site))
    return may_create (spool->path, why) == -1
               ? cannot_open (spool, why, error, error_size)
               : 0;
  spool->disk.fd =
      open_for (spool->path, use, site.kind == TL_SITE_DEVICE, why);
  if (spool->disk.fd == -1)
    return cannot_open (spool, why, error, error_size);
  if (is_locked (spool->disk.fd, use)) {
    errno = EBUSY;
    return cannot_open (spool, NULL, error, error_size);
  }
  /* The kernel opens a read-only partition for writing, and fails the writes.
   */
  if (site.kind == TL_SITE_DEVICE &&
      ioctl (spool->disk.fd, BLKROGET, &read_only) == 0 && read_only)
    return tl_spool_fail_with (spool,
                               "cannot be the spool: the partition is "
                               "read-only; make it writable, or name another",
                               error, error_size);
  size = lseek (spool->disk.fd, 0, SEEK_END);
  if (size == -1 ||
      (reads && faccessat (AT_FDCWD, spool->path, W_OK, AT_EACCESS) == -1))
    return cannot_open (spool, NULL, error, error_size);
  spool->size = (uint64_t)size;
  return 0;
}

/* Bytes that the file has, or could get; UINT64_MAX: unknown. */
static uint64_t
room_for_file (const char *path, const struct stat *file)
{
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  char why[TL_WHY];
  struct statvfs fs;

  if (tl_place_find (&place, path, true, why) == 0 &&
      fstatvfs (place.dir, &fs) == 0 && fs.f_blocks > 0)
    return (uint64_t)file->st_blocks * 512 +
           (uint64_t)fs.f_bavail * fs.f_frsize;
  return UINT64_MAX;
}

int
tl_spool_fits (const struct tl_spool *spool, char *error, size_t error_size)
{
  uint64_t needed = tl_spool_space (spool->at.blocks * TL_BLOCK), room;
  struct stat st = {0};
  bool device = spool->disk.fd != -1 && fstat (spool->disk.fd, &st) == 0 &&
                S_ISBLK (st.st_mode);

  room = device ? spool->size : room_for_file (spool->path, &st);
  if (room >= needed)
    return 0;
  snprintf (error, error_size,
            "%s: too small for the spool: it has %" PRIu64 " bytes, and "
            "%" PRIu64 " are needed; %s",
            spool->path, room, needed,
            device ? "name a larger partition, or a file"
                   : "free space there, or name another file or a partition");
  return -1;
}

/* Make the name of a new file durable: the content is of no use without it. */
static int
flush_directory (const char *path)
{
  AUTO (tl_place_close) struct tl_place place = {.dir = -1};
  char why[TL_WHY];
  AUTO_CLOSE int dir = -1;

  if (tl_place_find (&place, path, true, why) == -1)
    return -1;
  dir = openat (place.dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  return dir == -1 ? -1 : fsync (dir);
}

int
tl_spool_reserve (struct tl_spool *spool, char *error, size_t error_size)
{
  uint64_t needed = tl_spool_space (spool->at.blocks * TL_BLOCK);
  struct stat st;
  int number;

  if (fstat (spool->disk.fd, &st) == 0 && S_ISBLK (st.st_mode))
    return tl_spool_fits (spool, error, error_size);
  if ((spool->sparse ? ftruncate (spool->disk.fd, (off_t)needed)
                     : tl_disk_reserve (&spool->disk, needed)) == 0 &&
      flush_directory (spool->path) == 0) {
    spool->size = spool->size < needed ? needed : spool->size;
    return 0;
  }
  number = errno;
  /* Best effort: the first error is the one to report. */
  if (ftruncate (spool->disk.fd, (off_t)spool->size) == -1)
    spool->failed = true;
  errno = number;
  snprintf (error, error_size,
            "%s: no room for the spool, %" PRIu64 " bytes are needed: %m; free "
            "space there, or name another file or a partition",
            spool->path, needed);
  return -1;
}
