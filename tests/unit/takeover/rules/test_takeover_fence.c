/* The fence by reservations: rules F1 to F4 of twinlog-agent(7). */
#include "facts.h"

static void
begin_fence (void)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_alone ());
  reaches_the_pool ();
}

static void
reads (enum tl_holder holder, bool own, bool peer)
{
  next_is (READ_KEYS);
  set_keys (used (), holder, own, peer);
  ck_assert (disks_end (0, 0));
}

/* The whole fence of free disks, of which SILENT do not answer. */
static void
fences_without (unsigned silent)
{
  next_is (REGISTER);
  ck_assert (disks_end (silent, 0));
  does (CONFIRM);
  reads (TL_HOLDER_NONE, true, false);
  does (RESERVE);
  reads (TL_HOLDER_SELF, true, false);
  next_is (IMPORT_FORCED);
}

/* Also for a pool that was exported, or that this machine had last. */
START_TEST (before_every_import)
{
  for (unsigned i = 0; i < 4; i++) {
    begin_fence ();
    pools[0].label = i == 1 ? TL_LABEL_EXPORTED : TL_LABEL_ACTIVE;
    pools[0].memory.claim = i == 2 ? t.node.view : 0;
    t.task.power = i == 3 ? TL_POWER_OFF : TL_POWER_UNTOLD;
    fences_without (0);
    ck_assert_uint_eq (used (), 7);
    ck_assert (ends (DONE));
    does (SERVE);
    because (NOTHING, SERVES);
  }
}
END_TEST

START_TEST (never_registers_with_the_pool)
{
  begin_fence ();
  pools[0].place = TL_POOL_IMPORTING;
  because (SKIP, IMPORTING);
  ck_assert (ends (DONE));
  next_is (NOTHING);

  begin_fence ();
  pools[0].place = TL_POOL_HERE;
  reads (TL_HOLDER_NONE, false, false);
  does (MOUNT);
  next_is (SERVE);
}
END_TEST

/* Its node may be Primary again; its copy of the pool's state is old. */
START_TEST (fenced_pool_is_not_served)
{
  begin_fence ();
  pools[0].place = TL_POOL_HERE;
  reads (TL_HOLDER_PEER, false, true);
  because (SKIP, FENCED);
  ck_assert (ends (DONE));
  next_is (NOTHING);
}
END_TEST

START_TEST (unconfirmed_starts_over)
{
  begin_fence ();
  for (unsigned i = 0; i < 3; i++) {
    does (REGISTER);
    next_is (CONFIRM);
    ck_assert (i == 1 ? ends (FAILED) : ends (REFUSED));
  }
  because (SKIP, FENCE_FAILS);
}
END_TEST

START_TEST (role_lost_in_the_fence)
{
  begin_fence ();
  does (REGISTER);
  t.node = secondary_of_two ();
  because (REFUSE, NOT_PRIMARY);
}
END_TEST

/* The peer holds disk 0, has left a key on disk 1, and nothing on disk 2. */
START_TEST (preempts_and_reserves)
{
  begin_fence ();
  does (REGISTER);
  does (CONFIRM);
  next_is (READ_KEYS);
  set_keys (1, TL_HOLDER_PEER, true, true);
  set_keys (2, TL_HOLDER_NONE, true, true);
  set_keys (4, TL_HOLDER_NONE, true, false);
  ck_assert (disks_end (0, 0));
  next_is (PREEMPT);
  ck_assert_uint_eq (used (), 3);
  ck_assert (disks_end (0, 0));
  next_is (RESERVE);
  ck_assert_uint_eq (used (), 6);
  ck_assert (disks_end (0, 0));
  reads (TL_HOLDER_SELF, true, false);
  next_is (IMPORT_FORCED);
}
END_TEST

/* The key would let the peer write once the disk is reserved. */
START_TEST (preempts_on_free_disks)
{
  begin_fence ();
  does (REGISTER);
  does (CONFIRM);
  reads (TL_HOLDER_NONE, true, true);
  does (PREEMPT);
  next_is (RESERVE);
}
END_TEST

/* The keys of the next attempt show a finished fence. */
START_TEST (awaits_the_abort)
{
  begin_fence ();
  does (REGISTER);
  does (CONFIRM);
  reads (TL_HOLDER_PEER, true, true);
  next_is (PREEMPT);
  ck_assert (disks_end (4, 0));
  t.host.aborting = true;
  because (SKIP, ABORTING);

  begin_fence ();
  set_keys (7, TL_HOLDER_SELF, true, false);
  t.host.aborting = true;
  because (SKIP, ABORTING);
  t.host.aborting = false;
  next_is (REGISTER);

  /* LIO holds the reads of the labels too. */
  t.host.aborting = true;
  pools[0].progress.scanned = false;
  pools[0].n_leaves = 0;
  because (SKIP, ABORTING);
}
END_TEST

/* An old winner finds out in one of three ways. */
START_TEST (overtaken_starts_over)
{
  begin_fence ();
  does (REGISTER);
  does (CONFIRM);
  reads (TL_HOLDER_PEER, false, true);
  does (REGISTER);
  does (CONFIRM);
  reads (TL_HOLDER_NONE, true, false);
  next_is (RESERVE);
  ck_assert (disks_end (0, 4));
  does (REGISTER);
  does (CONFIRM);
  reads (TL_HOLDER_NONE, true, false);
  does (RESERVE);
  reads (TL_HOLDER_PEER, false, true);
  because (SKIP, FENCE_FAILS);
}
END_TEST

START_TEST (foreign_key_stops)
{
  for (unsigned holds = 0; holds < 2; holds++) {
    begin_fence ();
    does (REGISTER);
    does (CONFIRM);
    reads (TL_HOLDER_NONE, true, false);
    if (holds)
      leaves[0][2].keys.holder = TL_HOLDER_STRANGER;
    else
      leaves[0][2].keys.stranger = true;
    because (SKIP, STRANGER_KEY);
  }
}
END_TEST

START_TEST (imports_from_fenced_disks_only)
{
  begin_fence ();
  fences_without (2);
  ck_assert_uint_eq (used (), 5);
}
END_TEST

/* F4: does the fence continue if the disks of SILENT do not answer? */
static bool
suffices (unsigned silent)
{
  pools[0].progress.stage = TL_FENCE_BEGINS;
  next_is (REGISTER);
  ck_assert (disks_end (silent, 0));
  last = tl_takeover_next (&t);
  ck_assert (last.step == TL_STEP_CONFIRM ||
             last.reason == TL_BECAUSE_TOO_FEW_DISKS);
  return last.step == TL_STEP_CONFIRM;
}

START_TEST (one_vdev_must_be_covered)
{
  begin_fence ();
  ck_assert (suffices (1));
  ck_assert (!suffices (3));

  pools[0].n_leaves = 0;
  add_vdev (0, 2, 2); /* two mirrors, and a spare */
  add_vdev (0, 2, 2);
  add_vdev (0, 1, 0);
  ck_assert (suffices (003));
  ck_assert (suffices (030));
  ck_assert (!suffices (005));
  ck_assert (!suffices (017));
}
END_TEST

/* Two disks of one child count once, and only together. */
START_TEST (disk_being_replaced)
{
  begin_fence ();
  leaves[0][pools[0].n_leaves++] = leaves[0][2];
  ck_assert (suffices (001));
  ck_assert (!suffices (003));
  ck_assert (!suffices (005));
  ck_assert (!suffices (011));
}
END_TEST

START_TEST (too_few_disks_found)
{
  begin_fence ();
  leaves[0][0].found = leaves[0][1].found = false;
  because (SKIP, TOO_FEW_DISKS);
}
END_TEST

START_TEST (disk_lost_in_the_fence)
{
  begin_fence ();
  does (REGISTER);
  does (CONFIRM);
  reads (TL_HOLDER_NONE, true, false);
  next_is (RESERVE);
  ck_assert (disks_end (1, 0));
  next_is (READ_KEYS);
  ck_assert_uint_eq (used (), 6);
  set_keys (6, TL_HOLDER_SELF, true, false);
  ck_assert (disks_end (2, 0));
  because (SKIP, TOO_FEW_DISKS);
}
END_TEST

START_TEST (dry_run_names_fence_and_import)
{
  begin_fence ();
  t.task.dry_run = true;
  does (REGISTER);
  next_is (IMPORT_FORCED);
}
END_TEST

START_TEST (keys)
{
  struct tl_uuid zero = {{0}}, one = {{1}};

  ck_assert_uint_ne (tl_takeover_key (&zero, "a"), 0);
  ck_assert_uint_ne (tl_takeover_key (&zero, "a"),
                     tl_takeover_key (&zero, "b"));
  ck_assert_uint_ne (tl_takeover_key (&zero, "a"), tl_takeover_key (&one, "a"));
  /* Keys stay on the disks across an upgrade. */
  ck_assert_uint_eq (tl_takeover_key (&zero, "b"),
                     UINT64_C (0x110c3cd185dc4e5f));
}
END_TEST

/* Half of a mirror of four, after a move. */
static void
begin_with_half (void)
{
  static struct tl_label_entry entry;

  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_of_two);
  pools[0].n_leaves = 0;
  add_vdev (0, 4, 4);
  add_vdev (0, 1, 0);
  reaches_the_pool ();
  leaves[0][2].found = leaves[0][3].found = false;
  entry = (struct tl_label_entry){.txg = 4, .leaf = 1};
  pools[0].label = TL_LABEL_EXPORTED;
  pools[0].layout = (struct tl_layout){.txg = 4, .entries = &entry, .n = 1};
  pools[0].log.txg = 4;
  peer_reports ();
}

START_TEST (export_needs_no_cover)
{
  begin_with_half ();
  fences_without (16); /* a spare */
  ck_assert_uint_eq (used (), 3);

  begin_with_half ();
  next_is (REGISTER);
  ck_assert (disks_end (1, 0));
  because (SKIP, TOO_FEW_DISKS);
}
END_TEST

START_TEST (export_must_be_the_last)
{
  for (unsigned i = 0; i < 4; i++) {
    begin_with_half ();
    pools[0].label = i == 0 ? TL_LABEL_ACTIVE : TL_LABEL_EXPORTED;
    pools[0].log.txg = i == 1 ? 9 : i == 2 ? 0 : 4;
    pools[0].layout.entries[0].txg -= i == 3;
    because (SKIP, TOO_FEW_DISKS);
  }
}
END_TEST

START_TEST (export_needs_the_report)
{
  begin_with_half ();
  t.peer.report.quiet = TL_NO;
  does (AWAIT_REPORT);
  because (SKIP, TOO_FEW_DISKS);

  begin_with_half ();
  t.peer.report.imports.pools[t.peer.report.imports.n++].guid = GUID;
  because (SKIP, TOO_FEW_DISKS);

  begin_with_half ();
  does (REGISTER);
  t.node.connected = t.peer.current = false;
  because (SKIP, TOO_FEW_DISKS);
}
END_TEST

UNIT_MAIN ("takeover_fence", export_needs_no_cover, export_must_be_the_last,
           export_needs_the_report, before_every_import,
           never_registers_with_the_pool, fenced_pool_is_not_served,
           unconfirmed_starts_over, role_lost_in_the_fence,
           preempts_and_reserves, preempts_on_free_disks, awaits_the_abort,
           overtaken_starts_over, foreign_key_stops,
           imports_from_fenced_disks_only, one_vdev_must_be_covered,
           disk_being_replaced, too_few_disks_found, disk_lost_in_the_fence,
           dry_run_names_fence_and_import, keys)
