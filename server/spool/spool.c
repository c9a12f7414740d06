#include "spool.h"

#include "internal.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <xxhash.h>

int
tl_spool_fail (struct tl_spool *spool, const char *doing, char *error,
               size_t error_size)
{
  spool->failed = true;
  if (errno == EBADMSG)
    snprintf (error, error_size,
              "%s: the spool is damaged: it is not what was written; if the "
              "other node has the data, remove it, and it is made anew",
              spool->path);
  else if (errno == ENOENT)
    snprintf (error, error_size,
              "%s: the spool was removed; what removes files there?",
              spool->path);
  else
    snprintf (error, error_size,
              "%s: cannot %s the spool: %m; check the disk, and open it again",
              spool->path, doing);
  return -1;
}

/* ---- Open ---- */

/* All at once, and touched now: later there may be none. */
static int
take_memory (struct tl_spool *spool)
{
  size_t sums = spool->at.table_blocks * 8;
  size_t table = spool->at.table_blocks * TL_BLOCK;
  size_t before = TL_SPOOL_CHANGES * sizeof *spool->before;
  unsigned char *at;

  spool->memory_size = 2 * TL_SPOOL_RUN + table + before + sums;
  at = mmap (NULL, spool->memory_size, PROT_READ | PROT_WRITE,
             MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
  if (at == MAP_FAILED)
    return -1;
  spool->memory = at;
  spool->buffer[0] = at;
  spool->buffer[1] = at + TL_SPOOL_RUN;
  spool->table = (void *)(at + 2 * TL_SPOOL_RUN);
  spool->before = (void *)(at + 2 * TL_SPOOL_RUN + table);
  spool->sums = (uint64_t *)(at + 2 * TL_SPOOL_RUN + table + before);
  if (tl_map_init (&spool->changed, spool->at.blocks) == -1 ||
      tl_map_init (&spool->free, spool->at.content_blocks) == -1 ||
      tl_map_init (&spool->stale[0], spool->at.table_blocks) == -1 ||
      tl_map_init (&spool->stale[1], spool->at.table_blocks) == -1)
    return -1;
  return 0;
}

static int
write_zeroes (struct tl_spool *spool, uint64_t from, uint64_t end)
{
  uint64_t most = TL_SPOOL_RUN / TL_BLOCK, n;

  memset (spool->buffer[0], 0, TL_SPOOL_RUN);
  for (; from < end; from += n) {
    n = end - from < most ? end - from : most;
    if (tl_disk_write (&spool->disk, from * TL_BLOCK, n * TL_BLOCK,
                       spool->buffer[0]) == -1)
      return -1;
  }
  return 0;
}

/* So many blocks at once get their first write, where they would get it one by
 * one.
 */
#define AHEAD 256

static int
write_ahead (struct tl_spool *spool)
{
  uint64_t n = spool->at.content_blocks - spool->fresh;
  uint64_t from = spool->at.content + spool->fresh;

  n = n < AHEAD ? n : AHEAD;
  spool->fresh += n;
  return write_zeroes (spool, from, from + n);
}

/* Make a spool without a moment. */
static int
create (struct tl_spool *spool, const struct tl_spool_config *config)
{
  const struct tl_spool_moment none = {0};
  struct tl_spool_super *super = &spool->super;

  while (super->id == 0)
    if (getrandom (&super->id, sizeof super->id, 0) == -1)
      super->id = 0;
  super->size = config->size;
  snprintf (super->volume, sizeof super->volume, "%s", config->volume);
  snprintf (super->node, sizeof super->node, "%s", config->node);
  for (unsigned i = 0; i < 2; i++)
    tl_map_set (&spool->stale[i], 0, spool->at.table_blocks);
  tl_map_set (&spool->free, 0, spool->at.content_blocks);
  if (write_zeroes (spool, spool->at.table[0], spool->at.content) == -1 ||
      write_ahead (spool) == -1)
    return -1;
  return tl_spool_write_table (spool, 0, &none);
}

/* Go to the last moment that the disk holds. */
static int
load (struct tl_spool *spool)
{
  if (tl_spool_load_table (spool) == -1)
    return -1;
  return tl_spool_log_read (spool);
}

/* Mend what a crash has left: one superblock of two, and a torn record.  The
 * flush is for all that was read, too: a process that was killed may have left
 * it in the page cache only.
 */
static int
mend (struct tl_spool *spool)
{
  if (tl_spool_write_super (spool, !spool->slot) == -1 ||
      tl_spool_log_end (spool) == -1)
    return -1;
  return tl_disk_flush (&spool->disk);
}

static int
open_spool (struct tl_spool *spool, const struct tl_spool_config *config,
            char *error, size_t error_size)
{
  int found;

  if (tl_spool_open_file (spool, error, error_size) == -1)
    return -1;
  /* After an error of the disk, the page cache has what the disk has not. */
  tl_disk_forget (&spool->disk);
  found = tl_spool_find (spool, config, error, error_size);
  if (found == -1 ||
      (found == 0 && tl_spool_reserve (spool, error, error_size) == -1))
    return -1;
  if (found == 1 && load (spool) == -1)
    return tl_spool_fail (spool, "read", error, error_size);
  if ((found == 1 ? mend (spool) : create (spool, config)) == -1)
    return tl_spool_fail (spool, "write", error, error_size);
  return 0;
}

int
tl_spool_open (struct tl_spool **result, const struct tl_spool_config *config,
               char *error, size_t error_size)
{
  struct tl_spool *spool = calloc (1, sizeof *spool);

  assert (config->size > 0 && config->size % TL_BLOCK == 0);
  if (spool != NULL) {
    spool->disk.fd = -1;
    spool->path = strdup (config->path);
    tl_spool_lay_out (&spool->at, config->size);
  }
  if (spool == NULL || spool->path == NULL || take_memory (spool) == -1)
    snprintf (error, error_size, "%s: not enough memory to open the spool",
              config->path);
  else if (open_spool (spool, config, error, error_size) == 0) {
    *result = spool;
    return 0;
  }
  tl_spool_close (spool);
  return -1;
}

void
tl_spool_close (struct tl_spool *spool)
{
  if (spool == NULL)
    return;
  if (spool->disk.fd != -1)
    tl_disk_close (&spool->disk);
  tl_map_free (&spool->changed);
  tl_map_free (&spool->free);
  tl_map_free (&spool->stale[0]);
  tl_map_free (&spool->stale[1]);
  if (spool->memory != NULL)
    munmap (spool->memory, spool->memory_size);
  free (spool->path);
  free (spool);
}

/* ---- Use ---- */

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
              write_ahead (spool) == -1)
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
  bool by_log =
      tl_spool_log_fits (spool) && moment->closed == spool->moment.closed;

  if (check_usable (spool, error, error_size) == -1)
    return -1;
  /* No spool comes so far by counting, and 0 says that there is no moment. */
  if (spool->epoch >= INT64_MAX) {
    errno = EBADMSG;
    return tl_spool_fail (spool, "write", error, error_size);
  }
  if ((by_log ? tl_spool_log_write (spool, spool->epoch + 1, moment)
              : tl_spool_write_table (spool, spool->epoch + 1, moment)) == -1)
    return tl_spool_fail (spool, "write", error, error_size);
  tl_spool_accept (spool);
  spool->epoch++;
  spool->moment = *moment;
  return 0;
}
