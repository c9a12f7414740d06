/* The size of the window, on a model of a link, and the end of a write in
 * pieces.  tests/integration/test_window.py has the rest.
 */
#include "node/nbd/client.h"
#include "node/nbd/window.h"

#include "unit.h"

#include <errno.h>
#include <sys/param.h>

#define SECOND UINT64_C (1000000)
#define GIGABIT UINT64_C (125000000)
#define WRITE UINT64_C (131072)

static uint64_t
size (uint64_t mbit, uint64_t round_trip, uint64_t gain)
{
  return tl_meter_window (
      &(struct tl_meter){.rate = mbit * 125000,
                         .limits = true,
                         .gain = gain,
                         .first.tcp.round_trip = round_trip});
}

START_TEST (is_open_unless_the_link_limits)
{
  ck_assert_uint_eq (tl_meter_window (&(struct tl_meter){.rate = 125000000}),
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

/* Eight large writes are always outstanding, beside small ones. */
static struct {
  uint64_t rate, round_trip;
  uint64_t nodes;         /* microseconds that they add to each round trip */
  uint64_t pause;         /* so many times as long as each write took */
  uint64_t piece_percent; /* by which the CPU makes pieces slower */
} cable = {.rate = GIGABIT, .round_trip = 200, .nodes = 60};
static struct tl_meter meter;
static struct tl_sample sample = {.now = 1};
static uint64_t saturated; /* measurements */
static uint64_t queue;     /* mean microseconds of it in the last run */

/* The rate of bulk, in thousandths of the link's. */
static uint64_t
run (unsigned seconds)
{
  uint64_t end = sample.now + seconds * SECOND, bytes = 0, waits = 0;
  struct tl_measured measured;

  while (sample.now < end) {
    uint64_t piece = tl_meter_piece (&meter);
    uint64_t length = piece ? MIN (piece, WRITE) : WRITE;
    uint64_t window =
        MIN (MAX (tl_meter_window (&meter), 2 * length), 8 * WRITE);
    uint64_t wire = length * SECOND / cable.rate;
    uint64_t cycle = wire + cable.round_trip + cable.nodes;
    uint64_t took = MAX (wire + (piece ? wire * cable.piece_percent / 100 : 0),
                         cycle * length / window);

    waits +=
        (took * window / length - MIN (cycle, took * window / length)) * took;
    bytes += length;
    sample.now += took * (1 + cable.pause);
    sample.tcp.busy += took;
    sample.tcp.acked += length;
    sample.tcp.backlog = window;
    sample.tcp.round_trip = cable.round_trip;
    sample.link_wait += took;
    meter.fitted |= piece != 0;
    if (tl_meter_sent (&meter, length, 0) &&
        tl_meter_sample (&meter, &sample, &measured))
      saturated += measured.saturated;
  }
  queue = waits / (seconds * SECOND);
  return bytes * 1000 / seconds / cable.rate;
}

static void
is_fitted (void)
{
  run (10);
  ck_assert_uint_ge (run (20), 980);
  ck_assert_uint_lt (queue, 30);
}

START_TEST (fits_the_nodes)
{
  for (unsigned i = 0; i < 4; i++) {
    cable.nodes = (uint64_t[]){60, 600, 20, 300}[i];
    is_fitted ();
  }
}
END_TEST

START_TEST (follows_the_link)
{
  is_fitted ();
  cable.rate *= 10;
  is_fitted ();
  cable.rate /= 10;
  is_fitted ();
}
END_TEST

START_TEST (survives_stalls)
{
  is_fitted ();
  for (unsigned i = 0; i < 20; i++) {
    sample.now += 20000;
    sample.tcp.busy += 20000;
    ck_assert_uint_ge (run (1), 970);
  }
  is_fitted ();
}
END_TEST

START_TEST (costly_pieces_are_given_up)
{
  cable.piece_percent = 15;
  run (2);
  ck_assert_uint_ge (run (20), 990);
  cable.piece_percent = 0;
  is_fitted ();
}
END_TEST

/* Or all that waits would go onto the link, and uncompressed. */
START_TEST (a_pause_leaves_the_window)
{
  is_fitted ();
  for (unsigned i = 0; i < 20; i++) {
    sample.now += SECOND;
    ck_assert_uint_ge (run (1), 970);
    ck_assert_uint_lt (queue, 100);
  }
}
END_TEST

/* The client writes as much as before, but the link has room for more. */
START_TEST (a_faster_link_is_not_saturated)
{
  is_fitted ();
  cable.pause = 7;
  cable.rate *= 8;
  cable.round_trip = cable.nodes = 1;
  run (1);
  saturated = 0;
  run (10);
  ck_assert_uint_eq (saturated, 0);
  ck_assert_uint_eq (tl_meter_piece (&meter), 0);
}
END_TEST

/* The write itself is its last piece.  One piece fails, in any place. */
START_TEST (a_write_fails_with_any_piece)
{
  static struct tl_node node;
  struct tl_nbd_client client = {.node = &node};

  for (unsigned turn = 0; turn < 9; turn++) {
    struct tl_nbd_request *pieces[3], *whole;

    for (unsigned i = 0; i < 3; i++) {
      pieces[i] = tl_nbd_take (&client, 0);
      pieces[i]->bulk = false;
      pieces[i]->error = i == turn % 3 ? ENOSPC : 0;
    }
    whole = pieces[0]->whole = pieces[1]->whole = pieces[2];
    whole->pieces = 2;
    for (unsigned i = 0; i < 3; i++)
      ck_assert_ptr_eq (tl_window_ended (pieces[(i + turn / 3) % 3]),
                        i == 2 ? whole : NULL);
    ck_assert_int_eq (whole->error, ENOSPC);
    tl_nbd_give (whole);
    ck_assert_uint_eq (client.requests, 0);
  }
  tl_nbd_memory_free (&node.nbd.memory);
}
END_TEST

UNIT_MAIN ("window", is_open_unless_the_link_limits,
           takes_two_log_blocks_up_to_a_gigabit, fills_a_long_link,
           grows_with_compression, fits_the_nodes, follows_the_link,
           survives_stalls, costly_pieces_are_given_up,
           a_pause_leaves_the_window, a_faster_link_is_not_saturated,
           a_write_fails_with_any_piece)
