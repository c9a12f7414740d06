/* The histogram, at the scales of a node and of `twinlog bench`. */
#include "lib/histogram.h"

#include "unit.h"

#define VALUES 20000
#define BUCKETS (64 * 40)

static const struct tl_scale scales[] = {{4, 16 * 34}, {6, BUCKETS}};
static _Atomic uint64_t counts[BUCKETS], other[BUCKETS];
static uint64_t values[VALUES];

static void
clear (void)
{
  memset (counts, 0, sizeof counts);
  memset (other, 0, sizeof other);
}

/* What a histogram of only VALUE reports for it. */
static uint64_t
shown (struct tl_scale scale, uint64_t value)
{
  clear ();
  tl_histogram_add (scale, counts, value);
  return tl_histogram_percentile (scale, counts, 500);
}

static int
compare (const void *a, const void *b)
{
  const uint64_t *x = a, *y = b;

  return *x < *y ? -1 : *x > *y;
}

/* Against the sorted values themselves, of every magnitude that fits. */
START_TEST (percentiles)
{
  for (int s = 0; s < UNIT_COUNT (scales); s++) {
    struct tl_scale scale = scales[s];
    unsigned octaves = (scale.buckets >> scale.bits) + scale.bits - 1;
    uint64_t state = 1;

    clear ();
    for (unsigned i = 0; i < VALUES; i++) {
      values[i] = unit_random (&state) >> (63 - i % octaves);
      tl_histogram_add (scale, i % 3 ? counts : other, values[i]);
    }
    tl_histogram_merge (scale, counts, other);
    qsort (values, VALUES, sizeof values[0], compare);
    for (unsigned permille = 1; permille <= 1000; permille++) {
      uint64_t exact = values[permille * (VALUES / 1000) - 1];
      uint64_t got = tl_histogram_percentile (scale, counts, permille);

      ck_assert_uint_ge (got, exact);
      ck_assert_uint_le (got - exact, exact >> scale.bits);
    }
  }
}
END_TEST

START_TEST (small_values_are_exact)
{
  for (int s = 0; s < UNIT_COUNT (scales); s++)
    for (uint64_t value = 0; value < 2u << scales[s].bits; value++)
      ck_assert_uint_eq (shown (scales[s], value), value);
}
END_TEST

/* Status and metrics publish the upper ends. */
START_TEST (upper_ends)
{
  ck_assert_uint_eq (shown (scales[0], 32), 33);
  ck_assert_uint_eq (shown (scales[0], 1000), 1023);
  ck_assert_uint_eq (shown (scales[0], 1024), 1087);
  ck_assert_uint_eq (shown (scales[1], 128), 129);
  ck_assert_uint_eq (shown (scales[1], 1000), 1007);
  ck_assert_uint_eq (shown (scales[1], 1024), 1039);
}
END_TEST

START_TEST (the_rank_is_rounded_up)
{
  for (uint64_t value = 1; value <= 3; value++)
    tl_histogram_add (scales[0], counts, value);
  ck_assert_uint_eq (tl_histogram_percentile (scales[0], counts, 333), 1);
  ck_assert_uint_eq (tl_histogram_percentile (scales[0], counts, 334), 2);
}
END_TEST

START_TEST (nothing_and_too_much)
{
  ck_assert_uint_eq (tl_histogram_percentile (scales[1], counts, 500), 0);
  ck_assert_uint_eq (shown (scales[0], UINT64_MAX), (UINT64_C (1) << 37) - 1);
  ck_assert_uint_eq (shown (scales[1], UINT64_MAX), (UINT64_C (1) << 45) - 1);
}
END_TEST

UNIT_MAIN ("histogram", percentiles, small_values_are_exact, upper_ends,
           the_rank_is_rounded_up, nothing_and_too_much)
