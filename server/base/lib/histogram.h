/* A histogram of durations with a bounded relative error, in a fixed array of
 * counts that the caller owns.  Any number of threads may add to it at once,
 * without a lock.
 */
#ifndef TWINLOG_LIB_HISTOGRAM_H
#define TWINLOG_LIB_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>

/* Each power of two has 2^bits buckets, so the relative error is at most
 * 2^-bits, and values below 2^(bits + 1) are exact.  The last bucket also
 * counts all values beyond it.
 */
struct tl_scale {
  unsigned bits;
  unsigned buckets; /* length of the array */
};

/* Inline, so that the write path computes with a constant SCALE. */
static inline void
tl_histogram_add (struct tl_scale scale, _Atomic uint64_t *counts,
                  uint64_t value)
{
  unsigned bucket = (unsigned)value;

  if (value >= 1u << scale.bits) {
    unsigned shift = 63 - scale.bits - (unsigned)__builtin_clzll (value);

    bucket = (shift << scale.bits) + (unsigned)(value >> shift);
    if (bucket >= scale.buckets)
      bucket = scale.buckets - 1;
  }
  atomic_fetch_add_explicit (&counts[bucket], 1, memory_order_relaxed);
}

/* Add all that OTHER has counted. */
void tl_histogram_merge (struct tl_scale scale, _Atomic uint64_t *counts,
                         const _Atomic uint64_t *other);

/* The value that PERMILLE (1 to 1000) of 1000 did not exceed: the upper end of
 * its bucket.  0 if the histogram is empty.
 */
uint64_t tl_histogram_percentile (struct tl_scale scale,
                                  const _Atomic uint64_t *counts,
                                  unsigned permille);

/* The count of the first bucket from *BUCKET on that is not empty, and in *MOST
 * its upper end; *BUCKET is then the next bucket.  0: there is none.
 */
uint64_t tl_histogram_next (struct tl_scale scale,
                            const _Atomic uint64_t *counts, unsigned *bucket,
                            uint64_t *most);

#endif
