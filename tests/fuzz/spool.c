/* A spool, on a disk in memory.  One that is refused is not written to.  One
 * that is taken gives each block once; and after one more moment and a restart
 * it gives the same, with that change.
 *
 * Input: a bit for each block whose checksums are left as they are 1, the block
 * to change 1, then how each block of the disk begins: see `given`.  A block of
 * the content begins with its number.
 */
#include "fuzz.h"

#include "core/frame.h"
#include "spool/internal.h"

#define BLOCKS 6
#define SIZE (BLOCKS * TL_BLOCK)
#define CHANGES 3 /* of a record, that the input has room for */
#define RECORDS 4

/* Places in a superblock. */
enum {
  SUM = 8,
  SUMMED = 16,
  EPOCH = 32,
  TABLE = 88,
  TABLE_SUM = 96,
  NAMES = 104
};

struct volume {
  unsigned char blocks[BLOCKS][TL_BLOCK];
  bool has[BLOCKS];
  uint64_t bytes;
};

static struct tl_spool_layout at;
static unsigned char (*disk)[TL_BLOCK];
static bool written;
static char error[1024];

/* ---- The disk ---- */

int
tl_disk_reserve (struct tl_disk *unused, uint64_t length)
{
  return 0;
}

int
tl_disk_read (struct tl_disk *unused, uint64_t offset, size_t length,
              void *bytes)
{
  HOLDS ((__uint128_t)offset + length <= tl_spool_space (SIZE));
  memcpy (bytes, (char *)disk + offset, length);
  return 0;
}

int
tl_disk_write (struct tl_disk *unused, uint64_t offset, size_t length,
               const void *bytes)
{
  HOLDS ((__uint128_t)offset + length <= tl_spool_space (SIZE));
  memcpy ((char *)disk + offset, bytes, length);
  written = true;
  return 0;
}

int
tl_disk_flush (struct tl_disk *unused)
{
  return 0;
}

void
tl_disk_forget (struct tl_disk *unused)
{
}

static void
blank_disk (void)
{
  size_t space = tl_spool_space (SIZE);

  if (!disk) {
    tl_spool_lay_out (&at, SIZE);
    disk = calloc (1, space);
    HOLDS (disk);
    fuzz_file ("spool", disk, space); /* it is opened and measured */
  }
  memset (disk, 0, space);
  written = false;
}

/* ---- From the input to the disk ---- */

/* How many bytes of BLOCK the input has. */
static size_t
given (uint64_t block)
{
  if (block < at.table[0])
    return NAMES + 2 * TL_NAME_SIZE + sizeof (struct tl_uuid);
  if (block < at.log)
    return (BLOCKS + 1) * TL_SPOOL_ENTRY;
  return TL_SPOOL_RECORD + CHANGES * TL_SPOOL_CHANGE;
}

static void
put_sum (unsigned char *to, const void *bytes, size_t length)
{
  tl_put (&to, tl_payload_checksum (bytes, length), 8);
}

/* One whose checksum is 0 keeps it: its content is lost. */
static void
mend_entry (unsigned char *entry)
{
  struct tl_reader in = {.at = entry, .left = TL_SPOOL_ENTRY};
  uint64_t block = tl_get (&in, 8);

  if (block < at.content + at.content_blocks && tl_get (&in, 8) != 0)
    put_sum (entry + 8, disk[block], TL_BLOCK);
}

static void
mend (uint64_t block)
{
  unsigned char *bytes = disk[block], sum[8];
  struct tl_spool_record record;

  if (block < at.table[0]) {
    put_sum (sum, disk[at.table[bytes[TABLE + 7] & 1]], TL_BLOCK);
    put_sum (bytes + TABLE_SUM, sum, sizeof sum);
    put_sum (bytes + SUM, bytes + SUMMED, TL_BLOCK - SUMMED);
  } else if (block < at.log) {
    for (unsigned i = 0; i < BLOCKS; i++)
      mend_entry (bytes + i * TL_SPOOL_ENTRY);
  } else if (tl_spool_decode_record (&record, bytes) &&
             record.changes < 2 * at.log_blocks * TL_BLOCK / TL_SPOOL_CHANGE) {
    for (unsigned i = 0; i < CHANGES; i++)
      mend_entry (bytes + TL_SPOOL_RECORD + i * TL_SPOOL_CHANGE + 8);
    tl_spool_encode_record (&record, bytes);
  }
}

static void
make_disk (struct tl_reader *in, unsigned left)
{
  blank_disk ();
  for (uint64_t i = 0; i < at.log + RECORDS; i++)
    fuzz_copy (in, disk[i], given (i));
  for (uint64_t i = at.content; i < at.content + at.content_blocks; i++)
    memcpy (disk[i], &i, sizeof i);
  /* Backwards: a checksum is of what lies behind it. */
  for (uint64_t i = at.log + RECORDS; i-- > 0;)
    if (!(left >> i & 1))
      mend (i);
}

/* ---- The spool ---- */

/* NULL: it is refused. */
static struct tl_spool *
open_spool (void)
{
  const struct tl_spool_config config = {
      .path = fuzz_path ("spool"), .size = SIZE, .volume = "v", .node = "a"};
  struct tl_spool *spool;

  return tl_spool_open (&spool, &config, error, sizeof error) == 0 ? spool
                                                                   : NULL;
}

static bool
take (void *opaque, uint64_t offset, uint64_t length, const void *bytes)
{
  struct volume *volume = opaque;

  HOLDS ((__uint128_t)offset + length <= SIZE);
  HOLDS (offset % TL_BLOCK == 0 && length % TL_BLOCK == 0);
  for (uint64_t i = offset / TL_BLOCK; i < (offset + length) / TL_BLOCK; i++) {
    HOLDS (!volume->has[i]);
    volume->has[i] = true;
  }
  memcpy ((char *)volume->blocks + offset, bytes, length);
  volume->bytes += length;
  return true;
}

static bool
read_spool (struct tl_spool *spool, struct volume *volume)
{
  memset (volume, 0, sizeof *volume);
  if (tl_spool_read (spool, take, volume, error, sizeof error) == -1) {
    fuzz_one_line (error);
    return false;
  }
  HOLDS (volume->bytes == tl_spool_bytes (spool));
  return true;
}

/* The moment 77, in which RUN has changed.  False: no number is left for it. */
static bool
commit (struct tl_spool *spool, struct tl_blocks run, const void *bytes,
        bool closed)
{
  const struct tl_spool_moment moment = {.id = 77, .closed = closed};

  HOLDS (tl_spool_put (spool, &run, 1, bytes, error, sizeof error) == 0);
  if (tl_spool_commit (spool, &moment, error, sizeof error) == 0)
    return true;
  HOLDS (spool->epoch >= INT64_MAX);
  return false;
}

void
fuzz_one (struct tl_reader *in)
{
  static const unsigned char content[TL_BLOCK] = "new";
  static struct volume first, second;
  unsigned left = (unsigned)tl_get (in, 1);
  struct tl_blocks run = {tl_get (in, 1) % BLOCKS, 1, true};
  struct tl_spool_moment moment;
  struct tl_spool *spool;

  make_disk (in, left);
  spool = open_spool ();
  if (!spool) {
    fuzz_one_line (error);
    HOLDS (!written);
  } else if (read_spool (spool, &first) &&
             commit (spool, run, content, false)) {
    memcpy (first.blocks[run.block], content, TL_BLOCK);
    tl_spool_close (spool);
    spool = open_spool ();
    HOLDS (spool && read_spool (spool, &second));
    HOLDS (tl_spool_moment (spool, &moment) && moment.id == 77);
    HOLDS (memcmp (first.blocks, second.blocks, SIZE) == 0);
  }
  tl_spool_close (spool);
}

/* The id of a new spool. */
ssize_t
__wrap_getrandom (void *bytes, size_t length, unsigned flags)
{
  memset (bytes, 1, length);
  return (ssize_t)length;
}

static void
seed (unsigned left, unsigned changed)
{
  seed_number (left, 1);
  seed_number (changed, 1);
  for (uint64_t block = 0; block < at.log + RECORDS; block++)
    seed_bytes (disk[block], given (block));
  seed_end ();
}

/* After each moment of a short life, with both tables and a log. */
void
fuzz_seeds (void)
{
  static const unsigned char content[CHANGES * TL_BLOCK];
  struct tl_spool *spool;

  blank_disk ();
  spool = open_spool ();
  HOLDS (spool);
  for (unsigned i = 0; i < 4 + RECORDS; i++) {
    seed (0, i);
    commit (spool, (struct tl_blocks){i % 4, CHANGES, i != 5}, content, i == 1);
  }
  seed (1u << (at.log + RECORDS - 1), 0); /* the last record is torn */
  memset (disk[at.log], 0, RECORDS * TL_BLOCK);
  memset (disk[0] + EPOCH, 0xff, 8); /* no moment can follow */
  seed (0, 0);
  tl_spool_close (spool);
}
