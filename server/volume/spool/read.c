/* Reading the content back. */
#include "internal.h"

#include <errno.h>
#include <string.h>
#include <xxhash.h>

/* Blocks of the disk between two of interest that are read too: that is faster
 * than to read twice.
 */
#define GAP 16

/* How many of these BLOCKS are read at once, and the bytes of that. */
static uint64_t
choose_run (const struct tl_spool *spool, const uint64_t *blocks,
            uint64_t count, size_t *length)
{
  uint64_t first = spool->table[blocks[0]].at, last = first, n;

  for (n = 1; n < count; n++) {
    uint64_t at = spool->table[blocks[n]].at;

    if (at <= last || at - last > GAP || at - first >= TL_SPOOL_RUN / TL_BLOCK)
      break;
    last = at;
  }
  *length = (last - first + 1) * TL_BLOCK;
  return n;
}

/* How many of these BLOCKS are neighbours, on the disk too. */
static uint64_t
neighbours (const struct tl_spool *spool, const uint64_t *blocks,
            uint64_t count)
{
  uint64_t at = spool->table[blocks[0]].at, n = 1;

  while (n < count && blocks[n] == blocks[0] + n &&
         spool->table[blocks[n]].at == at + n)
    n++;
  return n;
}

/* What the disk holds from FIRST on is in the first buffer. */
static int
give_run (const struct tl_spool *spool, uint64_t first, const uint64_t *blocks,
          uint64_t count, tl_spool_take *take, void *opaque)
{
  for (uint64_t i = 0, n; i < count; i += n) {
    uint64_t from = spool->table[blocks[i]].at - first;
    const unsigned char *bytes = spool->buffer[0] + from * TL_BLOCK;

    n = neighbours (spool, blocks + i, count - i);
    for (uint64_t k = 0; k < n; k++)
      if (XXH3_64bits (bytes + k * TL_BLOCK, TL_BLOCK) !=
          spool->table[blocks[i + k]].sum) {
        errno = EBADMSG;
        return -1;
      }
    if (take && !take (opaque, blocks[i] * TL_BLOCK, n * TL_BLOCK, bytes))
      return 1;
  }
  return 0;
}

int
tl_spool_check (struct tl_spool *spool, const uint64_t *blocks, uint64_t count,
                tl_spool_take *take, void *opaque)
{
  int r = 0;

  for (uint64_t i = 0, n; r == 0 && i < count; i += n) {
    uint64_t first = spool->table[blocks[i]].at;
    size_t length;

    n = choose_run (spool, blocks + i, count - i, &length);
    r = tl_disk_read (&spool->disk, first * TL_BLOCK, length, spool->buffer[0]);
    if (r == 0)
      r = give_run (spool, first, blocks + i, n, take, opaque);
  }
  return r;
}

#define PART (TL_SPOOL_RUN / sizeof (uint64_t)) /* blocks of the disk */

/* The blocks of the volume that lie in the part of the content that begins at
 * FIRST, in the order of the disk: their number.
 */
static uint64_t
list_part (struct tl_spool *spool, uint64_t first)
{
  uint64_t *blocks = (uint64_t *)spool->buffer[1], n = 0;

  memset (blocks, 0, TL_SPOOL_RUN);
  for (uint64_t block = 0; block < spool->at.blocks; block++) {
    /* Without content it is 0, and far behind the part. */
    uint64_t at = spool->table[block].at - spool->at.content - first;

    if (at < PART)
      blocks[at] = block + 1;
  }
  for (uint64_t at = 0; at < PART; at++)
    if (blocks[at] != 0)
      blocks[n++] = blocks[at] - 1;
  return n;
}

int
tl_spool_check_all (struct tl_spool *spool, tl_spool_take *take, void *opaque)
{
  const struct tl_map *unused = &spool->free;
  uint64_t first = tl_map_next (unused, 0, false);
  int r = 0;

  while (r == 0 && first < unused->blocks) {
    uint64_t n = list_part (spool, first), end = first + PART;

    r = tl_spool_check (spool, (const uint64_t *)spool->buffer[1], n, take,
                        opaque);
    first = end < unused->blocks ? tl_map_next (unused, end, false) : end;
  }
  return r;
}
