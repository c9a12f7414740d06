/* A node without the data becomes primary: rules W4, W5 and W13. */
#include "marks.h"

static bool
is_primary (unsigned i)
{
  return status_of (i)->role == TL_PRIMARY;
}

static void
expect_pair_under (unsigned i)
{
  c.link = true;
  pass_seconds (4);
  ck_assert (is_primary (i) && status_of (i)->copies == 2);
  ck_assert_mem_eq (c.nodes[0].bytes, c.nodes[1].bytes, SIZE);
  ck_assert (!strstr (c.nodes[0].log, "split") &&
             !strstr (c.nodes[1].log, "split"));
  cluster_free (&c);
}

static void
expect_promotion (unsigned i, const char *loss, bool resumed)
{
  ck_assert (is_primary (i));
  ck_assert_str_eq (tl_loss_name (status_of (i)->promotion.loss), loss);
  ck_assert_int_eq (status_of (i)->promotion.resumed, resumed);
}

START_TEST (loss_of_a_member)
{
  begin_pair (RAM_KEPT);
  expect_promotion (0, "none", false);
  give (0, TL_CMD_SWITCHOVER, 0, 0);
  expect_promotion (1, "none", false);
  cluster_crash (&c, 1);
  pass_seconds (4);
  expect_promotion (0, "none", false);
  cluster_kill (&c, 0);
  cluster_start (&c, 0);
  expect_promotion (0, "unknown", true);
  cluster_free (&c);

  cluster_pair (&c, TL_POLICY_ERROR);
  cluster_crash (&c, 0);
  give (1, TL_CMD_PROMOTE, TL_FENCED, 0);
  expect_promotion (1, "unknown", false);
  cluster_free (&c);
}
END_TEST

START_TEST (loss_of_a_checkpoint)
{
  begin_pair (RAM_SPOOLED);
  crash_both ();
  cluster_start (&c, 1);
  pass_seconds (1);
  give (1, TL_CMD_PROMOTE, TL_RESTORED | TL_FENCED, 0);
  expect_promotion (1, "possible", false);
  cluster_stop (&c, 1);
  cluster_start (&c, 1);
  pass_seconds (14);
  expect_promotion (1, "none", true);
  cluster_free (&c);
}
END_TEST

START_TEST (live_primary_keeps_its_role)
{
  begin_drained_alone ();
  pass_seconds (300);
  ck_assert (is_primary (0) && !is_primary (1) && status_of (1)->drained);
  ck_assert_int_eq (give (1, TL_CMD_PROMOTE, 0, 0), TL_REFUSED);
  cluster_crash (&c, 0);
  pass_seconds (14);
  ck_assert (is_primary (1) && status_of (1)->drained);
  expect_promotion (1, "none", false);
  ck_assert_int_eq (c.nodes[1].bytes[0], 0);
  cluster_start (&c, 0);
  pass_seconds (300);
  expect_pair_under (1);
}
END_TEST

START_TEST (outage_of_the_arbiter_is_no_lapse)
{
  begin_drained_alone ();
  pass_seconds (3);
  read_arbiter (1);
  c.arbiter_up = false;
  pass_seconds (60);
  ck_assert (!status_of (1)->drained);
  c.arbiter_up = true;
  read_arbiter (1);
  cluster_run (&c);
  expect_pair_under (0);
}
END_TEST

static void
undrain_and_write (void)
{
  ck_assert_int_eq (give (0, TL_CMD_UNDRAIN, 0, 0), TL_DONE);
  ck_assert (writes (0, 'z'));
}

START_TEST (no_successor_without_the_mark)
{
  begin_drained_alone ();
  pass_seconds (3);
  undrain_and_write ();
  cluster_crash (&c, 0);
  pass_seconds (60);
  ck_assert (!is_primary (1) && !status_of (1)->drained);
  cluster_free (&c);
}
END_TEST

START_TEST (record_of_another_volume_or_time)
{
  struct tl_view marked;

  begin_drained_alone ();
  marked = c.arbiter_view;
  undrain_and_write ();
  crash_both ();
  c.arbiter_view = marked;
  cluster_start (&c, 0);
  pass_seconds (30);
  ck_assert (!is_primary (0));
  c.arbiter_uuid.bytes[0]++;
  cluster_start (&c, 1);
  pass_seconds (30);
  ck_assert (!is_primary (1));
  cluster_free (&c);
}
END_TEST

START_TEST (succeeded_primary_steps_down)
{
  struct tl_core *paused;

  begin_drained_alone ();
  paused = c.nodes[0].core;
  c.nodes[0].core = NULL;
  pass_seconds (14);
  c.nodes[0].core = paused;
  pass_seconds (1);
  ck_assert (!is_primary (0));
  expect_pair_under (1);
}
END_TEST

START_TEST (whichever_starts_first_serves)
{
  for (unsigned k = 0; k < 8; k++) {
    unsigned first = k & 1;

    begin_pair (k & 4 ? RAM_SPOOLED : RAM_ONLY);
    ck_assert_int_eq (drain (0), TL_DONE);
    crash_both ();
    c.nodes[first].has_record = !(k & 2);
    cluster_start (&c, first);
    pass_seconds (14);
    ck_assert (is_primary (first) && status_of (first)->drained);
    ck_assert_uint_eq (status_of (first)->mark.pools[0], POOL);
    ck_assert_str_eq (status_of (first)->peer, c.nodes[!first].name);
    cluster_start (&c, !first);
    expect_pair_under (first);
  }
}
END_TEST

START_TEST (history_begins_at_the_record)
{
  begin_drained_alone ();
  undrain_and_write ();
  ck_assert_int_eq (drain (0), TL_DONE);
  cluster_crash (&c, 0);
  c.nodes[0].has_record = false;
  cluster_start (&c, 0);
  pass_seconds (1);
  expect_pair_under (0);
}
END_TEST

START_TEST (withdrawal_that_was_never_stored)
{
  begin_drained_alone ();
  c.arbiter_mute = true;
  ck_assert_int_eq (give (0, TL_CMD_UNDRAIN, 0, 0), -1);
  cluster_crash (&c, 0);
  c.arbiter_mute = false;
  cluster_start (&c, 0);
  pass_seconds (3);
  ck_assert (status_of (0)->drained);
  expect_pair_under (0);
}
END_TEST

START_TEST (operator_need_not_wait)
{
  for (unsigned k = 0; k < 2; k++) {
    begin_pair (RAM_ONLY);
    if (k == 0)
      ck_assert_int_eq (drain (0), TL_DONE);
    cluster_crash (&c, 1);
    pass_seconds (1);
    ck_assert_int_eq (drain (0), TL_DONE);
    cluster_crash (&c, 0);
    cluster_start (&c, 1);
    ck_assert_int_eq (give (1, TL_CMD_PROMOTE, k ? TL_FORCE : TL_FENCED, 0),
                      TL_DONE);
    ck_assert (status_of (1)->drained);
    cluster_free (&c);
  }
}
END_TEST

START_TEST (force_invents_no_mark)
{
  begin_pair (RAM_ONLY);
  ck_assert_int_eq (drain (0), TL_DONE);
  cluster_crash (&c, 1);
  pass_seconds (1);
  undrain_and_write ();
  cluster_crash (&c, 0);
  cluster_start (&c, 1);
  ck_assert_int_eq (give (1, TL_CMD_PROMOTE, TL_FORCE, 0), TL_DONE);
  expect_promotion (1, "possible", false);
  ck_assert (!tl_view_marked (&c.arbiter_view));
  cluster_free (&c);
}
END_TEST

START_TEST (loss_needs_the_peers_word)
{
  begin_pair (RAM_ONLY);
  crash_both ();
  cluster_start (&c, 1);
  pass_seconds (30);
  ck_assert (!status_of (1)->may_accept_loss);
  ck_assert (
      strstr (status_of (1)->may_promote_reason, "--accept-loss --fenced"));
  ck_assert_int_eq (give (1, TL_CMD_PROMOTE, TL_ACCEPT_LOSS, 0), TL_REFUSED);
  cluster_start (&c, 0);
  pass_seconds (30);
  ck_assert (!is_primary (0) && !is_primary (1) &&
             status_of (1)->may_accept_loss);
  ck_assert (
      strstr (status_of (1)->may_promote_reason, "--accept-loss continues"));
  ck_assert_int_eq (give (1, TL_CMD_PROMOTE, TL_ACCEPT_LOSS, 0), TL_DONE);
  expect_promotion (1, "possible", false);
  ck_assert (status_of (1)->mark.kind == TL_MARK_LOST &&
             !status_of (1)->drained);
  ck_assert_uint_eq (c.arbiter_view.mark.pools[0], POOL);
  expect_pair_under (1);
}
END_TEST

START_TEST (loss_with_a_dead_peer)
{
  for (unsigned k = 0; k < 2; k++) {
    begin_pair (RAM_ONLY);
    cluster_crash (&c, 1);
    pass_seconds (1);
    cluster_crash (&c, 0);
    cluster_start (&c, 1);
    ck_assert_int_eq (give (1, TL_CMD_PROMOTE,
                            TL_ACCEPT_LOSS | (k ? TL_FORCE : TL_FENCED), 0),
                      TL_DONE);
    ck_assert (c.arbiter_view.mark.kind == TL_MARK_LOST);
    cluster_free (&c);
  }
}
END_TEST

START_TEST (loss_goes_to_the_better_copy)
{
  begin_pair (RAM_ONLY);
  cluster_cut (&c, false);
  pass_seconds (3);
  cluster_crash (&c, 0);
  c.link = true;
  cluster_start (&c, 0);
  pass_seconds (3);
  ck_assert_int_eq (give (0, TL_CMD_PROMOTE, TL_ACCEPT_LOSS, 0), TL_REFUSED);
  ck_assert_int_eq (give (1, TL_CMD_PROMOTE, TL_ACCEPT_LOSS, 0), TL_DONE);
  expect_promotion (1, "possible", false);
  ck_assert_int_eq (c.nodes[1].bytes[0], 'x');
  expect_pair_under (1);
}
END_TEST

START_TEST (loss_waits_for_spools)
{
  begin_pair (RAM_SPOOLED);
  crash_both ();
  c.nodes[1].spool.moment.id = 0;
  c.hold_reads = 1;
  cluster_start (&c, 0);
  cluster_start (&c, 1);
  pass_seconds (3);
  ck_assert (!status_of (0)->may_accept_loss &&
             !status_of (1)->may_accept_loss);
  c.hold_reads = 0;
  pass_seconds (3);
  ck_assert (status_of (0)->may_accept_loss && !status_of (1)->may_accept_loss);
  ck_assert_int_eq (give (0, TL_CMD_PROMOTE, TL_ACCEPT_LOSS, 0), TL_DONE);
  ck_assert (!tl_view_marked (&c.arbiter_view));
  expect_pair_under (0);
}
END_TEST

START_TEST (only_member_asks_under_a_mark)
{
  for (unsigned restarts = 0; restarts < 2; restarts++) {
    begin_pair (RAM_KEPT);
    cluster_cut (&c, false);
    pass_seconds (3);
    ck_assert_int_eq (drain (0), TL_DONE);
    if (restarts)
      cluster_kill (&c, 0);
    else
      give (0, TL_CMD_DEMOTE, 0, 0);
    pass_seconds (14);
    c.arbiter_up = false;
    if (restarts)
      cluster_start (&c, 0);
    ck_assert (!status_of (0)->may_promote);
    give (0, TL_CMD_PROMOTE, 0, 0);
    ck_assert (!is_primary (0));
    c.arbiter_up = true;
    expect_pair_under (1);
  }
}
END_TEST

START_TEST (node_of_another_pair)
{
  begin_pair (RAM_ONLY);
  ck_assert_int_eq (drain (0), TL_DONE);
  crash_both ();
  c.nodes[1].has_record = false;
  c.nodes[1].name = "c";
  cluster_start (&c, 1);
  pass_seconds (30);
  ck_assert_uint_eq (status_of (1)->view.number, 0);
  cluster_free (&c);
}
END_TEST

START_TEST (view_was_stored_by_an_earlier_release)
{
  begin_drained_alone ();
  crash_both ();
  tl_record_push (&c.nodes[1].record, &c.arbiter_view);
  c.nodes[1].record.view.mark = (struct tl_mark){0};
  cluster_start (&c, 1);
  pass_seconds (1);
  ck_assert_int_eq (give (1, TL_CMD_PROMOTE, TL_FENCED, 0), TL_DONE);
  ck_assert (status_of (1)->drained);
  cluster_free (&c);
}
END_TEST

/* ---- Without an arbiter ---- */

static void
begin_plain_crash (void)
{
  cluster_pair (&c, TL_POLICY_FREEZE);
  ck_assert (writes (0, 'x'));
  crash_both ();
}

START_TEST (plain_loss_needs_the_peer_or_fenced)
{
  for (unsigned fenced = 0; fenced < 2; fenced++) {
    begin_plain_crash ();
    cluster_start (&c, 1);
    pass_seconds (3);
    refuses (1, TL_ACCEPT_LOSS, "--fenced");
    if (!fenced) {
      cluster_start (&c, 0);
      pass_seconds (3);
    }
    refuses (1, TL_FENCED, "cannot be promoted");
    ck_assert_int_eq (
        give (1, TL_CMD_PROMOTE, TL_ACCEPT_LOSS | (fenced ? TL_FENCED : 0), 0),
        TL_DONE);
    expect_promotion (1, "possible", false);
    ck_assert (!tl_view_marked (&status_of (1)->view));
    if (fenced)
      cluster_start (&c, 0);
    goes_on_with (1, 0);
    cluster_free (&c);
  }
}
END_TEST

/* The peer was alone in a later view, and returns without its RAM. */
START_TEST (plain_loss_in_an_old_view)
{
  cluster_pair (&c, TL_POLICY_FREEZE);
  cluster_crash (&c, 1);
  ck_assert_int_eq (give (0, TL_CMD_DEGRADE, TL_FENCED, 0), TL_DONE);
  cluster_crash (&c, 0);
  cluster_start (&c, 1);
  ck_assert_int_eq (give (1, TL_CMD_PROMOTE, TL_ACCEPT_LOSS | TL_FENCED, 0),
                    TL_DONE);
  ck_assert (writes (1, 'y'));
  cluster_start (&c, 0);
  goes_on_with (1, 'y');
  cluster_free (&c);
}
END_TEST

START_TEST (plain_loss_spares_the_peers_copy)
{
  cluster_pair (&c, TL_POLICY_FREEZE);
  ck_assert (writes (0, 'x'));
  cluster_crash (&c, 0);
  cluster_start (&c, 0);
  pass_seconds (3);
  refuses (0, TL_ACCEPT_LOSS, "has the data");
  cluster_free (&c);
}
END_TEST

/* The second command comes after so many frames of the first. */
START_TEST (plain_loss_on_both_nodes)
{
  for (unsigned n = 0; n < 8; n++) {
    unsigned first = n & 1;

    begin_plain_crash ();
    start_both ();
    pass_seconds (3);
    c.hold_frames = true;
    give (first, TL_CMD_PROMOTE, TL_ACCEPT_LOSS, 0);
    for (unsigned frames = n / 2; frames > 0; frames--)
      if (c.pipes[0].n > 0 || c.pipes[1].n > 0) {
        cluster_frame (&c, c.pipes[0].n == 0);
        cluster_run (&c);
      }
    give (!first, TL_CMD_PROMOTE, TL_ACCEPT_LOSS, 0);
    c.hold_frames = false;
    cluster_run (&c);
    ck_assert (!is_primary (0) || !is_primary (1));
    pass_seconds (3);
    if (!is_primary (0) && !is_primary (1))
      give (first, TL_CMD_PROMOTE, TL_ACCEPT_LOSS, 0);
    goes_on_with (is_primary (1), 0);
    cluster_free (&c);
  }
}
END_TEST

UNIT_MAIN ("succeed", plain_loss_needs_the_peer_or_fenced,
           plain_loss_in_an_old_view, plain_loss_spares_the_peers_copy,
           plain_loss_on_both_nodes, only_member_asks_under_a_mark,
           node_of_another_pair, view_was_stored_by_an_earlier_release,
           loss_of_a_member, loss_of_a_checkpoint, live_primary_keeps_its_role,
           outage_of_the_arbiter_is_no_lapse, no_successor_without_the_mark,
           record_of_another_volume_or_time, succeeded_primary_steps_down,
           whichever_starts_first_serves, history_begins_at_the_record,
           withdrawal_that_was_never_stored, operator_need_not_wait,
           force_invents_no_mark, loss_needs_the_peers_word,
           loss_with_a_dead_peer, loss_goes_to_the_better_copy,
           loss_waits_for_spools)
