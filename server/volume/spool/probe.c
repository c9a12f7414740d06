/* Is an open spool still what a restart would find?  Neither a lock nor O_EXCL
 * stops mv, dd, or another machine that shares the disk.
 */
#include "internal.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

/* Blocks that one call of tl_spool_verify reads: a checkpoint may be waiting.
 */
#define PART 64

void
tl_spool_note_writers (struct tl_spool *spool)
{
  struct stat file;

  if (fstat (spool->disk.fd, &file) == 0 && S_ISREG (file.st_mode) &&
      (file.st_mtim.tv_sec != spool->written.tv_sec ||
       file.st_mtim.tv_nsec != spool->written.tv_nsec)) {
    spool->suspect = true;
    spool->unverified = 0;
    spool->written = file.st_mtim;
  }
}

static bool
is_same (const struct stat *ours, const struct stat *named)
{
  if (S_ISBLK (ours->st_mode))
    return S_ISBLK (named->st_mode) && ours->st_rdev == named->st_rdev;
  return ours->st_dev == named->st_dev && ours->st_ino == named->st_ino;
}

/* Does the path lead to all of the open FILE? */
static int
check_path (struct tl_spool *spool, struct stat *file, char *error,
            size_t error_size)
{
  const char *problem = NULL;
  struct stat named;
  off_t size;

  if (fstat (spool->disk.fd, file) == -1)
    return tl_spool_fail (spool, "read", error, error_size);
  size = S_ISBLK (file->st_mode) ? lseek (spool->disk.fd, 0, SEEK_END)
                                 : file->st_size;
  /* nbdkit --user may have given up the right to look there. */
  if (stat (spool->path, &named) == 0) {
    if (!is_same (file, &named))
      problem =
          "the spool was replaced by another file; find out what did that";
  } else if (errno != EACCES || geteuid () == spool->user)
    problem = "the spool was removed, renamed or unmounted; find out what did "
              "that";
  if (!problem && size < (off_t)tl_spool_space (spool->super.size))
    problem = "the spool was truncated; find out what did that";
  return problem ? tl_spool_fail_with (spool, problem, error, error_size) : 0;
}

int
tl_spool_written (struct tl_spool *spool, char *error, size_t error_size)
{
  struct stat file;

  if (check_path (spool, &file, error, error_size) == -1)
    return -1;
  spool->written = file.st_mtim;
  return 0;
}

/* Read from BLOCK on into the first buffer, past the page cache. */
static int
read_disk (struct tl_spool *spool, uint64_t block)
{
  if (spool->disk.never)
    tl_disk_forget (&spool->disk);
  return tl_disk_read (&spool->disk, block * TL_BLOCK, TL_DISK_DIRECT,
                       spool->buffer[0]);
}

/* 1: the disk has the superblocks and the last record that we wrote. */
static int
has_checkpoint (struct tl_spool *spool)
{
  struct tl_spool_record record;
  struct tl_spool_super super;

  if (read_disk (spool, 0) == -1)
    return -1;
  for (unsigned i = 0; i < 2; i++)
    if (tl_spool_decode_super (&super, spool->buffer[0] + i * TL_BLOCK) !=
            TL_SPOOL_GOOD ||
        super.id != spool->super.id || super.epoch != spool->super.epoch)
      return 0;
  if (spool->log_used == 0)
    return 1;
  if (read_disk (spool, spool->at.log + spool->log_last) == -1)
    return -1;
  return tl_spool_decode_record (&record, spool->buffer[0]) &&
         record.id == spool->super.id && record.epoch == spool->epoch;
}

static int
overwritten (struct tl_spool *spool, char *error, size_t error_size)
{
  return tl_spool_fail_with (spool,
                             "the spool was overwritten; give each node a file "
                             "or partition that nothing else writes to",
                             error, error_size);
}

int
tl_spool_probe (struct tl_spool *spool, char *error, size_t error_size)
{
  struct stat file;
  int r;

  if (check_path (spool, &file, error, error_size) == -1)
    return -1;
  r = has_checkpoint (spool);
  if (r == -1)
    return tl_spool_fail (spool, "read", error, error_size);
  return r == 1 ? 0 : overwritten (spool, error, error_size);
}

/* Read table and log again: they have to lead to the same checkpoint. */
static int
reload (struct tl_spool *spool)
{
  uint64_t epoch = spool->epoch;

  tl_disk_forget (&spool->disk);
  if (tl_spool_load (spool) == -1)
    return -1;
  errno = EBADMSG;
  return spool->epoch == epoch ? 0 : -1;
}

static int
verify_part (struct tl_spool *spool)
{
  uint64_t blocks[PART], n = 0;

  if (spool->unverified == 0 && reload (spool) == -1)
    return -1;
  for (; n < PART && spool->unverified < spool->at.blocks; spool->unverified++)
    if (spool->table[spool->unverified].at != 0)
      blocks[n++] = spool->unverified;
  spool->suspect = spool->unverified < spool->at.blocks;
  return tl_spool_check (spool, blocks, n, NULL, NULL);
}

int
tl_spool_verify (struct tl_spool *spool, char *error, size_t error_size)
{
  if (spool->changed.count > 0)
    return 0; /* the table in memory is ahead of the disk */
  tl_spool_note_writers (spool);
  if (!spool->suspect || verify_part (spool) == 0)
    return spool->suspect;
  return errno == EBADMSG ? overwritten (spool, error, error_size)
                          : tl_spool_fail (spool, "read", error, error_size);
}
