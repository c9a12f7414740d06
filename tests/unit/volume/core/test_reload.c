/* Other parameters for a node that runs: rules C1 and C2. */
#include "spools.h"

/* The parameters that node I was started with, to be changed. */
static struct tl_change *
edit (unsigned i)
{
  c.nodes[i].change = (struct tl_change){.arbiter = c.arbiter,
                                         .policy = c.policy,
                                         .deadline = DEADLINE,
                                         .resync_rate = c.extra.resync_rate,
                                         .spool = c.extra.spool,
                                         .spool_lag = c.extra.spool_lag};
  return &c.nodes[i].change;
}

static int
reload (unsigned i)
{
  return cluster_command (&c, i, TL_CMD_RELOAD, 0);
}

static void
is_refused (unsigned i, const char *why)
{
  unsigned reloads = c.nodes[i].reloads;
  uint64_t spool = c.nodes[i].record.spool;

  ck_assert_int_eq (reload (i), TL_REFUSED);
  assert_says (cluster_reply (&c, i), why);
  ck_assert_uint_eq (c.nodes[i].reloads, reloads);
  ck_assert_uint_eq (c.nodes[i].record.spool, spool);
}

START_TEST (shorter_deadline_keeps_the_session)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  cluster_pass (&c, DEADLINE / 5);
  edit (0)->deadline = DEADLINE / 10;
  ck_assert_int_eq (reload (0), TL_DONE);
  cluster_pass (&c, DEADLINE);
  ck_assert_uint_eq (status_of (0)->view.number, 1);
  ck_assert_ptr_null (strstr (c.nodes[0].log, "no heartbeat"));
  c.hold_frames = true;
  cluster_pass (&c, DEADLINE / 5);
  ck_assert_uint_eq (status_of (0)->view.n_members, 1);
  cluster_free (&c);
}
END_TEST

START_TEST (policy_frees_a_waiting_write)
{
  cluster_pair (&c, TL_POLICY_FREEZE);
  cluster_cut (&c, false);
  ck_assert (!writes (0, 'x'));
  edit (0)->policy = TL_POLICY_CONTINUE;
  ck_assert_int_eq (reload (0), TL_DONE);
  ck_assert (r.done && r.core.error == 0);
  cluster_free (&c);
}
END_TEST

START_TEST (auto_promote_on_and_off)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  cluster_crash (&c, 0);
  edit (1)->auto_promote = true;
  ck_assert_int_eq (reload (1), TL_DONE);
  edit (1);
  ck_assert_int_eq (reload (1), TL_DONE);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (status_of (1)->role, TL_SECONDARY);
  edit (1)->auto_promote = true;
  ck_assert_int_eq (reload (1), TL_DONE);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  cluster_free (&c);
}
END_TEST

START_TEST (higher_rate_applies_at_once)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.resync_rate = 1;
  cluster_create (&c);
  cluster_cut (&c, false);
  for (unsigned i = 0; i < BLOCKS; i += 2) {
    cluster_write (&c, 0, &r, i * TL_BLOCK, TL_BLOCK, 'x');
    cluster_run (&c);
  }
  c.link = true;
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (status_of (0)->link, TL_LINK_SYNCSOURCE);
  edit (0)->resync_rate = 0;
  ck_assert_int_eq (reload (0), TL_DONE);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  cluster_free (&c);
}
END_TEST

START_TEST (no_lag_waits_for_earlier_writes)
{
  spooling_pair (TL_POLICY_ARBITER, NEVER_BEHIND);
  ck_assert (writes (0, 'x'));
  c.hold_spools = 1;
  edit (0)->spool_lag = 0;
  ck_assert_int_eq (reload (0), -1);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_uint_eq (c.nodes[0].n_replies, 1);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_DONE);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'x');
  cluster_free (&c);
}
END_TEST

START_TEST (other_spool_has_another_id)
{
  struct copy old;

  spooling_pair (TL_POLICY_ARBITER, 0);
  old = c.nodes[0].spool;
  edit (0)->other_spool = true;
  ck_assert_int_eq (reload (0), TL_DONE);
  ck_assert (writes (0, 'x'));
  ck_assert_int_eq (status_of (0)->spool, TL_SPOOL_FOLLOWS);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'x');
  ck_assert_uint_ne (c.nodes[0].record.spool, old.moment.id);
  cluster_free (&c);
}
END_TEST

START_TEST (removed_spool_is_not_valid)
{
  struct copy old;

  spooling_pair (TL_POLICY_ARBITER, 0);
  old = c.nodes[0].spool;
  edit (0)->other_spool = true;
  c.nodes[0].change.spool = false;
  ck_assert_int_eq (reload (0), TL_DONE);
  ck_assert_int_eq (status_of (1)->peer_spool, TL_SPOOL_NONE);
  ck_assert (writes (0, 'x'));
  crash_both ();
  c.nodes[0].spool = old;
  cluster_start (&c, 0);
  cluster_pass (&c, DEADLINE);
  ck_assert (!status_of (0)->restored_counts);
  cluster_free (&c);
}
END_TEST

START_TEST (only_copy_keeps_its_spool)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  cluster_cut (&c, false);
  cluster_run (&c);
  edit (0)->other_spool = true;
  is_refused (0, "the only copy");
  c.fail_spools = 1;
  ck_assert (writes (0, 'x'));
  c.fail_spools = 0;
  ck_assert_int_eq (reload (0), TL_DONE);
  ck_assert_int_eq (status_of (0)->spool, TL_SPOOL_FOLLOWS);
  cluster_free (&c);
}
END_TEST

START_TEST (one_spool_after_the_other)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  edit (0)->other_spool = edit (1)->other_spool = true;
  c.hold_spools = 1;
  ck_assert_int_eq (reload (0), TL_DONE);
  is_refused (1, "the peer's spool is not in sync");
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_int_eq (reload (1), TL_DONE);
  cluster_free (&c);
}
END_TEST

START_TEST (required_spool_has_to_be_in_sync)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  edit (0)->spool_required = true;
  c.nodes[0].change.other_spool = true;
  is_refused (0, "until the new spool");
  c.fail_spools = 2;
  ck_assert (writes (0, 'x'));
  edit (0)->spool_required = true;
  is_refused (0, "writes would stop now");
  cluster_free (&c);
}
END_TEST

/* The spool stays in use, and becomes valid again. */
static void
keeps_its_spool (void)
{
  cluster_pass (&c, DEADLINE);
  ck_assert_uint_eq (c.nodes[0].reloads, 0);
  ck_assert_int_eq (status_of (0)->spool, TL_SPOOL_FOLLOWS);
  ck_assert_uint_eq (c.nodes[0].spool.moment.id, c.nodes[0].record.spool);
}

START_TEST (state_file_fails)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  edit (0)->other_spool = true;
  c.fail_stores = 1;
  ck_assert_int_eq (reload (0), TL_FAILED);
  c.fail_stores = 0;
  keeps_its_spool ();
  cluster_free (&c);
}
END_TEST

START_TEST (state_file_is_late)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  edit (0)->other_spool = true;
  c.hold_stores = 1;
  ck_assert_int_eq (reload (0), -1);
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_TIMED_OUT);
  c.hold_stores = 0;
  keeps_its_spool ();
  cluster_free (&c);
}
END_TEST

/* S11: the switchover has begun, and its target does not know that yet. */
START_TEST (spool_changes_before_the_proof)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  c.hold_stores = 1;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), -1);
  c.hold_spools = 2;
  edit (1)->other_spool = true;
  ck_assert_int_eq (reload (1), TL_DONE);
  c.hold_stores = 0;
  cluster_run (&c);
  assert_says (cluster_reply (&c, 0), "is not in sync yet");
  ck_assert (writes (0, 'x'));
  c.hold_spools = 0;
  cluster_pass (&c, 15 * DEADLINE);
  ck_assert_int_eq (reload (1), TL_DONE);
  cluster_free (&c);
}
END_TEST

START_TEST (spool_stays_after_the_proof)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  c.hold_stores = 2;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), -1);
  c.hold_stores = 1;
  cluster_run (&c);
  edit (1)->other_spool = true;
  is_refused (1, "switchover");
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  ck_assert_int_eq (reload (1), TL_DONE);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("reload", shorter_deadline_keeps_the_session,
           policy_frees_a_waiting_write, auto_promote_on_and_off,
           higher_rate_applies_at_once, no_lag_waits_for_earlier_writes,
           other_spool_has_another_id, removed_spool_is_not_valid,
           only_copy_keeps_its_spool, one_spool_after_the_other,
           required_spool_has_to_be_in_sync, state_file_fails,
           state_file_is_late, spool_changes_before_the_proof,
           spool_stays_after_the_proof)
