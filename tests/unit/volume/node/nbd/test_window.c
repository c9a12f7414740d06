/* The size of the window.  tests/integration/test_window.py has the rest. */
#include "node/nbd/window.h"

#include "unit.h"

static uint64_t
size (uint64_t mbit, uint64_t round_trip, uint64_t gain)
{
  return tl_window_size (
      &(struct tl_meter){.rate = mbit * 125000,
                         .limits = true,
                         .gain = gain,
                         .first.tcp.round_trip = round_trip});
}

START_TEST (is_open_unless_the_link_limits)
{
  ck_assert_uint_eq (tl_window_size (&(struct tl_meter){.rate = 125000000}),
                     UINT64_MAX);
}
END_TEST

START_TEST (takes_two_log_blocks_up_to_a_gigabit)
{
  ck_assert_uint_gt (size (10, 200, 0), 128 << 10);
  ck_assert_uint_le (size (1000, 200, 0), 256 << 10);
}
END_TEST

START_TEST (fills_a_long_link)
{
  ck_assert_uint_gt (size (10000, 20000, 0), 50000000);
}
END_TEST

START_TEST (grows_with_compression)
{
  ck_assert_uint_eq (size (1000, 200, 200), 3 * size (1000, 200, 0));
}
END_TEST

UNIT_MAIN ("window", is_open_unless_the_link_limits,
           takes_two_log_blocks_up_to_a_gigabit, fills_a_long_link,
           grows_with_compression)
