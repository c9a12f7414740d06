/* The table: where the content of each block is, and its checksum.
 *
 * In memory there is one, which has the changes that no moment has yet.  On the
 * disk there are two, written in turn, and of each only the blocks that changed
 * since its last turn.
 */
#include "internal.h"

#include <endian.h>
#include <errno.h>
#include <string.h>
#include <xxhash.h>

/* Each gap between used blocks takes a write of its own.  One of fewer blocks
 * than WORTH is left to grow, unless LOOKS of them follow each other.  With a
 * larger WORTH the gaps would be used up faster than they grow.
 */
#define WORTH 4
#define LOOKS 16

static uint64_t
lowest_free (struct tl_spool *spool)
{
  spool->lowest = tl_map_next (&spool->free, spool->lowest, true);
  return spool->lowest;
}

/* Go on in a circle, so that the gaps have had the most time to grow. */
static uint64_t
next_gap (struct tl_spool *spool, uint64_t most)
{
  const struct tl_map *map = &spool->free;

  for (unsigned looks = 1;; looks++) {
    uint64_t first = tl_map_next (map, spool->next, true), n;

    if (first == map->blocks)
      first = lowest_free (spool);
    n = tl_map_run (map, first, most);
    spool->next = first + n;
    if (n == most || n >= WORTH || looks == LOOKS)
      return first;
  }
}

uint64_t
tl_spool_room (struct tl_spool *spool, uint64_t most, bool few, uint64_t *at)
{
  uint64_t first = few ? lowest_free (spool) : next_gap (spool, most);

  *at = spool->at.content + first;
  return tl_map_run (&spool->free, first, most);
}

/* Nothing names the content of this entry any more. */
static void
set_free (struct tl_spool *spool, const struct tl_spool_entry *entry)
{
  uint64_t at = entry->at - spool->at.content;

  if (entry->at == 0)
    return;
  tl_map_set (&spool->free, at, 1);
  if (at < spool->lowest)
    spool->lowest = at;
}

static int
set_used (struct tl_spool *spool, const struct tl_spool_entry *entry)
{
  uint64_t at = entry->at - spool->at.content;

  if (entry->at == 0)
    return 0;
  /* Of two entries for one block, only one would be read back. */
  if (at >= spool->at.content_blocks || !tl_map_test (&spool->free, at)) {
    errno = EBADMSG;
    return -1;
  }
  tl_map_clear (&spool->free, at, 1);
  if (at >= spool->fresh)
    spool->fresh = at + 1;
  return 0;
}

static int
find_free (struct tl_spool *spool)
{
  tl_map_set (&spool->free, 0, spool->at.content_blocks);
  spool->lowest = spool->fresh = 0;
  for (uint64_t block = 0; block < spool->at.blocks; block++)
    if (set_used (spool, &spool->table[block]) == -1)
      return -1;
  return 0;
}

int
tl_spool_change (struct tl_spool *spool, uint64_t block,
                 const struct tl_spool_entry *entry)
{
  struct tl_map *changed = &spool->changed;

  if (block >= spool->at.blocks) {
    errno = EBADMSG;
    return -1;
  }
  if (tl_map_test (changed, block)) {
    set_free (spool, &spool->table[block]);
  } else {
    if (changed->count < TL_SPOOL_CHANGES)
      spool->before[changed->count] =
          (struct tl_spool_before){block, spool->table[block]};
    tl_map_set (changed, block, 1);
    tl_map_set (&spool->stale[0], block / TL_SPOOL_ENTRIES, 1);
    tl_map_set (&spool->stale[1], block / TL_SPOOL_ENTRIES, 1);
  }
  spool->table[block] = *entry;
  return set_used (spool, entry);
}

static void
forget_changes (struct tl_spool *spool)
{
  struct tl_map *changed = &spool->changed;

  if (changed->count > TL_SPOOL_CHANGES)
    tl_map_clear (changed, 0, changed->blocks);
  while (changed->count > 0)
    tl_map_clear (changed, spool->before[changed->count - 1].block, 1);
}

void
tl_spool_accept (struct tl_spool *spool)
{
  uint64_t n = spool->changed.count;

  if (n > TL_SPOOL_CHANGES)
    find_free (spool); /* it has checked each entry before */
  else
    for (uint64_t i = 0; i < n; i++)
      set_free (spool, &spool->before[i].entry);
  forget_changes (spool);
}

void
tl_spool_undo (struct tl_spool *spool)
{
  for (uint64_t i = 0; i < spool->changed.count; i++) {
    const struct tl_spool_before *before = &spool->before[i];

    set_free (spool, &spool->table[before->block]);
    spool->table[before->block] = before->entry;
  }
  forget_changes (spool);
}

static uint64_t
sum_of_sums (const struct tl_spool *spool)
{
  return XXH3_64bits (spool->sums, spool->at.table_blocks * 8);
}

/* The same on every machine, since they are summed up in turn. */
static void
sum_up (struct tl_spool *spool, uint64_t first, uint64_t count)
{
  for (uint64_t i = 0; i < count; i++)
    spool->sums[first + i] =
        htobe64 (XXH3_64bits (spool->buffer[0] + i * TL_BLOCK, TL_BLOCK));
}

int
tl_spool_load_table (struct tl_spool *spool)
{
  const struct tl_spool_entry *from = (const void *)spool->buffer[0];
  uint64_t most = TL_SPOOL_RUN / TL_BLOCK, n;

  for (uint64_t at = 0; at < spool->at.table_blocks; at += n) {
    struct tl_spool_entry *to = spool->table + at * TL_SPOOL_ENTRIES;

    n = spool->at.table_blocks - at;
    n = n < most ? n : most;
    if (tl_disk_read (&spool->disk,
                      (spool->at.table[spool->super.table] + at) * TL_BLOCK,
                      n * TL_BLOCK, spool->buffer[0]) == -1)
      return -1;
    sum_up (spool, at, n);
    for (uint64_t i = 0; i < n * TL_SPOOL_ENTRIES; i++)
      to[i] =
          (struct tl_spool_entry){be64toh (from[i].at), be64toh (from[i].sum)};
  }
  tl_map_clear (&spool->stale[spool->super.table], 0, spool->at.table_blocks);
  tl_map_set (&spool->stale[!spool->super.table], 0, spool->at.table_blocks);
  errno = EBADMSG;
  return sum_of_sums (spool) == spool->super.table_sum ? find_free (spool) : -1;
}

/* Write what is stale of table WHICH. */
static int
write_stale (struct tl_spool *spool, unsigned which)
{
  struct tl_spool_entry *to = (void *)spool->buffer[0];
  struct tl_map *stale = &spool->stale[which];

  while (stale->count > 0) {
    uint64_t first = tl_map_next (stale, 0, true);
    uint64_t n = tl_map_run (stale, first, TL_SPOOL_RUN / TL_BLOCK);
    const struct tl_spool_entry *from = spool->table + first * TL_SPOOL_ENTRIES;

    for (uint64_t i = 0; i < n * TL_SPOOL_ENTRIES; i++)
      to[i] =
          (struct tl_spool_entry){htobe64 (from[i].at), htobe64 (from[i].sum)};
    sum_up (spool, first, n);
    if (tl_disk_write (&spool->disk,
                       (spool->at.table[which] + first) * TL_BLOCK,
                       n * TL_BLOCK, to) == -1)
      return -1;
    tl_map_clear (stale, first, n);
  }
  return 0;
}

int
tl_spool_write_super (struct tl_spool *spool, unsigned slot)
{
  tl_spool_encode_super (&spool->super, spool->buffer[0]);
  return tl_disk_write (&spool->disk, slot * TL_BLOCK, TL_BLOCK,
                        spool->buffer[0]);
}

int
tl_spool_write_table (struct tl_spool *spool, uint64_t epoch,
                      const struct tl_spool_moment *moment)
{
  unsigned which = !spool->super.table;

  /* The first flush makes durable what the superblock will vouch for, and the
   * second copy of the last superblock, in case this write is torn.
   */
  if (write_stale (spool, which) == -1 || tl_disk_flush (&spool->disk) == -1)
    return -1;
  spool->super.epoch = epoch;
  spool->super.moment = *moment;
  spool->super.uuid = spool->label;
  spool->super.table = which;
  spool->super.table_sum = sum_of_sums (spool);
  if (tl_spool_write_super (spool, 0) == -1 ||
      tl_disk_flush (&spool->disk) == -1)
    return -1;
  spool->log_used = 0;
  return tl_spool_write_super (spool, 1);
}
