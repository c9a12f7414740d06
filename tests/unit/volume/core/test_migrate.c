/* Another arbiter for a pair that runs: rules C3 and C4.  The cluster has two
 * arbiters, and both nodes begin with the first.
 */
#include "core/internal.h"
#include "spools.h"

enum arbiter { NONE, FIRST, SECOND_ONE };

/* Prepare a reload of node I for the arbiter TO, by another command. */
static struct tl_change *
edit (unsigned i, enum arbiter to)
{
  const struct tl_view *record =
      to == SECOND_ONE ? &c.second_view : &c.arbiter_view;

  c.nodes[i].wants_second = to == SECOND_ONE;
  c.nodes[i].change = (struct tl_change){
      .arbiter = to != NONE,
      .policy = to != NONE ? TL_POLICY_ARBITER : TL_POLICY_ERROR,
      .deadline = DEADLINE,
      .other_arbiter = true,
      .known = to != NONE && record->number != 0,
      .uuid = c.nodes[i].record.uuid,
      .view = *record};
  return &c.nodes[i].change;
}

static int
reload (unsigned i)
{
  return cluster_command (&c, i, TL_CMD_RELOAD, 0);
}

static void
changes (unsigned i, enum arbiter to)
{
  edit (i, to);
  ck_assert_int_eq (reload (i), TL_DONE);
}

static void
is_refused (unsigned i, const char *why)
{
  unsigned reloads = c.nodes[i].reloads;

  ck_assert_int_eq (reload (i), TL_REFUSED);
  assert_says (cluster_reply (&c, i), why);
  ck_assert_uint_eq (c.nodes[i].reloads, reloads);
}

/* The primary crashes, and its peer takes over with a write. */
static void
fails_over (void)
{
  ck_assert (writes (0, 'x'));
  cluster_crash (&c, 0);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  ck_assert_int_eq (c.nodes[1].bytes[0], 'x');
}

/* The link fails: node a continues, and node b cannot. */
static void
only_a_continues (void)
{
  cluster_cut (&c, false);
  ck_assert (writes (0, 'y'));
  ck_assert_int_ne (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_int_eq (status_of (1)->role, TL_SECONDARY);
}

static void
rejoin (void)
{
  c.link = true;
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_mem_eq (c.nodes[0].bytes, c.nodes[1].bytes, SIZE);
}

START_TEST (replaced)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  edit (1, SECOND_ONE);
  is_refused (1, "reload the primary first");
  changes (0, SECOND_ONE);
  assert_says (cluster_reply (&c, 0), "the peer cannot be promoted until");
  changes (1, SECOND_ONE);
  fails_over ();
  ck_assert_uint_eq (c.arbiter_view.number, 1);
  ck_assert_uint_eq (c.second_view.number, 4);
  cluster_free (&c);
}
END_TEST

START_TEST (old_record_is_outdated)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  changes (0, SECOND_ONE);
  only_a_continues ();
  rejoin ();
  cluster_free (&c);
}
END_TEST

/* Somebody has copied the record, and only the secondary is reloaded. */
START_TEST (copied_record_is_outdated)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.second_view = c.arbiter_view;
  changes (1, SECOND_ONE);
  only_a_continues ();
  cluster_free (&c);
}
END_TEST

/* The secondary has stored the view, and its acknowledgement is lost. */
static void
interrupt (enum arbiter to)
{
  edit (0, to);
  c.hold_stores = 2;
  ck_assert_int_eq (reload (0), -1);
  c.hold_stores = 0;
  cluster_store (&c, 1);
  ck_assert_uint_eq (c.nodes[1].record.view.number, 2);
  cluster_cut (&c, false);
}

START_TEST (primary_continues_with_the_old_one)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  interrupt (SECOND_ONE);
  only_a_continues ();
  ck_assert_uint_eq (c.arbiter_view.n_members, 1);
  rejoin ();
  ck_assert (tl_view_equal (&c.second_view, &c.nodes[0].record.view));
  cluster_free (&c);
}
END_TEST

/* The old arbiter may have a view beyond it, so the change begins again. */
START_TEST (not_resumed_below_a_waived_view)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_up = false;
  interrupt (SECOND_ONE);
  cluster_run (&c);
  ck_assert_uint_eq (c.nodes[0].core->record.n_waived, 1);
  c.nodes[0].core->record.waived[0].number++;
  rejoin ();
  ck_assert_ptr_null (strstr (c.nodes[0].log, "is stored first"));
  cluster_free (&c);
}
END_TEST

START_TEST (added)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  changes (1, FIRST);
  assert_says (cluster_reply (&c, 1), "when the peer is reloaded too");
  assert_says (status_of (1)->trouble, "make it on the peer too");
  ck_assert_uint_eq (c.arbiter_view.number, 0);
  changes (0, FIRST);
  ck_assert_str_eq (status_of (1)->trouble, "");
  fails_over ();
  cluster_free (&c);
}
END_TEST

/* Otherwise the nodes would refuse each other for good. */
START_TEST (addition_is_resumed)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  changes (1, FIRST);
  interrupt (FIRST);
  rejoin ();
  fails_over ();
  cluster_free (&c);
}
END_TEST

/* The primary may have continued with the arbiter. */
START_TEST (interrupted_removal_is_not_shared)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  changes (1, NONE);
  interrupt (NONE);
  ck_assert (writes (0, 'x'));
  cluster_crash (&c, 0);
  refuses (1, TL_FENCED, "cannot know");
  cluster_free (&c);
}
END_TEST

START_TEST (only_member)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  cluster_cut (&c, false);
  cluster_run (&c);
  changes (0, SECOND_ONE);
  ck_assert (tl_view_equal (&c.second_view, &c.nodes[0].record.view));
  cluster_free (&c);
}
END_TEST

/* The old arbiter is three waived views ahead of the only member.  The link
 * fails as soon as the peer, which still uses that arbiter, has joined.
 */
START_TEST (no_join_below_a_waived_view)
{
  struct tl_record *record;

  cluster_pair (&c, TL_POLICY_ARBITER);
  cluster_cut (&c, false);
  cluster_run (&c);
  changes (0, SECOND_ONE);
  c.arbiter_up = false;
  c.link = true;
  cluster_pass (&c, DEADLINE);
  record = &c.nodes[0].core->record;
  c.arbiter_view.number += 3;
  c.arbiter_view.id++;
  record->waived[0].number = c.arbiter_view.number;
  record->waived[0].id = c.arbiter_view.id;
  record->n_waived = 1;
  cluster_cut (&c, false);
  c.link = true;
  cluster_pass (&c, 3 * DEADLINE);
  c.arbiter_up = true;
  c.hold_stores = 1;
  for (unsigned i = 0; status_of (1)->disk != TL_DISK_UPTODATE; i++) {
    ck_assert_uint_lt (i, 1000);
    if (c.nodes[0].store_wanted)
      cluster_store (&c, 0);
    cluster_pass (&c, DEADLINE / 100);
  }
  cluster_cut (&c, false);
  ck_assert_int_ne (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  cluster_free (&c);
}
END_TEST

START_TEST (without_the_peer_only_by_force)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  cluster_crash (&c, 0);
  edit (1, SECOND_ONE);
  is_refused (1, "the peer may use the old one");
  edit (1, SECOND_ONE)->forced = true;
  is_refused (1, "lacks this node's view");
  edit (1, FIRST)->forced = true;
  ck_assert_int_eq (reload (1), TL_DONE);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  cluster_free (&c);
}
END_TEST

/* The promotion has fallen due while the old arbiter's record was wrong. */
START_TEST (promotion_resumes_with_the_new_arbiter)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.auto_promote = true;
  cluster_create (&c);
  c.second_view = c.arbiter_view;
  c.arbiter_view.id++;
  c.arbiter_uuid.bytes[0] ^= 1;
  cluster_crash (&c, 0);
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_int_eq (status_of (1)->role, TL_SECONDARY);
  edit (1, SECOND_ONE)->forced = true;
  c.nodes[1].change.auto_promote = true;
  c.arbiter_uuid.bytes[0] ^= 1;
  ck_assert_int_eq (reload (1), TL_DONE);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  cluster_free (&c);
}
END_TEST

START_TEST (wrong_record)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  edit (0, FIRST)->uuid.bytes[0] ^= 1;
  is_refused (0, "another volume");
  edit (0, FIRST)->view.number++;
  is_refused (0, "a view that this node lacks");
  cluster_free (&c);
}
END_TEST

/* The node was restarted without its arbiter, and has a waived view. */
START_TEST (removed_by_a_restart)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_up = false;
  cluster_cut (&c, false);
  cluster_run (&c);
  ck_assert_uint_gt (c.nodes[0].record.n_waived, 0);
  cluster_crash (&c, 0);
  c.arbiter = false;
  c.policy = TL_POLICY_ERROR;
  cluster_start (&c, 0);
  ck_assert (!c.nodes[0].ask_wanted);
  cluster_free (&c);
}
END_TEST

/* Node I reads the first arbiter. */
static const struct tl_sharing *
after_a_read (unsigned i)
{
  struct tl_event event = {
      .type = TL_EV_READ,
      .answer = {TL_ANSWER_LOST, true, c.nodes[i].record.uuid, c.arbiter_view}};

  tl_core_read_begins (c.nodes[i].core);
  cluster_step (&c, i, &event);
  cluster_run (&c);
  return &status_of (i)->sharing;
}

START_TEST (arbiter_fails_during_the_proof)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.nodes[0].core->sharing.fresh = 0;
  after_a_read (1);
  c.arbiter_up = false;
  after_a_read (0);
  cluster_pass (&c, DEADLINE);
  ck_assert_uint_eq (c.nodes[1].record.n_waived, 1);
  ck_assert (writes (0, 'x'));
  edit (0, SECOND_ONE);
  reload (0);
  ck_assert (c.nodes[0].second);
  cluster_free (&c);
}
END_TEST

START_TEST (seed_needs_the_primary)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_SEED, 0), TL_FAILED);
  ck_assert_str_eq (tl_seeding_word (status_of (1)->sharing.seeding), "peer");
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("migrate", seed_needs_the_primary, arbiter_fails_during_the_proof,
           replaced, old_record_is_outdated, copied_record_is_outdated,
           primary_continues_with_the_old_one, not_resumed_below_a_waived_view,
           added, addition_is_resumed, interrupted_removal_is_not_shared,
           only_member, no_join_below_a_waived_view,
           without_the_peer_only_by_force,
           promotion_resumes_with_the_new_arbiter, wrong_record,
           removed_by_a_restart)
