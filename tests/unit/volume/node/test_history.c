#include "node/history.h"

#include "unit.h"

#define SECOND UINT64_C (1000000)
#define FIVE (5 * SECOND)

/* Of each test's own process. */
static struct tl_history history;
static struct tl_latency latency;
static struct tl_waits waits;

static void
write_some (unsigned n, uint64_t microseconds)
{
  while (n--)
    tl_latency_add (&latency, microseconds);
}

START_TEST (an_interval_has_only_its_own_writes)
{
  const struct tl_interval second = {.end = 4 * FIVE,
                                     .length = 2 * FIVE,
                                     .p50 = 20,
                                     .p99 = 30,
                                     .writes = 100,
                                     .bytes = 400,
                                     .latency = 98 * 20 + 2 * 30,
                                     .link = 1,
                                     .partner = 2,
                                     .spool = 3};

  tl_history_add (&history, FIVE, 0, &latency, &waits);
  ck_assert_ptr_null (tl_history_at (&history, 0));
  write_some (1000, 5);
  waits = (struct tl_waits){.link = 100, .partner = 200, .spool = 300};
  tl_history_add (&history, 2 * FIVE, 4000, &latency, &waits);
  write_some (98, 20);
  write_some (2, 30);
  waits = (struct tl_waits){.link = 101, .partner = 202, .spool = 303};
  tl_history_add (&history, 4 * FIVE, 4400, &latency, &waits);

  ck_assert_uint_eq (tl_history_at (&history, 0)->p99, 5);
  ck_assert (memcmp (tl_history_at (&history, 1), &second, sizeof second) == 0);
  tl_history_add (&history, 5 * FIVE, 4400, &latency, &waits);
  ck_assert_uint_eq (tl_history_at (&history, 2)->p99, 0);
}
END_TEST

START_TEST (the_oldest_intervals_go)
{
  for (unsigned i = 0; i <= 2 * TL_INTERVALS + 7; i++) {
    write_some (i, 10);
    tl_history_add (&history, (i + 1) * FIVE, 0, &latency, &waits);
  }
  for (unsigned i = 0; i < TL_INTERVALS; i++)
    ck_assert_uint_eq (tl_history_at (&history, i)->writes,
                       TL_INTERVALS + 8 + i);
  ck_assert_ptr_null (tl_history_at (&history, TL_INTERVALS));
}
END_TEST

START_TEST (the_fifth_tick_is_due_even_if_early)
{
  tl_history_add (&history, FIVE, 0, &latency, &waits);
  ck_assert (!tl_history_due (&history, 2 * FIVE - SECOND + 1000));
  ck_assert (tl_history_due (&history, 2 * FIVE - 1000));
}
END_TEST

UNIT_MAIN ("history", an_interval_has_only_its_own_writes,
           the_oldest_intervals_go, the_fifth_tick_is_due_even_if_early)
