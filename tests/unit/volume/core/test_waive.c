/* What goes on while the arbiter does not answer: rule V3a. */
#include "cluster.h"
#include "core/internal.h"
#include "unit.h"

static struct cluster c;
static struct unit_request r;
static struct tl_status s;

#define status_of(i) (cluster_status (&c, i, &s), &s)

static bool
writes (unsigned char fill)
{
  cluster_write (&c, 0, &r, 0, TL_BLOCK, fill);
  cluster_pass (&c, DEADLINE / 4);
  return r.done && r.core.error == 0;
}

static bool
equal (void)
{
  return memcmp (c.nodes[0].bytes, c.nodes[1].bytes, SIZE) == 0;
}

/* The connection fails for a moment, as with a reset. */
static void
blip (void)
{
  cluster_cut (&c, false);
  cluster_run (&c);
  c.link = true;
  cluster_pass (&c, DEADLINE / 2);
}

/* One blip of the link without the arbiter: both copies go on in their view. */
START_TEST (blip_without_the_arbiter)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_up = false;
  blip ();
  ck_assert (writes ('x'));
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_uint_eq (s.view.number, 1);
  ck_assert (equal ());
  /* Both know what the arbiter may stand at. */
  ck_assert_uint_eq (c.nodes[0].record.n_waived, 1);
  ck_assert_uint_eq (c.nodes[1].record.n_waived, 1);
  ck_assert_ptr_nonnull (strstr (status_of (0)->trouble, "arbiter"));
  ck_assert (c.nodes[0].core->trouble_at_arbiter);
  /* Once it is back nothing is in doubt any more. */
  c.arbiter_up = true;
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_uint_eq (c.nodes[0].record.n_waived, 0);
  ck_assert_uint_eq (c.nodes[1].record.n_waived, 0);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_uint_eq (s.view.id, c.arbiter_view.id);
  ck_assert_str_eq (s.trouble, "");
  ck_assert (!c.nodes[0].core->trouble_at_arbiter);
  cluster_free (&c);
}
END_TEST

/* The swap was made, unheard.  Whoever asks next follows it, and the other one
 * is overtaken as ever.
 */
START_TEST (late_swap_counts_for_nothing)
{
  for (unsigned survivor = 0; survivor < 2; survivor++) {
    cluster_pair (&c, TL_POLICY_ARBITER);
    c.arbiter_mute = true;
    blip ();
    ck_assert (writes ('x'));
    ck_assert_uint_eq (c.arbiter_view.number, 2);
    ck_assert_uint_eq (status_of (0)->view.number, 1);
    c.arbiter_mute = false;
    cluster_crash (&c, !survivor);
    cluster_run (&c);
    if (survivor == 1)
      ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
    cluster_pass (&c, DEADLINE);
    ck_assert_int_eq (status_of (survivor)->role, TL_PRIMARY);
    ck_assert (!s.suspended);
    ck_assert_uint_eq (s.view.number, 3);
    ck_assert_uint_eq (s.view.id, c.arbiter_view.id);
    ck_assert_uint_eq (c.nodes[survivor].record.n_waived, 0);
    ck_assert_int_eq (c.nodes[survivor].bytes[0], 'x');
    cluster_free (&c);
  }
}
END_TEST

/* The arbiter hangs: the partner that calls meanwhile is not kept waiting for
 * it, and the swap that comes late harms nobody.
 */
START_TEST (arbiter_hangs)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_hold = true;
  cluster_cut (&c, false);
  cluster_run (&c);
  ck_assert (c.nodes[0].ask_wanted);
  c.link = true;
  cluster_pass (&c, DEADLINE / 2);
  ck_assert (writes ('x'));
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_ptr_nonnull (strstr (s.trouble, "arbiter"));
  blip ();
  ck_assert (writes ('y'));
  ck_assert_uint_eq (c.arbiter_view.number, 1);
  c.arbiter_hold = false;
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert (writes ('z'));
  ck_assert_uint_eq (status_of (0)->view.number, 3);
  ck_assert_uint_eq (s.view.id, c.arbiter_view.id);
  ck_assert_uint_eq (s.copies, 2);
  ck_assert_str_eq (s.trouble, "");
  cluster_free (&c);
}
END_TEST

/* The arbiter, once back, stands at what was waived: it answers, which is all
 * that a switchover asks before it begins.
 */
START_TEST (switchover_behind_a_late_swap)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_mute = true;
  blip ();
  ck_assert_uint_eq (c.arbiter_view.number, 2);
  c.arbiter_mute = false;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  ck_assert_uint_eq (s.view.id, c.arbiter_view.id);
  cluster_free (&c);
}
END_TEST

/* Many blips while the arbiter is away put no more than one view in doubt. */
START_TEST (many_blips)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_up = false;
  for (unsigned i = 0; i < 3 * TL_WAIVED; i++) {
    blip ();
    ck_assert (writes ((unsigned char)('a' + i)));
  }
  ck_assert_uint_eq (c.nodes[0].record.n_waived, 1);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  cluster_free (&c);
}
END_TEST

/* An arbiter that is there when it is looked for, and gone when it is asked:
 * each time adds a view in doubt.  Where no more can be remembered the node
 * waits for it, and goes on once it answers.
 */
START_TEST (no_room_for_more)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  for (unsigned i = 0; i <= TL_WAIVED; i++) {
    c.arbiter_up = true;
    c.hold_stores = 1;
    cluster_cut (&c, false);
    for (unsigned k = 0; k < 100 && !c.nodes[0].store_wanted; k++)
      cluster_pass (&c, 10000);
    ck_assert_uint_eq (tl_core_pending (c.nodes[0].core)->n_waived, i);
    c.arbiter_up = false;
    c.hold_stores = 0;
    c.link = true;
    cluster_pass (&c, DEADLINE / 2);
    ck_assert (i == TL_WAIVED || writes ('x'));
  }
  ck_assert_uint_eq (c.nodes[0].record.n_waived, TL_WAIVED);
  ck_assert (!writes ('y'));
  ck_assert (status_of (0)->suspended);
  ck_assert_ptr_nonnull (strstr (s.suspended_reason, "arbiter"));
  c.arbiter_up = true;
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert (writes ('z'));
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_uint_eq (c.nodes[0].record.n_waived, 0);
  cluster_free (&c);
}
END_TEST

/* Only the secondary has stored the view that changes the arbiter, and has no
 * room to waive its promotion.  The primary has gone on without it.
 */
START_TEST (no_room_beside_a_rival)
{
  struct tl_record *record = &c.nodes[1].record;
  struct tl_view first;

  cluster_init (&c, TL_POLICY_ARBITER);
  c.keep = true;
  cluster_create (&c);
  cluster_kill (&c, 1);
  ck_assert (writes ('w'));
  first = record->view;
  tl_view_next (&record->view, &first, 70, first.primary, record->node);
  tl_view_next (&record->proposal, &record->view, 71, record->node, NULL);
  for (unsigned i = 0; i < TL_WAIVED; i++)
    record->waived[i] = (struct tl_past){.number = 3, .id = 90 + i};
  record->n_waived = TL_WAIVED;
  cluster_start (&c, 1);
  cluster_pass (&c, 8 * DEADLINE);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert (equal ());
  cluster_free (&c);
}
END_TEST

/* The partner remembers all that it can, and this node one more: it is the only
 * member, and leaves nothing in doubt once the arbiter is there.
 */
START_TEST (partner_without_room)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.keep = true;
  cluster_create (&c);
  cluster_crash (&c, 1);
  ck_assert (writes ('w'));
  ck_assert_uint_eq (status_of (0)->view.number, 2);
  cluster_kill (&c, 0);
  for (unsigned i = 0; i < TL_WAIVED; i++)
    c.nodes[1].record.waived[i] = (struct tl_past){.number = 3, .id = 90 + i};
  c.nodes[1].record.n_waived = TL_WAIVED;
  c.nodes[0].record.waived[0] = (struct tl_past){.number = 3, .id = 80};
  c.nodes[0].record.n_waived = 1;
  c.arbiter_up = false;
  cluster_start (&c, 0);
  cluster_start (&c, 1);
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert_uint_eq (status_of (0)->copies, 1);
  ck_assert_ptr_nonnull (strstr (s.disconnect_reason, "arbiter"));
  ck_assert (writes ('x'));
  c.arbiter_up = true;
  cluster_pass (&c, 8 * DEADLINE);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_uint_eq (c.nodes[0].record.n_waived, 0);
  ck_assert_uint_eq (c.nodes[1].record.n_waived, 0);
  ck_assert (equal ());
  cluster_free (&c);
}
END_TEST

/* The partner restarts without its RAM: its word that it has nothing is as good
 * as the arbiter's, and once it is filled it is a member again.
 */
START_TEST (partner_restarts_without_the_arbiter)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  ck_assert (writes ('w'));
  c.arbiter_up = false;
  for (unsigned i = 0; i < 3; i++) {
    cluster_crash (&c, 1);
    cluster_run (&c);
    cluster_start (&c, 1);
    cluster_pass (&c, DEADLINE);
    ck_assert (writes ((unsigned char)('x' + i)));
    cluster_pass (&c, DEADLINE);
    ck_assert_uint_eq (status_of (0)->copies, 2);
    ck_assert_uint_eq (s.view.number, 1);
    ck_assert_int_eq (status_of (1)->disk, TL_DISK_UPTODATE);
    ck_assert (equal ());
  }
  /* It counts as a member: without it nothing is acknowledged, ... */
  cluster_cut (&c, false);
  ck_assert (!writes ('n'));
  /* ... and it may take over, with all of it. */
  c.arbiter_up = true;
  cluster_crash (&c, 0);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  ck_assert_int_eq (c.nodes[1].bytes[0], 'z');
  cluster_free (&c);
}
END_TEST

/* It has lost its state file too, and may have been promoted before that: its
 * word is worth nothing, also after another restart.
 */
START_TEST (partner_without_its_record)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  ck_assert (writes ('w'));
  c.arbiter_up = false;
  for (unsigned i = 0; i < 2; i++) {
    cluster_crash (&c, 1);
    c.nodes[1].has_record &= i > 0;
    cluster_run (&c);
    cluster_start (&c, 1);
    cluster_pass (&c, 2 * DEADLINE);
    if (i == 0)
      cluster_write (&c, 0, &r, 0, TL_BLOCK, 'x');
    cluster_pass (&c, DEADLINE / 4);
    ck_assert (!r.done && status_of (0)->suspended);
  }
  c.arbiter_up = true;
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert (r.done && r.core.error == 0);
  ck_assert (writes ('y'));
  ck_assert_uint_eq (status_of (0)->copies, 2);
  cluster_free (&c);
}
END_TEST

/* While it is being filled it can neither be promoted nor hold anything up. */
START_TEST (partner_that_has_nothing)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  ck_assert (writes ('w'));
  c.arbiter_up = false;
  cluster_crash (&c, 1);
  cluster_run (&c);
  c.hold_acks = true;
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE / 4);
  ck_assert_int_eq (status_of (1)->disk, TL_DISK_INCONSISTENT);
  cluster_cut (&c, false);
  ck_assert (writes ('x'));
  ck_assert_uint_eq (status_of (0)->copies, 1);
  c.arbiter_up = true;
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_REFUSED);
  cluster_free (&c);
}
END_TEST

/* The secondary asked to be promoted, unheard, and then lost its RAM.  The
 * arbiter has it as the only member, and it has nothing: that counts for
 * nothing either.
 */
START_TEST (promotion_of_a_node_that_lost_its_ram)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.keep = true; /* the first node's outlives its process */
  cluster_create (&c);
  ck_assert (writes ('w'));
  cluster_kill (&c, 0);
  c.hold_stores = 2;
  cluster_command (&c, 1, TL_CMD_PROMOTE, 0);
  c.arbiter_mute = true;
  cluster_store (&c, 1);
  cluster_run (&c);
  ck_assert_uint_eq (c.arbiter_view.number, 2);
  ck_assert_str_eq (c.arbiter_view.primary, "b");
  cluster_crash (&c, 1);
  c.hold_stores = 0;
  c.arbiter_mute = false;
  cluster_start (&c, 0);
  cluster_start (&c, 1);
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert_int_eq (status_of (0)->role, TL_PRIMARY);
  ck_assert (writes ('x'));
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_uint_eq (s.view.id, c.arbiter_view.id);
  ck_assert (equal ());
  cluster_free (&c);
}
END_TEST

/* A promotion that the arbiter did not answer in time is still wanted, unless
 * the operator takes it back.
 */
START_TEST (promotion_is_still_wanted)
{
  for (unsigned back = 0; back < 2; back++) {
    cluster_pair (&c, TL_POLICY_ARBITER);
    ck_assert (writes ('w'));
    c.arbiter_up = false;
    cluster_crash (&c, 0);
    ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), -1);
    cluster_pass (&c, 3 * DEADLINE);
    ck_assert_uint_eq (c.nodes[1].n_replies, 1);
    ck_assert_int_eq (c.nodes[1].replies[0].status, TL_TIMED_OUT);
    if (back)
      ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_DEMOTE, 0), TL_DONE);
    c.arbiter_up = true;
    cluster_pass (&c, 3 * DEADLINE);
    ck_assert_int_eq (status_of (1)->role, back ? TL_SECONDARY : TL_PRIMARY);
    cluster_free (&c);
  }
}
END_TEST

/* But not any more once the partner is back with its data: that may serve. */
START_TEST (promotion_for_a_partner_that_is_back)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.keep = true;
  cluster_create (&c);
  c.arbiter_up = false;
  cluster_kill (&c, 0);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), -1);
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_TIMED_OUT);
  cluster_start (&c, 0);
  cluster_pass (&c, DEADLINE);
  ck_assert (writes ('x'));
  c.arbiter_up = true;
  cluster_cut (&c, false);
  cluster_pass (&c, DEADLINE / 2);
  c.link = true;
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_int_eq (status_of (0)->role, TL_PRIMARY);
  ck_assert_uint_eq (s.copies, 2);
  cluster_free (&c);
}
END_TEST

/* The primary dies when the arbiter has a view of both that the other one was
 * not told yet: it is promoted all the same.
 */
START_TEST (promotion_follows_an_untold_view)
{
  for (unsigned by_itself = 0; by_itself < 2; by_itself++) {
    cluster_init (&c, TL_POLICY_ARBITER);
    c.extra.auto_promote = by_itself;
    cluster_create (&c);
    c.arbiter_up = false;
    blip ();
    ck_assert (writes ('x'));
    c.arbiter_up = true;
    for (unsigned i = 0; i < 200 && c.arbiter_view.number < 2; i++) {
      c.hold_frames = true;
      cluster_pass (&c, 10000);
    }
    ck_assert_uint_eq (c.arbiter_view.n_members, 2);
    ck_assert_uint_eq (status_of (1)->view.number, 1);
    cluster_crash (&c, 0);
    c.hold_frames = false;
    if (!by_itself)
      ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
    cluster_pass (&c, 4 * DEADLINE);
    ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
    ck_assert_int_eq (c.nodes[1].bytes[0], 'x');
    cluster_free (&c);
  }
}
END_TEST

/* The primary is the only one that knows of a view of both, and waives the next
 * one.  Its partner is promoted from there: that is no split brain.
 */
START_TEST (promotion_follows_what_an_untold_view_waived)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_up = false;
  blip ();
  ck_assert (writes ('x'));
  c.arbiter_up = true;
  for (unsigned i = 0; i < 200 && status_of (0)->view.number < 2; i++) {
    c.hold_frames = true;
    cluster_pass (&c, 10000);
  }
  ck_assert_uint_eq (s.view.n_members, 2);
  ck_assert_uint_eq (status_of (1)->view.number, 1);
  cluster_cut (&c, false);
  c.hold_frames = false;
  c.arbiter_mute = true;
  cluster_run (&c);
  for (unsigned i = 0; i < 200 && c.nodes[1].record.n_waived < 2; i++) {
    c.link = true;
    cluster_pass (&c, 1000);
  }
  cluster_cut (&c, false);
  ck_assert_uint_eq (status_of (1)->view.number, 1);
  ck_assert_uint_gt (c.arbiter_view.number, status_of (0)->view.number);
  c.arbiter_mute = false;
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  c.arbiter_up = false; /* only the partner can tell */
  c.link = true;
  cluster_pass (&c, DEADLINE);
  ck_assert_int_eq (status_of (0)->role, TL_SECONDARY);
  ck_assert_uint_eq (s.view.number, status_of (1)->view.number);
  ck_assert_int_eq (s.role, TL_PRIMARY);
  ck_assert (equal ());
  cluster_free (&c);
}
END_TEST

/* What is waived is stored before it is relied on: nothing goes on while the
 * partner cannot remember it.
 */
START_TEST (word_that_is_not_stored)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_up = false;
  cluster_crash (&c, 1);
  cluster_run (&c);
  c.fail_stores = 2;
  cluster_start (&c, 1);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert (!writes ('x') && status_of (0)->suspended);
  ck_assert_ptr_nonnull (strstr (s.suspended_reason, "arbiter"));
  ck_assert_ptr_nonnull (strstr (status_of (1)->trouble, "state file"));
  c.fail_stores = 0;
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert (writes ('y'));
  ck_assert_uint_eq (status_of (0)->copies, 2);
  cluster_free (&c);
}
END_TEST

/* Node 0 went on alone in view 2, and waived a view 3 that the arbiter has.
 * It crashes as soon as node 1 has stored something from its hello.  For node
 * 1, view 3 must not count as view 1.
 */
START_TEST (waived_after_a_view_without_this_node)
{
  struct tl_record *record = &c.nodes[0].record, *theirs = &c.nodes[1].record;

  cluster_init (&c, TL_POLICY_ARBITER);
  c.keep = true;
  cluster_create (&c);
  cluster_cut (&c, false);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert (writes ('x'));
  cluster_kill (&c, 0);
  tl_view_next (&c.arbiter_view, &record->view, 33, c.nodes[0].name, NULL);
  record->waived[record->n_waived++] = (struct tl_past){3, 33};
  c.link = c.hold_frames = true;
  c.arbiter_up = false;
  cluster_start (&c, 0);
  for (unsigned i = 0; theirs->n_waived == 0 && theirs->view.number == 1; i++) {
    ck_assert_uint_lt (i, 100);
    if (c.pipes[i % 2].n > 0)
      cluster_frame (&c, i % 2);
    cluster_pass (&c, DEADLINE / 50);
  }
  c.link = c.hold_frames = false;
  cluster_crash (&c, 0);
  c.arbiter_up = true;
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_REFUSED);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("waive", waived_after_a_view_without_this_node,
           switchover_behind_a_late_swap, arbiter_hangs,
           blip_without_the_arbiter, late_swap_counts_for_nothing, many_blips,
           no_room_for_more, no_room_beside_a_rival, partner_without_room,
           partner_restarts_without_the_arbiter, partner_that_has_nothing,
           partner_without_its_record, promotion_of_a_node_that_lost_its_ram,
           promotion_is_still_wanted, promotion_for_a_partner_that_is_back,
           promotion_follows_an_untold_view,
           promotion_follows_what_an_untold_view_waived,
           word_that_is_not_stored)
