/* The standing reservation: rules F5, F7 and F8 of twinlog-agent(7). */
#include "facts.h"

#define ID 5 /* of an announcement */

/* A healthy pair: the serving machine holds every disk, and has the only key.
 */
static void
watch (struct tl_node_facts node, enum tl_pool_place place)
{
  bool here = place != TL_POOL_AWAY;

  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION, node);
  pools[0].place = place;
  t.derived.serving = place == TL_POOL_HERE;
  t.derived.may_announce = true;
  set_keys (7, here ? TL_HOLDER_SELF : TL_HOLDER_PEER, here, !here);
  if (!node.connected)
    return;
  peer_reports ();
  t.peer.report.needs_key = here ? TL_NO : TL_YES;
  t.peer.report.tried = tl_fact_of (!here);
}

static struct tl_agent_report
report (void)
{
  struct tl_agent_report own;

  tl_takeover_report (&t, &own);
  return own;
}

/* ---- F5 ---- */

START_TEST (standby_has_no_key)
{
  watch (secondary_of_two (), TL_POOL_AWAY);
  pools[0].old_key = true;
  next_is (NOTHING);
  ck_assert_int_eq (report ().needs_key, TL_NO);

  /* It could not win at the arbiter. */
  watch (empty_alone (), TL_POOL_AWAY);
  next_is (WAIT);

  t.fence = TL_FENCE_COMMAND;
  ck_assert_int_eq (report ().needs_key, TL_UNKNOWN);
}
END_TEST

START_TEST (registers_for_the_arbiter)
{
  for (int i = 0; i < 4; i++) {
    watch (i == 0 ? secondary_alone () : secondary_of_two (), TL_POOL_AWAY);
    t.host.silence = i == 3 ? 5 : 0;
    t.node.arbiter_fails = i == 1;
    if (i == 2)
      t.node.peer_role = TL_SECONDARY;
    leaves[0][1].keys.own = true;
    leaves[0][2].keys.holder = TL_HOLDER_NONE;
    next_is (GIVE_BACK);
    ck_assert_uint_eq (used (), 1);
    ck_assert_int_eq (report ().needs_key, TL_YES);
    t.derived.on_trial = true;
    ck_assert_uint_eq (used (), 0);
    t.derived.on_trial = false;
    t.host.busy = true;
    ck_assert_int_ne (tl_takeover_next (&t).step, TL_STEP_GIVE_BACK);
  }
}
END_TEST

/* While it asks, a node says that it may not be promoted. */
START_TEST (registers_before_the_swap)
{
  watch (secondary_alone (), TL_POOL_AWAY);
  t.node.may_promote_unknown = false;
  next_is (GIVE_BACK);

  watch (marked (empty_alone (), TL_MARK_DRAINED), TL_POOL_AWAY);
  t.derived.unrenewed_for = 3 * TL_SECOND_MS;
  next_is (WAIT);
  t.derived.unrenewed_for = 6 * TL_SECOND_MS;
  next_is (GIVE_BACK);
}
END_TEST

/* One reserved disk does not fence a Primary, nor does it register there. */
START_TEST (never_registers_with_the_pool)
{
  for (unsigned place = TL_POOL_IMPORTING; place <= TL_POOL_HERE; place++) {
    watch (primary_of_two, place);
    set_keys (1, TL_HOLDER_PEER, false, true);
    next_is (NOTHING);
  }
}
END_TEST

START_TEST (arbiter_on_another_pool)
{
  watch (secondary_of_two (), TL_POOL_AWAY);
  t.node.arbiter_fails = true;
  t.host.imports = (struct tl_imports){.complete = true};
  ck_assert (tl_takeover_lacks_arbiter_key (&t, 0));
  t.host.imports.complete = false;
  ck_assert (!tl_takeover_lacks_arbiter_key (&t, 0));
  t.host.imports = (struct tl_imports){
      .complete = true, .n = 1, .pools = {{.guid = pools[0].guid}}};
  ck_assert (!tl_takeover_lacks_arbiter_key (&t, 0));
  t.host.imports.n = 0;
  pools[0].place = TL_POOL_IMPORTING;
  ck_assert (!tl_takeover_lacks_arbiter_key (&t, 0));
  pools[0].place = TL_POOL_AWAY;
  set_keys (7, TL_HOLDER_STRANGER, false, false); /* another volume's fence */
  ck_assert (!tl_takeover_lacks_arbiter_key (&t, 0));
}
END_TEST

START_TEST (registers_first_after_a_handover)
{
  watch (primary_of_two, TL_POOL_AWAY);
  t.derived.due = true;
  next_is (GIVE_BACK);
  set_keys (7, TL_HOLDER_PEER, true, true);
  next_is (TAKE_OVER);
}
END_TEST

START_TEST (failover_registers_first)
{
  begin (TL_GOAL_FAILOVER, TL_FENCE_RESERVATION, secondary_alone ());
  does (SCAN);
  set_keys (7, TL_HOLDER_PEER, false, true);
  does (READ_KEYS);
  does (GIVE_BACK);
  does (PROMOTE);
  t.node = primary_alone ();
  reaches_the_pool ();
  next_is (REGISTER);
}
END_TEST

START_TEST (evicts_a_key_without_a_use)
{
  watch (primary_of_two, TL_POOL_HERE);
  next_is (NOTHING);
  set_keys (6, TL_HOLDER_SELF, true, true);
  leaves[0][2].read = false;
  next_is (EVICT);
  ck_assert_uint_eq (used (), 2);
  t.derived.on_trial = true;
  next_is (NOTHING);
  t.derived.on_trial = false;
  t.peer.report.needs_key = TL_YES;
  next_is (NOTHING);
  t.peer.report.needs_key = TL_UNKNOWN; /* another fence */
  next_is (NOTHING);

  t.node = primary_alone ();
  next_is (EVICT);
  t.derived.evicted = true;
  next_is (NOTHING);
  t.derived.evicted = false;
  t.node.arbiter_fails = true;
  next_is (NOTHING);
  t.node = primary_alone ();
  t.node.members = 2; /* the arbiter has yet to decide */
  next_is (NOTHING);
}
END_TEST

/* The peer has the pool, and has missed a disk. */
START_TEST (releases_what_fences_nobody)
{
  watch (secondary_of_two (), TL_POOL_AWAY);
  set_keys (1, TL_HOLDER_SELF, true, false);
  next_is (RELEASE);
  ck_assert_uint_eq (used (), 1);
  pools[0].old_key = true;
  next_is (GIVE_BACK);
  ck_assert_uint_eq (used (), 1);
  pools[0].old_key = false;
  t.peer.report.tried = TL_NO; /* its fence runs */
  next_is (NOTHING);
  t.peer.report.tried = TL_YES;
  leaves[0][1].read = false;
  next_is (NOTHING);
  set_keys (3, TL_HOLDER_SELF, true, false);
  next_is (NOTHING);
}
END_TEST

/* The other machine has crashed as the holder, and this one had registered. */
START_TEST (import_by_hand)
{
  watch (primary_of_two, TL_POOL_HERE);
  set_keys (7, TL_HOLDER_PEER, true, true);
  next_is (NOTHING);
  set_keys (7, TL_HOLDER_PEER, false, true);
  t.memory.reset = t.peer.report.seen = 7;
  because (RESET, FENCED);

  watch (secondary_of_two (), TL_POOL_AWAY);
  set_keys (7, TL_HOLDER_SELF, true, true);
  next_is (NOTHING);
  t.peer.report.imports.pools[t.peer.report.imports.n++].guid = GUID;
  next_is (RELEASE);
  set_keys (7, TL_HOLDER_SELF, true, false); /* the peer is fenced */
  next_is (NOTHING);
}
END_TEST

/* ---- F7 ---- */

static void
has_new_disks (void)
{
  watch (primary_of_two, TL_POOL_HERE);
  set_keys (6, TL_HOLDER_NONE, false, false);
}

START_TEST (holds_only_when_admitted)
{
  has_new_disks ();
  next_is (ANNOUNCE);
  t.memory.announced = ID;
  ck_assert_int_eq (report ().registering, TL_YES);
  next_is (NOTHING);
  t.peer.report.admits = ID + 1;
  next_is (NOTHING);
  t.peer.report.admits = ID;
  next_is (HOLD);
  ck_assert_uint_eq (used (), 6);
  disks_end (4, 0);
  last.step = TL_STEP_RESERVE;
  ck_assert_uint_eq (used (), 2);

  t.memory.announced = 0;
  ck_assert_int_eq (report ().registering, TL_NO);
  t.derived.registering = true;
  ck_assert_int_eq (report ().registering, TL_YES);
}
END_TEST

START_TEST (announces_only_in_a_healthy_pair)
{
  for (int i = 0; i < 7; i++) {
    has_new_disks ();
    t.derived.may_announce = i != 0;
    t.peer.current = i != 1;
    t.peer.report.view += i == 2;
    t.peer.report.needs_key = i == 3 ? TL_UNKNOWN : TL_NO;
    pools[0].identified = i != 4;
    t.host.busy = i == 5;
    leaves[0][1].keys.stranger = leaves[0][2].keys.stranger = i == 6;
    ck_assert_int_ne (tl_takeover_next (&t).step, TL_STEP_ANNOUNCE);
  }
}
END_TEST

START_TEST (admits_without_a_pool)
{
  watch (secondary_of_two (), TL_POOL_AWAY);
  set_keys (7, TL_HOLDER_NONE, false, false);
  t.peer.report.announced = ID;
  next_is (ADMIT);
  t.host.importing = true;
  next_is (NOTHING);
  t.host.importing = false;
  pools[0].place = TL_POOL_HERE;
  ck_assert_int_ne (tl_takeover_next (&t).step, TL_STEP_ADMIT);
  pools[0].place = TL_POOL_AWAY;
  t.memory.admits = ID;
  next_is (NOTHING);
}
END_TEST

START_TEST (admission_needs_evidence)
{
  for (int evidence = 0; evidence < 3; evidence++) {
    begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_alone ());
    reaches_the_pool ();
    t.memory.admitted = true;
    t.task.power = evidence == 1 ? TL_POWER_OFF : TL_POWER_UNTOLD;
    pools[0].label = evidence == 2 ? TL_LABEL_EXPORTED : TL_LABEL_ACTIVE;
    pools[0].log.txg = pools[0].layout.txg;
    set_keys (7, TL_HOLDER_SELF, true, false);
    does (REGISTER);
    does (CONFIRM);
    does (READ_KEYS);
    does (READ_KEYS);
    if (evidence == 0)
      because (SKIP, PEER_MAY_REGISTER);
    else
      next_is (IMPORT_FORCED);
  }
  ck_assert (tl_takeover_stays_admitted (&t));
  t.peer.report.registering = TL_NO;
  ck_assert (!tl_takeover_stays_admitted (&t));
  t.peer.report.registering = TL_YES;
  pools[0].place = TL_POOL_HERE;
  ck_assert (!tl_takeover_stays_admitted (&t));
  t.n_pools = 0;
  ck_assert (tl_takeover_stays_admitted (&t));
}
END_TEST

/* ---- F8 ---- */

static bool
may_release (void)
{
  pools[0].memory.peer_lacked_in = tl_takeover_peer_lacked_in (&t, &pools[0]);
  return tl_takeover_fences_nobody (&t, &pools[0], &leaves[0][0]);
}

START_TEST (release_needs_evidence)
{
  watch (primary_alone (), TL_POOL_HERE);
  ck_assert (!may_release ());
  watch (primary_of_two, TL_POOL_HERE);
  ck_assert (may_release ());

  t.node = primary_alone ();
  t.node.view++;
  t.peer.current = false;
  ck_assert (may_release ());
  t.node.view += 3; /* the peer may have served meanwhile */
  ck_assert (!may_release ());
}
END_TEST

START_TEST (keeps_disks_for_a_takeover)
{
  watch (primary_of_two, TL_POOL_HERE);
  ck_assert (tl_takeover_keeps_disks (&t));
  t.task.goal = TL_GOAL_LEAVE;
  ck_assert (!tl_takeover_keeps_disks (&t));
  t.progress.given = true;
  ck_assert (tl_takeover_keeps_disks (&t));
  t.peer.other_fence = true;
  ck_assert (!tl_takeover_keeps_disks (&t));
  t.peer.other_fence = false;
  t.fence = TL_FENCE_COMMAND;
  ck_assert (!tl_takeover_keeps_disks (&t));

  watch (secondary_of_two (), TL_POOL_AWAY);
  peer_reports ();
  t.task.goal = TL_GOAL_LEAVE;
  ck_assert (tl_takeover_keeps_disks (&t));
  t.peer.age = TL_REPORT_VALID;
  ck_assert (!tl_takeover_keeps_disks (&t));
  t.peer.age = 0;
  t.progress.given = t.progress.report_awaited = true;
  ck_assert (tl_takeover_keeps_disks (&t));
  t.peer.report.view--; /* its agent has stopped */
  ck_assert (!tl_takeover_keeps_disks (&t));
}
END_TEST

UNIT_MAIN ("takeover_keys", standby_has_no_key, registers_for_the_arbiter,
           registers_before_the_swap, never_registers_with_the_pool,
           arbiter_on_another_pool, registers_first_after_a_handover,
           failover_registers_first, evicts_a_key_without_a_use,
           releases_what_fences_nobody, import_by_hand,
           holds_only_when_admitted, announces_only_in_a_healthy_pair,
           admits_without_a_pool, admission_needs_evidence,
           release_needs_evidence, keeps_disks_for_a_takeover)
