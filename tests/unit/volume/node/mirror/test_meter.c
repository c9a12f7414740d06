/* The meter, and what is decided from it, on a model of a link: no clock. */
#include "node/mirror/payoff.h"
#include "node/mirror/saturation.h"

#include "unit.h"

#include <sys/param.h>

#define SECOND UINT64_C (1000000)
#define GIGABIT UINT64_C (125000000)
#define FRAME UINT64_C (131072)

static struct load {
  uint64_t rate, round_trip; /* of the link */
  uint64_t length, depth;    /* of the writes */
  uint64_t pause, peer;  /* microseconds after each write, and in the peer */
  uint64_t lz4, percent; /* its MB/s, and the size of its result */
  bool resync;
} load;

/* Two frames in flight never block a socket.  The data saves less time on the
 * wire than it takes to compress.
 */
static const struct load bulk = {.rate = GIGABIT,
                                 .round_trip = 200,
                                 .length = FRAME,
                                 .depth = 2,
                                 .lz4 = 250,
                                 .percent = 60};

static struct tl_meter meter;
static struct tl_payoff payoff;
static struct tl_saturation saturation;
static struct tl_sample sample = {.now = 1};
static uint64_t spent; /* microseconds of compression in the last run */

static void
write_one (void)
{
  uint64_t bytes = load.length, cpu = 0, wire, busy;
  struct tl_measured measured;
  bool hidden;

  payoff.lone = load.depth == 1;
  if (tl_payoff_likely (&payoff, &meter, (uint32_t)load.length)) {
    cpu = load.length / load.lz4;
    bytes = load.length * load.percent / 100;
    tl_payoff_tried (&payoff, &meter, (uint32_t)load.length,
                     (uint32_t)(load.length - bytes), cpu * 1000);
  }
  spent += cpu;
  wire = bytes * SECOND / load.rate;
  busy = MAX (wire, (wire + load.round_trip + load.peer) / load.depth);
  hidden = load.depth > 1 && cpu < busy;
  sample.now += load.pause + (load.depth > 1 ? MAX (cpu, busy) : cpu + busy);
  sample.tcp.busy += busy;
  sample.tcp.acked += bytes;
  sample.tcp.backlog = hidden ? bytes * load.depth : bytes;
  sample.tcp.round_trip = load.round_trip;
  sample.link_wait += wire * load.depth + load.round_trip;
  sample.peer_wait += load.peer;
  meter.resync |= load.resync;
  tl_payoff_sent (&payoff, &meter, bytes);
  if (tl_meter_sent (&meter, bytes, load.length - bytes) &&
      tl_meter_sample (&meter, &sample, &measured))
    tl_saturation_add (&saturation, &measured);
}

/* The throughput, in percent of the link's rate. */
static uint64_t
run (unsigned seconds)
{
  uint64_t end = sample.now + seconds * SECOND, bytes = 0;

  for (spent = 0; sample.now < end; bytes += load.length)
    write_one ();
  return bytes * 100 / seconds / load.rate;
}

static bool
saturated (void)
{
  return tl_saturation_recent (&saturation, sample.now);
}

static void
is_left_alone (void)
{
  run (10);
  ck_assert_uint_eq (spent, 0);
  ck_assert_uint_eq (saturation.total, 0);
}

START_TEST (compression_overlaps_sending)
{
  load = bulk;
  ck_assert_uint_ge (run (10), 160);
  ck_assert (saturated ());
  ck_assert_uint_eq (saturation.rate / 1000000, 125);
}
END_TEST

START_TEST (compression_continues_without_the_queue)
{
  load = bulk;
  load.percent = 10;
  ck_assert_uint_ge (run (20), 190);
  ck_assert (!saturated ());

  load.rate *= 25;
  run (20);
  run (1);
  ck_assert_uint_eq (spent, 0);
}
END_TEST

START_TEST (a_lone_write_must_save_its_time)
{
  load = bulk;
  load.depth = 1;
  load.lz4 = 220;
  run (10);
  ck_assert_uint_lt (spent, SECOND / 10);
  load.lz4 = 1000;
  ck_assert_uint_ge (run (10), 105);
}
END_TEST

START_TEST (a_slow_cpu_gives_up_until_the_link_is_slower)
{
  load = bulk;
  load.lz4 = 60;
  ck_assert_uint_ge (run (10), 99);
  ck_assert_uint_lt (spent, 10 * SECOND / 400);
  load.rate /= 10;
  ck_assert_uint_ge (run (2), 145);
}
END_TEST

START_TEST (incompressible_data_is_seldom_tried)
{
  load = bulk;
  run (10);
  load.percent = 100;
  ck_assert_uint_ge (run (10), 99);
  ck_assert_uint_lt (spent, 10 * SECOND / 80);
  load = bulk;
  ck_assert_uint_ge (run (1), 155);
}
END_TEST

START_TEST (gains_cover_misses_and_a_stall)
{
  load = bulk;
  run (1);
  tl_payoff_tried (&payoff, &meter, FRAME, FRAME / 2, 3000 * SECOND);
  for (unsigned i = 0; i < 8; i++)
    tl_payoff_tried (&payoff, &meter, FRAME, 0, 500000);
  ck_assert (tl_payoff_likely (&payoff, &meter, TL_COMPRESS_MIN));
  ck_assert (!tl_payoff_likely (&payoff, &meter, TL_COMPRESS_MIN - 1));
  for (unsigned i = 0; i < 24; i++)
    tl_payoff_tried (&payoff, &meter, FRAME, 0, 5000);
  ck_assert (!tl_payoff_likely (&payoff, &meter, FRAME));
}
END_TEST

START_TEST (small_commits)
{
  load = bulk;
  load.depth = 1;
  load.round_trip = 20;
  for (load.length = 4096; load.length <= 32768; load.length *= 2)
    is_left_alone ();

  load = bulk;
  run (1);
  load.depth = 1;
  load.length = 4096;
  run (1);
  ck_assert_uint_eq (spent, 0);
}
END_TEST

START_TEST (many_small_frames)
{
  load = bulk;
  load.length /= 8;
  load.depth *= 8;
  ck_assert_uint_ge (run (10), 160);
}
END_TEST

START_TEST (a_long_round_trip)
{
  load = bulk;
  load.round_trip = 10000;
  is_left_alone ();
}
END_TEST

START_TEST (a_slow_peer)
{
  load = bulk;
  load.peer = 5000;
  is_left_alone ();
}
END_TEST

START_TEST (a_fast_link_is_compressed_only_on_request)
{
  load = bulk;
  load.rate *= 10;
  load.depth = 10;
  load.lz4 = 4000;
  run (5);
  ck_assert_uint_eq (spent, 0);
  ck_assert (saturated ());
  payoff.eager = true;
  ck_assert_uint_ge (run (5), 160);
}
END_TEST

START_TEST (a_lost_path_is_no_measurement)
{
  load = bulk;
  run (1);
  sample.tcp.acked /= 2;
  ck_assert_uint_ge (run (1), 165);
}
END_TEST

START_TEST (what_does_not_saturate)
{
  load = bulk;
  load.resync = true;
  ck_assert_uint_ge (run (10), 160);
  load = bulk;
  load.pause = 1000;
  run (10);
  load = bulk;
  for (unsigned i = 0; i < 10; i++) { /* bursts between outages */
    run (2);
    sample.now += 5 * SECOND;
    sample.tcp.busy += 5 * SECOND;
  }
  ck_assert (!saturated ());
}
END_TEST

START_TEST (saturation_is_remembered)
{
  load = bulk;
  run (4);
  sample.now += 14 * (60 * SECOND);
  run (1);
  ck_assert (saturated ());
  sample.now += 60 * SECOND;
  ck_assert (!saturated ());
  ck_assert_uint_eq (saturation.total / SECOND, 4);
}
END_TEST

UNIT_MAIN ("meter", compression_overlaps_sending,
           compression_continues_without_the_queue,
           a_lone_write_must_save_its_time,
           a_slow_cpu_gives_up_until_the_link_is_slower,
           incompressible_data_is_seldom_tried, gains_cover_misses_and_a_stall,
           small_commits, many_small_frames, a_long_round_trip, a_slow_peer,
           a_fast_link_is_compressed_only_on_request,
           a_lost_path_is_no_measurement, what_does_not_saturate,
           saturation_is_remembered)
