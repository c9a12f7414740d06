/* Who goes on with what the spools held, and when: rules S3, S4 and S7 to S9.
 */
#include "spools.h"

#include "lone.h"

/* Both machines lose power, and the spool of LATER alone has the last write:
 * that one goes on, at an operator's word.
 */
START_TEST (double_crash)
{
  for (unsigned i = 0; i < 4; i++) {
    unsigned later = i % 2;

    spooling_pair (i < 2 ? TL_POLICY_ARBITER : TL_POLICY_ERROR, DEADLINE / 2);
    ck_assert (writes (0, 'x'));
    cluster_pass (&c, DEADLINE / 2);
    c.hold_spools = 1u << !later;
    ck_assert (writes (0, 'y'));
    cluster_pass (&c, DEADLINE / 4 + DEADLINE / 10);
    ck_assert_int_eq (c.nodes[!later].spool.bytes[0], 'x');
    ck_assert_int_eq (c.nodes[later].spool.bytes[0], 'y');
    crash_both ();
    c.hold_spools = 0;
    start_both ();
    cluster_pass (&c, 4 * DEADLINE);
    ck_assert_int_eq (status_of (0)->disk, TL_DISK_RESTORED);
    ck_assert_int_eq (status_of (1)->disk, TL_DISK_RESTORED);
    refuses (later, 0, "promote v --restored accepts");
    refuses (!later, TL_RESTORED, "has a newer checkpoint");
    ck_assert_int_eq (cluster_command (&c, later, TL_CMD_PROMOTE, TL_RESTORED),
                      TL_DONE);
    goes_on_with (later, 'y');
    cluster_free (&c);
  }
}
END_TEST

/* The role moved on just before, and only one spool has seen that. */
START_TEST (moment_of_a_later_view)
{
  spooling_pair (TL_POLICY_ERROR, DEADLINE / 2);
  c.hold_spools = 1u << 0;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  ck_assert (writes (1, 'y'));
  cluster_pass (&c, DEADLINE / 4 + DEADLINE / 10);
  ck_assert_uint_eq (c.nodes[0].spool.moment.view, 1);
  ck_assert_uint_eq (c.nodes[1].spool.moment.view, 2);
  crash_both ();
  c.hold_spools = 0;
  start_both ();
  cluster_pass (&c, 4 * DEADLINE);
  refuses (0, TL_RESTORED, "has a newer checkpoint");
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_RESTORED),
                    TL_DONE);
  goes_on_with (1, 'y');
  cluster_free (&c);
}
END_TEST

/* Both were shut down, the primary first: nothing is missing, and it goes on
 * unasked.
 */
START_TEST (orderly_stop)
{
  for (unsigned i = 0; i < 2; i++) {
    spooling_pair (i == 0 ? TL_POLICY_ARBITER : TL_POLICY_ERROR, NEVER_BEHIND);
    ck_assert (writes (0, 'x'));
    cluster_stop (&c, 0);
    cluster_run (&c);
    cluster_stop (&c, 1);
    ck_assert (c.nodes[0].spool.moment.closed);
    ck_assert (c.nodes[1].spool.moment.closed);
    cluster_start (&c, 1);
    cluster_pass (&c, 2 * DEADLINE);
    ck_assert_int_eq (status_of (1)->role, TL_SECONDARY);
    cluster_start (&c, 0);
    goes_on_with (0, 'x');
    cluster_free (&c);
  }
}
END_TEST

/* The secondary was shut down in order, and the primary went on alone before it
 * crashed: the one has a closed moment and not the last write, the other has
 * both.
 */
START_TEST (closed_and_overtaken)
{
  for (unsigned i = 0; i < 2; i++) {
    spooling_pair (i == 0 ? TL_POLICY_ARBITER : TL_POLICY_FREEZE, NEVER_BEHIND);
    ck_assert (writes (0, 'x'));
    cluster_stop (&c, 1);
    cluster_run (&c);
    if (i == 1)
      ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED),
                        TL_DONE);
    ck_assert (writes (0, 'y'));
    cluster_crash (&c, 0);
    cluster_start (&c, 1);
    cluster_pass (&c, 2 * DEADLINE);
    refuses (1, TL_RESTORED, i == 0 ? "superseded" : "degraded: start it");
    cluster_start (&c, 0);
    goes_on_with (0, 'y');
    cluster_free (&c);
  }
}
END_TEST

/* A closed moment; then the spool failed, and the node served without it. */
START_TEST (closed_and_left_out)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  cluster_crash (&c, 1);
  cluster_run (&c);
  ck_assert (writes (0, 'x'));
  ck_assert (c.nodes[0].spool.moment.closed);
  c.fail_spools = 1;
  ck_assert (writes (0, 'y'));
  cluster_crash (&c, 0);
  cluster_start (&c, 0);
  cluster_pass (&c, 2 * DEADLINE);
  refuses (0, TL_RESTORED | TL_FENCED, "this older state");
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_FORCE), TL_DONE);
  ck_assert_int_eq (c.nodes[0].bytes[0], 'x');
  cluster_free (&c);
}
END_TEST

/* The partner has the data in its RAM: what was read, or is just being read,
 * counts no more, also after another crash.
 */
START_TEST (ram_first)
{
  for (unsigned reads = 0; reads < 2; reads++) {
    spooling_pair (TL_POLICY_ARBITER, DEADLINE / 2);
    ck_assert (writes (0, 'x'));
    cluster_pass (&c, DEADLINE / 2);
    ck_assert (writes (0, 'y'));
    cluster_crash (&c, 0);
    c.hold_reads = reads;
    cluster_start (&c, 0);
    cluster_pass (&c, DEADLINE / 2);
    ck_assert (status_of (0)->peer_known);
    ck_assert_int_eq (s.disk, TL_DISK_EMPTY);
    ck_assert_uint_eq (c.nodes[0].record.incarnation, 0);
    c.hold_reads = 0;
    cluster_run (&c);
    refuses (0, TL_RESTORED, "has the data");
    if (reads) {
      cluster_crash (&c, 0);
      cluster_crash (&c, 1);
      cluster_start (&c, 0);
      cluster_run (&c);
      refuses (0, TL_RESTORED | TL_FENCED, "this older state");
    } else {
      ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
      goes_on_with (1, 'y');
    }
    cluster_free (&c);
  }
}
END_TEST

/* ... but not that of a view which this node has left behind. */
START_TEST (ram_that_is_older)
{
  for (unsigned i = 0; i < 4; i++) {
    spooling_pair (i < 2 ? TL_POLICY_ARBITER : TL_POLICY_FREEZE, NEVER_BEHIND);
    ck_assert (writes (0, 'x'));
    cluster_cut (&c, false);
    cluster_run (&c);
    if (i >= 2)
      ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED),
                        TL_DONE);
    ck_assert (writes (0, 'y'));
    cluster_crash (&c, 0);
    c.link = true;
    c.hold_reads = i % 2;
    cluster_start (&c, 0);
    cluster_pass (&c, DEADLINE / 2);
    c.hold_reads = 0;
    goes_on_with (0, 'y');
    cluster_free (&c);
  }
}
END_TEST

/* The partner was away for a day.  It was filled, and is a member again, when
 * both crash before its spool has anything newer than a day.
 */
START_TEST (away_for_a_day)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  ck_assert (writes (0, 'x'));
  cluster_crash (&c, 1);
  cluster_run (&c);
  ck_assert (writes (0, 'y'));
  c.hold_spools = 2;
  cluster_start (&c, 1);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert (writes (0, 'z'));
  ck_assert_int_eq (c.nodes[1].spool.bytes[0], 'x');
  crash_both ();
  c.hold_spools = 0;
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE);
  refuses (1, TL_RESTORED | TL_FENCED, "this older state");
  cluster_start (&c, 0);
  cluster_pass (&c, DEADLINE);
  refuses (1, TL_RESTORED, "node a has a newer checkpoint");
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_RESTORED),
                    TL_DONE);
  goes_on_with (0, 'z');
  cluster_free (&c);
}
END_TEST

/* S9: only one of two is back.  With an arbiter an operator has to say that the
 * other one is off; without one nobody can know what that did.
 */
START_TEST (without_the_partner)
{
  for (unsigned i = 0; i < 4; i++) {
    bool arbiter = i % 2, closed = i / 2;
    unsigned word = arbiter ? TL_RESTORED | TL_FENCED : TL_FORCE;

    spooling_pair (arbiter ? TL_POLICY_ARBITER : TL_POLICY_ERROR, 0);
    ck_assert (writes (0, 'x'));
    if (closed) {
      cluster_stop (&c, 0);
      cluster_stop (&c, 1);
    } else {
      crash_both ();
    }
    cluster_start (&c, 0);
    cluster_pass (&c, 4 * DEADLINE);
    ck_assert_int_eq (status_of (0)->role, TL_SECONDARY);
    if (!closed)
      refuses (0, TL_FENCED, arbiter ? "--restored" : "--force");
    if (!arbiter)
      refuses (0, TL_RESTORED | TL_FENCED, "--force");
    else if (!closed)
      refuses (0, TL_RESTORED, "--restored --fenced");
    ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, word), TL_DONE);
    cluster_start (&c, 1);
    goes_on_with (0, 'x');
    cluster_free (&c);
  }
}
END_TEST

/* The last that the primary did was to ask the arbiter for a view without its
 * partner.  Whether that was granted or not, it goes on with what it has, once
 * it has stored that it will never act in that view.
 */
START_TEST (proposal_under_way)
{
  for (unsigned granted = 0; granted < 2; granted++) {
    spooling_pair (TL_POLICY_ARBITER, NEVER_BEHIND);
    ck_assert (writes (0, 'x'));
    c.arbiter_hold = !granted;
    c.arbiter_mute = true;
    c.hold_stores = 1;
    cluster_crash (&c, 1);
    cluster_run (&c);
    cluster_store (&c, 0);
    cluster_run (&c);
    ck_assert_uint_eq (c.nodes[0].record.proposal.number, 2);
    ck_assert_uint_eq (c.arbiter_view.number, 1 + granted);
    cluster_crash (&c, 0);
    c.arbiter_hold = c.arbiter_mute = false;
    c.hold_stores = 0;
    c.fail_stores = 1;
    start_both ();
    cluster_pass (&c, DEADLINE);
    ck_assert_int_eq (status_of (0)->role, TL_SECONDARY);
    c.fail_stores = 0;
    goes_on_with (0, 'x');
    ck_assert_uint_eq (status_of (0)->view.id, c.arbiter_view.id);
    ck_assert_uint_eq (c.nodes[0].record.n_waived, 0);
    cluster_free (&c);
  }
}
END_TEST

/* ... or to give its role to the partner, which may have acted in that view: so
 * what the partner has counts, and not what the old primary has.
 */
START_TEST (handover_under_way)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  ck_assert (writes (0, 'x'));
  c.hold_stores = 1;
  cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0);
  while (c.nodes[0].record.proposal.number == 0) {
    c.arbiter_mute = tl_core_pending (c.nodes[0].core)->proposal.number != 0;
    cluster_store (&c, 0);
    cluster_run (&c);
  }
  ck_assert_str_eq (c.arbiter_view.primary, "b");
  crash_both ();
  c.arbiter_mute = false;
  c.hold_stores = 0;
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  refuses (0, TL_RESTORED, "node b has a newer checkpoint");
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_RESTORED),
                    TL_DONE);
  goes_on_with (1, 'x');
  cluster_free (&c);
}
END_TEST

/* The arbiter is away when a node could go on by itself: no more than one view
 * is put in doubt.
 */
START_TEST (arbiter_is_away)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  cluster_crash (&c, 1);
  cluster_run (&c);
  ck_assert (writes (0, 'x'));
  cluster_crash (&c, 0);
  c.arbiter_up = false;
  cluster_start (&c, 0);
  cluster_pass (&c, 10 * DEADLINE);
  ck_assert_int_eq (status_of (0)->role, TL_SECONDARY);
  ck_assert_uint_eq (c.nodes[0].record.n_waived, 1);
  c.arbiter_up = true;
  cluster_start (&c, 1);
  goes_on_with (0, 'x');
  cluster_free (&c);
}
END_TEST

/* The primary had agreed a view of both, and crashed before it told that. */
START_TEST (view_that_was_not_told)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  ck_assert (writes (0, 'x'));
  crash_both ();
  tl_view_next (&c.arbiter_view, &c.nodes[1].record.view, 77, "a", "b");
  cluster_start (&c, 1);
  cluster_run (&c);
  ck_assert_int_eq (
      cluster_command (&c, 1, TL_CMD_PROMOTE, TL_RESTORED | TL_FENCED),
      TL_DONE);
  cluster_start (&c, 0);
  goes_on_with (1, 'x');
  cluster_free (&c);
}
END_TEST

/* Who could go on waits for a partner that is still reading, even if there is
 * nothing to read; and no force makes a blank volume of what is being read.
 */
START_TEST (still_reading)
{
  spooling_pair (TL_POLICY_ERROR, 0);
  ck_assert (writes (0, 'x'));
  cluster_stop (&c, 0);
  cluster_stop (&c, 1);
  c.nodes[1].spool.moment.id = 0; /* it has a new disk */
  c.hold_reads = 3;
  start_both ();
  cluster_pass (&c, DEADLINE);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_FORCE),
                    TL_FAILED);
  assert_says (cluster_reply (&c, 0), "being read");
  c.hold_reads = 2;
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (status_of (0)->role, TL_SECONDARY);
  assert_says (s.may_promote_reason, "still reading");
  c.hold_reads = 0;
  goes_on_with (0, 'x');
  cluster_free (&c);
}
END_TEST

/* V3a: together the nodes have waived more views than a record holds.  The
 * arbiter has granted none of them, or one of the other node's.
 */
START_TEST (no_room_for_the_waivers)
{
  for (unsigned granted = 0; granted < 2; granted++) {
    spooling_pair (TL_POLICY_ARBITER, 0);
    ck_assert (writes (0, 'x'));
    crash_both ();
    for (unsigned i = 0; i < 2 * TL_WAIVED; i++) {
      struct tl_record *record = &c.nodes[i % 2].record;

      record->waived[record->n_waived++] = (struct tl_past){2, 90 + i};
    }
    if (granted)
      tl_view_next (&c.arbiter_view, &c.nodes[1].record.view, 91, "b", NULL);
    start_both ();
    cluster_pass (&c, 2 * DEADLINE);
    ck_assert (status_of (0)->peer_known && s.may_promote_restored);
    ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_RESTORED),
                      TL_DONE);
    goes_on_with (0, 'x');
    cluster_free (&c);
  }
}
END_TEST

UNIT_MAIN ("restored", double_crash, moment_of_a_later_view, orderly_stop,
           closed_and_overtaken, closed_and_left_out, ram_first,
           ram_that_is_older, away_for_a_day, without_the_partner,
           proposal_under_way, handover_under_way, arbiter_is_away,
           view_that_was_not_told, still_reading, no_room_for_the_waivers)
