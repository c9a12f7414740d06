/* What counts as evidence: "The evidence" in twinlog-agent(7). */
#include "facts.h"

#define ROOT_POOL 99

/* ---- The imported pools ---- */

static bool
is_complete (struct tl_listing listing, struct tl_kernel_pools kernel)
{
  begin (TL_GOAL_WATCH, TL_FENCE_COMMAND, secondary_of_two ());
  tl_takeover_imports (&t, &listing, kernel);
  return t.host.imports.complete;
}

START_TEST (listing_must_be_current)
{
  struct tl_listing listing = {{true, 1, {{ROOT_POOL, false}}}, 5, 7};
  const struct tl_kernel_pools kernel = {true, 1, 5};

  ck_assert (is_complete (listing, kernel));
  ck_assert (!is_complete (listing, (struct tl_kernel_pools){true, 1, 6}));
  ck_assert (!is_complete (listing, (struct tl_kernel_pools){true, 2, 5}));
  ck_assert (!is_complete (listing, (struct tl_kernel_pools){false, 0, 5}));
  ck_assert (!is_complete ((struct tl_listing){0}, kernel));
  listing.view--;
  ck_assert (!is_complete (listing, kernel));
  listing.view++;
  listing.imports.pools[0].guid = 0;
  ck_assert (!is_complete (listing, kernel));
}
END_TEST

START_TEST (kernel_without_pools)
{
  struct tl_listing listing = {{true, 1, {{GUID, true}}}, 5, 7};
  const struct tl_kernel_pools kernel = {.read = true};

  ck_assert (is_complete (listing, kernel));
  ck_assert_uint_eq (t.host.imports.n, 0);
  listing.stamp = 0; /* the statistics never showed the pool */
  ck_assert (is_complete (listing, kernel));
  ck_assert_uint_eq (t.host.imports.n, 1);
}
END_TEST

/* ---- The peer's report ---- */

#define peer_has(FACT)                                                         \
  ck_assert_int_eq (tl_takeover_peer_has (&t, &pools[0]), TL_##FACT)

static void
peer_imports (uint64_t guid, bool uses_log)
{
  struct tl_imports *imports = &t.peer.report.imports;

  imports->pools[imports->n++] = (struct tl_import){guid, uses_log};
}

START_TEST (report_is_about_this_pool)
{
  bool *const conditions[] = {&t.peer.current, &t.peer.report.imports.complete};

  begin (TL_GOAL_FOLLOW, TL_FENCE_COMMAND, primary_of_two);
  peer_has (UNKNOWN);
  peer_reports ();
  peer_imports (ROOT_POOL, false);
  for (int i = 0; i < UNIT_COUNT (conditions); i++) {
    peer_has (NO);
    *conditions[i] = false;
    peer_has (UNKNOWN);
    *conditions[i] = true;
  }
  for (t.peer.report.quiet = TL_UNKNOWN; t.peer.report.quiet != TL_YES;
       t.peer.report.quiet++)
    peer_has (UNKNOWN);
  peer_imports (GUID, false);
  peer_has (YES);
  peer_reports ();
  t.peer.age = TL_REPORT_VALID;
  peer_has (UNKNOWN);
  peer_reports ();
  t.node.view++;
  peer_has (UNKNOWN);
}
END_TEST

START_TEST (hung_zpool_delays_no_fence)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_COMMAND, primary_of_two);
  reaches_the_pool ();
  peer_reports ();
  peer_imports (GUID, true);
  t.peer.report.imports.complete = false;
  next_is (AWAIT_REPORT);
  t.peer.report.pools[0].place = TL_POOL_HERE;
  next_is (CONFIRM);
  t.node.handed_over = true;
  next_is (AWAIT_REPORT);
}
END_TEST

/* ---- The label on the volume ---- */

static void
begin_with_log (enum tl_fence fence)
{
  begin (TL_GOAL_FOLLOW, fence, primary_of_two);
  pools[0].log = (struct tl_label_entry){.txg = 4, .vdev = 1, .leaf = 77};
  pools[0].label = fence == TL_FENCE_OFF ? TL_LABEL_EXPORTED : TL_LABEL_ACTIVE;
  reaches_the_pool ();
}

START_TEST (log_has_left_the_pool)
{
  static struct {
    struct tl_label_entry entries[2];
    uint64_t vdevs;
    bool left;
  } cases[] = {
      {{{9, 1, 0}}, 2, true},               /* removed */
      {{{9, 1, 78}}, 2, true},              /* replaced, or detached */
      {{{9, 0, 78}}, 1, true},              /* a checkpoint was rewound */
      {{{9, 0, 78}}, 2, false},             /* offline */
      {{{9, 1, 78}, {9, 1, 77}}, 2, false}, /* mirrored */
      {{{3, 1, 78}}, 2, false},             /* it has replaced a dead SSD */
      {{{9, 2, 0}}, 3, false},              /* another log was removed */
  };

  for (unsigned fence = TL_FENCE_OFF; fence <= TL_FENCE_COMMAND; fence++)
    for (int i = 0; i < UNIT_COUNT (cases); i++) {
      begin_with_log (fence);
      pools[0].layout =
          (struct tl_layout){9, cases[i].vdevs, cases[i].entries, 2, false};
      if (cases[i].left)
        because (SKIP, LOG_REMOVED);
      t.task.named = cases[i].left;
      ck_assert_int_ne (tl_takeover_next (&t).step, TL_STEP_SKIP);
    }
}
END_TEST

START_TEST (log_was_replaced_by_a_local_disk)
{
  begin_with_log (TL_FENCE_RESERVATION);
  peer_reports ();
  peer_imports (GUID, false);
  because (SKIP, LOG_REMOVED);
  t.peer.current = false;
  because (SKIP, LOG_IN_DOUBT);
  t.task.power = TL_POWER_OFF;
  next_is (REGISTER);
}
END_TEST

START_TEST (no_power_off_for_an_unseen_pool)
{
  begin_with_log (TL_FENCE_COMMAND);
  pools[0].layout.txg = 0;
  because (SKIP, NO_DISKS);
  t.task.named = true;
  because (SKIP, NO_DISKS);
}
END_TEST

START_TEST (role_stays_with_unknown_pools)
{
  begin (TL_GOAL_LEAVE, TL_FENCE_RESERVATION, primary_of_two);
  t.n_pools = 0;
  t.host.listed = false;
  because (REFUSE, NOT_LISTED);
}
END_TEST

/* ---- Resets ---- */

#define lost_is(FACT) ck_assert_int_eq (tl_takeover_lost (&t), TL_##FACT)

static void
watch_pool (struct tl_node_facts node)
{
  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION, node);
  pools[0].place = TL_POOL_HERE;
  peer_reports ();
}

START_TEST (loss_needs_failed_reads)
{
  watch_pool (primary_of_two);
  lost_is (NO); /* although no keys were read */
  leaves[0][0].readable = TL_NO;
  lost_is (NO);
  leaves[0][1].readable = TL_NO;
  lost_is (YES);
  leaves[0][2].readable = TL_YES;
  lost_is (NO);
  pools[0].suspended = true;
  lost_is (YES);
  t.host.imports = (struct tl_imports){true, 1, {{GUID, false}}};
  lost_is (NO); /* the peer would leave the pool alone */
}
END_TEST

START_TEST (reset_needs_a_standby)
{
  for (unsigned fault = 0; fault < 7; fault++) {
    watch_pool (primary_of_two);
    pools[0].suspended = true;
    t.derived.lost_for = TL_LOST_FOR;
    because (RESET, DISKS_LOST);
    t.peer.ready_for_crash = fault == 0   ? TL_NO
                             : fault == 1 ? TL_UNKNOWN
                                          : TL_YES;
    t.peer.inspection_age = TL_LOST_FOR + (fault == 2);
    t.peer.age = fault == 3 ? TL_REPORT_VALID : 0;
    t.peer.takes_over = fault != 4;
    t.peer.report.n_pools = fault != 5;
    t.peer.report.pools[0].vdevs = fault != 6;
    because (WAIT, PEER_CANNOT_HELP);
    t.node = secondary_of_two (); /* nothing is left to hand over */
    because (RESET, DISKS_LOST);
  }
}
END_TEST

START_TEST (namesake_resets_nobody)
{
  struct tl_pool_seen seen = {.named = TL_YES, .ailing = true};

  watch_pool (secondary_of_two ());
  tl_takeover_place (&pools[0], (struct tl_pool_seen){.named = TL_NO}, true);
  tl_takeover_place (&pools[0], seen, true);
  t.derived.lost_for = TL_LOST_FOR;
  because (WAIT, UNIDENTIFIED);
  t.derived.lost_for = 0;
  set_keys (7, TL_HOLDER_PEER, false, true);
  because (WAIT, UNIDENTIFIED);
  seen.guid = ROOT_POOL;
  tl_takeover_place (&pools[0], seen, true);
  t.node.arbiter_fails = true;
  next_is (GIVE_BACK);
  seen.guid = GUID;
  tl_takeover_place (&pools[0], seen, true);
  because (RESET, FENCED);
  seen.guid = 0; /* zpool hangs on the suspended pool */
  tl_takeover_place (&pools[0], seen, true);
  because (RESET, FENCED);
}
END_TEST

START_TEST (silence_ends_no_turn)
{
  const struct tl_node_facts silent = {.presence = TL_NODE_SILENT};
  struct tl_turn turn = {.primary = true, .tried = true};

  tl_takeover_note_role (&turn, &silent, TL_NODE_ANSWERS);
  ck_assert (turn.primary && turn.tried);
}
END_TEST

/* The watcher may reap the attempt before it has seen the handover. */
START_TEST (move_fails_no_attempt)
{
  struct tl_turn turn = {.primary = true, .tried = true};

  ck_assert (!tl_takeover_note_attempt (&turn, false, TL_BECAUSE_NOT_PRIMARY));
  ck_assert (!turn.tried && !turn.unserved);
  ck_assert (!tl_takeover_note_attempt (&turn, false, TL_BECAUSE_BUSY));
  ck_assert (!turn.tried && !turn.unserved);
  ck_assert (tl_takeover_note_attempt (&turn, false, TL_BECAUSE_NO_DISKS));
  ck_assert (turn.tried && turn.unserved);
}
END_TEST

UNIT_MAIN ("takeover_facts", loss_needs_failed_reads, reset_needs_a_standby,
           namesake_resets_nobody, listing_must_be_current,
           kernel_without_pools, report_is_about_this_pool,
           log_has_left_the_pool, log_was_replaced_by_a_local_disk,
           no_power_off_for_an_unseen_pool, role_stays_with_unknown_pools,
           hung_zpool_delays_no_fence, silence_ends_no_turn,
           move_fails_no_attempt)
