/* One attempt to take or give the pools, without reservations: rules F6 and T7
 * to T9 of twinlog-agent(7).
 */
#include "facts.h"

/* ---- takeover=COMMAND ---- */

static void
begin_command (struct tl_node_facts node)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_COMMAND, node);
  reaches_the_pool ();
}

/* The other machine may stand still in the import of an exported pool. */
START_TEST (confirm_then_power_then_import)
{
  for (unsigned label = TL_LABEL_EXPORTED; label <= TL_LABEL_ACTIVE; label++) {
    begin_command (primary_alone ());
    pools[0].label = label;
    does (CONFIRM);
    does (POWER_OFF);
    does (IMPORT_FORCED);
    does (SERVE);
    because (NOTHING, SERVES);
  }
}
END_TEST

START_TEST (failed_fence_ends_the_attempt)
{
  begin_command (primary_alone ());
  next_is (CONFIRM);
  ck_assert (!ends (REFUSED));
  does (CONFIRM);
  next_is (POWER_OFF);
  ck_assert (!ends (FAILED));
  ck_assert_uint_eq (t.memory.powered_off_in, 0);
}
END_TEST

/* After an import that failed, the other machine must be able to boot. */
START_TEST (powers_off_once_in_a_view)
{
  uint64_t view;

  begin_command (primary_alone ());
  does (CONFIRM);
  does (POWER_OFF);
  view = t.memory.powered_off_in;

  begin_command (primary_alone ());
  t.memory.powered_off_in = view;
  does (CONFIRM);
  next_is (IMPORT_FORCED);
  t.node.view++;
  next_is (POWER_OFF);
}
END_TEST

/* The command has exited with 0, but the other machine runs on. */
START_TEST (report_outweighs_the_command)
{
  for (unsigned ending = 0; ending < 3; ending++) {
    uint64_t view = primary_of_two.view;

    begin_command (primary_of_two);
    does (AWAIT_REPORT);
    does (CONFIRM);
    does (POWER_OFF);
    pools[0].on_peer = TL_YES;
    does (AWAIT_REPORT);
    because (SKIP, PEER_HAS_POOL);
    if (ending == 0)
      t.node.connected = false;
    else if (ending == 1)
      peer_reports (); /* that pool is a namesake */
    else {
      begin_command (primary_of_two);
      t.memory.powered_off_in = view;
      pools[0].on_peer = TL_YES;
      does (AWAIT_REPORT);
      does (CONFIRM);
      next_is (POWER_OFF);
      continue;
    }
    next_is (IMPORT_FORCED);
  }
}
END_TEST

START_TEST (idle_peer_stays_on)
{
  begin_command (primary_of_two);
  does (AWAIT_REPORT);
  next_is (CONFIRM);
  peer_reports ();
  t.peer.report.quiet = TL_NO;
  next_is (CONFIRM);
  t.peer.report.quiet = TL_YES;
  next_is (IMPORT_FORCED);

  begin_command (primary_of_two);
  t.node.handed_over = true;
  next_is (AWAIT_REPORT);
  pools[0].label = TL_LABEL_EXPORTED;
  next_is (IMPORT);
}
END_TEST

static void
handed_over_during_import (void)
{
  begin_command (primary_of_two);
  t.node.handed_over = true;
  pools[0].label = TL_LABEL_EXPORTED;
  peer_reports ();
  t.peer.report.quiet = TL_NO;
  t.peer.report.n_pools = 1;
  t.peer.report.pools[0] = (struct tl_reported_pool){
      .guid = pools[0].guid, .place = TL_POOL_IMPORTING};
}

START_TEST (handover_waits_for_the_peers_import)
{
  handed_over_during_import ();
  does (AWAIT_REPORT);
  because (SKIP, PEER_IMPORTS);
  t.peer.report.view--;
  t.peer.age = 10 * TL_REPORT_VALID;
  t.peer.current = false;
  because (SKIP, PEER_IMPORTS);
  t.fence = TL_FENCE_OFF;
  because (SKIP, PEER_IMPORTS);
  t.task.power = TL_POWER_OFF;
  next_is (IMPORT_FORCED);

  handed_over_during_import ();
  t.peer.report.pools[0].guid++;
  next_is (IMPORT);

  handed_over_during_import ();
  does (AWAIT_REPORT);
  t.peer.report.pools[0].place = TL_POOL_AWAY;
  next_is (IMPORT);
  t.peer.report.pools[0].suspended = true;
  next_is (CONFIRM);

  handed_over_during_import ();
  t.node.connected = t.peer.current = false;
  does (CONFIRM);
  next_is (POWER_OFF);
}
END_TEST

/* An old winner may have powered this machine off, and be importing. */
START_TEST (claim_is_no_fence)
{
  begin_command (primary_alone ());
  pools[0].memory.claim = t.node.view;
  does (CONFIRM);
  next_is (POWER_OFF);
}
END_TEST

START_TEST (spares_the_copy_of_another_volume)
{
  begin_command (primary_alone ());
  does (CONFIRM);
  add_volume (secondary_alone ());
  because (WAIT, OTHER_UNDECIDED);
  other = (struct tl_node_facts){.presence = TL_NODE_SILENT};
  because (WAIT, OTHER_UNDECIDED);
  other = primary_alone ();
  next_is (POWER_OFF);
  other.suspended = true;
  because (WAIT, OTHER_UNDECIDED);
  other = secondary_of_two ();
  next_is (POWER_OFF);
  other.disk = TL_DISK_INCONSISTENT;
  because (REFUSE, PEER_HAS_ONLY_COPY);
  other.view = 0;
  next_is (POWER_OFF);
  t.node.suspended = true;
  because (REFUSE, SUSPENDED);
}
END_TEST

/* ---- takeover=off ---- */

START_TEST (label_decides)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_OFF, primary_alone ());
  reaches_the_pool ();
  because (SKIP, NOT_EXPORTED);
  pools[0].memory.claim = t.node.view;
  next_is (IMPORT);
  pools[0].memory.claim = 0;
  pools[0].label = TL_LABEL_EXPORTED;
  next_is (IMPORT);
}
END_TEST

static uint64_t
claim_after (uint64_t views, struct tl_node_facts node)
{
  struct tl_pool_facts pool = {.memory.claim = node.view - views};

  return tl_takeover_claim (&node, &pool);
}

START_TEST (claim_ends_with_the_peers_turn)
{
  struct tl_node_facts node = primary_of_two;
  struct tl_pool_facts pool = {.place = TL_POOL_HERE};

  ck_assert_uint_eq (tl_takeover_claim (&node, &pool), 0);
  pool.identified = true;
  ck_assert_uint_eq (tl_takeover_claim (&node, &pool), 7);
  ck_assert_uint_eq (claim_after (7, node), 0);
  ck_assert_uint_eq (claim_after (2, node), 7);
  ck_assert_uint_eq (claim_after (3, node), 0);
  ck_assert_uint_eq (claim_after (1, primary_alone ()), 7);
  ck_assert_uint_eq (claim_after (2, primary_alone ()), 0);
  ck_assert_uint_eq (claim_after (1, secondary_of_two ()), 0);
  node.handed_over = true; /* there and back */
  ck_assert_uint_eq (claim_after (2, node), 0);
  node = (struct tl_node_facts){.presence = TL_NODE_SILENT};
  pool.memory.claim = 5;
  ck_assert_uint_eq (tl_takeover_claim (&node, &pool), 5);
}
END_TEST

START_TEST (one_pool_fails)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_OFF, primary_alone ());
  t.n_pools = 2;
  pools[0].label = TL_LABEL_EXPORTED;
  pools[1].place = TL_POOL_HERE;
  reaches_the_pool ();
  next_is (IMPORT);
  ck_assert (ends (FAILED));
  pools[1].suspended = true;
  because (SKIP, POOL_SUSPENDED);
  pools[1].suspended = false;
  does (MOUNT);
  ck_assert_uint_eq (last.pool, 1);
  next_is (SERVE);
}
END_TEST

/* ---- twinlog-failover ---- */

static void
failover (enum tl_power power, struct tl_node_facts node)
{
  begin (TL_GOAL_FAILOVER, TL_FENCE_OFF, node);
  t.task.power = power;
  t.task.named = true;
}

START_TEST (primary_that_lives)
{
  failover (TL_POWER_COMMAND, secondary_of_two ());
  next_is (PROBE);
  ck_assert (ends (REFUSED));
  does (AWAIT_SILENCE);
  because (REFUSE, PRIMARY_LIVES);
  t.node.presence = TL_NODE_ABSENT;
  because (WAIT, NO_NODE);
}
END_TEST

START_TEST (primary_returns_in_the_grace)
{
  failover (TL_POWER_COMMAND, secondary_alone ());
  t.task.grace = true;
  does (AWAIT_GRACE);
  t.node = secondary_of_two ();
  because (NOTHING, PEER_SERVES);
}
END_TEST

START_TEST (arbiter_before_power)
{
  failover (TL_POWER_COMMAND, secondary_alone ());
  because (PROMOTE, PRIMARY_AWAY);
  ck_assert (ends (REFUSED));
  because (REFUSE, LACKS_WRITES);

  failover (TL_POWER_COMMAND, secondary_alone ());
  does (PROMOTE);
  because (WAIT, NOT_PRIMARY);
  t.node = primary_alone ();
  does (POWER_OFF);
  reaches_the_pool ();
  next_is (IMPORT_FORCED);
}
END_TEST

/* F10: this node is promoted while its peer is connected. */
static void
promoted_beside_the_peer (enum tl_power power, enum tl_fact on_peer)
{
  failover (power, secondary_of_two ());
  t.node.peer_role = TL_SECONDARY;
  t.node.may_promote = true;
  pools[0].on_peer = on_peer;
  last = tl_takeover_next (&t);
  ck_assert (ends (DONE) && t.progress.promoted);
  t.node = primary_of_two;
  reaches_the_pool ();
}

START_TEST (peers_node_replaces_the_fence)
{
  promoted_beside_the_peer (TL_POWER_UNTOLD, TL_NO);
  next_is (IMPORT_FORCED);
  ck_assert_ptr_null (tl_takeover_check (&t, last));
  pools[0].on_peer = TL_UNKNOWN;
  does (AWAIT_REPORT);
  because (SKIP, NOT_EXPORTED);

  /* The promotion has ended the session for a moment. */
  promoted_beside_the_peer (TL_POWER_UNTOLD, TL_UNKNOWN);
  t.node = primary_alone ();
  next_is (AWAIT_REPORT);

  begin (TL_GOAL_TAKE, TL_FENCE_OFF, primary_of_two);
  pools[0].on_peer = TL_NO;
  reaches_the_pool ();
  because (SKIP, NOT_EXPORTED);
}
END_TEST

START_TEST (older_zfs_leaves_the_log)
{
  static const unsigned harmless[][2] = {{0, 203},   {201, 0},   {201, 201},
                                         {200, 201}, {202, 204}, {204, 201}};

  promoted_beside_the_peer (TL_POWER_UNTOLD, TL_NO);
  for (int i = 0; i < UNIT_COUNT (harmless); i++) {
    t.host.zfs = harmless[i][0];
    t.memory.peer_zfs = harmless[i][1];
    next_is (IMPORT_FORCED);
  }
  t.host.zfs = 201;
  t.memory.peer_zfs = 202;
  because (SKIP, OLDER_ZFS);
  pools[0].own_label = true;
  next_is (IMPORT_FORCED);
  pools[0].own_label = false;
  pools[0].label = TL_LABEL_EXPORTED;
  next_is (IMPORT_FORCED);
  pools[0].label = TL_LABEL_ACTIVE;
  t.task.accepts_loss = true;
  next_is (IMPORT_FORCED);
  t.task.goal = TL_GOAL_TAKE; /* only a failover can accept it */
  t.task.power = TL_POWER_OFF;
  because (SKIP, OLDER_ZFS);
  t.task.dry_run = true;
  next_is (IMPORT_FORCED);
}
END_TEST

START_TEST (peers_pool_outweighs_fenced)
{
  for (unsigned fenced = 0; fenced < 2; fenced++) {
    promoted_beside_the_peer (fenced ? TL_POWER_OFF : TL_POWER_UNTOLD, TL_YES);
    does (AWAIT_REPORT);
    because (SKIP, PEER_HAS_POOL);
    pools[0].label = TL_LABEL_EXPORTED;
    because (SKIP, PEER_HAS_POOL);
  }
}
END_TEST

/* The peer that had the pool has been switched off since the promotion. */
START_TEST (waiting_primary_degrades)
{
  for (unsigned fenced = 0; fenced < 2; fenced++) {
    failover (fenced ? TL_POWER_OFF : TL_POWER_UNTOLD, primary_of_two);
    t.fence = TL_FENCE_OFF;
    t.node.connected = t.node.arbiter = false;
    t.node.suspended = true;
    for (unsigned i = 0; i < 2; i++) { /* it has returned since the fence */
      bool *done = i ? &t.progress.promoted : &t.progress.imported;

      *done = true;
      ck_assert_int_ne (tl_takeover_next (&t).step, TL_STEP_DEGRADE);
      *done = false;
    }
    if (fenced)
      does (DEGRADE);
    ck_assert_int_ne (tl_takeover_next (&t).step, TL_STEP_DEGRADE);
  }
}
END_TEST

/* The pool has outlived the node, and with it the device of its log. */
START_TEST (pool_with_a_dead_log)
{
  for (unsigned device = 0; device < 2; device++) {
    failover (TL_POWER_UNTOLD, primary_of_two);
    pools[0].place = TL_POOL_HERE;
    t.host.device = device;
    does (ATTACH);
    t.host.device = true;
    does (READ_LOG);
    if (device)
      next_is (MOUNT);
    else
      because (SKIP, LOG_DEAD);
  }
}
END_TEST

START_TEST (power_before_promotion_without_arbiter)
{
  failover (TL_POWER_COMMAND, secondary_alone ());
  t.node.arbiter = t.node.may_promote_unknown = false;
  because (PROMOTE, PRIMARY_LOST); /* which the node will refuse */
  t.node.may_promote_fenced = true;
  does (POWER_OFF);
  next_is (PROMOTE_FENCED);
  ck_assert (!ends (REFUSED));

  failover (TL_POWER_OFF, secondary_alone ());
  next_is (PROMOTE_FENCED);
}
END_TEST

START_TEST (served_already)
{
  failover (TL_POWER_COMMAND, primary_of_two);
  next_is (POWER_OFF);
  pools[0].place = TL_POOL_HERE;
  next_is (ATTACH);
}
END_TEST

START_TEST (dry_runs)
{
  failover (TL_POWER_OFF, secondary_alone ());
  t.task.dry_run = true;
  does (PROMOTE_FENCED);
  next_is (ATTACH);

  failover (TL_POWER_OFF, secondary_alone ());
  t.task.dry_run = true;
  t.node.may_promote_unknown = false;
  because (REFUSE, LACKS_WRITES);

  begin (TL_GOAL_TAKE, TL_FENCE_OFF, secondary_of_two ());
  because (REFUSE, NOT_PRIMARY);
  t.task.dry_run = true;
  reaches_the_pool ();
  next_is (IMPORT);
}
END_TEST

/* ---- twinlog move, and twinlog pools leave ---- */

static void
begin_giving (enum tl_goal goal, struct tl_node_facts node)
{
  begin (goal, TL_FENCE_OFF, node);
  pools[0].place = TL_POOL_HERE;
}

static void
gives_the_pool_up (void)
{
  does (WITHDRAW);
  does (EXPORT);
  does (DETACH);
}

START_TEST (role_leaves_last)
{
  for (unsigned goal = TL_GOAL_MOVE; goal <= TL_GOAL_LEAVE; goal++) {
    begin_giving (goal, primary_of_two);
    gives_the_pool_up ();
    does (SWITCHOVER);
    next_is (NOTHING);

    begin_giving (goal, primary_of_two);
    does (WITHDRAW);
    next_is (EXPORT);
    ck_assert (!ends (FAILED));
  }
}
END_TEST

START_TEST (move_is_refused_before_anything_stops)
{
  begin_giving (TL_GOAL_MOVE, secondary_alone ());
  because (REFUSE, NO_PRIMARY);
  t.node = primary_alone ();
  because (REFUSE, PEER_BEHIND);
  t.node = primary_of_two;
  pools[0].suspended = true;
  because (REFUSE, POOL_SUSPENDED);
  pools[0] = (struct tl_pool_facts){.place = TL_POOL_IMPORTING};
  because (REFUSE, IMPORTING);
  t.node.peer_spool_fills = true;
  does (AWAIT_SPOOL);
  because (REFUSE, PEER_SPOOL_FILLS);
}
END_TEST

START_TEST (leave_does_not_insist)
{
  begin_giving (TL_GOAL_LEAVE, primary_alone ());
  gives_the_pool_up ();
  because (NOTHING, PEER_BEHIND);

  begin_giving (TL_GOAL_LEAVE, primary_of_two);
  t.node.peer_spool_fills = true;
  does (AWAIT_SPOOL);
  gives_the_pool_up ();
  next_is (SWITCHOVER_FORCED);
}
END_TEST

UNIT_MAIN ("takeover", peers_node_replaces_the_fence, older_zfs_leaves_the_log,
           peers_pool_outweighs_fenced, waiting_primary_degrades,
           pool_with_a_dead_log, confirm_then_power_then_import,
           failed_fence_ends_the_attempt, powers_off_once_in_a_view,
           report_outweighs_the_command, idle_peer_stays_on,
           handover_waits_for_the_peers_import, claim_is_no_fence,
           spares_the_copy_of_another_volume, label_decides,
           claim_ends_with_the_peers_turn, one_pool_fails, primary_that_lives,
           primary_returns_in_the_grace, arbiter_before_power,
           power_before_promotion_without_arbiter, served_already, dry_runs,
           role_leaves_last, move_is_refused_before_anything_stops,
           leave_does_not_insist)
