/* Clearing a store without waiting for its memory to be zeroed.
 *
 * A cleared block is stale: it has no content and reads as zeroes, but its
 * memory still holds the old bytes.  It is zeroed by tl_store_scrub, or before
 * an operation that would expose those bytes.  A stale block is never
 * allocated, is always backed, and is the target of no copy in flight.
 */
#include "internal.h"

#include <string.h>

/* Blocks that one call of tl_store_scrub zeroes. */
#define SCRUB 256u

/* Every block whose bit in the allocation map is ALLOCATED becomes stale. */
static void
mark (struct tl_store *store, bool allocated)
{
  const struct tl_map *map = &store->allocated;

  for (uint64_t i = 0; i < tl_map_words (map->blocks); i++) {
    uint64_t bits = allocated ? map->words[i] : ~map->words[i];

    if (i == map->blocks / 64)
      bits &= (UINT64_C (1) << map->blocks % 64) - 1;
    bits &= ~store->stale.words[i];
    store->stale.words[i] |= bits;
    store->stale.count += (unsigned)__builtin_popcountll (bits);
  }
  store->scrubbed = 0;
}

void
tl_store_clear (struct tl_store *store)
{
  tl_store_enter (store, 0, store->size);
  tl_store_changed_all (store);
  if (store->allocated.count == 0)
    return;
  /* No memory is released: other processes might take it. */
  tl_header_set_stale (&store->header, true);
  mark (store, true);
  tl_map_clear (&store->allocated, 0, store->allocated.blocks);
}

void
tl_stale_recover (struct tl_store *store)
{
  if (tl_header_is_stale (&store->header))
    mark (store, false);
}

void
tl_stale_zero (struct tl_store *store, uint64_t first, uint64_t count)
{
  uint64_t end = first + count, run;

  for (; store->stale.count > 0 && first < end; first += run) {
    run = tl_map_run (&store->stale, first, end - first);
    if (!tl_map_test (&store->stale, first))
      continue;
    memset (store->base + first * TL_BLOCK, 0, run * TL_BLOCK);
    tl_map_clear (&store->stale, first, run);
  }
}

void
tl_stale_overwrite (struct tl_store *store, uint64_t offset, uint64_t length)
{
  if (store->stale.count == 0 || length == 0)
    return;
  if (offset % TL_BLOCK)
    tl_stale_zero (store, tl_block_first (offset), 1);
  if ((offset + length) % TL_BLOCK)
    tl_stale_zero (store, tl_block_first (offset + length), 1);
  tl_map_clear (&store->stale, tl_block_first (offset),
                tl_block_count (offset, length));
}

bool
tl_store_scrub (struct tl_store *store)
{
  if (store->stale.count > 0) {
    uint64_t first = tl_map_next (&store->stale, store->scrubbed, true);
    uint64_t left = store->stale.blocks - first;

    store->scrubbed = first + (left < SCRUB ? left : SCRUB);
    tl_stale_zero (store, first, store->scrubbed - first);
  }
  if (store->stale.count > 0)
    return true;
  tl_header_set_stale (&store->header, false);
  return false;
}
