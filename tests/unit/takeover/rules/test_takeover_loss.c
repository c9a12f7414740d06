/* Both nodes have lost the log: rule W10 of twinlog-agent(7). */
#include "facts.h"

static void
begin_lost (enum tl_goal goal, enum tl_fence fence)
{
  begin (goal, fence, empty_alone ());
  t.node.connected = t.node.may_accept_loss = t.task.accepts_loss = true;
  t.node.peer_disk = TL_DISK_EMPTY;
  peer_reports ();
}

static void
is_promoted (void)
{
  t.node = marked (primary_alone (), TL_MARK_LOST);
  tl_takeover_note_mark (&t);
}

START_TEST (whole_recovery)
{
  begin_lost (TL_GOAL_FAILOVER, TL_FENCE_RESERVATION);
  does (SCAN);
  set_keys (7, TL_HOLDER_PEER, false, true);
  does (READ_KEYS);
  does (GIVE_BACK);
  does (ACCEPT_LOSS);
  because (WAIT, NOT_PRIMARY);
  is_promoted ();
  does (READ_LOG);
  does (SCAN);
  does (REGISTER);
  does (CONFIRM);
  set_keys (7, TL_HOLDER_PEER, true, true);
  does (READ_KEYS);
  does (PREEMPT);
  set_keys (7, TL_HOLDER_SELF, true, false);
  does (READ_KEYS);
  t.host.device = true;
  does (DETACH);
  because (IMPORT_FORCED, LOG_LOST);
  ends (DONE);
  because (SKIP, FENCE_FAILS);
  pools[0].place = TL_POOL_HERE;
  does (READ_KEYS);
  does (RETIRE_LOG);
  does (MOUNT);
  does (ATTACH);
  does (SERVE);
  because (NOTHING, SERVES);
}
END_TEST

/* An earlier attempt has ended after its import. */
START_TEST (never_serves_with_a_missing_log)
{
  begin_lost (TL_GOAL_FOLLOW, TL_FENCE_COMMAND);
  is_promoted ();
  pools[0].place = TL_POOL_HERE;
  does (READ_LOG);
  next_is (RETIRE_LOG);
  ends (FAILED);
  does (ATTACH);
  because (NOTHING, SERVES);
  ck_assert (!pools[0].progress.usable);
}
END_TEST

/* That import would write to the device, and so remove the mark. */
START_TEST (no_attach_beside_an_import)
{
  begin_lost (TL_GOAL_FOLLOW, TL_FENCE_COMMAND);
  is_promoted ();
  pools[0].place = TL_POOL_IMPORTING;
  does (READ_LOG);
  does (SKIP);
  because (NOTHING, SERVES);
}
END_TEST

START_TEST (m_only_for_pools_of_the_mark)
{
  begin_lost (TL_GOAL_FAILOVER, TL_FENCE_COMMAND);
  t.task.power = TL_POWER_OFF;
  pools[0].guid++;
  is_promoted ();
  does (READ_LOG);
  does (SCAN);
  because (IMPORT_FORCED, NONE);
  t.node = empty_alone ();
  because (REFUSE, NOT_PRIMARY);
}
END_TEST

START_TEST (import_fails_or_is_pretended)
{
  for (unsigned dry = 0; dry < 2; dry++) {
    begin_lost (TL_GOAL_FOLLOW, TL_FENCE_COMMAND);
    is_promoted ();
    t.task.dry_run = dry;
    t.node.handed_over = true;
    pools[0].label = TL_LABEL_EXPORTED;
    does (READ_LOG);
    does (SCAN);
    because (IMPORT, LOG_LOST);
    ck_assert (dry ? ends (DONE) : ends (FAILED));
    next_is (ATTACH);
  }
}
END_TEST

START_TEST (needs_consent)
{
  begin_lost (TL_GOAL_WATCH, TL_FENCE_RESERVATION);
  because (TAKE_OVER, ACCEPTS_LOSS);
  t.task.accepts_loss = false;
  because (WAIT, NO_PRIMARY);
  ck_assert_int_eq (tl_takeover_advice (&t.node, t.fence).reason,
                    TL_BECAUSE_LOG_LOST);
  t.node.disk = TL_DISK_RESTORED;
  ck_assert_int_eq (tl_takeover_advice (&t.node, t.fence).reason,
                    TL_BECAUSE_LOG_BEHIND);
  t.node.disk = TL_DISK_EMPTY;
  t.peer.report.accepts_loss = true;
  because (TAKE_OVER, ACCEPTS_LOSS);
  t.peer.age = TL_REPORT_VALID;
  because (WAIT, NO_PRIMARY);
  t.task.goal = TL_GOAL_FAILOVER;
  does (SCAN);
  does (READ_KEYS);
  next_is (PROMOTE);

  begin_lost (TL_GOAL_TAKE, TL_FENCE_RESERVATION);
  because (REFUSE, NOT_PRIMARY);
  begin_lost (TL_GOAL_FOLLOW, TL_FENCE_OFF);
  t.task.accepts_loss = false;
  t.peer.report.accepts_loss = true;
  because (REFUSE, NOT_PRIMARY);
}
END_TEST

START_TEST (watcher_takes_its_turn)
{
  begin_lost (TL_GOAL_WATCH, TL_FENCE_RESERVATION);
  t.memory.turn.unserved = true;
  because (WAIT, NO_PRIMARY);
  t.derived.due = true;
  next_is (TAKE_OVER);
  t.host.busy = true;
  because (WAIT, BUSY);
  t.node.may_accept_loss = false;
  because (WAIT, BETTER_COPY);
  t.node.peer_reads_spool = true;
  because (WAIT, NO_PRIMARY);
  t.node.peer_reads_spool = false;
  t.node.peer_disk = TL_DISK_CONSISTENT;
  because (WAIT, NO_PRIMARY);
  ck_assert (!tl_takeover_lacks_writes (&(struct tl_node_facts){0}));
}
END_TEST

START_TEST (absent_peer_may_have_the_writes)
{
  begin_lost (TL_GOAL_WATCH, TL_FENCE_RESERVATION);
  t.node = empty_alone ();
  because (WAIT, NO_PRIMARY);
  t.task.goal = TL_GOAL_FAILOVER;
  t.task.forced = true;
  because (REFUSE, LACKS_WRITES);
  t.task.power = TL_POWER_OFF;
  does (SCAN);
  does (READ_KEYS);
  next_is (ACCEPT_LOSS_FENCED);
  ck_assert (!ends (REFUSED));
  t.node.may_promote_unknown = true; /* its spool is clean */
  does (SCAN);
  does (READ_KEYS);
  next_is (PROMOTE_FENCED);
}
END_TEST

START_TEST (imported_pool_has_the_writes)
{
  struct tl_imports *imports = &t.peer.report.imports;

  begin_lost (TL_GOAL_WATCH, TL_FENCE_COMMAND);
  t.n_pools = 2;
  imports->pools[imports->n++] = (struct tl_import){99, false};
  next_is (TAKE_OVER);
  imports->complete = false;
  because (WAIT, PEER_UNREPORTED);
  imports->pools[0].uses_log = true;
  because (WAIT, POOL_LIVES);
  imports->pools[0] = (struct tl_import){GUID, false};
  because (WAIT, POOL_LIVES);
  peer_reports ();
  t.peer.current = false;
  because (WAIT, PEER_UNREPORTED);
  pools[1].place = TL_POOL_HERE;
  t.task.goal = TL_GOAL_FAILOVER;
  because (REFUSE, POOL_LIVES);
}
END_TEST

START_TEST (needs_the_pools)
{
  struct tl_pool_facts many[TL_MARK_POOLS + 1] = {0};

  begin_lost (TL_GOAL_FAILOVER, TL_FENCE_COMMAND);
  t.n_pools = 0;
  because (REFUSE, POOLS_UNKNOWN);
  t.n_pools = 2;
  does (SCAN);
  does (SCAN);
  pools[1].layout.txg = 0;
  next_is (ACCEPT_LOSS);
  pools[1].guid = 0;
  because (REFUSE, NO_DISKS);
  t.n_pools = 1;
  pools[0].layout.txg = 0;
  because (REFUSE, NO_DISKS);
  t.pools = many;
  t.n_pools = TL_MARK_POOLS + 1;
  because (REFUSE, POOLS_UNKNOWN);
  t.node.restored_confirmed = true;
  next_is (SCAN);
}
END_TEST

START_TEST (peer_has_more)
{
  begin_lost (TL_GOAL_FAILOVER, TL_FENCE_COMMAND);
  t.node.may_accept_loss = false;
  because (WAIT, BETTER_COPY);
  t.task.forced = true;
  next_is (SCAN);
  t.node.peer_disk = TL_DISK_RESTORED;
  because (WAIT, BETTER_COPY);
  ck_assert_int_eq (tl_takeover_advice (&t.node, t.fence).reason,
                    TL_BECAUSE_LACKS_WRITES);
  t.node.disk = TL_DISK_RESTORED;
  ck_assert_int_eq (tl_takeover_advice (&t.node, t.fence).reason,
                    TL_BECAUSE_RESTORED);
  t.node = secondary_of_two ();
  because (NOTHING, PEER_SERVES);
  t.task.power = TL_POWER_OFF;
  next_is (PROBE);
}
END_TEST

START_TEST (unread_spool_is_no_loss)
{
  begin_lost (TL_GOAL_FAILOVER, TL_FENCE_COMMAND);
  t.task.forced = t.node.peer_reads_spool = true;
  because (WAIT, READS_SPOOL);
  t.node.peer_reads_spool = false;
  t.node.reads_spool = true;
  because (WAIT, READS_SPOOL);
  ck_assert_int_eq (tl_takeover_advice (&t.node, t.fence).reason,
                    TL_BECAUSE_LACKS_WRITES);
  t.node.connected = false;
  t.task.power = TL_POWER_OFF;
  because (WAIT, READS_SPOOL);
}
END_TEST

/* A promotion from a spool ends the connection, and leaves no mark. */
START_TEST (peer_keeps_its_power)
{
  begin_lost (TL_GOAL_FAILOVER, TL_FENCE_COMMAND);
  does (SCAN);
  does (ACCEPT_LOSS);
  t.node = primary_alone ();
  t.peer.current = false;
  does (ATTACH);
  does (READ_LOG);
  does (SCAN);
  next_is (AWAIT_REPORT);
}
END_TEST

/* W14: without takeover=, a label replaces -m. */
START_TEST (plain_pair_labels_a_blank_log)
{
  begin_lost (TL_GOAL_FAILOVER, TL_FENCE_OFF);
  t.task.named = true;
  pools[0].on_peer = TL_NO;
  does (SCAN);
  does (ACCEPT_LOSS);
  is_promoted (); /* with an arbiter, the view has the mark */
  reaches_the_pool ();
  because (IMPORT_FORCED, NONE);
  ck_assert (tl_takeover_labels_log (&t, &pools[0]));
  pools[0].log.txg = 4;
  ck_assert (!tl_takeover_labels_log (&t, &pools[0]));
  pools[0].log.txg = 0;
  t.task.accepts_loss = false;
  ck_assert (!tl_takeover_labels_log (&t, &pools[0]));
  t.task.accepts_loss = true;
  t.fence = TL_FENCE_COMMAND;
  ck_assert (!tl_takeover_labels_log (&t, &pools[0]));
}
END_TEST

START_TEST (plain_pair_asks_the_peers_node)
{
  begin_lost (TL_GOAL_FAILOVER, TL_FENCE_OFF);
  because (WAIT, PEER_UNREPORTED);
  pools[0].on_peer = TL_YES;
  because (REFUSE, POOL_LIVES);
  t.n_pools = 0;
  because (REFUSE, POOLS_UNKNOWN);
  t.node.may_promote_restored = true; /* the spool has the labels */
  next_is (ACCEPT_LOSS);
}
END_TEST

UNIT_MAIN ("takeover_loss", plain_pair_labels_a_blank_log,
           plain_pair_asks_the_peers_node, whole_recovery,
           never_serves_with_a_missing_log, no_attach_beside_an_import,
           m_only_for_pools_of_the_mark, import_fails_or_is_pretended,
           needs_consent, watcher_takes_its_turn,
           absent_peer_may_have_the_writes, imported_pool_has_the_writes,
           needs_the_pools, peer_has_more, unread_spool_is_no_loss,
           peer_keeps_its_power)
