/* Which blocks have changed, for whoever keeps another copy. */
#include "internal.h"

#include <string.h>

int
tl_store_watch (struct tl_store *store)
{
  return tl_map_init (&store->changed, store->size / TL_BLOCK);
}

/* From the cursor on, but not around the end: one range has them all. */
static void
take_runs (struct tl_store *store, unsigned most, struct tl_changes *changes)
{
  struct tl_map *map = &store->changed;

  while (map->count > 0 && changes->n < most && changes->blocks < most) {
    struct tl_blocks run = {.block = tl_map_next (map, store->cursor, true)};

    if (run.block == map->blocks) {
      store->cursor = 0;
      if (changes->n > 0)
        return;
      continue;
    }
    run.content = tl_map_test (&store->allocated, run.block);
    run.count = tl_map_run (map, run.block,
                            run.content ? most - changes->blocks : map->blocks);
    run.count = tl_map_run (&store->allocated, run.block, run.count);
    tl_map_clear (map, run.block, run.count);
    store->cursor = run.block + run.count;
    changes->blocks += run.content ? run.count : 0;
    changes->runs[changes->n++] = run;
  }
}

static void
copy_runs (const struct tl_store *store, const struct tl_changes *changes)
{
  unsigned char *to = changes->to;

  for (unsigned i = 0; i < changes->n; i++) {
    const struct tl_blocks *run = &changes->runs[i];

    if (run->content)
      to = mempcpy (to, store->base + run->block * TL_BLOCK,
                    run->count * TL_BLOCK);
  }
}

void
tl_store_take_changes (struct tl_store *store, unsigned most, void *to,
                       struct tl_changes *changes)
{
  const struct tl_blocks *last;
  uint64_t offset, length;

  *changes = (struct tl_changes){.to = to, .number = -1};
  take_runs (store, most < TL_CHANGES ? most : TL_CHANGES, changes);
  if (changes->blocks == 0)
    return;
  last = &changes->runs[changes->n - 1];
  offset = changes->runs[0].block * TL_BLOCK;
  length = (last->block + last->count) * TL_BLOCK - offset;
  tl_store_enter (store, offset, length);
  changes->number = tl_copies_begin (&store->copies, offset, length);
  if (changes->number == -1)
    copy_runs (store, changes);
}

void
tl_store_copy_changes (struct tl_store *store, const struct tl_changes *changes)
{
  if (changes->number == -1)
    return;
  copy_runs (store, changes);
  tl_copies_end (&store->copies, changes->number);
}

void
tl_store_unchanged (struct tl_store *store)
{
  tl_map_clear (&store->changed, 0, store->changed.blocks);
}

void
tl_store_changed_all (struct tl_store *store)
{
  tl_map_set (&store->changed, 0, store->changed.blocks);
}

uint64_t
tl_store_changed_bytes (const struct tl_store *store)
{
  return store->changed.count * TL_BLOCK;
}
