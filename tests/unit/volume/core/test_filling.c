/* A partner that is no member, or takes no data, makes nobody wait. */
#include "cluster.h"
#include "unit.h"

#include <errno.h>

/* A write waits so long at first for a node that is about to join. */
#define PATIENCE 50000u

static struct cluster c;
static struct unit_request r, r2;
static struct tl_status s;

#define status_of(i) (cluster_status (&c, i, &s), &s)

/* Node a alone, with N blocks that node b lacks, and no link. */
static void
begin_alone (unsigned n)
{
  cluster_create (&c);
  cluster_cut (&c, false);
  cluster_run (&c);
  for (unsigned i = 0; i < n; i++) {
    cluster_write (&c, 0, &r, i * TL_BLOCK, TL_BLOCK, 'a');
    ck_assert (r.done && r.core.error == 0);
  }
  ck_assert_uint_eq (status_of (0)->out_of_sync, n * TL_BLOCK);
}

static void
check_equal (void)
{
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_uint_eq (s.out_of_sync, 0);
  ck_assert_int_eq (status_of (1)->disk, TL_DISK_UPTODATE);
  ck_assert_int_eq (memcmp (c.nodes[0].bytes, c.nodes[1].bytes, SIZE), 0);
}

static unsigned
count (const char *text, const char *word)
{
  unsigned n = 0;

  for (; (text = strstr (text, word)) != NULL; text++)
    n++;
  return n;
}

/* While it is filled a write is answered at once, whatever the target does;
 * what it changes is copied again.
 */
START_TEST (filling_holds_up_no_write)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.resync_rate = 10 * TL_BLOCK; /* a second */
  begin_alone (8);
  c.link = true;
  cluster_pass (&c, 300000);
  ck_assert_int_eq (status_of (0)->link, TL_LINK_SYNCSOURCE);
  ck_assert (tl_core_resyncs (c.nodes[0].core));
  ck_assert (!tl_core_mirrors (c.nodes[0].core));
  /* The target has not been told that it has everything. */
  ck_assert_uint_gt (status_of (1)->out_of_sync, 0);
  c.hold_frames = true;
  for (unsigned i = 0; i < BLOCKS; i++) {
    cluster_write (&c, 0, &r, i * TL_BLOCK, TL_BLOCK, 'b');
    ck_assert (r.done && r.core.error == 0);
  }
  cluster_zero (&c, 0, &r, 3 * TL_BLOCK, 2 * TL_BLOCK);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_uint_eq (status_of (0)->out_of_sync, SIZE);
  c.hold_frames = false;
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert_int_eq (c.nodes[1].bytes[0], 'b');
  ck_assert_int_eq (c.nodes[1].bytes[3 * TL_BLOCK], 0);
  ck_assert (!tl_core_resyncs (c.nodes[0].core));
  ck_assert (tl_core_mirrors (c.nodes[0].core));
  check_equal ();
  cluster_free (&c);
}
END_TEST

/* A write to what is just being copied: the acknowledgement of the copy says
 * nothing of it, also not after a restart.
 */
START_TEST (write_outlives_the_copy_under_way)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.keep = true;
  c.extra.resync_rate = 4 * TL_BLOCK; /* a second */
  begin_alone (4);
  c.link = c.hold_acks = true;
  cluster_pass (&c, 100000);
  ck_assert_int_eq (c.nodes[1].bytes[3 * TL_BLOCK], 'a');
  cluster_write (&c, 0, &r, TL_BLOCK, 100, 'b');
  ck_assert (r.done && r.core.error == 0);
  c.hold_acks = false;
  cluster_run (&c);
  /* Of the two that are left on either side, one is copied again. */
  ck_assert_uint_eq (status_of (0)->out_of_sync, 2 * TL_BLOCK);
  cluster_kill (&c, 0);
  cluster_start (&c, 0);
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert_int_eq (c.nodes[1].bytes[TL_BLOCK], 'b');
  check_equal ();
  cluster_free (&c);
}
END_TEST

/* All is copied, the view with the target is on its way, and the target stops:
 * a write waits for a moment, and no other one does.  The target is no member,
 * though the arbiter has agreed, before it has these writes.
 */
START_TEST (target_stops_while_it_joins)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  begin_alone (2);
  c.link = true;
  c.hold_stores = 1;
  cluster_pass (&c, 200000);
  ck_assert_uint_eq (status_of (0)->out_of_sync, 0);
  ck_assert_uint_eq (s.view.n_members, 1);
  c.hold_frames = true;
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'b');
  cluster_pass (&c, PATIENCE - 10000);
  ck_assert (!r.done);
  cluster_pass (&c, 20000);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_uint_eq (status_of (0)->out_of_sync, TL_BLOCK);
  c.hold_stores = 0;
  for (unsigned i = 0; i < 30; i++) {
    cluster_write (&c, 0, &r, i % BLOCKS * TL_BLOCK, TL_BLOCK, 'b');
    ck_assert (r.done && r.core.error == 0);
    cluster_pass (&c, 10000);
  }
  ck_assert_uint_eq (c.arbiter_view.n_members, 2);
  ck_assert_uint_eq (status_of (0)->view.n_members, 1);
  c.hold_frames = false;
  cluster_pass (&c, 2 * DEADLINE);
  check_equal ();
  ck_assert_uint_eq (s.view.number, c.arbiter_view.number);
  ck_assert_uint_eq (count (c.nodes[0].log, "connected to node"), 2);
  cluster_free (&c);
}
END_TEST

/* The state file is slow instead: the view that it gets is not taken back. */
START_TEST (view_is_stored_while_the_target_stops)
{
  cluster_init (&c, TL_POLICY_CONTINUE);
  begin_alone (2);
  c.link = true;
  c.hold_stores = 1;
  cluster_pass (&c, 200000);
  c.hold_frames = true;
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'b');
  cluster_pass (&c, DEADLINE / 2);
  ck_assert (!r.done);
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_uint_eq (status_of (0)->view.n_members, 2);
  c.hold_frames = false;
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  check_equal ();
  cluster_free (&c);
}
END_TEST

/* The target stops as it is told that it has everything: what is written from
 * then on it gets in another resync, of the same session.
 */
START_TEST (target_stops_at_the_end)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  cluster_crash (&c, 1);
  cluster_run (&c);
  c.hold_acks = true;
  cluster_start (&c, 1);
  cluster_pass (&c, 100000);
  ck_assert_int_eq (status_of (1)->disk, TL_DISK_CONSISTENT);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'b');
  cluster_pass (&c, PATIENCE + 10000);
  ck_assert (r.done && r.core.error == 0);
  cluster_write (&c, 0, &r, TL_BLOCK, TL_BLOCK, 'c');
  ck_assert (r.done && r.core.error == 0);
  c.hold_acks = false;
  cluster_run (&c);
  ck_assert_int_eq (c.nodes[1].bytes[TL_BLOCK], 'c');
  ck_assert_int_eq (status_of (1)->disk, TL_DISK_INCONSISTENT);
  cluster_pass (&c, 2 * DEADLINE);
  check_equal ();
  ck_assert_uint_eq (status_of (0)->resyncs_full, 1);
  ck_assert_uint_eq (count (c.nodes[0].log, "connected to node"), 2);
  cluster_free (&c);
}
END_TEST

/* Clients that write more than can be copied do not keep a resync from its end.
 */
START_TEST (resync_ends_under_load)
{
  unsigned n = 0;

  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.resync_rate = 20 * TL_BLOCK; /* a second */
  begin_alone (BLOCKS);
  c.link = true;
  while (status_of (0)->copies < 2) {
    ck_assert_uint_lt (n, 1000);
    n++;
    cluster_write (&c, 0, &r, n % BLOCKS * TL_BLOCK, TL_BLOCK, (uint8_t)n);
    cluster_pass (&c, 10000);
    ck_assert (r.done && r.core.error == 0);
  }
  cluster_run (&c);
  check_equal ();
  cluster_free (&c);
}
END_TEST

/* Once writes are mirrored, the resync omits the blocks that they fill. */
START_TEST (mirrored_write_is_a_copy)
{
  uint64_t before;

  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.resync_rate = 10 * TL_BLOCK; /* a second */
  begin_alone (0);
  for (unsigned n = 0; n < 110; n++) {
    c.link = n > 0;
    for (unsigned i = 0; i < BLOCKS; i += 2) {
      cluster_write (&c, 0, &r, i * TL_BLOCK, 1, 'b');
      cluster_run (&c);
    }
    cluster_pass (&c, 10000);
  }
  before = status_of (0)->out_of_sync;
  cluster_write (&c, 0, &r, 12 * TL_BLOCK + 1, 3 * TL_BLOCK - 1, 'c');
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_uint_eq (status_of (0)->out_of_sync, before - TL_BLOCK);
  cluster_pass (&c, 4 * DEADLINE);
  check_equal ();
  cluster_free (&c);
}
END_TEST

/* A client that waits for a slow link is not idle. */
START_TEST (resync_leaves_room_for_a_slow_write)
{
  static struct unit_request held[BLOCKS / 2];

  cluster_init (&c, TL_POLICY_FREEZE);
  c.extra.resync_rate = 100 * TL_BLOCK; /* a second */
  cluster_create (&c);
  cluster_cut (&c, false);
  for (unsigned i = 0; i < BLOCKS / 2; i++)
    cluster_write (&c, 0, &held[i], 2 * i * TL_BLOCK, TL_BLOCK, 'a');
  c.link = c.hold_acks = true;
  while (status_of (0)->link != TL_LINK_SYNCSOURCE)
    cluster_pass (&c, 1000);
  cluster_write (&c, 0, &r, TL_BLOCK, TL_BLOCK, 'b');
  for (unsigned i = 0; i < 20; i++)
    cluster_pass (&c, 10000);
  ck_assert_uint_eq (status_of (0)->sent_bytes_resync, 4 * TL_BLOCK);
  c.hold_acks = false;
  cluster_pass (&c, DEADLINE);
  check_equal ();
  cluster_free (&c);
}
END_TEST

/* A partner that no large frame reaches is left behind once, at the cost of one
 * deadline, and is tried ever more rarely, until it takes data again.
 */
static void
take_no_data (enum tl_policy policy)
{
  unsigned before;

  cluster_pair (&c, policy);
  c.hold_large = true;
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'x');
  cluster_pass (&c, DEADLINE + 10000);
  ck_assert (r.done && r.core.error == 0);
  for (unsigned i = 0; i < 300; i++) {
    cluster_write (&c, 0, &r, i % BLOCKS * TL_BLOCK, TL_BLOCK, 'y');
    ck_assert (r.done && r.core.error == 0);
    cluster_pass (&c, DEADLINE / 10);
  }
  before = count (c.nodes[0].log, "connected to node");
  ck_assert_uint_ge (before, 4);
  ck_assert_uint_le (before, 7);
  ck_assert_uint_eq (status_of (0)->copies, 1);
  ck_assert_ptr_nonnull (strstr (s.disconnect_reason, "acknowledge"));
  c.hold_large = false;
  cluster_pass (&c, 30 * DEADLINE);
  check_equal ();
  /* It is not made to wait any more. */
  cluster_cut (&c, true);
  cluster_pass (&c, DEADLINE / 10);
  check_equal ();
  cluster_free (&c);
}

START_TEST (partner_takes_no_data)
{
  take_no_data (TL_POLICY_ARBITER);
}
END_TEST

START_TEST (partner_takes_no_data_continue)
{
  take_no_data (TL_POLICY_CONTINUE);
}
END_TEST

/* Policy error: it is a member, so that writes fail: all but the first ones at
 * once, also while it is connected, and until it has taken data.
 */
START_TEST (member_takes_no_data)
{
  unsigned waited = 0;

  cluster_pair (&c, TL_POLICY_ERROR);
  c.hold_large = true;
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'x');
  cluster_pass (&c, DEADLINE + 10000);
  ck_assert (r.done && r.core.error == EIO);
  for (unsigned i = 0; i < 200; i++) {
    cluster_write (&c, 0, &r, i % BLOCKS * TL_BLOCK, TL_BLOCK, 'y');
    for (; !r.done; waited++)
      cluster_pass (&c, DEADLINE / 10);
    ck_assert_int_eq (r.core.error, EIO);
    ck_assert (status_of (0)->suspended);
    cluster_pass (&c, DEADLINE / 10);
  }
  ck_assert_uint_le (waited, 11);
  c.hold_large = false;
  cluster_pass (&c, 30 * DEADLINE);
  ck_assert (!status_of (0)->suspended);
  check_equal ();
  cluster_write (&c, 0, &r2, 0, TL_BLOCK, 'z');
  cluster_run (&c);
  ck_assert (r2.done && r2.core.error == 0);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("filling", filling_holds_up_no_write,
           write_outlives_the_copy_under_way, target_stops_while_it_joins,
           view_is_stored_while_the_target_stops, target_stops_at_the_end,
           resync_ends_under_load, mirrored_write_is_a_copy,
           resync_leaves_room_for_a_slow_write, partner_takes_no_data,
           partner_takes_no_data_continue, member_takes_no_data)
