#include "spool.h"

#include "internal.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <xxhash.h>

int
tl_spool_fail_with (struct tl_spool *spool, const char *problem, char *error,
                    size_t error_size)
{
  spool->failed = true;
  snprintf (error, error_size, "%s: %s", spool->path, problem);
  return -1;
}

int
tl_spool_fail (struct tl_spool *spool, const char *doing, char *error,
               size_t error_size)
{
  char problem[200];

  if (errno == EBADMSG)
    return tl_spool_fail_with (
        spool,
        "the spool is damaged: it is not what was written; " TL_SPOOL_REWRITTEN,
        error, error_size);
  if (errno == ENOENT)
    return tl_spool_fail_with (
        spool, "the spool was removed; find out what removed it", error,
        error_size);
  snprintf (problem, sizeof problem, "cannot %s the spool: %m; check the disk",
            doing);
  return tl_spool_fail_with (spool, problem, error, error_size);
}

static int
check_usable (const struct tl_spool *spool, char *error, size_t error_size)
{
  if (!spool->failed)
    return 0;
  snprintf (error, error_size,
            "%s: the spool cannot be used since it failed; open it again",
            spool->path);
  return -1;
}

bool
tl_spool_moment (const struct tl_spool *spool, struct tl_spool_moment *moment)
{
  *moment = spool->moment;
  return spool->epoch != 0;
}

uint64_t
tl_spool_number (const struct tl_spool *spool)
{
  return spool->epoch;
}

uint64_t
tl_spool_id (const struct tl_spool *spool)
{
  return spool->super.id;
}

bool
tl_spool_was_blank (const struct tl_spool *spool)
{
  return spool->was_blank;
}

void
tl_spool_label (struct tl_spool *spool, const struct tl_uuid *uuid)
{
  if (!tl_uuid_zero (uuid))
    spool->label = *uuid;
}

bool
tl_spool_mislabelled (const struct tl_spool *spool)
{
  return !tl_uuid_zero (&spool->super.uuid) &&
         !tl_uuid_equal (&spool->super.uuid, &spool->label);
}

uint64_t
tl_spool_bytes (const struct tl_spool *spool)
{
  return (spool->free.blocks - spool->free.count) * TL_BLOCK;
}

int
tl_spool_read (struct tl_spool *spool, tl_spool_take *take, void *opaque,
               char *error, size_t error_size)
{
  if (check_usable (spool, error, error_size) == -1)
    return -1;
  assert (spool->changed.count == 0);
  if (tl_spool_check_all (spool, take, opaque) == -1)
    return tl_spool_fail (spool, "read", error, error_size);
  return 0;
}

/* Writes that go to the disk together. */
struct batch {
  struct tl_disk_piece pieces[TL_DISK_PIECES];
  unsigned n;
  uint64_t end; /* the block behind the last piece */
};

/* A block that changes twice frees its first place, which may still be in the
 * batch: so the places of one batch only go up.
 */
static int
add_piece (struct tl_spool *spool, struct batch *batch, uint64_t at,
           uint64_t blocks, const void *bytes)
{
  if (batch->n == TL_DISK_PIECES || at < batch->end) {
    if (tl_disk_write_pieces (&spool->disk, batch->pieces, batch->n) == -1)
      return -1;
    batch->n = 0;
  }
  batch->pieces[batch->n++] =
      (struct tl_disk_piece){at * TL_BLOCK, blocks * TL_BLOCK, bytes};
  batch->end = at + blocks;
  return 0;
}

static int
put_content (struct tl_spool *spool, const struct tl_blocks *runs, unsigned n,
             const unsigned char *bytes, uint64_t left)
{
  struct batch batch = {.n = 0};
  bool few = left <= TL_SPOOL_FEW;
  uint64_t at = 0, room = 0;

  for (unsigned i = 0; i < n; i++)
    for (uint64_t k = 0; k < runs[i].count; k++) {
      struct tl_spool_entry entry = {0};

      if (runs[i].content) {
        if (room == 0) {
          room = tl_spool_room (spool, left, few, &at);
          if (few && at + room > spool->at.content + spool->fresh &&
              tl_spool_write_ahead (spool) == -1)
            return -1;
          if (add_piece (spool, &batch, at, room, bytes) == -1)
            return -1;
          left -= room;
        }
        entry.at = at++;
        entry.sum = XXH3_64bits (bytes, TL_BLOCK);
        bytes += TL_BLOCK;
        room--;
      }
      if (tl_spool_change (spool, runs[i].block + k, &entry) == -1)
        return -1;
    }
  return tl_disk_write_pieces (&spool->disk, batch.pieces, batch.n);
}

int
tl_spool_put (struct tl_spool *spool, const struct tl_blocks *runs, unsigned n,
              const void *bytes, char *error, size_t error_size)
{
  uint64_t blocks = 0;

  if (check_usable (spool, error, error_size) == -1)
    return -1;
  if (spool->changed.count == 0)
    tl_spool_note_writers (spool);
  for (unsigned i = 0; i < n; i++)
    blocks += runs[i].content ? runs[i].count : 0;
  if (put_content (spool, runs, n, bytes, blocks) == -1)
    return tl_spool_fail (spool, "write", error, error_size);
  return 0;
}

int
tl_spool_commit (struct tl_spool *spool, const struct tl_spool_moment *moment,
                 char *error, size_t error_size)
{
  /* A torn record is dropped, and so would be one that the disk has lost.  That
   * nothing came after a moment, or that something does, must not go that way.
   */
  bool by_log = tl_spool_log_fits (spool) &&
                moment->closed == spool->moment.closed &&
                moment->lossless == spool->moment.lossless &&
                tl_uuid_equal (&spool->label, &spool->super.uuid);

  if (check_usable (spool, error, error_size) == -1)
    return -1;
  /* No spool comes so far by counting, and 0 says that there is no moment. */
  if (spool->epoch >= INT64_MAX) {
    errno = EBADMSG;
    return tl_spool_fail (spool, "write", error, error_size);
  }
  /* A new superblock would hide that the spool was overwritten. */
  if (!by_log && tl_spool_probe (spool, error, error_size) == -1)
    return -1;
  if ((by_log ? tl_spool_log_write (spool, spool->epoch + 1, moment)
              : tl_spool_write_table (spool, spool->epoch + 1, moment)) == -1)
    return tl_spool_fail (spool, "write", error, error_size);
  tl_spool_accept (spool);
  spool->epoch++;
  spool->moment = *moment;
  return tl_spool_written (spool, error, error_size);
}
