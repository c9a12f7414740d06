/* The mark of a view: rules W3 and W12. */
#include "marks.h"

#include <errno.h>

static struct unit_request held;

START_TEST (write_withdraws_the_mark_first)
{
  begin_pair_with (RAM_ONLY, false);
  ck_assert_int_eq (drain (1), TL_REFUSED);
  ck_assert_int_eq (drain (0), TL_DONE);
  ck_assert (status_of (0)->drained && status_of (1)->drained);
  ck_assert_uint_eq (status_of (1)->mark.pools[0], POOL);
  cluster_read (&c, 0, &held, 0, TL_BLOCK);
  cluster_run (&c);
  ck_assert (held.done && tl_view_marked (&c.arbiter_view));

  c.arbiter_hold = true;
  cluster_write (&c, 0, &held, 0, TL_BLOCK, 'y');
  cluster_run (&c);
  ck_assert (!held.done && !status_of (0)->drained);
  c.arbiter_hold = false;
  cluster_run (&c);
  ck_assert (held.done && held.core.error == 0);
  ck_assert (!tl_view_marked (&c.arbiter_view) && !status_of (1)->drained);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  cluster_free (&c);
}
END_TEST

static void
is_refused (void)
{
  cluster_write (&c, 0, &held, 0, TL_BLOCK, 'y');
  cluster_run (&c);
  ck_assert (held.done && held.core.error == EROFS && status_of (0)->sealed);
  ck_assert_int_eq (c.nodes[0].bytes[0], 'x');
}

/* From the proposal of the mark until its removal is stored. */
START_TEST (sealed_volume_refuses_writes)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.takeover = true;
  cluster_create (&c);
  ck_assert (writes (0, 'x') && !status_of (0)->sealed);
  c.arbiter_hold = true;
  ck_assert_int_eq (drain (0), -1);
  is_refused ();
  c.arbiter_hold = false;
  cluster_run (&c);
  is_refused ();
  ck_assert (status_of (0)->drained);
  c.arbiter_hold = true;
  ck_assert_int_eq (give (0, TL_CMD_UNDRAIN, 0, 0), -1);
  is_refused ();
  c.arbiter_hold = false;
  cluster_run (&c);
  ck_assert (writes (0, 'z') && !status_of (0)->sealed);
  cluster_free (&c);
}
END_TEST

/* The agreement keeps the view of a mark that has failed. */
START_TEST (failed_mark_seals_nothing)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.takeover = true;
  cluster_create (&c);
  c.fail_stores = 1;
  ck_assert_int_eq (drain (0), TL_FAILED);
  c.fail_stores = 0;
  pass_seconds (1);
  c.hold_stores = 1;
  ck_assert_int_eq (give (0, TL_CMD_SWITCHOVER, 0, 0), -1);
  ck_assert (!status_of (0)->sealed);
  cluster_free (&c);
}
END_TEST

START_TEST (write_after_the_look_refuses)
{
  uint64_t stamp;

  begin_pair (RAM_KEPT);
  stamp = status_of (0)->stamp;
  c.hold_acks = true;
  cluster_zero (&c, 0, &held, 0, TL_BLOCK);
  ck_assert_int_eq (drain (0), TL_REFUSED);
  c.hold_acks = false;
  cluster_run (&c);
  ck_assert_int_eq (give (0, TL_CMD_DRAIN, 0, stamp), TL_REFUSED);
  ck_assert_int_eq (drain (0), TL_DONE);
  cluster_free (&c);
}
END_TEST

START_TEST (undrain_by_command)
{
  begin_pair (RAM_ONLY);
  ck_assert_int_eq (give (0, TL_CMD_UNDRAIN, 0, 0), TL_DONE);
  c.hold_stores = 2;
  ck_assert_int_eq (drain (0), TL_DONE);
  ck_assert_int_eq (give (0, TL_CMD_UNDRAIN, 0, 0), TL_FAILED);
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_int_eq (give (1, TL_CMD_UNDRAIN, 0, 0), TL_REFUSED);
  ck_assert_int_eq (give (0, TL_CMD_UNDRAIN, 0, 0), TL_DONE);
  ck_assert (!tl_view_marked (&c.arbiter_view));
  cluster_free (&c);
}
END_TEST

START_TEST (needs_an_arbiter)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  ck_assert_int_eq (drain (0), TL_REFUSED);
  cluster_free (&c);

  begin_pair_with (RAM_ONLY, false);
  drain_alone ();
  c.arbiter_up = false;
  pass_seconds (3);
  ck_assert_int_eq (give (0, TL_CMD_UNDRAIN, 0, 0), TL_FAILED);
  cluster_write (&c, 0, &held, 0, TL_BLOCK, 'z');
  pass_seconds (10);
  ck_assert (!held.done && !status_of (0)->drained && s.trouble[0]);
  c.arbiter_up = true;
  pass_seconds (1);
  ck_assert (held.done && held.core.error == 0);
  cluster_free (&c);
}
END_TEST

START_TEST (mark_in_doubt_holds_writes)
{
  begin_pair_with (RAM_ONLY, false);
  c.arbiter_mute = true;
  ck_assert_int_eq (drain (0), -1);
  pass_seconds (10);
  cluster_write (&c, 0, &held, 0, TL_BLOCK, 'y');
  pass_seconds (10);
  ck_assert (tl_view_marked (&c.arbiter_view) && !held.done);
  c.arbiter_mute = false;
  pass_seconds (1);
  ck_assert (!tl_view_marked (&c.arbiter_view) && held.done);
  cluster_free (&c);
}
END_TEST

START_TEST (proposal_that_may_be_stored_holds_writes)
{
  begin_pair (RAM_KEPT);
  c.fail_stores = 1;
  ck_assert_int_eq (drain (0), TL_FAILED);
  cluster_write (&c, 0, &held, 0, TL_BLOCK, 'y');
  pass_seconds (1);
  ck_assert (!held.done);
  c.fail_stores = 0;
  pass_seconds (1);
  ck_assert (held.done && held.core.error == 0);
  cluster_free (&c);
}
END_TEST

START_TEST (mark_outlasts_other_views)
{
  begin_drained_alone ();
  c.link = true;
  pass_seconds (3);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_int_eq (give (0, TL_CMD_SWITCHOVER, 0, 0), TL_DONE);
  ck_assert (status_of (1)->drained);
  cluster_crash (&c, 1);
  pass_seconds (3);
  ck_assert (status_of (0)->role == TL_PRIMARY && status_of (0)->drained);
  ck_assert_uint_eq (c.arbiter_view.mark.pools[0], POOL);
  ck_assert_int_eq (c.nodes[0].bytes[0], 'y');
  cluster_free (&c);
}
END_TEST

START_TEST (old_arbiter_keeps_no_mark_unasked)
{
  begin_drained_alone ();
  c.nodes[0].change = (struct tl_change){.arbiter = true,
                                         .other_arbiter = true,
                                         .policy = c.policy,
                                         .deadline = DEADLINE};
  ck_assert (tl_core_refuses (c.nodes[0].core, &c.nodes[0].change) != NULL);
  c.nodes[0].change.forced = true;
  ck_assert (tl_core_refuses (c.nodes[0].core, &c.nodes[0].change) == NULL);
  cluster_free (&c);
}
END_TEST

START_TEST (no_mark_beside_a_change_of_arbiter)
{
  begin_pair_with (RAM_ONLY, false);
  c.nodes[0].change =
      (struct tl_change){.other_arbiter = true, .deadline = DEADLINE};
  ck_assert_int_eq (drain (0), TL_DONE);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_RELOAD, 0), TL_REFUSED);
  ck_assert (writes (0, 'y'));
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_RELOAD, 0), TL_DONE);
  ck_assert_int_eq (drain (0), TL_REFUSED);
  cluster_free (&c);
}
END_TEST

START_TEST (malformed_marks)
{
  static const unsigned char wrong[][2] = {{0, 0}, {3, 0}, {1, 9}, {1, 1}};
  struct tl_uuid uuid = {{1}};
  unsigned char bytes[TL_SMALL_MAX];
  struct tl_view view = {0};
  size_t length;

  tl_view_next (&view, &view, 7, "a", NULL);
  length = tl_view_encode (&uuid, &view, bytes);
  for (unsigned i = 0; i < sizeof wrong / sizeof *wrong; i++) {
    memcpy (bytes + length, wrong[i], 2);
    ck_assert_int_eq (tl_view_decode (&uuid, &view, bytes, length + 2), -1);
  }
}
END_TEST

UNIT_MAIN ("mark", no_mark_beside_a_change_of_arbiter,
           write_withdraws_the_mark_first, sealed_volume_refuses_writes,
           failed_mark_seals_nothing, write_after_the_look_refuses,
           undrain_by_command, needs_an_arbiter, mark_in_doubt_holds_writes,
           proposal_that_may_be_stored_holds_writes, mark_outlasts_other_views,
           old_arbiter_keeps_no_mark_unasked, malformed_marks)
