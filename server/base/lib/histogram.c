#include "lib/histogram.h"

static uint64_t
count_of (const _Atomic uint64_t *counts, unsigned bucket)
{
  return atomic_load_explicit (&counts[bucket], memory_order_relaxed);
}

/* The largest value of a bucket. */
static uint64_t
upper_end (struct tl_scale scale, unsigned bucket)
{
  unsigned fine = 1u << scale.bits;

  if (bucket < 2 * fine)
    return bucket;
  return ((uint64_t)(fine + bucket % fine + 1) << (bucket / fine - 1)) - 1;
}

void
tl_histogram_merge (struct tl_scale scale, _Atomic uint64_t *counts,
                    const _Atomic uint64_t *other)
{
  for (unsigned i = 0; i < scale.buckets; i++)
    atomic_fetch_add_explicit (&counts[i], count_of (other, i),
                               memory_order_relaxed);
}

uint64_t
tl_histogram_percentile (struct tl_scale scale, const _Atomic uint64_t *counts,
                         unsigned permille)
{
  uint64_t total = 0, seen = 0, rank;

  for (unsigned i = 0; i < scale.buckets; i++)
    total += count_of (counts, i);
  if (!total)
    return 0;
  rank = (total * permille + 999) / 1000;
  for (unsigned i = 0; i < scale.buckets; i++) {
    seen += count_of (counts, i);
    if (seen >= rank)
      return upper_end (scale, i);
  }
  return upper_end (scale, scale.buckets - 1);
}

uint64_t
tl_histogram_next (struct tl_scale scale, const _Atomic uint64_t *counts,
                   unsigned *bucket, uint64_t *most)
{
  uint64_t count = 0;

  while (!count && *bucket < scale.buckets) {
    count = count_of (counts, *bucket);
    *most = upper_end (scale, (*bucket)++);
  }
  return count;
}
