/* Pieces that go to a real file together. */
#include "core/map.h"
#include "spool/disk.h"

#include "unit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>

#define STEP (3 * TL_BLOCK)
#define PIECE (2 * TL_BLOCK)

static _Alignas (TL_BLOCK) unsigned char bytes[TL_DISK_PIECES * PIECE + 1];
static struct tl_disk_piece pieces[TL_DISK_PIECES];

static struct tl_disk
prepare (const unsigned char *from)
{
  struct tl_disk disk = {
      .fd = open (unit_path ("disk"), O_RDWR | O_CREAT | O_TRUNC, 0600)};
  uint64_t seed = 1;

  ck_assert_int_eq (tl_disk_reserve (&disk, TL_DISK_PIECES * STEP), 0);
  for (size_t i = 0; i < sizeof bytes; i++)
    bytes[i] = (unsigned char)unit_random (&seed);
  for (uint64_t i = 0; i < TL_DISK_PIECES; i++)
    pieces[i] = (struct tl_disk_piece){i * STEP, PIECE, from + i * PIECE};
  return disk;
}

static void
write_and_read (struct tl_disk disk)
{
  static const unsigned char gap[STEP - PIECE];
  unsigned char got[STEP];

  /* What the page cache has of an earlier write does not come back. */
  ck_assert_int_eq (tl_disk_write (&disk, STEP, sizeof gap, gap), 0);
  ck_assert_int_eq (tl_disk_write_pieces (&disk, pieces, TL_DISK_PIECES), 0);
  ck_assert_int_eq (tl_disk_flush (&disk), 0);
  for (unsigned i = 0; i < TL_DISK_PIECES; i++) {
    ck_assert_int_eq (tl_disk_read (&disk, pieces[i].offset, STEP, got), 0);
    ck_assert (memcmp (got, pieces[i].bytes, PIECE) == 0);
    ck_assert (memcmp (got + PIECE, gap, sizeof gap) == 0);
  }
  tl_disk_close (&disk);
}

START_TEST (together)
{
  write_and_read (prepare (bytes));
}
END_TEST

START_TEST (not_aligned)
{
  write_and_read (prepare (bytes + 1));
}
END_TEST

START_TEST (queue_refuses)
{
  struct tl_disk disk = prepare (bytes);

  disk.queue = 1;
  write_and_read (disk);
}
END_TEST

START_TEST (last_one_is_short)
{
  struct tl_disk disk = prepare (bytes);
  struct rlimit before, limit;
  int r, error;

  ck_assert_int_eq (getrlimit (RLIMIT_FSIZE, &before), 0);
  limit = before;
  limit.rlim_cur = pieces[TL_DISK_PIECES - 1].offset + TL_BLOCK;
  signal (SIGXFSZ, SIG_IGN);
  setrlimit (RLIMIT_FSIZE, &limit);
  r = tl_disk_write_pieces (&disk, pieces, TL_DISK_PIECES);
  error = errno;
  setrlimit (RLIMIT_FSIZE, &before);
  ck_assert_int_eq (r, -1);
  ck_assert_int_eq (error, EFBIG);
  tl_disk_close (&disk);
}
END_TEST

UNIT_MAIN ("spool-disk", together, not_aligned, queue_refuses,
           last_one_is_short)
