/* The limits of rules T15 and U1 to U6 of twinlog-agent(7).  The simulator
 * has their course.
 */
#include "facts.h"
#include "rules/progress.h"

#define SECOND TL_SECOND_MS

/* After a minute in which each second adds this work on 100 disks. */
static uint64_t
still_seconds (uint64_t writes, uint64_t sectors, uint64_t cpu, bool multihost)
{
  struct tl_pool_progress pool = {0};

  for (uint64_t i = 0; i <= 60; i++)
    tl_progress_of_pool (&pool, 7,
                         (struct tl_pool_work){.known = true,
                                               .disks = 100,
                                               .writes = i * writes,
                                               .sectors = i * sectors,
                                               .cpu = i * cpu * 1000},
                         multihost, SECOND);
  return pool.still_for / SECOND;
}

START_TEST (work_is_progress)
{
  ck_assert_uint_eq (still_seconds (0, 0, SECOND / 50, false), 60);
  ck_assert_uint_lt (still_seconds (0, 0, SECOND / 10, false), 20);
  ck_assert_uint_eq (still_seconds (1, 8, 0, false), 0);
  ck_assert_uint_eq (still_seconds (100, 1600, 0, true), 60);
  ck_assert_uint_eq (still_seconds (101, 1856, 0, true), 0);
  ck_assert_uint_eq (still_seconds (150, 1200, 0, true), 0);
}
END_TEST

START_TEST (pause_is_no_hang)
{
  uint64_t looked_at = SECOND;

  ck_assert_uint_eq (tl_progress_step (&looked_at, 900 * SECOND), 8 * SECOND);
  ck_assert_uint_eq (tl_progress_step (&looked_at, 901 * SECOND), SECOND);
}
END_TEST

static void
begin_hanging (enum tl_goal goal)
{
  begin (goal, TL_FENCE_RESERVATION, primary_of_two);
  peer_reports ();
  pools[0].place = TL_POOL_HERE;
  t.peer.reads_disks = TL_YES;
  t.derived.hang = (struct tl_hang){.moves = true,
                                    .timeout = 20 * SECOND,
                                    .pool_for = 20 * SECOND,
                                    .better_for = 6 * SECOND,
                                    .agent_for = 50 * SECOND,
                                    .uptime = 300 * SECOND};
  next_is (RESET);
}

START_TEST (needs_evidence)
{
  for (unsigned fault = 0; fault < 5; fault++) {
    begin_hanging (TL_GOAL_WATCH);
    t.peer.reads_disks = fault == 0 ? TL_UNKNOWN : TL_YES;
    t.peer.inspection_age = fault == 1 ? 19 * SECOND : 0;
    t.node.peer_disk = fault == 2 ? TL_DISK_INCONSISTENT : TL_DISK_UPTODATE;
    t.derived.hang.better_for -= fault == 3;
    t.host.aborting = fault == 4;
    because (WAIT, HANG_STAYS);
  }
  begin_hanging (TL_GOAL_WATCH);
  t.node.suspended = true;
  because (WAIT, SUSPENDED);
}
END_TEST

START_TEST (nfs_gets_forty_seconds)
{
  begin_hanging (TL_GOAL_WATCH);
  t.derived.hang.pool_for = 0;
  t.derived.hang.nfs_for = 40 * SECOND - 1;
  because (NOTHING, SERVES);
  t.derived.hang.nfs_for++;
  t.derived.hang.nfs_idle_for = 300 * SECOND - 1;
  because (WAIT, NFS_SILENT);
  t.derived.hang.nfs_idle_for++;
  because (MOVE, NFS_HANGS);
  t.derived.hang.moves = false;
  t.fence = TL_FENCE_OFF;
  because (WAIT, HANG_WARNS);
  t.derived.due = true;
  next_is (TAKE_OVER);
}
END_TEST

START_TEST (sentinel_needs_a_successor)
{
  for (unsigned fault = 0; fault < 4; fault++) {
    begin_hanging (TL_GOAL_SENTINEL);
    t.derived.hang.agent_for -= fault == 0;
    t.derived.hang.uptime -= fault == 1;
    t.peer.report.failed = tl_fact_of (fault == 2);
    t.peer.inspection_age = fault == 3 ? t.derived.hang.agent_for : 0;
    next_is (NOTHING);
  }
  t.node = secondary_of_two ();
  because (RESET, AGENT_HANGS);
  t.node = primary_alone ();
  next_is (WAIT);
}
END_TEST

static struct tl_node_facts other;

/* The peer serves another volume, and has seen this machine's announcement. */
static void
begin_with_rival (enum tl_goal goal)
{
  begin_hanging (goal);
  other = secondary_of_two ();
  other.rival = (struct tl_rival){.has_pool = true, .current = true};
  t.others = &other;
  t.n_others = 1;
  t.peer.report.has_step = true;
  t.memory.reset = t.peer.report.seen = 7;
  next_is (RESET);
}

START_TEST (reset_is_announced)
{
  begin_with_rival (TL_GOAL_WATCH);
  t.memory.reset++;
  next_is (ANNOUNCE_RESET);
  t.memory.reset = t.peer.report.seen = 0;
  next_is (ANNOUNCE_RESET);

  begin_with_rival (TL_GOAL_WATCH);
  other.rival.announced = true;
  next_is (ANNOUNCE_RESET);
  other.rival.first = true;
  because (WAIT, PEER_MAY_RESET);
  other.rival.current = false;
  because (WAIT, PEER_MAY_RESET);
  other.rival.age = 600 * SECOND;
  next_is (RESET);
}
END_TEST

START_TEST (peer_has_booted_unnoticed)
{
  for (unsigned i = 0; i < 2; i++) {
    struct tl_node_facts *unaware = i ? &other : &t.node;
    uint64_t *uptime = i ? &t.peer.report.uptime : &other.rival.uptime;

    begin_with_rival (TL_GOAL_WATCH);
    other.rival.has_pool = false;
    unaware->since_peer = 4 * SECOND * 1000;
    next_is (RESET);
    *uptime = 2 * SECOND;
    because (WAIT, ONLY_COPY);
    t.peer.age = other.rival.age = 2 * SECOND;
    next_is (RESET);
  }
  other.since_peer = 60 * SECOND * 1000;
  because (WAIT, ONLY_COPY);
  other.connected = false;
  other.disk = TL_DISK_EMPTY;
  next_is (RESET);
}
END_TEST

START_TEST (choice_gives_way)
{
  for (unsigned i = 0; i < 10; i++) {
    unsigned sign = i / 2;

    begin_with_rival (i % 2 ? TL_GOAL_SENTINEL : TL_GOAL_WATCH);
    other.rival.announced = sign == 0;
    other.rival.age = sign == 1 ? 15 * SECOND : 0;
    other.role = sign == 2 ? TL_PRIMARY : TL_SECONDARY;
    other.stranded = sign == 3;
    t.peer.report.has_step = sign != 4;
    ck_assert_int_ne (tl_takeover_next (&t).step, TL_STEP_RESET);
  }
}
END_TEST

START_TEST (fenced_machine_needs_no_verdict)
{
  begin_with_rival (TL_GOAL_WATCH);
  t.node = secondary_of_two ();
  t.memory.reset = 0;
  t.peer.ready_for_crash = TL_NO;
  pools[0].leaves[0].read = true;
  pools[0].leaves[0].keys.holder = TL_HOLDER_PEER;
  other.role = TL_PRIMARY;
  other.stranded = true;
  other.rival.age = 60 * SECOND;
  because (ANNOUNCE_RESET, FENCED);
  t.peer.age = 5 * SECOND;
  because (RESET, FENCED);
  t.node.connected = false; /* the peer's node may have died with the reports */
  t.node.spool_in_sync = true;
  because (WAIT, PEER_MAY_RESET);
  t.node = secondary_of_two ();
  other.rival.first = true;
  because (WAIT, PEER_MAY_RESET);
  other.role = TL_SECONDARY;
  because (RESET, FENCED);
  other.rival.announced = true;
  because (WAIT, PEER_MAY_RESET);
}
END_TEST

START_TEST (node_of_another_volume_is_down)
{
  begin_with_rival (TL_GOAL_WATCH);
  t.node = secondary_of_two ();
  t.memory.reset = 0;
  pools[0].leaves[0].read = true;
  pools[0].leaves[0].keys.holder = TL_HOLDER_PEER;
  t.peer.takes_over = true;
  other.rival.has_pool = false;
  because (RESET, FENCED);
  other = (struct tl_node_facts){.presence = TL_NODE_ABSENT};
  because (ANNOUNCE_RESET, FENCED);
  t.memory.reset = t.peer.report.seen;
  because (RESET, FENCED);
  t.peer.age = 5 * SECOND;
  because (WAIT, PEER_MAY_RESET);
  other = secondary_alone (); /* it has started again, without its copy */
  other.disk = TL_DISK_EMPTY;
  because (WAIT, PEER_MAY_RESET);

  pools[0].leaves[0].read = false;
  pools[0].suspended = true;
  t.derived.lost_for = TL_LOST_FOR;
  t.derived.serving = true;
  because (WITHDRAW, PEER_MAY_RESET);
}
END_TEST

START_TEST (pool_of_one_volume_on_both)
{
  begin_with_rival (TL_GOAL_WATCH);
  t.n_others = t.memory.reset = 0;
  t.peer.takes_over = true;
  for (unsigned i = 0; i < pools[0].n_leaves; i++) {
    pools[0].leaves[i].read = true;
    pools[0].leaves[i].keys.holder = TL_HOLDER_PEER;
  }
  because (ANNOUNCE_RESET, FENCED);
  t.derived.serving = true;
  because (WITHDRAW, FENCED);
  t.derived.serving = false;
  t.peer.age = 60 * SECOND; /* this machine was paused */
  because (RESET, FENCED);
  t.n_others = 1;
  because (WAIT, PEER_MAY_RESET);
  t.n_others = 0;
  t.peer.report.pools[0].place = TL_POOL_HERE;
  because (WAIT, PEER_MAY_RESET);
  t.peer.age = 0;
  because (ANNOUNCE_RESET, FENCED);
  t.memory.reset = t.peer.report.seen;
  because (RESET, FENCED);
  other.role = TL_PRIMARY;
  t.n_others = 1;
  because (WAIT, PEER_MAY_RESET);
  t.n_others = 0;
  t.peer.report.reset = t.memory.reset - 1;
  because (ANNOUNCE_RESET, FENCED);
  t.peer.report.reset = t.memory.reset + 1;
  because (WAIT, PEER_MAY_RESET);

  t.node = secondary_of_two ();
  t.peer.report.reset = t.memory.reset - 1;
  because (WAIT, PEER_MAY_RESET);
  t.peer.report.reset = t.memory.reset = 0;
  because (RESET, FENCED);
}
END_TEST

UNIT_MAIN ("takeover_hang", work_is_progress, pause_is_no_hang, needs_evidence,
           nfs_gets_forty_seconds, sentinel_needs_a_successor,
           reset_is_announced, peer_has_booted_unnoticed, choice_gives_way,
           fenced_machine_needs_no_verdict, node_of_another_volume_is_down,
           pool_of_one_volume_on_both)
