/* Sizes and times, as parameters and options take them. */
#include "config/typed.h"

#include "unit.h"

#define SECOND UINT64_C (1000000000)

START_TEST (times)
{
  static const struct {
    const char *text;
    uint64_t nanoseconds;
  } good[] = {
      {"0", 0},
      {"1", SECOND},
      {"1s", SECOND},
      {"1 s", SECOND},
      {"010", 10 * SECOND},
      {"0.25", SECOND / 4},
      {".5", SECOND / 2},
      {"5.", 5 * SECOND},
      {"5.s", 5 * SECOND},
      {"12.75", 12750000000},
      {"500ms", SECOND / 2},
      {"1.5 ms", 1500000},
      {"250us", 250000},
      {"0.001us", 1},
      {"0.0009us", 0},
      {"0.3333333333333333333333333", 333333333},
      {"000000000000000000000000007", 7 * SECOND},
      {" +5", 5 * SECOND},
      {"1e2", 100 * SECOND},
      {"2.5E-3s", 2500000},
      {"1e+1ms", 10000000},
      {"1e-1000", 0},
      {"5sec", 5 * SECOND},
      {"1 second", SECOND},
      {"5 seconds", 5 * SECOND},
      {"18446744073.709551615", UINT64_MAX},
  };

  for (int i = 0; i < UNIT_COUNT (good); i++) {
    uint64_t time;

    ck_assert_msg (tl_typed_time (&time, good[i].text, "s"), "%s",
                   good[i].text);
    ck_assert_uint_eq (time, good[i].nanoseconds);
  }
}
END_TEST

START_TEST (what_is_not_a_time)
{
  static const char *const bad[] = {"",
                                    " ",
                                    ".",
                                    "+",
                                    "s",
                                    ".s",
                                    "-1",
                                    "-0",
                                    "++1",
                                    "1.2.3",
                                    "1,5",
                                    "1 5",
                                    "1m",
                                    "1min",
                                    "1h",
                                    "1Ms",
                                    "1ss",
                                    "1s5",
                                    "0x10",
                                    "inf",
                                    "nan",
                                    "1e",
                                    "1e+",
                                    "1e 2",
                                    "e2",
                                    "1e1.5",
                                    "1e11",
                                    "1e1001",
                                    "1e-99999999999999999999",
                                    "18446744073.709551616",
                                    "99999999999999999999"};
  uint64_t time;

  for (int i = 0; i < UNIT_COUNT (bad); i++)
    ck_assert_msg (!tl_typed_time (&time, bad[i], "s"), "%s", bad[i]);
}
END_TEST

START_TEST (seconds_within_limits)
{
  uint64_t time = 7;

  ck_assert (!tl_typed_seconds (&time, "0.1999999", 200000, 2000000));
  ck_assert (!tl_typed_seconds (&time, "2.0000001", 200000, 2000000));
  ck_assert_uint_eq (time, 7);
  ck_assert (tl_typed_seconds (&time, "200ms", 200000, 2000000));
  ck_assert_uint_eq (time, 200000);
  ck_assert (tl_typed_seconds (&time, "2", 200000, 2000000));
  ck_assert_uint_eq (time, 2000000);
  ck_assert (tl_typed_seconds (&time, "1.0000019", 200000, 2000000));
  ck_assert_uint_eq (time, 1000001);
}
END_TEST

START_TEST (whole_microseconds)
{
  static const char *const same[] = {"200", "200us", "200 us", "0.2ms",
                                     "0.0002s"};
  static const char *const bad[] = {"0.5", "200.5", "0.0002", "10001", "1s"};
  uint64_t time;

  for (int i = 0; i < UNIT_COUNT (same); i++) {
    ck_assert (tl_typed_microseconds (&time, same[i], 10000));
    ck_assert_uint_eq (time, 200);
  }
  for (int i = 0; i < UNIT_COUNT (bad); i++)
    ck_assert_msg (!tl_typed_microseconds (&time, bad[i], 10000), "%s", bad[i]);
  ck_assert (tl_typed_microseconds (&time, "0", 10000));
  ck_assert_uint_eq (time, 0);
}
END_TEST

START_TEST (sizes)
{
  static const char *const same[] = {"4096", "4096B", "4K",    "4k",
                                     "4KB",  "4KiB",  "4 kib", "8s"};
  static const char *const bad[] = {"",   "K",     "4.5K", "-4K",
                                    "4X", "4KiBs", "8E"};
  uint64_t size;

  for (int i = 0; i < UNIT_COUNT (same); i++) {
    ck_assert_ptr_null (tl_typed_size (&size, same[i]));
    ck_assert_uint_eq (size, 4096);
  }
  for (int i = 0; i < UNIT_COUNT (bad); i++)
    ck_assert_msg (tl_typed_size (&size, bad[i]), "%s", bad[i]);
}
END_TEST

UNIT_MAIN ("numbers", times, what_is_not_a_time, seconds_within_limits,
           whole_microseconds, sizes)
