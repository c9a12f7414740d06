/* One node gives the role of the primary to the other. */
#include "cluster.h"
#include "unit.h"

#include <errno.h>

static struct cluster c;
static struct unit_request r, r2;
static struct tl_status s;

#define status_of(i) (cluster_status (&c, i, &s), &s)

/* Begin a switchover from node A, with the write R under way. */
static void
leave (unsigned a, unsigned char fill)
{
  /* The partner shows first that it can store a view; A serves meanwhile. */
  c.hold_stores = 2u >> a;
  ck_assert_int_eq (cluster_command (&c, a, TL_CMD_SWITCHOVER, 0), -1);
  ck_assert (!status_of (a)->suspended);
  c.hold_frames = true;
  c.hold_stores = 0;
  cluster_run (&c);
  cluster_write (&c, a, &r, 0, TL_BLOCK, fill);
  c.hold_acks = true;
  c.hold_frames = false;
  cluster_run (&c);
  ck_assert (status_of (a)->suspended && !r.done);
  ck_assert_ptr_nonnull (strstr (s.suspended_reason, "switchover"));
}

/* A planned move: what is under way ends well, the partner serves. */
static void
switch_over (enum tl_policy policy)
{
  cluster_pair (&c, policy);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_SWITCHOVER, 0), TL_REFUSED);
  for (unsigned round = 0; round < 4; round++) {
    unsigned a = round % 2, b = !a;

    leave (a, (unsigned char)('a' + round));
    /* Nothing new is taken, and nothing under way is dropped. */
    cluster_write (&c, a, &r2, 0, TL_BLOCK, 'z');
    ck_assert (r2.done && r2.core.error == ESHUTDOWN && !r.done);
    ck_assert_int_eq (status_of (a)->role, TL_PRIMARY);
    c.hold_acks = false;
    cluster_pass (&c, DEADLINE / 10);
    ck_assert (r.done && r.core.error == 0);
    ck_assert_int_eq (c.nodes[a].replies[0].status, TL_DONE);
    ck_assert_int_eq (status_of (a)->role, TL_SECONDARY);
    ck_assert_int_eq (s.peer_role, TL_PRIMARY);
    ck_assert_int_eq (status_of (b)->role, TL_PRIMARY);
    ck_assert_int_eq (s.peer_role, TL_SECONDARY);
    ck_assert_uint_eq (s.copies, 2);
    ck_assert_uint_eq (s.resyncs, 0);
    cluster_read (&c, b, &r, 0, TL_BLOCK);
    cluster_run (&c);
    ck_assert (r.done && r.core.error == 0 && r.bytes[0] == 'a' + (int)round);
  }
  cluster_free (&c);
}

START_TEST (switchover_by_agreement)
{
  switch_over (TL_POLICY_ERROR);
}
END_TEST

START_TEST (switchover_by_arbiter)
{
  switch_over (TL_POLICY_ARBITER);
}
END_TEST

/* The link goes between the handover and the telling: the partner takes the
 * role when it hears of the view.
 */
START_TEST (switchover_that_was_not_told)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  leave (0, 'a');
  c.hold_stores = 1;
  c.hold_acks = false;
  cluster_run (&c);
  cluster_cut (&c, false);
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_FAILED);
  ck_assert_int_eq (status_of (0)->role, TL_SECONDARY);
  ck_assert_int_eq (status_of (1)->role, TL_SECONDARY);
  c.link = true;
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  ck_assert_uint_eq (s.copies, 2);
  cluster_free (&c);
}
END_TEST

/* Node 0 was demoted, and is just storing that node 1 has the role. */
static void
consent (void)
{
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  c.hold_stores = 1;
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), -1);
  cluster_store (&c, 0); /* it can; then comes the view */
}

/* The same where nobody was primary: the one that gave its consent was
 * connected in the view that it consented to, and may be promoted when the
 * other dies.
 */
START_TEST (consent_that_was_not_told)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  consent ();
  cluster_cut (&c, false);
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_FAILED);
  c.link = true;
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  cluster_write (&c, 1, &r, 0, TL_BLOCK, 'x');
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  cluster_crash (&c, 1);
  cluster_pass (&c, DEADLINE);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_FENCED),
                    TL_DONE);
  ck_assert_int_eq (c.nodes[0].bytes[0], 'x');
  cluster_free (&c);
}
END_TEST

/* The one that asked for the role dies before it has it: the giver, which had
 * everything, still has.
 */
START_TEST (consent_to_a_node_that_died)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'x');
  cluster_run (&c);
  consent ();
  cluster_crash (&c, 1);
  c.hold_stores = 0;
  cluster_pass (&c, DEADLINE);
  ck_assert_str_eq (status_of (0)->view.primary, "b");
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, 0), TL_REFUSED);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_FENCED),
                    TL_DONE);
  ck_assert_int_eq (c.nodes[0].bytes[0], 'x');
  cluster_free (&c);
}
END_TEST

/* The handover cannot be stored: the primary serves on. */
static void
switch_over_in_vain (enum tl_policy policy)
{
  cluster_pair (&c, policy);
  leave (0, 'a');
  c.fail_stores = 1; /* may be in the file all the same */
  c.hold_acks = false;
  cluster_run (&c);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "disk is full"));
  ck_assert (!status_of (0)->suspended);
  cluster_write (&c, 0, &r2, 0, TL_BLOCK, 'b');
  cluster_run (&c);
  ck_assert (r2.done && r2.core.error == 0);
  c.fail_stores = 0;
  /* The record as it was goes over it before anything else. */
  c.nodes[0].record.view.number = 99;
  cluster_pass (&c, DEADLINE / 2);
  if (policy != TL_POLICY_ARBITER)
    ck_assert_uint_eq (c.nodes[0].record.view.number, 1);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  cluster_free (&c);
}

START_TEST (switchover_with_a_full_disk)
{
  switch_over_in_vain (TL_POLICY_ERROR);
  switch_over_in_vain (TL_POLICY_ARBITER);
}
END_TEST

/* Else the role could go to the very copy that the verify finds damaged. */
START_TEST (switchover_waits_for_verify)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_run (&c);
  c.nodes[1].bytes[0] ^= 1;
  c.hold_frames = true;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_VERIFY, 0), TL_DONE);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_REFUSED);
  c.hold_frames = false;
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  ck_assert_int_eq (c.nodes[1].bytes[0], 'a');
  cluster_free (&c);
}
END_TEST

/* The partner cannot store the view that would make it primary: it is not given
 * the role, and this node serves on.
 */
START_TEST (switchover_to_a_full_disk)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  c.fail_stores = 2;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), -1);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "store a view"));
  ck_assert_int_eq (status_of (0)->role, TL_PRIMARY);
  ck_assert_uint_eq (s.copies, 2);
  ck_assert_ptr_nonnull (strstr (status_of (1)->trouble, "disk is full"));

  /* Nor does it ask for the role. */
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 1), "disk is full"));
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, 0), TL_DONE);
  c.fail_stores = 0;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  cluster_free (&c);
}
END_TEST

/* This node cannot store that it gives the role away: nothing is begun, and
 * nothing blocked.
 */
START_TEST (full_disk_gives_nothing_away)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  c.fail_stores = 1;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "disk is full"));
  cluster_cut (&c, true);
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 1), "disk is full"));
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  cluster_free (&c);
}
END_TEST

/* The partner's disk hangs: however often it is asked, it goes on as a copy. */
START_TEST (switchover_to_a_disk_that_hangs)
{
  char why[256];

  cluster_pair (&c, TL_POLICY_ERROR);
  c.hold_stores = 2;
  for (unsigned i = 0; i < 4; i++) {
    ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), -1);
    /* Who came now would be thrown out. */
    ck_assert_int_eq (tl_core_admit (c.nodes[0].core, why, sizeof why), -1);
    cluster_pass (&c, 2 * DEADLINE);
    ck_assert_int_eq (c.nodes[0].replies[0].status, TL_FAILED);
    ck_assert_int_eq (tl_core_admit (c.nodes[0].core, why, sizeof why), 0);
    cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
    cluster_run (&c);
    ck_assert (r.done && r.core.error == 0);
    ck_assert_uint_eq (status_of (0)->copies, 2);
  }
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  cluster_free (&c);
}
END_TEST

/* The pause that it tells is the one that there was. */
START_TEST (switchover_tells_its_pause)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  leave (0, 'a');
  cluster_pass (&c, DEADLINE / 4);
  c.hold_stores = 2;
  c.hold_acks = false;
  cluster_pass (&c, DEADLINE / 4);
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_DONE);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "pause of 5"));
  cluster_free (&c);
}
END_TEST

/* The partner's disk hangs when the role is on its way already: the command
 * ends in time, and the partner serves as soon as it can.
 */
START_TEST (switchover_to_a_late_disk)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  leave (0, 'a');
  c.hold_stores = 2;
  c.hold_acks = false;
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_TIMED_OUT);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "not Primary within"));
  ck_assert_int_eq (status_of (0)->role, TL_SECONDARY);
  ck_assert_int_eq (status_of (1)->role, TL_SECONDARY);
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  cluster_free (&c);
}
END_TEST

/* The answer to an earlier switchover does not stop this one, whose own state
 * file hangs.
 */
START_TEST (switchover_with_two_disks_that_hang)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  c.hold_stores = 2;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), -1);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "node b does not"));
  c.hold_stores = 3;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), -1);
  c.hold_stores = 1;
  cluster_run (&c);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "node a does not"));
  cluster_free (&c);
}
END_TEST

/* It answers in time, however slow both state files are. */
START_TEST (switchover_with_slow_disks)
{
  uint64_t began;

  cluster_pair (&c, TL_POLICY_ERROR);
  began = c.now;
  c.hold_stores = 3;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), -1);
  while (c.nodes[0].n_replies == 0) {
    cluster_pass (&c, DEADLINE * 9 / 10);
    for (unsigned i = 0; i < 2; i++)
      if (c.nodes[i].store_wanted)
        cluster_store (&c, i);
    cluster_run (&c);
  }
  ck_assert_uint_le (c.now - began, 3 * DEADLINE);
  cluster_free (&c);
}
END_TEST

/* A promotion whose state file was slow is not forgotten; and one that is
 * repeated while the first is on its way does not take the role away again.
 */
START_TEST (promotion_with_a_slow_disk)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  c.hold_stores = 2;
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), -1);
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_TIMED_OUT);
  c.hold_stores = 0;
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);

  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  c.hold_stores = 2;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, 0), -1);
  cluster_pass (&c, 3 * DEADLINE);
  c.hold_stores = 1;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, 0), -1);
  c.hold_stores = 0;
  cluster_run (&c);
  ck_assert_int_eq (status_of (0)->role, TL_PRIMARY);
  ck_assert_uint_eq (s.view.number, 3);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_pass (&c, DEADLINE / 10);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_uint_eq (status_of (0)->view.number, 3);
  cluster_free (&c);
}
END_TEST

/* Only the arbiter can let the role go: while it is down the primary serves on,
 * and what was tried then has no effect when it is back.
 */
START_TEST (switchover_without_the_arbiter)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  c.arbiter_up = false;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "arbiter"));
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_FAILED);
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, 0), TL_DONE);
  c.arbiter_up = true;
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (status_of (0)->role, TL_PRIMARY);
  ck_assert_uint_eq (s.copies, 2);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  cluster_free (&c);
}
END_TEST

/* Two operators, one node each: one of them is told so. */
START_TEST (promotions_that_cross)
{
  for (unsigned arbiter = 0; arbiter < 2; arbiter++) {
    cluster_pair (&c, arbiter ? TL_POLICY_ARBITER : TL_POLICY_ERROR);
    ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
    cluster_pass (&c, DEADLINE / 10);
    c.hold_frames = true;
    ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), -1);
    ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, 0), TL_DONE);
    c.hold_frames = false;
    cluster_run (&c);
    ck_assert_int_eq (c.nodes[1].replies[0].status, TL_REFUSED);
    ck_assert_int_eq (status_of (0)->role, TL_PRIMARY);
    ck_assert_uint_eq (s.copies, 2);
    ck_assert_uint_eq (s.view.number, 1);
    cluster_free (&c);
  }
}
END_TEST

/* A partner that is no member has no claim to the role. */
START_TEST (stranger_asks_for_the_role)
{
  struct tl_frame frame;

  cluster_pair (&c, TL_POLICY_ERROR);
  cluster_crash (&c, 1);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED),
                    TL_DONE);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE);
  ck_assert_int_eq (status_of (0)->link, TL_LINK_CONNECTED);
  c.hold_frames = true;
  cluster_pass (&c, DEADLINE / 2);
  frame = c.pipes[1].packets[0].frame;
  frame.type = TL_HANDOVER;
  cluster_inject (&c, 0, &frame, NULL);
  ck_assert_ptr_nonnull (
      strstr (status_of (0)->disconnect_reason, "cannot hand over now"));
  ck_assert_uint_eq (s.view.number, 2);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("handover", switchover_by_agreement, switchover_by_arbiter,
           switchover_that_was_not_told, consent_that_was_not_told,
           consent_to_a_node_that_died, switchover_with_a_full_disk,
           switchover_waits_for_verify, switchover_to_a_full_disk,
           full_disk_gives_nothing_away, switchover_to_a_disk_that_hangs,
           switchover_tells_its_pause, switchover_to_a_late_disk,
           switchover_with_two_disks_that_hang, switchover_with_slow_disks,
           promotion_with_a_slow_disk, switchover_without_the_arbiter,
           promotions_that_cross, stranger_asks_for_the_role)
