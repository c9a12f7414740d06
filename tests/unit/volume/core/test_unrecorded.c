/* A failed spool that cannot be recorded at once: rules S6 and S15. */
#include "spools.h"

/* The disk with the spool and the state file of node I fails, or HANGS. */
static void
disk_dies (unsigned i, bool hangs)
{
  *(hangs ? &c.hold_spools : &c.fail_spools) = 1u << i;
  *(hangs ? &c.hold_stores : &c.fail_stores) = 1u << i;
}

/* S15.  No write may follow a checkpoint that stays valid. */
START_TEST (blocked_primary_gives_way)
{
  for (unsigned k = 0; k < 4; k++) {
    cluster_init (&c, TL_POLICY_ARBITER);
    c.extra.spool = c.extra.auto_promote = c.extra.takeover = true;
    c.extra.spool_lag = DEADLINE / 4;
    cluster_create (&c);
    ck_assert (writes (0, 'x'));
    disk_dies (0, k >= 2);
    cluster_pass (&c, DEADLINE / 3);
    ck_assert (!writes (0, 'y'));
    cluster_pass (&c, DEADLINE);
    ck_assert_uint_eq (status_of (0)->copies, 2);
    assert_says (s.suspended_reason, "neither the spool nor the state file");
    c.arbiter_up = k % 2 == 0;
    cluster_pass (&c, 8 * DEADLINE);
    ck_assert_int_eq (status_of (c.arbiter_up)->role, TL_PRIMARY);
    if (c.arbiter_up) {
      ck_assert (!r.done || r.core.error != 0);
      ck_assert_int_ge (c.nodes[1].bytes[0], 'x');
    } else { /* the peer could not take over */
      c.fail_spools = c.fail_stores = c.hold_spools = c.hold_stores = 0;
      cluster_pass (&c, 4 * DEADLINE);
      ck_assert (r.done && r.core.error == 0);
    }
    cluster_free (&c);
  }
}
END_TEST

START_TEST (spool_hangs_again_before_it_is_recorded)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  disk_dies (0, true);
  ck_assert (!writes (0, 'x'));
  cluster_pass (&c, DEADLINE);
  ck_assert (status_of (0)->suspended);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert (r.done && !status_of (0)->suspended);
  c.hold_spools = 1;
  ck_assert (!writes (0, 'y'));
  cluster_pass (&c, DEADLINE);
  assert_says (status_of (0)->suspended_reason, "neither the spool nor");
  cluster_free (&c);
}
END_TEST

/* Node a is the only member, and has proposed a view with b. */
static void
propose_join (bool freezes)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.spool = true;
  c.extra.spool_lag = DEADLINE / 4;
  c.extra.spool_required = c.extra.spool_freezes = freezes;
  cluster_create (&c);
  cluster_crash (&c, 1);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_uint_eq (status_of (0)->view.n_members, 1);
  c.arbiter_hold = true;
  cluster_start (&c, 1);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_uint_eq (c.nodes[0].record.proposal.n_members, 2);
  ck_assert (writes (0, 'x'));
}

/* The arbiter may have granted the view or not. */
START_TEST (open_join_is_waived)
{
  for (unsigned k = 0; k < 4; k++) {
    propose_join (false);
    *(k < 2 ? &c.hold_spools : &c.fail_spools) = 1;
    ck_assert (!writes (0, 'y'));
    cluster_pass (&c, DEADLINE);
    ck_assert (!r.done);
    assert_says (status_of (0)->suspended_reason, "the spool of node a has");
    c.arbiter_up = c.arbiter_mute = k % 2;
    c.arbiter_hold = false;
    c.hold_stores = 1;
    cluster_run (&c);
    ck_assert (!r.done);
    ck_assert_ptr_null (strstr (status_of (0)->suspended_reason, "state file"));
    c.hold_stores = 0;
    cluster_store (&c, 0); /* one record is enough */
    ck_assert (r.done && r.core.error == 0 && !status_of (0)->suspended);
    ck_assert_uint_ne (c.nodes[0].spool.moment.id, c.nodes[0].record.spool);
    ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_REFUSED);
    c.arbiter_up = true;
    c.arbiter_mute = false;
    cluster_pass (&c, 4 * DEADLINE);
    ck_assert_uint_eq (status_of (0)->copies, 2);
    ck_assert_int_eq (c.nodes[1].bytes[0], 'y');
    cluster_free (&c);
  }
}
END_TEST

START_TEST (spool_recovers_during_an_open_join)
{
  propose_join (true);
  c.hold_spools = 1;
  ck_assert (!writes (0, 'y'));
  cluster_pass (&c, DEADLINE);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert (!r.done);
  assert_says (status_of (0)->suspended_reason, "until the arbiter answers");
  c.arbiter_up = c.arbiter_hold = false;
  c.fail_stores = 1;
  cluster_pass (&c, DEADLINE);
  assert_says (status_of (0)->trouble, "state file");
  c.fail_stores = 0;
  cluster_pass (&c, DEADLINE);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_ptr_null (strstr (status_of (0)->trouble, "state file"));
  cluster_free (&c);
}
END_TEST

/* A primary that left its member would have it promoted. */
START_TEST (session_with_a_member_stays)
{
  spooling_pair (TL_POLICY_ARBITER, 4 * DEADLINE);
  c.arbiter_up = false;
  cluster_cut (&c, true);
  cluster_pass (&c, DEADLINE);
  ck_assert_uint_eq (c.nodes[0].record.n_waived, 1);
  c.arbiter_up = c.arbiter_hold = true;
  cluster_pass (&c, DEADLINE);
  c.hold_stores = 1;
  c.arbiter_hold = false;
  cluster_run (&c); /* the probe is answered */
  c.hold_stores = 0;
  c.arbiter_up = false;
  cluster_pass (&c, DEADLINE / 4);
  ck_assert_uint_eq (c.nodes[0].record.proposal.n_members, 2);

  c.fail_spools = 1;
  ck_assert (writes (0, 'x'));
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (status_of (0)->spool, TL_SPOOL_FAILED);
  ck_assert (!s.suspended && writes (0, 'y'));
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert (!writes (0, 'z'));
  assert_says (status_of (0)->suspended_reason, "until the arbiter answers");
  ck_assert_uint_eq (s.copies, 2);
  ck_assert_uint_eq (c.nodes[0].record.n_waived, 1);
  c.arbiter_up = true;
  cluster_pass (&c, DEADLINE);
  ck_assert (r.done && r.core.error == 0);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("unrecorded", blocked_primary_gives_way,
           spool_hangs_again_before_it_is_recorded, open_join_is_waived,
           session_with_a_member_stays, spool_recovers_during_an_open_join)
