/* The file or partition that a spool is in. */
#include "internal.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *
what_helps (void)
{
  switch (errno) {
  case ENOENT:
    return "; create its directory first";
  case EACCES:
  case EPERM:
  case EROFS:
    return "; the node's user must be able to write there";
  default:
    return "";
  }
}

static int
refuse_used (const struct tl_spool *spool, char *error, size_t error_size)
{
  snprintf (error, error_size,
            "%s: the spool is in use, by another node or as a file system; "
            "stop that, or give each node a spool of its own",
            spool->path);
  return -1;
}

int
tl_spool_open_file (struct tl_spool *spool, char *error, size_t error_size)
{
  struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
  /* The kernel gives a partition to one user only who asks with O_EXCL. */
  int flags = O_RDWR | O_NONBLOCK, how = O_CREAT;
  char why[TL_WHY];
  struct stat st;
  off_t size;

  if (stat (spool->path, &st) == 0) {
    how = S_ISBLK (st.st_mode) ? O_EXCL : 0;
    if (!S_ISBLK (st.st_mode) && !S_ISREG (st.st_mode)) {
      snprintf (error, error_size,
                "%s: cannot be the spool: neither a file nor a partition; "
                "name one, or a file that does not exist yet",
                spool->path);
      return -1;
    }
  }
  spool->disk.fd = tl_file_open (spool->path, flags | how, TL_FILE_DATA, why);
  if (spool->disk.fd == -1 && errno == EBUSY)
    return refuse_used (spool, error, error_size);
  if (spool->disk.fd != -1 &&
      fcntl (spool->disk.fd, F_OFD_SETLK, &lock) == -1 &&
      (errno == EAGAIN || errno == EACCES))
    return refuse_used (spool, error, error_size);
  size = spool->disk.fd == -1 ? -1 : lseek (spool->disk.fd, 0, SEEK_END);
  if (size == -1) {
    snprintf (error, error_size, "%s: cannot open the spool: %s%s", spool->path,
              spool->disk.fd == -1 ? why : strerror (errno), what_helps ());
    return -1;
  }
  spool->size = (uint64_t)size;
  return 0;
}

/* Make the name of a new file durable: the content is of no use without it. */
static int
flush_directory (const char *path)
{
  char why[TL_WHY];
  int dir, r, number;

  dir = tl_file_directory (path, why);
  if (dir == -1)
    return -1;
  r = fsync (dir);
  number = errno;
  close (dir);
  errno = number;
  return r;
}

int
tl_spool_reserve (struct tl_spool *spool, char *error, size_t error_size)
{
  uint64_t needed = tl_spool_space (spool->at.blocks * TL_BLOCK);
  struct stat st;
  int number;

  if (fstat (spool->disk.fd, &st) == 0 && S_ISBLK (st.st_mode)) {
    if (spool->size >= needed)
      return 0;
    snprintf (error, error_size,
              "%s: too small for the spool: it has %" PRIu64 " bytes, and "
              "%" PRIu64 " are needed; name a larger partition, or a file",
              spool->path, spool->size, needed);
    return -1;
  }
  if (tl_disk_reserve (&spool->disk, needed) == 0 &&
      flush_directory (spool->path) == 0)
    return 0;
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
