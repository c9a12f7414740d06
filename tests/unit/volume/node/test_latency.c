#include "node/latency.h"

#include "unit.h"

static struct tl_latency latency; /* of each test's own process */

START_TEST (nothing_added_is_zero)
{
  ck_assert_uint_eq (tl_latency_percentile (&latency, 500), 0);
}
END_TEST

START_TEST (one_value_is_every_percentile)
{
  for (uint64_t value = 0; value < UINT64_C (1) << 37;
       value = value * 5 / 4 + 1) {
    uint64_t shown;

    memset (&latency, 0, sizeof latency);
    tl_latency_add (&latency, value);
    shown = tl_latency_percentile (&latency, 500);
    ck_assert_uint_ge (shown, value);
    ck_assert_uint_le (shown, value + value / 16);
    ck_assert_uint_eq (tl_latency_percentile (&latency, 1), shown);
    ck_assert_uint_eq (tl_latency_percentile (&latency, 999), shown);
  }
}
END_TEST

START_TEST (percentiles_of_many)
{
  static const unsigned permille[] = {1, 10, 500, 900, 990, 999, 1000};

  for (uint64_t value = 1; value <= 100000; value++)
    tl_latency_add (&latency, value);
  for (size_t i = 0; i < sizeof permille / sizeof *permille; i++) {
    uint64_t exact = 100 * permille[i];
    uint64_t shown = tl_latency_percentile (&latency, permille[i]);

    ck_assert_uint_ge (shown, exact);
    ck_assert_uint_le (shown, exact + exact / 16);
  }
}
END_TEST

START_TEST (huge_values_stay_in_the_last_bucket)
{
  tl_latency_add (&latency, UINT64_MAX);
  tl_latency_add (&latency, UINT64_C (1) << 40);
  ck_assert_uint_eq (tl_latency_percentile (&latency, 1),
                     (UINT64_C (1) << 37) - 1);
  ck_assert_uint_eq (tl_latency_percentile (&latency, 999),
                     (UINT64_C (1) << 37) - 1);
}
END_TEST

START_TEST (all_buckets_in_turn)
{
  uint64_t most, last = 0, n = 0, count;
  unsigned bucket = 0;

  for (uint64_t value = 1; value <= 1023; value++)
    tl_latency_add (&latency, value);
  while ((count = tl_latency_next (&latency, &bucket, &most)) != 0) {
    ck_assert_uint_eq (most - last, count); /* each value once */
    last = most;
    n += count;
  }
  ck_assert_uint_eq (n, 1023);
  ck_assert_uint_eq (latency.sum, 523776);
}
END_TEST

/* ---- What for ---- */

static struct tl_waits waits;

START_TEST (a_mirrored_write)
{
  struct tl_request r = {
      .op = TL_OP_WRITE, .sent = 1010, .landed = 1100, .took = 30};

  tl_waits_add (&waits, &r, 1000, 1200, true);
  ck_assert_uint_eq (waits.link, 60);
  ck_assert_uint_eq (waits.partner, 30);
  ck_assert_uint_eq (waits.spool, 0);
  r.took = 1000; /* more than there was: another clock */
  tl_waits_add (&waits, &r, 1000, 1200, true);
  ck_assert_uint_eq (waits.link, 60);
  ck_assert_uint_eq (waits.partner, 120);
}
END_TEST

START_TEST (it_waits_on)
{
  struct tl_request r = {.op = TL_OP_WRITE,
                         .sent = 1010,
                         .landed = 1100,
                         .took = 30,
                         .held = 1110};

  tl_waits_add (&waits, &r, 1000, 1200, true);
  ck_assert_uint_eq (waits.spool, 90);
  ck_assert_uint_eq (waits.partner, 30);
  /* Without a spool it is the partner, or the view without it. */
  tl_waits_add (&waits, &r, 1000, 1200, false);
  ck_assert_uint_eq (waits.spool, 90);
  ck_assert_uint_eq (waits.partner, 150);
  /* The partner never answered. */
  r.landed = r.took = 0;
  tl_waits_add (&waits, &r, 1000, 1200, true);
  ck_assert_uint_eq (waits.spool, 180);
  ck_assert_uint_eq (waits.partner, 250);
  ck_assert_uint_eq (waits.link, 120);
}
END_TEST

START_TEST (others_do_not_count)
{
  struct tl_request r = {.op = TL_OP_READ, .sent = 1010, .landed = 1100};

  tl_waits_add (&waits, &r, 1000, 1200, true);
  r.op = TL_OP_WRITE;
  r.error = 5;
  tl_waits_add (&waits, &r, 1000, 1200, true);
  ck_assert_uint_eq (waits.link + waits.partner + waits.spool, 0);
}
END_TEST

START_TEST (stalls)
{
  struct tl_request r = {.op = TL_OP_READ};
  uint64_t now = 5 * TL_STALL;

  tl_waits_add (&waits, &r, now - 10, now, false); /* the first one ever */
  ck_assert_uint_eq (waits.stalls, 0);
  now += TL_STALL - 1;
  tl_waits_add (&waits, &r, 10, now, false); /* old, but others were answered */
  ck_assert_uint_eq (waits.stalls, 0);
  now += 3 * TL_STALL;
  tl_waits_add (&waits, &r, now - 10, now, false); /* nobody waited */
  ck_assert_uint_eq (waits.stalls, 0);
  now += TL_STALL;
  for (unsigned i = 0; i < 3; i++) /* all that waited count as one */
    tl_waits_add (&waits, &r, 10, now + i, false);
  ck_assert_uint_eq (waits.stalls, 1);
}
END_TEST

START_TEST (input_waits_from_the_missed_tick)
{
  const struct tl_ticks ticks = {
      .last_due = 1000, .last_ran = 5000, .next_due = 15000};

  ck_assert_uint_eq (tl_waits_since (&ticks, 900, 500), 900);
  ck_assert_uint_eq (tl_waits_since (&ticks, 4900, 5050), 1000);
  ck_assert_uint_eq (tl_waits_since (&ticks, 5100, 500), 1000);
  ck_assert_uint_eq (tl_waits_since (&ticks, 5100, 5050), 5100);
  ck_assert_uint_eq (tl_waits_since (&ticks, 9100, 500), 9100);
  ck_assert_uint_eq (tl_waits_since (&ticks, 19000, 500), 15000);
}
END_TEST

UNIT_MAIN ("latency", nothing_added_is_zero, one_value_is_every_percentile,
           percentiles_of_many, huge_values_stay_in_the_last_bucket,
           all_buckets_in_turn, a_mirrored_write, it_waits_on,
           others_do_not_count, stalls, input_waits_from_the_missed_tick)
