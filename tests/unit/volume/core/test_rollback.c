/* A spool that was replaced by an older copy of itself: rule S10. */
#include "spools.h"

#include "lone.h"

static struct node backup;

static void
stop_both (unsigned first)
{
  cluster_stop (&c, first);
  cluster_pass (&c, DEADLINE / 10);
  cluster_stop (&c, !first);
}

/* Node I was backed up after a clean shutdown with `x`; then the pair served
 * again, and acknowledged `y`.
 */
static void
back_up_and_write (enum tl_policy policy, unsigned i)
{
  spooling_pair (policy, 0);
  ck_assert (writes (0, 'x'));
  stop_both (0);
  backup = c.nodes[i];
  start_both ();
  goes_on_with (0, 'x');
  ck_assert (writes (0, 'y'));
}

/* The checkpoint file shows it, and the other node has everything. */
START_TEST (noticed_by_the_node)
{
  for (unsigned i = 0; i < 4; i++) {
    unsigned back = i % 2;

    back_up_and_write (i < 2 ? TL_POLICY_ARBITER : TL_POLICY_ERROR, back);
    stop_both (0);
    c.nodes[back].spool = backup.spool;
    cluster_start (&c, back);
    cluster_pass (&c, 2 * DEADLINE);
    ck_assert (!status_of (back)->restored_counts);
    if (back == 0) { /* the other spool has had a new id since its resync */
      assert_says (s.spool_trouble, "rolled back");
      ck_assert_ptr_nonnull (strstr (c.nodes[back].log, "rolled back"));
    }
    refuses (back, TL_RESTORED | TL_FENCED, "older state");
    cluster_start (&c, !back);
    goes_on_with (!back, 'y');
    ck_assert_str_eq (status_of (back)->spool_trouble, "");
    cluster_free (&c);
  }
}
END_TEST

/* No other node has a valid copy to compare with. */
START_TEST (only_member)
{
  back_up_and_write (TL_POLICY_ARBITER, 0);
  stop_both (1);
  ck_assert_uint_eq (c.nodes[0].record.view.n_members, 1);
  c.nodes[0].spool = backup.spool;
  cluster_start (&c, 0);
  cluster_pass (&c, 4 * DEADLINE);
  refuses (0, TL_RESTORED | TL_FENCED, "older state");
  cluster_free (&c);
}
END_TEST

/* The checkpoint file is lost too: the later checkpoint wins, clean or not. */
START_TEST (noticed_by_the_peer)
{
  for (unsigned i = 0; i < 4; i++) {
    unsigned back = i % 2, crashed = i / 2;

    back_up_and_write (TL_POLICY_ERROR, back);
    if (crashed)
      crash_both ();
    else
      stop_both (0);
    c.nodes[back].spool = backup.spool;
    c.nodes[back].checkpoint = backup.checkpoint;
    start_both ();
    if (crashed) {
      cluster_pass (&c, 4 * DEADLINE);
      refuses (back, TL_RESTORED, "has a newer checkpoint");
      ck_assert_int_eq (
          cluster_command (&c, !back, TL_CMD_PROMOTE, TL_RESTORED), TL_DONE);
    }
    goes_on_with (!back, 'y');
    cluster_free (&c);
  }
}
END_TEST

/* The whole disk is rolled back to when the node was the only member.  The
 * arbiter has a view that only this node could have asked for.
 */
START_TEST (with_the_state_file)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  cluster_crash (&c, 1);
  cluster_run (&c);
  ck_assert (writes (0, 'x'));
  backup = c.nodes[0];
  cluster_start (&c, 1);
  goes_on_with (0, 'x');
  ck_assert (writes (0, 'y'));
  stop_both (0);
  ck_assert_uint_eq (c.arbiter_view.parent, backup.record.view.id);
  c.nodes[0].spool = backup.spool;
  c.nodes[0].checkpoint = backup.checkpoint;
  c.nodes[0].record = backup.record;
  cluster_start (&c, 0);
  cluster_pass (&c, 4 * DEADLINE);
  refuses (0, TL_RESTORED | TL_FENCED, "older state");
  cluster_start (&c, 1);
  goes_on_with (1, 'y');
  cluster_free (&c);
}
END_TEST

/* A checkpoint file that is behind the spool, as after a crash, is no alarm. */
START_TEST (file_is_behind)
{
  back_up_and_write (TL_POLICY_ERROR, 0);
  stop_both (0);
  c.nodes[0].checkpoint = backup.checkpoint;
  start_both ();
  goes_on_with (0, 'y');
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("rollback", noticed_by_the_node, only_member, noticed_by_the_peer,
           with_the_state_file, file_is_behind)
