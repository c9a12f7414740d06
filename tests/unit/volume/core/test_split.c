/* Volumes that were created on both nodes apart, and what an operator is told
 * where no data is left: each hint is followed, and ends in a pair.
 */
#include "cluster.h"
#include "unit.h"

static struct cluster c;
static struct unit_request r;
static struct tl_status s;

#define status_of(i) (cluster_status (&c, i, &s), &s)

/* Each node has created the volume alone; they have not met yet. */
static void
create_apart (void)
{
  cluster_init (&c, TL_POLICY_ERROR);
  c.link = false;
  for (unsigned i = 0; i < 2; i++) {
    cluster_start (&c, i);
    ck_assert_int_eq (cluster_command (&c, i, TL_CMD_CREATE, TL_ALONE),
                      TL_DONE);
    cluster_write (&c, i, &r, 0, TL_BLOCK, (unsigned char)('a' + i));
    ck_assert (r.done && r.core.error == 0);
  }
}

/* They may connect from now on. */
static void
meet_now (void)
{
  c.link = true;
  cluster_pass (&c, 2 * DEADLINE);
}

/* Both copies are there, with WINNER as primary, and nothing recalls the past.
 */
static void
check_pair (unsigned winner)
{
  cluster_pass (&c, 2 * DEADLINE);
  for (unsigned i = 0; i < 2; i++) {
    ck_assert_uint_eq (status_of (i)->copies, 2);
    ck_assert_int_eq (s.link, TL_LINK_CONNECTED);
    ck_assert_str_eq (s.disconnect_reason, "");
  }
  ck_assert_int_eq (status_of (winner)->role, TL_PRIMARY);
  ck_assert_int_eq (memcmp (c.nodes[0].bytes, c.nodes[1].bytes, SIZE), 0);
}

/* With data on both, either may be given up, by a word on that node. */
START_TEST (both_have_data)
{
  for (unsigned loser = 0; loser < 2; loser++) {
    create_apart ();
    meet_now ();
    for (unsigned i = 0; i < 2; i++) {
      ck_assert_int_eq (status_of (i)->link, TL_LINK_STANDALONE);
      assert_says (s.disconnect_reason, "twinlog discard");
      ck_assert_int_eq (c.nodes[i].bytes[0], 'a' + (int)i);
    }
    ck_assert_int_eq (cluster_command (&c, loser, TL_CMD_DISCARD, 0), TL_DONE);
    check_pair (!loser);
    ck_assert_int_eq (c.nodes[loser].bytes[0], 'a' + !loser);
    cluster_free (&c);
  }
}
END_TEST

/* One has the state file of an earlier pair, and no data: that one is to go by
 * it, and the data of the other cannot be given up.
 */
START_TEST (one_has_data)
{
  create_apart ();
  meet_now (); /* both have */
  cluster_crash (&c, 1);
  memcpy (c.nodes[1].record.peer, "c", sizeof "c");
  cluster_start (&c, 1);
  meet_now ();
  ck_assert_int_eq (status_of (0)->link, TL_LINK_CONNECTING);
  assert_says (s.disconnect_reason, "node b has no data: run twinlog discard");
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DISCARD, 0), TL_REFUSED);
  ck_assert_int_eq (status_of (1)->link, TL_LINK_STANDALONE);
  assert_says (s.disconnect_reason, "node b has no data: run twinlog discard");
  assert_says (s.may_promote_reason, "StandAlone");
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_DISCARD, 0), TL_DONE);
  check_pair (0);
  ck_assert_int_eq (c.nodes[1].bytes[0], 'a');
  cluster_free (&c);
}
END_TEST

/* Neither has any more. */
START_TEST (none_has_data)
{
  create_apart ();
  for (unsigned i = 0; i < 2; i++) {
    cluster_crash (&c, i);
    cluster_start (&c, i);
  }
  meet_now ();
  for (unsigned i = 0; i < 2; i++) {
    ck_assert_int_eq (status_of (i)->link, TL_LINK_STANDALONE);
    assert_says (s.disconnect_reason, "run twinlog discard on one");
  }
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_DISCARD, 0), TL_DONE);
  cluster_pass (&c, DEADLINE);
  /* The one without a record names the other one. */
  assert_says (status_of (1)->may_promote_reason,
               "run twinlog promote v --force there");
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_CREATE, 0), TL_REFUSED);
  assert_says (cluster_reply (&c, 1), "run twinlog promote v --force there");
  assert_says (status_of (0)->may_promote_reason, "promote v --force");
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_FORCE), TL_DONE);
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_uint_eq (status_of (1)->copies, 2);
  cluster_free (&c);
}
END_TEST

/* StandAlone nodes go on looking for each other: only one of them may be
 * able to dial, and a stranger may have been what one of them saw.
 */
START_TEST (they_look_again)
{
  create_apart ();
  meet_now ();
  /* The one to give up starts anew, without its state file, and cannot dial. */
  cluster_crash (&c, 1);
  c.nodes[1].has_record = false;
  cluster_start (&c, 1);
  c.nodes[1].dial_wanted = false;
  cluster_pass (&c, 2 * DEADLINE);
  check_pair (0);
  cluster_free (&c);
}
END_TEST

/* Both restarted and lost their RAM: both say what begins anew, on either. */
START_TEST (both_lost_their_ram)
{
  for (unsigned i = 0; i < 2; i++) {
    cluster_pair (&c, TL_POLICY_ERROR);
    cluster_crash (&c, 0);
    cluster_crash (&c, 1);
    cluster_start (&c, i);
    cluster_pass (&c, DEADLINE);
    assert_says (status_of (i)->may_promote_reason, "start the peer");
    cluster_start (&c, !i);
    cluster_pass (&c, DEADLINE);
    for (unsigned k = 0; k < 2; k++)
      assert_says (status_of (k)->may_promote_reason, "promote v --force");
    ck_assert_int_eq (cluster_command (&c, i, TL_CMD_CREATE, 0), TL_REFUSED);
    assert_says (cluster_reply (&c, i), "promote v --force");
    ck_assert_int_eq (cluster_command (&c, i, TL_CMD_PROMOTE, TL_FORCE),
                      TL_DONE);
    cluster_pass (&c, 2 * DEADLINE);
    ck_assert_uint_eq (status_of (0)->copies, 2);
    cluster_free (&c);
  }
}
END_TEST

UNIT_MAIN ("split", both_have_data, one_has_data, none_has_data,
           they_look_again, both_lost_their_ram)
