/* The blocks of one arbiter disk, past the page cache. */
#include "arbiter.h"

#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

static _Alignas (
    TL_BALLOT_BLOCK) unsigned char buffer[TL_BALLOT_RING * TL_BALLOT_BLOCK];

int
device_open (const char *path, int flags)
{
  char why[TL_WHY];
  int fd = tl_file_open (path, flags | O_DSYNC | O_NONBLOCK, TL_FILE_ANY, why);
  struct stat file;
  int error;

  if (fd == -1)
    return -1;
  if (fstat (fd, &file) == 0) {
    errno = ENOTBLK;
    /* A file system without direct I/O, such as tmpfs, is on one machine. */
    if ((S_ISBLK (file.st_mode) || S_ISREG (file.st_mode)) &&
        (fcntl (fd, F_SETFL, O_DIRECT) == 0 ||
         (errno == EINVAL && S_ISREG (file.st_mode))))
      return fd;
  }
  error = errno;
  close (fd);
  errno = error;
  return -1;
}

static int
whole (ssize_t done, size_t wanted)
{
  if (done >= 0 && (size_t)done != wanted)
    errno = ENODATA;
  return done >= 0 && (size_t)done == wanted ? 0 : -1;
}

const unsigned char *
device_read (int fd, unsigned first, unsigned n)
{
  size_t size = (size_t)n * TL_BALLOT_BLOCK;
  ssize_t done = pread (fd, buffer, size, (off_t)first * TL_BALLOT_BLOCK);

  return whole (done, size) == 0 ? buffer : NULL;
}

static int
write_block (int fd, unsigned place)
{
  return whole (
      pwrite (fd, buffer, TL_BALLOT_BLOCK, (off_t)place * TL_BALLOT_BLOCK),
      TL_BALLOT_BLOCK);
}

int
device_write_entry (int fd, const struct tl_ballot_entry *entry)
{
  tl_ballot_encode_entry (buffer, entry);
  return write_block (fd, tl_ballot_place (entry));
}

int
device_write_header (int fd, const struct tl_ballot_header *header)
{
  if (header)
    tl_ballot_encode_header (buffer, header);
  else
    memset (buffer, 0, TL_BALLOT_BLOCK);
  return write_block (fd, 0);
}
