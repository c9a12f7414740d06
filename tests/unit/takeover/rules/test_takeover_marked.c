/* A machine in a marked view: rules W6 and W8 of twinlog-agent(7). */
#include "facts.h"

START_TEST (same_fence_and_no_m)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_COMMAND,
         marked (primary_alone (), TL_MARK_DRAINED));
  tl_takeover_note_mark (&t);
  reaches_the_pool ();
  does (AWAIT_REPORT);
  does (CONFIRM);
  does (POWER_OFF);
  because (IMPORT_FORCED, NONE);
  ends (DONE);
  does (SERVE);
}
END_TEST

START_TEST (pool_stays_marked)
{
  begin (TL_GOAL_WATCH, TL_FENCE_COMMAND,
         marked (primary_alone (), TL_MARK_DRAINED));
  t.n_pools = 2;
  pools[1].memory.marked = true;
  tl_takeover_note_mark (&t);
  t.node = primary_of_two;
  tl_takeover_note_mark (&t);
  ck_assert (pools[0].memory.marked && !pools[1].memory.marked);
}
END_TEST

/* Vdev 1 was the log before a renewal, and the volume has its label. */
START_TEST (disks_tell_of_the_log)
{
  struct tl_label_entry entries[] = {{9, 0, 5}, {9, 1, 0}};

  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_alone ());
  pools[0].memory.marked = true;
  reaches_the_pool ();
  next_is (REGISTER);
  pools[0].log = (struct tl_label_entry){3, 1, 6};
  pools[0].layout =
      (struct tl_layout){.txg = 9, .vdevs = 3, .entries = entries, .n = 2};
  next_is (REGISTER);
  pools[0].layout.vdevs = 2;
  because (SKIP, LOG_REMOVED);
  leaves[0][2].log = true; /* the volume may be its mirror */
  next_is (REGISTER);
  pools[0].layout = (struct tl_layout){.destroyed = true};
  because (SKIP, LOG_REMOVED);
}
END_TEST

/* The label and one half of a mirror may be equally outdated. */
START_TEST (old_label_proves_no_export)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_of_two);
  peer_reports ();
  pools[0].n_leaves = 2;
  leaves[0][1].found = false;
  pools[0].label = TL_LABEL_EXPORTED;
  pools[0].log.txg = pools[0].layout.txg;
  reaches_the_pool ();
  next_is (REGISTER);
  pools[0].memory.marked = true;
  because (SKIP, TOO_FEW_DISKS);
}
END_TEST

/* One half of a mirror says "exported" in transaction group 9. */
START_TEST (export_that_nobody_imported)
{
  uint64_t *own = &pools[0].memory.imported_txg;
  uint64_t *theirs = &t.peer.report.pools[0].imported_txg;

  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_of_two);
  peer_reports ();
  pools[0].n_leaves = 2;
  leaves[0][1].found = false;
  pools[0].label = TL_LABEL_EXPORTED;
  pools[0].memory.marked = true;
  reaches_the_pool ();
  pools[0].layout.txg = 9;
  for (*own = 0; *own <= 10; ++*own) {
    for (*theirs = 0; *theirs <= 10; ++*theirs)
      if (*own > 0 && *own < 9 && *theirs > 0 && *theirs < 9)
        next_is (REGISTER);
      else
        because (SKIP, TOO_FEW_DISKS);
  }
  *own = *theirs = 8;
  pools[0].log.txg = 10;
  because (SKIP, TOO_FEW_DISKS);
  pools[0].log.txg = 3;
  pools[0].memory.marked =
      false; /* the log went offline, and the drain failed */
  next_is (REGISTER);
  t.peer.report.n_pools = 0;
  because (SKIP, TOO_FEW_DISKS);
  t.peer.report.n_pools = 1;
  t.peer.report.view--;
  does (AWAIT_REPORT);
  because (SKIP, TOO_FEW_DISKS);
}
END_TEST

#define records(txg)                                                           \
  ck_assert_uint_eq (tl_takeover_imported_txg (&t, &pools[0]), txg)

START_TEST (imports_are_recorded)
{
  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION, secondary_of_two ());
  peer_reports ();
  pools[0].layout.txg = 9;
  t.peer.report.pools[0].imported_txg = 5;
  records (0); /* a lost record may have been newer */
  t.peer.report.imports = (struct tl_imports){true, 1, {{GUID, true}}};
  records (5);
  pools[0].memory.imported_txg = 7;
  records (7);
  pools[0].place = TL_POOL_HERE;
  pools[0].identified = true;
  records (9);
  t.host.busy = true;
  records (7);
}
END_TEST

START_TEST (peer_may_be_booting)
{
  struct tl_takeover booted;

  begin (TL_GOAL_WATCH, TL_FENCE_COMMAND,
         marked (primary_alone (), TL_MARK_DRAINED));
  t.derived.due = true;
  t.memory.started_at = TL_BOOT_TAKES - 1;
  t.derived.running_for = TL_BOOT_WAIT - 1;
  pools[0].memory.claim = t.node.view;
  because (WAIT, PEER_BOOTS);
  t.node.mark.kind = TL_MARK_NONE;
  because (WAIT, PEER_BOOTS);
  booted = t;
  for (unsigned change = 0; change < 7; change++, t = booted) {
    t.derived.running_for += change == 0;
    t.memory.started_at += change == 1;
    t.peer.report.view = change == 2;
    t.derived.serving = change == 3;
    t.node.handed_over = change == 4;
    pools[0].label = change == 5 ? TL_LABEL_EXPORTED : TL_LABEL_ACTIVE;
    t.fence = change == 6 ? TL_FENCE_RESERVATION : TL_FENCE_COMMAND;
    next_is (TAKE_OVER);
  }
}
END_TEST

START_TEST (key_of_an_earlier_boot)
{
  for (enum tl_holder holder = TL_HOLDER_SELF; holder <= TL_HOLDER_PEER;
       holder++) {
    begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION,
           marked (empty_alone (), TL_MARK_DRAINED));
    set_keys (3, holder, true, holder == TL_HOLDER_PEER);
    because (WAIT, NO_PRIMARY);
    pools[0].old_key = t.node.arbiter_fails = true;
    next_is (GIVE_BACK);
    set_keys (4, TL_HOLDER_NONE, false, false);
    ck_assert_uint_eq (used (), 3);
    t.derived.on_trial = true;
    because (WAIT, NO_PRIMARY);
    t.derived.on_trial = false;
    t.node = secondary_of_two ();
    because (NOTHING, PEER_SERVES);
    t.node = primary_alone ();
    because (NOTHING, SERVES);
    t.node = empty_alone ();
    pools[0].place = TL_POOL_HERE;
    ck_assert_int_ne (tl_takeover_next (&t).step, TL_STEP_GIVE_BACK);
  }
}
END_TEST

START_TEST (no_only_copy)
{
  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION,
         marked (primary_alone (), TL_MARK_DRAINED));
  pools[0].place = TL_POOL_HERE;
  set_keys (7, TL_HOLDER_PEER, false, true);
  because (RESET, FENCED);
  add_volume (primary_alone ());
  because (WAIT, ONLY_COPY);

  begin (TL_GOAL_FOLLOW, TL_FENCE_COMMAND, primary_alone ());
  reaches_the_pool ();
  does (CONFIRM);
  add_volume (marked (empty_alone (), TL_MARK_DRAINED));
  next_is (POWER_OFF);
  other.drained = false; /* it has not read the record */
  because (REFUSE, PEER_HAS_ONLY_COPY);
}
END_TEST

START_TEST (disks_lost)
{
  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION,
         marked (primary_alone (), TL_MARK_DRAINED));
  pools[0].place = TL_POOL_HERE;
  pools[0].suspended = t.derived.serving = true;
  t.derived.lost_for = TL_LOST_FOR;
  because (WITHDRAW, POOL_SUSPENDED);
  t.node.connected = true;
  t.node.peer_disk = TL_DISK_INCONSISTENT;
  because (WAIT, PEER_CANNOT_HELP);
  peer_reports ();
  because (RESET, DISKS_LOST);
}
END_TEST

START_TEST (log_waits_for_any_successor)
{
  struct tl_node_facts node = marked (primary_alone (), TL_MARK_DRAINED);

  ck_assert (!tl_takeover_holds_log (&node));
  node.suspended = true;
  ck_assert (tl_takeover_holds_log (&node));
  node.suspended = false;
  node.role = TL_SECONDARY;
  ck_assert (tl_takeover_holds_log (&node));
}
END_TEST

START_TEST (successor_waits)
{
  begin (TL_GOAL_FAILOVER, TL_FENCE_RESERVATION,
         marked (empty_alone (), TL_MARK_DRAINED));
  t.node.view = 0;
  t.task.accepts_loss = true;
  ck_assert_int_eq (tl_takeover_advice (&t.node, t.fence).reason,
                    TL_BECAUSE_SUCCEEDS);
  because (WAIT, SUCCEEDS);
  t.task.power = TL_POWER_OFF;
  does (SCAN);
  does (READ_KEYS);
  next_is (PROMOTE_FENCED);
  ends (REFUSED);
  because (WAIT, SUCCEEDS);
  t.node = marked (secondary_alone (), TL_MARK_DRAINED);
  ck_assert_int_eq (tl_takeover_advice (&t.node, t.fence).reason,
                    TL_BECAUSE_PRIMARY_AWAY);
}
END_TEST

UNIT_MAIN ("takeover_marked", same_fence_and_no_m, pool_stays_marked,
           disks_tell_of_the_log, old_label_proves_no_export,
           export_that_nobody_imported, imports_are_recorded,
           peer_may_be_booting, key_of_an_earlier_boot, no_only_copy,
           disks_lost, log_waits_for_any_successor, successor_waits)
