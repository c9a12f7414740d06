/* The log: a record for each moment since the table was written.
 *
 * A record and the blocks that it names become durable with one flush, in any
 * order.  So the last one may be torn, and then never was a moment.  Each one
 * before it was durable before the next was begun.
 */
#include "internal.h"

#include "lib/byte.h"

#include <errno.h>

static uint64_t
byte_of (const struct tl_spool *spool, uint64_t at)
{
  return (spool->at.log + at) * TL_BLOCK;
}

bool
tl_spool_log_fits (const struct tl_spool *spool)
{
  uint64_t changes = spool->changed.count;

  return changes <= TL_SPOOL_CHANGES &&
         tl_spool_record_blocks (changes) <=
             spool->at.log_blocks - spool->log_used;
}

int
tl_spool_log_write (struct tl_spool *spool, uint64_t epoch,
                    const struct tl_spool_moment *moment)
{
  struct tl_spool_record record = {.id = spool->super.id,
                                   .epoch = epoch,
                                   .moment = *moment,
                                   .changes = spool->changed.count};
  uint64_t blocks = tl_spool_record_blocks (record.changes);
  unsigned char *at = spool->buffer[0] + TL_SPOOL_RECORD;

  for (uint64_t i = 0; i < record.changes; i++) {
    uint64_t block = spool->before[i].block;

    tl_put (&at, block, 8);
    tl_put (&at, spool->table[block].at, 8);
    tl_put (&at, spool->table[block].sum, 8);
  }
  memset (at, 0, (size_t)(spool->buffer[0] + blocks * TL_BLOCK - at));
  tl_spool_encode_record (&record, spool->buffer[0]);
  if (tl_disk_write (&spool->disk, byte_of (spool, spool->log_used),
                     blocks * TL_BLOCK, spool->buffer[0]) == -1 ||
      tl_disk_flush (&spool->disk) == -1)
    return -1;
  spool->log_last = spool->log_used;
  spool->log_used += blocks;
  return 0;
}

/* Read the block AT of the log.  1: a record of this spool begins there. */
static int
read_head (struct tl_spool *spool, uint64_t at, struct tl_spool_record *record,
           unsigned char *block)
{
  if (at >= spool->at.log_blocks)
    return 0;
  if (tl_disk_read (&spool->disk, byte_of (spool, at), TL_BLOCK, block) == -1)
    return -1;
  return tl_spool_decode_record (record, block) &&
         record->id == spool->super.id;
}

/* Read the record that follows the last moment into the first buffer.  1: it is
 * there, and whole.
 */
static int
read_next (struct tl_spool *spool, struct tl_spool_record *record)
{
  unsigned char *bytes = spool->buffer[0];
  uint64_t blocks;
  int r = read_head (spool, spool->log_used, record, bytes);

  if (r != 1 || record->epoch != spool->epoch + 1 ||
      record->changes > TL_SPOOL_CHANGES)
    return r == -1 ? -1 : 0;
  blocks = tl_spool_record_blocks (record->changes);
  if (blocks > spool->at.log_blocks - spool->log_used)
    return 0;
  if (tl_disk_read (&spool->disk, byte_of (spool, spool->log_used),
                    blocks * TL_BLOCK, bytes) == -1)
    return -1;
  return tl_spool_record_holds (record, bytes);
}

static int
change_all (struct tl_spool *spool, const struct tl_spool_record *record)
{
  struct tl_reader in = {.at = spool->buffer[0] + TL_SPOOL_RECORD,
                         .left = record->changes * TL_SPOOL_CHANGE};

  while (in.left > 0) {
    uint64_t block = tl_get (&in, 8), at = tl_get (&in, 8);
    const struct tl_spool_entry entry = {at, tl_get (&in, 8)};

    if (tl_spool_change (spool, block, &entry) == -1)
      return -1;
  }
  return 0;
}

/* Is the content there that the last changes name? */
static int
check_changes (struct tl_spool *spool)
{
  uint64_t *blocks = (uint64_t *)spool->buffer[1], n = 0;

  for (uint64_t i = 0; i < spool->changed.count; i++)
    if (spool->table[spool->before[i].block].at != 0)
      blocks[n++] = spool->before[i].block;
  return tl_spool_check (spool, blocks, n, NULL, NULL);
}

/* A record behind the end was begun when all before it was durable. */
static int
check_end (struct tl_spool *spool)
{
  struct tl_spool_record record;

  for (uint64_t at = spool->log_used; at < spool->at.log_blocks; at++) {
    int r = read_head (spool, at, &record, spool->buffer[0]);

    if (r == 1 && record.epoch > spool->epoch + 1) {
      errno = EBADMSG;
      return -1;
    }
    if (r == -1)
      return -1;
  }
  return 0;
}

int
tl_spool_log_read (struct tl_spool *spool)
{
  struct tl_spool_record record, next;
  int r;

  spool->epoch = spool->super.epoch;
  spool->moment = spool->super.moment;
  spool->log_used = 0;
  while ((r = read_next (spool, &record)) == 1) {
    uint64_t end = spool->log_used + tl_spool_record_blocks (record.changes);

    if (change_all (spool, &record) == -1)
      return -1;
    r = read_head (spool, end, &next, spool->buffer[0]);
    if (r == -1)
      return -1;
    if ((r == 0 || next.epoch != record.epoch + 1) &&
        check_changes (spool) == -1) {
      if (errno != EBADMSG)
        return -1;
      tl_spool_undo (spool);
      break;
    }
    tl_spool_accept (spool);
    spool->epoch = record.epoch;
    spool->moment = record.moment;
    spool->log_last = spool->log_used;
    spool->log_used = end;
  }
  return r == -1 ? -1 : check_end (spool);
}

int
tl_spool_log_end (struct tl_spool *spool)
{
  if (spool->log_used == spool->at.log_blocks)
    return 0;
  memset (spool->buffer[0], 0, TL_BLOCK);
  return tl_disk_write (&spool->disk, byte_of (spool, spool->log_used),
                        TL_BLOCK, spool->buffer[0]);
}
