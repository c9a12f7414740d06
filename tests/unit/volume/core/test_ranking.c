/* Which of two checkpoints of different views is newer: rules S9 and H2. */
#include "core/internal.h"
#include "spools.h"

/* Only node b stored a view 2 for another arbiter; node a agreed its own. */
START_TEST (checkpoint_of_an_abandoned_view)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  cluster_crash (&c, 1);
  cluster_run (&c);
  spool_of_a_fails ();
  c.nodes[0].spool.moment.view = 1;
  c.nodes[1].spool.moment.view = 2;
  for (unsigned i = 0; i < 2; i++) {
    if (i > 0)
      crash_both ();
    start_both ();
    cluster_pass (&c, 2 * DEADLINE);
    assert_says (status_of (1)->may_promote_reason, "may or may not");
  }
  cluster_free (&c);
}
END_TEST

/* Node b has since learnt of view 3, whose parent is another view 2. */
START_TEST (abandoned_view_in_the_history)
{
  static struct tl_core b = {
      .node = "b",
      .record = {.view = {.number = 3, .id = 30, .parent = 21, .primary = "a"},
                 .history = {{.number = 2, .id = 20, .primary = "a"}},
                 .n_history = 1},
      .spool.found = {.id = 1, .view = 2, .position = 7}};

  ck_assert_uint_eq (own_age (&b).view, 1);
  ck_assert_uint_eq (own_age (&b).position, 7);
  b.record.view.parent = 20;
  ck_assert_uint_eq (own_age (&b).view, 2);
}
END_TEST

/* View 3 has skipped a waived number.  Node b has then learnt of another. */
START_TEST (abandoned_view_has_a_sibling)
{
  static struct tl_core b = {
      .node = "b",
      .record = {.view = {.number = 4, .id = 40, .parent = 31, .primary = "a"},
                 .history = {{.number = 3, .id = 31, .parent = 10},
                             {.number = 3, .id = 30, .parent = 10},
                             {.number = 1, .id = 10}},
                 .n_history = 3},
      .spool.found = {.id = 1, .view = 3}};

  ck_assert_uint_eq (own_age (&b).view, 1);
  b.record.history[0].number = 2; /* the primary has used the waived number */
  ck_assert_uint_eq (own_age (&b).view, 1);
  b.record.view.number = 3; /* the number is used again, in a view with b */
  b.record.view.n_members = 1;
  b.record.view.members[0][0] = 'b';
  ck_assert_uint_eq (own_age (&b).view, 3);
  b.record.view.number = 4;
  b.record.history[0].number = 3;
  b.record.history[0].n_members = 1;
  b.record.history[0].members[0][0] = 'b';
  ck_assert_uint_eq (own_age (&b).view, 3);
}
END_TEST

/* Node b learns it only after its hello. */
START_TEST (abandoned_view_is_told)
{
  struct tl_record *record = &c.nodes[1].record;
  struct tl_view view;

  spooling_pair (TL_POLICY_ARBITER, 0);
  cluster_crash (&c, 1);
  cluster_run (&c);
  tl_view_next (&view, &record->view, 999, "a", "b");
  tl_record_push (record, &view);
  spool_of_a_fails ();
  view = c.nodes[0].record.view;
  tl_view_next (&view, &c.nodes[0].record.view, 998, "a", NULL);
  tl_record_push (&c.nodes[0].record, &view);
  c.arbiter_view = view;
  c.nodes[0].spool.moment.view = 1;
  c.nodes[1].spool.moment.view = 2;
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (status_of (1)->may_promote_reason, "--force there");
  assert_says (status_of (0)->may_promote_reason, "has no better copy");
  cluster_free (&c);
}
END_TEST

/* Both nodes have served in view 2, but the arbiter has another view 2. */
START_TEST (forced_view_abandons_none)
{
  struct tl_view rival;

  spooling_pair (TL_POLICY_ARBITER, 0);
  tl_view_next (&rival, &c.nodes[0].record.view, 999, "a", NULL);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SEED, 0), TL_DONE);
  ck_assert (writes (0, 'x'));
  c.fail_spools = 1;
  ck_assert (writes (0, 'y'));
  crash_both ();
  c.arbiter_view = rival;
  c.fail_spools = 3;
  cluster_start (&c, 1);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FORCE), TL_DONE);
  ck_assert_uint_eq (c.nodes[1].record.view.parent, rival.id);
  ck_assert (writes (1, 'z'));
  cluster_crash (&c, 1);
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (status_of (0)->may_promote_reason, "--force there");
  assert_says (status_of (1)->may_promote_reason, "has no better copy");
  cluster_free (&c);
}
END_TEST

/* Node b keeps its RAM.  Node a's last checkpoint is of their common view, and
 * has either a write that a then acknowledged alone, or less than b has.
 */
START_TEST (ram_against_a_checkpoint)
{
  for (unsigned better = 0; better < 2; better++) {
    spooling_pair (TL_POLICY_ARBITER, better ? NEVER_BEHIND : 0);
    c.hold_spools = better;
    ck_assert (writes (0, 'x'));
    c.hold_frames = true;
    ck_assert (!writes (0, 'y'));
    c.fail_spools = 1;
    c.hold_spools = 0;
    cluster_cut (&c, false);
    c.hold_frames = false;
    cluster_pass (&c, 3 * DEADLINE);
    ck_assert (r.done && r.core.error == 0);
    cluster_crash (&c, 0);
    c.fail_spools = 0;
    c.link = true;
    cluster_start (&c, 0);
    cluster_pass (&c, 2 * DEADLINE);
    assert_says (status_of (!better)->may_promote_reason, "--force there");
    assert_says (status_of (better)->may_promote_reason, "has no better copy");
    ck_assert_int_eq (cluster_command (&c, better, TL_CMD_PROMOTE, TL_FORCE),
                      TL_DONE);
    goes_on_with (better, better ? 'x' : 'y');
    cluster_free (&c);
  }
}
END_TEST

/* Node a has the later write, in a checkpoint from before it stored view 2. */
static void
crash_with_a_late_view (void)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SEED, 0), TL_DONE);
  ck_assert (writes (0, 'x'));
  crash_both ();
  ck_assert_uint_eq (c.nodes[1].spool.moment.view, 2);
  c.nodes[0].spool.moment.view = 1;
  c.nodes[1].spool.moment.position--;
}

START_TEST (valid_checkpoints)
{
  crash_with_a_late_view ();
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  refuses (1, TL_RESTORED, "promote it there");
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_RESTORED),
                    TL_DONE);
  cluster_free (&c);
}
END_TEST

START_TEST (invalid_checkpoints)
{
  crash_with_a_late_view ();
  c.nodes[0].spool.moment.id++;
  c.nodes[1].spool.moment.id++;
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (status_of (1)->may_promote_reason, "--force there");
  assert_says (status_of (0)->may_promote_reason, "has no better copy");
  cluster_free (&c);
}
END_TEST

/* Node b may have missed view 2, and both nodes must reach one verdict. */
START_TEST (views_before_a_break)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SEED, 0), TL_DONE);
  cluster_crash (&c, 1);
  cluster_run (&c);
  ck_assert (writes (0, 'x'));
  cluster_start (&c, 1);
  cluster_pass (&c, 2 * DEADLINE);
  crash_both ();
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert (views_rank (c.nodes[0].core, 1, 2));
  ck_assert (views_rank (c.nodes[1].core, 2, 1));
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("ranking", views_before_a_break, checkpoint_of_an_abandoned_view,
           abandoned_view_in_the_history, abandoned_view_has_a_sibling,
           abandoned_view_is_told, forced_view_abandons_none,
           ram_against_a_checkpoint, valid_checkpoints, invalid_checkpoints)
