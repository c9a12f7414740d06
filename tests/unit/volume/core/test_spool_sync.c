/* A spool that is not in sync: rules S11 and S12. */
#include "spools.h"

#include "lone.h"

#include <errno.h>

/* Node b was restarted and is a member again; its spool is still written. */
static void
restarted (enum tl_policy policy)
{
  spooling_pair (policy, 0);
  ck_assert (writes (0, 'x'));
  cluster_stop (&c, 1);
  cluster_run (&c);
  c.hold_spools = 2;
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_uint_eq (status_of (0)->copies, 2);
  ck_assert_int_eq (s.peer_spool, TL_SPOOL_FILLING);
}

static void
logs (unsigned i, const char *words)
{
  ck_assert_msg (strstr (c.nodes[i].log, words), "%s", c.nodes[i].log);
}

START_TEST (switchover_needs_it)
{
  restarted (TL_POLICY_ERROR);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_REFUSED);
  assert_says (cluster_reply (&c, 0), "twinlog wait v --for peer:Spooled");
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_int_eq (status_of (0)->peer_spool, TL_SPOOL_FOLLOWS);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  cluster_free (&c);
}
END_TEST

START_TEST (switchover_by_force)
{
  restarted (TL_POLICY_ERROR);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, TL_FORCE),
                    TL_DONE);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  cluster_free (&c);
}
END_TEST

/* S2: a write reached both RAMs and failed, since the clean checkpoint of the
 * primary was not taken back.  The next primary could return it to a client.
 */
START_TEST (handover_waits_for_the_giver)
{
  spooling_pair (TL_POLICY_ERROR, NEVER_BEHIND);
  cluster_cut (&c, false);
  cluster_run (&c);
  ck_assert (c.nodes[0].spool.moment.closed);
  c.hold_spools = 1;
  c.link = true;
  cluster_pass (&c, DEADLINE / 10);
  ck_assert (!writes (0, 'x'));
  ck_assert_int_eq (c.nodes[1].bytes[0], 'x');
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_pass (&c, DEADLINE / 10);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), -1);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_int_eq (status_of (1)->role, TL_PRIMARY);
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'x');
  cluster_free (&c);
}
END_TEST

/* Nobody knows when it will work again. */
START_TEST (switchover_to_a_failed_spool)
{
  restarted (TL_POLICY_ERROR);
  c.fail_spools = 2;
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_int_eq (status_of (0)->peer_spool, TL_SPOOL_FAILED);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0), TL_DONE);
  cluster_free (&c);
}
END_TEST

/* The primary dies meanwhile: the node serves from RAM, and says so. */
START_TEST (only_member_says_so)
{
  restarted (TL_POLICY_ARBITER);
  ck_assert (!status_of (1)->spool_ram_only);
  ck_assert_str_eq (s.trouble, "");
  cluster_crash (&c, 0);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  ck_assert (writes (1, 'y'));
  ck_assert (status_of (1)->spool_ram_only);
  ck_assert_int_eq (s.peer_spool, TL_SPOOL_UNKNOWN);
  assert_says (s.trouble, "spool is not in sync yet");
  logs (1, "spool is not in sync yet");
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert (!status_of (1)->spool_ram_only);
  ck_assert_str_eq (s.trouble, "");
  ck_assert_int_eq (c.nodes[1].spool.bytes[0], 'y');
  cluster_free (&c);
}
END_TEST

/* Writing all of it may take any time, but not without progress. */
START_TEST (hangs_while_filling)
{
  restarted (TL_POLICY_ERROR);
  for (unsigned i = 0; i < 10; i++) {
    tl_core_spool_progress (c.nodes[1].core, c.now);
    cluster_pass (&c, DEADLINE);
  }
  ck_assert_int_eq (status_of (1)->spool, TL_SPOOL_FILLING);
  cluster_pass (&c, DEADLINE);
  ck_assert_int_eq (status_of (1)->spool, TL_SPOOL_FAILED);
  assert_says (s.spool_trouble, "does not answer");
  logs (1, "the spool has failed: its disk does not answer");
  ck_assert_int_eq (status_of (0)->peer_spool, TL_SPOOL_FAILED);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_int_eq (status_of (1)->spool, TL_SPOOL_FOLLOWS);
  ck_assert_str_eq (s.spool_trouble, "");
  cluster_free (&c);
}
END_TEST

START_TEST (hangs_while_reading)
{
  spooling_pair (TL_POLICY_ERROR, 0);
  crash_both ();
  c.hold_reads = 1;
  cluster_start (&c, 0);
  cluster_pass (&c, 3 * DEADLINE);
  ck_assert_int_eq (status_of (0)->spool, TL_SPOOL_READING);
  assert_says (s.spool_trouble, "does not answer");
  c.hold_reads = 0;
  cluster_run (&c);
  ck_assert (status_of (0)->restored_counts);
  ck_assert_str_eq (s.spool_trouble, "");
  cluster_free (&c);
}
END_TEST

/* It fails after it was read back, and before the node serves. */
START_TEST (fails_while_restored)
{
  struct tl_event failed = {.type = TL_EV_SPOOLED,
                            .spooled.reason = "it was removed"};

  spooling_pair (TL_POLICY_ERROR, 0);
  ck_assert (writes (0, 'x'));
  crash_both ();
  start_both ();
  cluster_pass (&c, DEADLINE);
  cluster_step (&c, 0, &failed);
  logs (0, "the spool has failed: it was removed");
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_PROMOTE, TL_RESTORED),
                    TL_DONE);
  goes_on_with (0, 'x');
  ck_assert_int_eq (status_of (0)->spool, TL_SPOOL_FAILED);
  ck_assert_uint_ne (c.nodes[0].record.spool, c.nodes[0].spool.moment.id);
  cluster_free (&c);
}
END_TEST

static void
requiring_pair (enum tl_policy policy)
{
  cluster_init (&c, policy);
  c.extra.spool = c.extra.spool_required = true;
  cluster_create (&c);
  ck_assert (writes (0, 'x'));
}

/* Either disk fails or hangs.  Writes fail, reads do not, and both work once
 * the disk does.
 */
START_TEST (required_spool_fails)
{
  for (unsigned i = 0; i < 4; i++) {
    unsigned bad = i % 2;

    requiring_pair (TL_POLICY_ERROR);
    *(i < 2 ? &c.fail_spools : &c.hold_spools) = 1u << bad;
    ck_assert (!writes (0, 'y'));
    cluster_pass (&c, DEADLINE / 2);
    ck_assert (r.done && r.core.error == EIO);
    ck_assert (!writes (0, 'z'));
    ck_assert (r.done && r.core.error == EIO);
    ck_assert_int_eq (c.nodes[0].bytes[0], 'y');
    ck_assert (status_of (0)->suspended);
    assert_says (s.suspended_reason, bad ? "node b has" : "node a has");
    cluster_read (&c, 0, &r, 0, TL_BLOCK);
    cluster_run (&c);
    ck_assert (r.done && r.core.error == 0);
    c.fail_spools = c.hold_spools = 0;
    cluster_pass (&c, 11 * DEADLINE);
    ck_assert (!status_of (0)->suspended);
    ck_assert (writes (0, 'z'));
    ck_assert_int_eq (c.nodes[bad].spool.bytes[0], 'z');
    cluster_free (&c);
  }
}
END_TEST

/* A restart of the secondary fails no write: the primary's spool has each.  But
 * that node, once promoted, acknowledges nothing from RAM alone.
 */
START_TEST (required_spool_fills)
{
  requiring_pair (TL_POLICY_ARBITER);
  cluster_stop (&c, 1);
  c.hold_spools = 2;
  cluster_start (&c, 1);
  cluster_pass (&c, DEADLINE / 2);
  ck_assert_int_eq (status_of (0)->peer_spool, TL_SPOOL_FILLING);
  ck_assert (writes (0, 'y'));
  ck_assert_int_eq (c.nodes[0].spool.bytes[0], 'y');
  cluster_crash (&c, 0);
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
  ck_assert (!writes (1, 'z'));
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_int_eq (c.nodes[1].spool.bytes[0], 'z');
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("spool_sync", switchover_needs_it, switchover_by_force,
           handover_waits_for_the_giver, switchover_to_a_failed_spool,
           only_member_says_so, hangs_while_filling, hangs_while_reading,
           fails_while_restored, required_spool_fails, required_spool_fills)
