/* What status claims and advises: rules H1 and H2. */
#include "spools.h"

#include "lone.h"

static const char *
advice (unsigned i)
{
  return status_of (i)->may_promote_reason;
}

/* Node b has nothing of its own after its next start. */
static void
lose_spool_of_b (void)
{
  cluster_crash (&c, 1);
  c.nodes[1].spool.moment.id = 0;
  cluster_run (&c);
}

/* The primary went on alone, or not: the secondary sees the same. */
START_TEST (only_the_arbiter_knows)
{
  for (unsigned alone = 0; alone < 2; alone++) {
    cluster_pair (&c, TL_POLICY_ARBITER);
    if (alone)
      cluster_cut (&c, false);
    cluster_run (&c);
    cluster_crash (&c, 0);
    cluster_pass (&c, DEADLINE);
    assert_says (advice (1), "twinlog promote v asks it");
    ck_assert (s.may_promote_unknown);
    ck_assert (!s.may_promote && !s.may_promote_fenced &&
               !s.may_promote_restored);
    ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0),
                      alone ? TL_REFUSED : TL_DONE);
    ck_assert (!status_of (1)->may_promote_unknown);
    cluster_free (&c);
  }
}
END_TEST

/* The peer is back without its RAM, and confirms the view. */
START_TEST (the_peer_knows)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  cluster_crash (&c, 0);
  cluster_start (&c, 0);
  cluster_pass (&c, DEADLINE);
  ck_assert (status_of (1)->may_promote && !s.may_promote_unknown);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  cluster_free (&c);
}
END_TEST

START_TEST (policy_continue)
{
  cluster_pair (&c, TL_POLICY_CONTINUE);
  cluster_cut (&c, false);
  cluster_run (&c);
  assert_says (advice (1), "gives up what it acknowledged since");
  cluster_free (&c);
}
END_TEST

/* A clean checkpoint is complete once the peer has said that it did not serve.
 */
START_TEST (nothing_is_missing)
{
  for (unsigned served = 0; served < 2; served++) {
    spooling_pair (TL_POLICY_ERROR, 0);
    cluster_stop (&c, 1);
    if (served) {
      cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED);
      ck_assert (writes (0, 'y'));
    }
    cluster_stop (&c, 0);
    cluster_start (&c, 1);
    cluster_pass (&c, DEADLINE);
    ck_assert (status_of (1)->restored_counts && s.restored.closed);
    ck_assert (!s.restored_confirmed && !s.restored_complete);
    c.hold_reads = 1; /* nobody is promoted meanwhile */
    cluster_start (&c, 0);
    cluster_pass (&c, DEADLINE / 2);
    ck_assert (status_of (1)->peer_known);
    ck_assert_int_eq (s.restored_complete, !served);
    cluster_free (&c);
  }
}
END_TEST

/* The peer serves, and this node has not heard of its next view yet. */
START_TEST (peer_is_primary)
{
  static struct lone l;
  struct tl_event read = {.type = TL_EV_RESTORED,
                          .moment = {.id = 5, .view = 1, .closed = true}};

  lone_init (&l);
  l.config.kept = NULL;
  l.config.kept_map = NULL;
  l.config.incarnation = 9;
  l.config.spool = true;
  l.record.spool = 5;
  lone_start (&l);
  lone_step (&l, &read);
  lone_hello (&l);
  lone_welcome (&l);
  tl_core_status (l.core, l.now, &s);
  ck_assert (s.peer_known && s.restored_counts && !s.restored_complete);
  lone_free (&l);
}
END_TEST

START_TEST (empty_beside_an_older_state)
{
  for (unsigned has_record = 0; has_record < 2; has_record++) {
    spooling_pair (TL_POLICY_ARBITER, 0);
    lose_spool_of_b ();
    c.nodes[1].has_record = has_record;
    spool_of_a_fails ();
    start_both ();
    cluster_pass (&c, 2 * DEADLINE);
    assert_says (advice (1), "promote v --force there");
    assert_says (advice (1),
                 has_record ? "has a better copy" : "only an older state");
    ck_assert_int_eq (s.peer_disk, TL_DISK_RESTORED);
    assert_says (advice (0), "--force continues with this older state");
    ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_FORCE),
                      TL_DONE);
    goes_on_with (0, 'x');
    cluster_free (&c);
  }
}
END_TEST

/* Node b has what it had before a went on alone: in its spool, or in RAM. */
START_TEST (two_older_states)
{
  for (unsigned in_ram = 0; in_ram < 2; in_ram++) {
    spooling_pair (TL_POLICY_ARBITER, 0);
    ck_assert (writes (0, 'w'));
    cluster_cut (&c, false);
    cluster_run (&c);
    spool_of_a_fails ();
    c.link = true;
    if (!in_ram) {
      cluster_crash (&c, 1);
      cluster_start (&c, 1);
    }
    cluster_start (&c, 0);
    cluster_pass (&c, 2 * DEADLINE);
    assert_says (advice (1), "promote v --force there");
    assert_says (advice (0), "node b has no better copy");
    cluster_free (&c);
  }
}
END_TEST

/* Both checkpoints have one view and position, but that of a also has a write
 * that was never sent.
 */
START_TEST (same_position)
{
  spooling_pair (TL_POLICY_ERROR, 0);
  cluster_stop (&c, 1);
  cluster_run (&c);
  ck_assert (!writes (0, 'x'));
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED),
                    TL_DONE);
  ck_assert (r.done && r.core.error == 0);
  c.fail_spools = 1;
  ck_assert (writes (0, 'y'));
  cluster_crash (&c, 0);
  ck_assert_uint_eq (c.nodes[0].spool.moment.view,
                     c.nodes[1].spool.moment.view);
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (advice (1), "promote v --force there");
  assert_says (advice (0), "node b has no better copy");

  /* A later view with another primary changes neither checkpoint. */
  c.fail_spools = 3;
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FORCE), TL_DONE);
  cluster_pass (&c, 2 * DEADLINE);
  crash_both ();
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert_str_eq (status_of (0)->view.primary, "b");
  assert_says (advice (1), "promote v --force there");
  assert_says (advice (0), "node b has no better copy");
  cluster_free (&c);
}
END_TEST

/* The spool of a failed early, and the RAM of b has all of that view. */
START_TEST (ram_is_newer)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  c.fail_spools = 1;
  ck_assert (writes (0, 'x'));
  cluster_cut (&c, false);
  cluster_run (&c);
  cluster_crash (&c, 0);
  c.link = true;
  cluster_start (&c, 0);
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (advice (0), "promote v --force there");
  assert_says (advice (1), "node a has no better copy");
  cluster_free (&c);
}
END_TEST

/* The node without a state file meets one that has everything in its spool. */
START_TEST (peer_has_not_lost_its_data)
{
  spooling_pair (TL_POLICY_ERROR, 0);
  ck_assert (writes (0, 'x'));
  cluster_crash (&c, 0);
  lose_spool_of_b ();
  c.nodes[1].has_record = false;
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (advice (1), "promote it there, as its status says");
  assert_says (advice (0), "--force continues with this copy");
  cluster_free (&c);
}
END_TEST

/* Node a gave up what it had read for the RAM of b, which was then lost. */
START_TEST (spool_that_was_given_up)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  ck_assert (writes (0, 'x'));
  cluster_crash (&c, 0);
  cluster_start (&c, 0);
  cluster_pass (&c, DEADLINE);
  lose_spool_of_b ();
  cluster_start (&c, 1);
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (advice (1), "and the peer has nothing either");
  assert_says (advice (0), "restart this node to read it");
  cluster_stop (&c, 0);
  cluster_start (&c, 0);
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (advice (1), "use the peer's copy: run twinlog");
  assert_says (advice (1), "promote v --force there");
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_FORCE), TL_DONE);
  goes_on_with (0, 'x');
  cluster_free (&c);
}
END_TEST

/* S7: the disk of the spool is not mounted at one start, and is at the next. */
START_TEST (spool_that_comes_back)
{
  static struct copy real;

  spooling_pair (TL_POLICY_ARBITER, 0);
  lose_spool_of_b ();
  ck_assert (writes (0, 'x'));
  cluster_stop (&c, 0);
  real = c.nodes[0].spool;
  c.nodes[0].spool.moment.id = 0;
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  assert_says (advice (0), "repair it and restart this node");
  assert_says (advice (1), "see twinlog status there first");
  cluster_stop (&c, 0);
  c.nodes[0].spool = real;
  cluster_start (&c, 0);
  goes_on_with (0, 'x');
  cluster_free (&c);
}
END_TEST

/* Both state files are lost, and a spool still has the volume. */
START_TEST (create_waits_for_the_spool)
{
  for (unsigned i = 0; i < 4; i++) {
    unsigned reader = i % 2;

    spooling_pair (i < 2 ? TL_POLICY_ERROR : TL_POLICY_ARBITER, 0);
    ck_assert (writes (0, 'x'));
    crash_both ();
    c.nodes[0].has_record = c.nodes[1].has_record = false;
    c.arbiter_view = (struct tl_view){.number = 0};
    c.nodes[!reader].spool.moment.id = 0;
    c.hold_reads = 1u << reader;
    start_both ();
    cluster_pass (&c, DEADLINE / 2);
    ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_CREATE, 0), -1);
    cluster_pass (&c, 3 * DEADLINE);
    assert_says (cluster_reply (&c, 0), "still reading its spool");
    c.hold_reads = 0;
    cluster_pass (&c, DEADLINE);
    assert_says (advice (!reader), "see twinlog status there");
    ck_assert_str_eq (tl_advice_name (s.advice), "peer");
    ck_assert_int_gt (cluster_command (&c, 0, TL_CMD_CREATE, 0), TL_DONE);
    assert_says (cluster_reply (&c, 0), "holds data");
    assert_says (advice (reader), "its spool holds data");
    ck_assert_int_eq (s.advice, TL_ADVICE_STATE_FILE);
    ck_assert_uint_eq (s.view.number, 0);
    ck_assert_int_eq (c.nodes[reader].spool.bytes[0], 'x');
    cluster_free (&c);
  }
}
END_TEST

/* Neither node may send the operator to the other. */
START_TEST (both_read_without_a_record)
{
  spooling_pair (TL_POLICY_ERROR, 0);
  ck_assert (writes (0, 'x'));
  crash_both ();
  c.nodes[0].has_record = c.nodes[1].has_record = false;
  c.hold_reads = 3;
  start_both ();
  cluster_pass (&c, DEADLINE / 2);
  for (unsigned i = 0; i < 2; i++) {
    assert_says (advice (i), "being read back");
    ck_assert_int_eq (s.advice, TL_ADVICE_WAIT);
  }
  cluster_free (&c);
}
END_TEST

/* Each node created a volume, and has it in its spool only. */
START_TEST (two_volumes_in_spools)
{
  cluster_init (&c, TL_POLICY_ERROR);
  c.extra.spool = true;
  c.link = false;
  start_both ();
  for (unsigned i = 0; i < 2; i++) {
    ck_assert_int_eq (cluster_command (&c, i, TL_CMD_CREATE, TL_ALONE),
                      TL_DONE);
    ck_assert (writes (i, 'x'));
  }
  crash_both ();
  c.link = true;
  start_both ();
  cluster_pass (&c, DEADLINE / 2);
  for (unsigned i = 0; i < 2; i++)
    assert_says (status_of (i)->disconnect_reason, "whose data is to be lost");
  cluster_free (&c);
}
END_TEST

/* A resync gets no acknowledgement.  The MTU is suspected only while small
 * frames of the peer still arrive.
 */
START_TEST (frozen_is_not_the_mtu)
{
  for (unsigned frozen = 0; frozen < 2; frozen++) {
    cluster_pair (&c, TL_POLICY_ARBITER);
    ck_assert (writes (0, 'x'));
    cluster_crash (&c, 1);
    cluster_run (&c);
    c.hold_large = true;
    cluster_start (&c, 1);
    while (status_of (0)->link != TL_LINK_SYNCSOURCE)
      cluster_pass (&c, DEADLINE / 100);
    c.hold_frames = frozen;
    cluster_pass (&c, DEADLINE + DEADLINE / 10);
    ck_assert_int_eq (status_of (0)->link, TL_LINK_CONNECTING);
    ck_assert_int_eq (strstr (s.disconnect_reason, "MTU") != NULL, !frozen);
    ck_assert (!frozen || !strstr (c.nodes[1].log, "MTU"));
    cluster_free (&c);
  }
}
END_TEST

UNIT_MAIN ("advice", peer_is_primary, only_the_arbiter_knows, the_peer_knows,
           policy_continue, nothing_is_missing, empty_beside_an_older_state,
           two_older_states, same_position, ram_is_newer,
           peer_has_not_lost_its_data, spool_that_was_given_up,
           spool_that_comes_back, both_read_without_a_record,
           create_waits_for_the_spool, two_volumes_in_spools,
           frozen_is_not_the_mtu)
