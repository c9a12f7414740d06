/* Commands that a session stands in the way of, whose peer may be off. */
#include "cluster.h"
#include "unit.h"

static struct cluster c;
static struct unit_request r;
static struct tl_status s;

#define status_of(i) (cluster_status (&c, i, &s), &s)

/* The peer is asked for half of this deadline; the session would end after all
 * of it.
 */
#define ASKED (DEADLINE * 6 / 10)

/* A machine loses its power, and nobody is told: the session stands. */
static void
power_off (void)
{
  c.link = false;
}

/* It is on again, with nothing in its RAM. */
static void
power_on (unsigned i)
{
  cluster_crash (&c, i);
  c.link = true;
  cluster_start (&c, i);
  cluster_pass (&c, 4 * DEADLINE);
  ck_assert_int_eq (status_of (i)->disk, TL_DISK_UPTODATE);
  ck_assert_uint_eq (status_of (!i)->copies, 2);
  ck_assert_int_eq (memcmp (c.nodes[0].bytes, c.nodes[1].bytes, SIZE), 0);
}

static void
take_over (enum tl_policy policy, unsigned flags)
{
  cluster_pair (&c, policy);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  power_off ();
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, flags), -1);
  ck_assert_int_eq (status_of (1)->link, TL_LINK_CONNECTED);
  cluster_pass (&c, ASKED);
  ck_assert_uint_eq (c.nodes[1].n_replies, 1);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_DONE);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  ck_assert_int_eq (c.nodes[1].bytes[0], 'a');
  cluster_write (&c, 1, &r, 0, TL_BLOCK, 'b');
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  power_on (0);
  cluster_free (&c);
}

START_TEST (fenced_at_once)
{
  take_over (TL_POLICY_ERROR, TL_FENCED);
}
END_TEST

START_TEST (asserted_to_an_arbiter)
{
  take_over (TL_POLICY_ARBITER, TL_FENCED);
}
END_TEST

/* No assertion is needed where somebody knows. */
START_TEST (arbiter_decides)
{
  take_over (TL_POLICY_ARBITER, 0);
}
END_TEST

START_TEST (forced_at_once)
{
  take_over (TL_POLICY_ERROR, TL_FORCE);
}
END_TEST

/* A primary that lives keeps its role, its session and its client. */
START_TEST (primary_answers)
{
  static const unsigned flags[] = {0, TL_FENCED, TL_FORCE};

  for (unsigned i = 0; i < 6; i++) {
    cluster_pair (&c, i < 3 ? TL_POLICY_ERROR : TL_POLICY_ARBITER);
    ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, flags[i % 3]),
                      TL_REFUSED);
    ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 1), "switchover there"));
    if (flags[i % 3] != 0)
      ck_assert_ptr_nonnull (
          strstr (cluster_reply (&c, 1), "is still running"));
    cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
    cluster_run (&c);
    ck_assert (r.done && r.core.error == 0);
    cluster_pass (&c, 2 * DEADLINE);
    ck_assert_int_eq (status_of (1)->role, TL_SECONDARY);
    ck_assert_uint_eq (status_of (0)->copies, 2);
    ck_assert_uint_eq (s.view.number, 1);
    cluster_free (&c);
  }
}
END_TEST

/* Without an arbiter the word of an operator is needed all the same; and what
 * this node lacks it lacks.
 */
START_TEST (silence_is_no_permission)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  power_off ();
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), -1);
  cluster_pass (&c, ASKED);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_REFUSED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 1), "power it off"));
  ck_assert (status_of (1)->may_promote_fenced);
  cluster_free (&c);

  cluster_pair (&c, TL_POLICY_ERROR);
  cluster_crash (&c, 1);
  c.fail_stores = 1; /* it cannot be taken in */
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_ne (status_of (1)->disk, TL_DISK_UPTODATE);
  power_off ();
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FENCED), -1);
  cluster_pass (&c, ASKED);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_REFUSED);
  ck_assert_int_eq (status_of (1)->role, TL_SECONDARY);
  cluster_free (&c);
}
END_TEST

/* Nobody was primary, and the other one would have had to hand over. */
START_TEST (secondary_is_off)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  power_off ();
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FENCED), -1);
  cluster_pass (&c, ASKED);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_DONE);
  ck_assert_uint_eq (status_of (1)->view.n_members, 1);
  power_on (0);
  cluster_free (&c);
}
END_TEST

/* It was powered off, and is on again already: what it says counts. */
START_TEST (secondary_answers)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  cluster_run (&c);
  cluster_crash (&c, 0);
  cluster_start (&c, 0);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_eq (status_of (1)->link, TL_LINK_CONNECTED);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FENCED),
                    TL_DONE);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_uint_eq (status_of (1)->copies, 2);
  ck_assert_int_eq (c.nodes[0].bytes[0], 'a');
  cluster_free (&c);
}
END_TEST

/* The same from the other side: the primary may go on alone at once. */
START_TEST (degraded_at_once)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED),
                    TL_REFUSED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 0), "is still running"));
  ck_assert_uint_eq (status_of (0)->copies, 2);
  power_off ();
  cluster_write (&c, 0, &r, 0, TL_BLOCK, 'a');
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED), -1);
  ck_assert (!r.done);
  cluster_pass (&c, ASKED);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_DONE);
  ck_assert (r.done && r.core.error == 0);

  power_on (1);
  cluster_free (&c);
}
END_TEST

/* The machine that is to be replaced was filled anew, but is no member yet. */
START_TEST (forgotten_at_once)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  cluster_crash (&c, 1);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED),
                    TL_DONE);
  c.fail_stores = 2;
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_eq (status_of (0)->link, TL_LINK_CONNECTED);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_FORGET_PEER, 0), TL_REFUSED);
  power_off ();
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_FORGET_PEER, 0), -1);
  cluster_pass (&c, ASKED);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_DONE);
  cluster_free (&c);
}
END_TEST

/* Hold what the peer says, and hand the node one frame of its session. */
static void
hear (unsigned i, uint8_t type)
{
  struct tl_frame frame = {.type = type};

  ck_assert_uint_gt (c.pipes[i].n, 0);
  frame.session = c.pipes[i].packets[0].frame.session;
  cluster_inject (&c, i, &frame, NULL);
}

/* The answer of a busy peer comes behind much else, and late. */
START_TEST (busy_peer_answers_late)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  c.hold_frames = true;
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FENCED), -1);
  for (unsigned i = 0; i < 8; i++) {
    cluster_pass (&c, DEADLINE / 5);
    hear (1, TL_PING);
  }
  ck_assert_uint_eq (c.nodes[1].n_replies, 0);
  ck_assert_int_eq (status_of (1)->link, TL_LINK_CONNECTED);
  hear (1, TL_PONG);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_REFUSED);
  cluster_free (&c);
}
END_TEST

/* This node slept, with the answer in its socket. */
START_TEST (own_sleep_is_no_silence)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  c.hold_frames = true;
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FENCED), -1);
  c.now += ASKED;
  cluster_run (&c);
  c.hold_frames = false;
  cluster_run (&c);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_REFUSED);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  cluster_free (&c);
}
END_TEST

/* Another command meanwhile is told so, and the node may be ended. */
START_TEST (one_command_at_a_time)
{
  struct tl_event stop = {.type = TL_EV_STOP};

  cluster_pair (&c, TL_POLICY_ERROR);
  power_off ();
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FENCED), -1);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_DEMOTE, 0), TL_FAILED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 1), "in progress"));
  c.nodes[1].n_replies = 0;
  cluster_step (&c, 1, &stop);
  ck_assert_uint_eq (c.nodes[1].n_replies, 1);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_FAILED);
  cluster_free (&c);
}
END_TEST

/* The connection ends while the peer is asked: that is an answer, too. */
START_TEST (reset_while_asked)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  power_off ();
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FENCED), -1);
  cluster_crash (&c, 0);
  cluster_run (&c);
  ck_assert_int_eq (c.nodes[1].replies[0].status, TL_DONE);
  power_on (0);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("presence", fenced_at_once, asserted_to_an_arbiter, arbiter_decides,
           forced_at_once, primary_answers, silence_is_no_permission,
           secondary_is_off, secondary_answers, degraded_at_once,
           forgotten_at_once, busy_peer_answers_late, own_sleep_is_no_silence,
           one_command_at_a_time, reset_while_asked)
