/* What a spool holds, and who waits for it: rules S1, S2, S5 and S6, and the
 * lag.
 */
#include "spools.h"

static struct unit_request r2;

/* A spool that has not everything holds writes up only once it is too far
 * behind.
 */
START_TEST (behind_by_the_lag)
{
  for (unsigned i = 0; i < 2; i++) {
    spooling_pair (TL_POLICY_ERROR, DEADLINE / 4);
    c.hold_spools = 1u << i;
    ck_assert (writes (0, 'x'));
    cluster_pass (&c, DEADLINE / 4);
    ck_assert_int_eq (c.nodes[!i].spool.bytes[0], 'x');
    ck_assert_int_eq (c.nodes[i].spool.bytes[0], 0);
    ck_assert (!writes (0, 'y'));
    c.hold_spools = 0;
    cluster_run (&c);
    ck_assert (r.done && r.core.error == 0);
    ck_assert_int_ge (c.nodes[i].spool.bytes[0], 'x');
    cluster_free (&c);
  }
}
END_TEST

/* A disk that takes more than half of the lag for a moment holds up no write.
 */
START_TEST (disk_has_most_of_the_lag)
{
  spooling_pair (TL_POLICY_ERROR, DEADLINE);
  ck_assert (writes (0, 'x'));
  cluster_pass (&c, DEADLINE / 8);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 0);
  cluster_pass (&c, DEADLINE / 8);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'x');
  cluster_free (&c);
}
END_TEST

static bool
has_time (unsigned i, uint64_t later)
{
  return tl_core_spool_has_time (c.nodes[i].core, c.now + later);
}

/* Not for long, whatever the lag is, and not once the partner is away. */
START_TEST (gives_way_while_nothing_waits)
{
  static const uint64_t lags[] = {0, DEADLINE / 10, 4 * DEADLINE};
  static const uint64_t times[] = {0, DEADLINE / 40, DEADLINE / 12};

  for (unsigned k = 0; k < 3; k++) {
    spooling_pair (TL_POLICY_ERROR, lags[k]);
    c.hold_spools = 3;
    ck_assert_int_eq (writes (0, 'x'), lags[k] > 0);
    cluster_pass (&c, lags[k] / 4);
    for (unsigned i = 0; i < 2; i++) {
      ck_assert_int_eq (has_time (i, times[k] / 2), lags[k] > 0);
      ck_assert (!has_time (i, times[k]));
    }
    cluster_crash (&c, 1);
    cluster_run (&c);
    ck_assert (!has_time (0, 0));
    cluster_free (&c);
  }
}
END_TEST

START_TEST (no_lag)
{
  for (unsigned i = 0; i < 2; i++) {
    spooling_pair (TL_POLICY_ERROR, 0);
    c.hold_spools = 1u << i;
    ck_assert (!writes (0, 'x'));
    c.hold_spools = 0;
    cluster_run (&c);
    ck_assert (r.done && r.core.error == 0);
    ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'x');
    ck_assert_int_eq (c.nodes[1].spool.bytes[0], 'x');
    cluster_free (&c);
  }
}
END_TEST

/* S1: a node that is being filled leaves its spool alone. */
START_TEST (only_a_member_closes_a_moment)
{
  struct tl_moment before;

  spooling_pair (TL_POLICY_ARBITER, 0);
  ck_assert (writes (0, 'x'));
  before = c.nodes[1].spool.moment;
  cluster_crash (&c, 1);
  cluster_run (&c);
  ck_assert (writes (0, 'y'));
  c.hold_large = true;
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_int_eq (status_of (1)->disk, TL_DISK_INCONSISTENT);
  ck_assert_int_eq (s.spool, TL_SPOOL_WAITS);
  ck_assert_uint_eq (c.nodes[1].spool.moment.id, before.id);
  ck_assert_int_eq (c.nodes[1].spool.bytes[0], 'x');
  c.hold_large = false;
  cluster_pass (&c, DEADLINE);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_uint_ne (c.nodes[1].spool.moment.id, before.id);
  ck_assert_uint_eq (c.nodes[1].spool.moment.id, c.nodes[1].record.spool);
  ck_assert_int_eq (c.nodes[1].spool.bytes[0], 'y');
  cluster_free (&c);
}
END_TEST

/* S2: without a session nothing is acknowledged, and the moments say so.  Once
 * it is back a write waits until both spools have taken that back.
 */
START_TEST (closed_moment_is_taken_back)
{
  for (unsigned i = 0; i < 2; i++) {
    spooling_pair (TL_POLICY_ERROR, DEADLINE / 2);
    ck_assert (writes (0, 'x'));
    cluster_cut (&c, false);
    cluster_pass (&c, DEADLINE / 4);
    ck_assert (c.nodes[0].spool.moment.closed);
    ck_assert (c.nodes[1].spool.moment.closed);
    c.hold_spools = 1u << i;
    c.link = true;
    cluster_pass (&c, DEADLINE / 4);
    ck_assert (status_of (0)->peer_known);
    ck_assert (!writes (0, 'y'));
    ck_assert (c.nodes[i].spool.moment.closed);
    c.hold_spools = 0;
    cluster_run (&c);
    ck_assert (r.done && r.core.error == 0);
    ck_assert (!c.nodes[0].spool.moment.closed);
    ck_assert (!c.nodes[1].spool.moment.closed);
    cluster_free (&c);
  }
}
END_TEST

/* S5: the view that leaves the primary alone waits for its spool, and then each
 * write and read does.
 */
START_TEST (alone_everything_waits)
{
  spooling_pair (TL_POLICY_ARBITER, NEVER_BEHIND);
  ck_assert (writes (0, 'x'));
  c.hold_spools = 1;
  cluster_crash (&c, 1);
  cluster_run (&c);
  ck_assert_uint_eq (c.arbiter_view.number, 1);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_uint_eq (c.arbiter_view.number, 2);
  ck_assert (c.nodes[0].spool.moment.closed);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'x');

  c.hold_spools = 1;
  ck_assert (!writes (0, 'y'));
  cluster_read (&c, 0, &r2, 0, TL_BLOCK);
  cluster_run (&c);
  ck_assert (!r2.done);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  ck_assert (r2.done && r2.core.error == 0 && r2.bytes[0] == 'y');
  ck_assert (c.nodes[0].spool.moment.closed);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'y');
  cluster_free (&c);
}
END_TEST

START_TEST (degrade_waits)
{
  spooling_pair (TL_POLICY_FREEZE, NEVER_BEHIND);
  ck_assert (writes (0, 'x'));
  cluster_crash (&c, 1);
  c.hold_spools = 1;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED), -1);
  ck_assert_uint_eq (status_of (0)->view.number, 1);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_uint_eq (c.nodes[0].n_replies, 1);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_DONE);
  ck_assert_uint_eq (status_of (0)->view.number, 2);
  ck_assert (c.nodes[0].spool.moment.closed);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'x');
  cluster_free (&c);
}
END_TEST

/* S6: the spool of node I fails, or its disk does not answer.  Writes go on
 * within the deadline, and the record says before that that what the spool
 * holds does not count.
 */
static void
leave_out (unsigned i, bool hangs, bool alone)
{
  uint64_t before;

  spooling_pair (TL_POLICY_ARBITER, 0);
  if (alone) {
    cluster_crash (&c, 1);
    cluster_run (&c);
  }
  before = c.nodes[i].record.spool;
  *(hangs ? &c.hold_spools : &c.fail_spools) = 1u << i;
  c.hold_stores = 1u << i;
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'x');
  cluster_pass (&c, (hangs ? DEADLINE / 3 : 0) + DEADLINE / 4);
  ck_assert (!r.done);
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_uint_ne (c.nodes[i].record.spool, 0);
  ck_assert_uint_ne (c.nodes[i].record.spool, before);
  ck_assert_uint_eq (c.nodes[i].spool.moment.id, before);
  ck_assert_str_ne (status_of (i)->spool_trouble, "");
  ck_assert (writes (0, 'y'));

  c.hold_spools = c.fail_spools = 0;
  cluster_pass (&c, 11 * DEADLINE);
  ck_assert_int_eq (status_of (i)->spool, TL_SPOOL_FOLLOWS);
  ck_assert_str_eq (s.spool_trouble, "");
  ck_assert_uint_eq (c.nodes[i].spool.moment.id, c.nodes[i].record.spool);
  ck_assert_int_eq (c.nodes[i].spool.bytes[0], 'y');
  cluster_free (&c);
}

START_TEST (spool_that_fails_costs_no_write)
{
  leave_out (0, false, false);
  leave_out (1, false, false);
  leave_out (0, false, true);
}
END_TEST

START_TEST (spool_that_hangs_costs_no_write)
{
  leave_out (0, true, false);
  leave_out (1, true, false);
  leave_out (0, true, true);
}
END_TEST

/* The view that leaves the primary alone does not wait for ever either. */
START_TEST (spool_that_hangs_when_the_partner_dies)
{
  uint64_t before;

  spooling_pair (TL_POLICY_ARBITER, NEVER_BEHIND);
  before = c.nodes[0].record.spool;
  c.hold_spools = 1;
  cluster_crash (&c, 1);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'x');
  cluster_pass (&c, DEADLINE);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_uint_eq (status_of (0)->view.number, 2);
  ck_assert_uint_ne (c.nodes[0].record.spool, before);
  cluster_free (&c);
}
END_TEST

/* While a spool does not count nobody waits for it: the first moment that will
 * does not say that nothing came after it.
 */
START_TEST (first_moment_is_not_closed)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  cluster_crash (&c, 1);
  c.fail_spools = 1;
  cluster_pass (&c, DEADLINE);
  ck_assert (writes (0, 'x'));
  c.fail_spools = 0;
  c.hold_spools = 1;
  cluster_pass (&c, 11 * DEADLINE);
  ck_assert_uint_ne (c.nodes[0].cut.moment.id, c.nodes[0].record.spool);
  ck_assert (!c.nodes[0].cut.moment.closed);
  ck_assert (writes (0, 'y'));
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert (c.nodes[0].spool.moment.closed);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'y');
  cluster_free (&c);
}
END_TEST

/* Without an arbiter a promotion needs the peer's word, here that of a node
 * whose RAM was put back.  It fails where the connection ends while the
 * promotion waits for the spool.
 */
START_TEST (promotion_that_was_not_agreed)
{
  cluster_init (&c, TL_POLICY_FREEZE);
  c.keep = true;
  cluster_start (&c, 0);
  c.keep = false;
  c.extra.spool = true;
  c.extra.spool_lag = NEVER_BEHIND;
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_CREATE, 0), TL_DONE);
  ck_assert (writes (0, 'x'));
  c.keep = true;
  cluster_kill (&c, 0);
  c.nodes[0].kept.incarnation++;
  c.extra.spool = false;
  cluster_start (&c, 0);
  cluster_pass (&c, DEADLINE / 4);
  ck_assert (status_of (1)->peer_known && s.may_promote);
  c.hold_spools = 2;
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), -1);
  cluster_cut (&c, false);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_uint_eq (c.nodes[1].n_replies, 1);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_FAILED);
  ck_assert_uint_eq (status_of (1)->view.number, 1);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("spool", behind_by_the_lag, disk_has_most_of_the_lag,
           gives_way_while_nothing_waits, no_lag, only_a_member_closes_a_moment,
           closed_moment_is_taken_back, alone_everything_waits, degrade_waits,
           spool_that_fails_costs_no_write, spool_that_hangs_costs_no_write,
           spool_that_hangs_when_the_partner_dies, first_moment_is_not_closed,
           promotion_that_was_not_agreed)
