/* Maintenance: rule T16 of twinlog-agent(7). */
#include "served.h"

#define SECOND TL_SECOND_MS
#define GRACE TL_MAINTENANCE_GRACE
#define TODAY 1700000000

static void
order (uint64_t time)
{
  t.memory.maintenance.now = now;
  tl_maintenance_command (&t.memory.maintenance, time, TODAY, 1);
}

static void
passes (uint64_t time)
{
  for (uint64_t end = now + time; now < end; lasts (SECOND))
    t.memory.maintenance.now = now + SECOND;
}

static void
begin_maintenance (void)
{
  begin_watching ();
  order (600 * SECOND);
}

START_TEST (moves_wait_and_begin_anew)
{
  for (unsigned link = 0; link < 2; link++) {
    begin_maintenance ();
    seen.links.dead = link ? 2 : 0;
    seen.nfs.state = link ? TL_SERVICE_UP : TL_SERVICE_DOWN;
    passes (599 * SECOND);
    because (WAIT, MAINTENANCE);
    ck_assert_int_eq (t.derived.served.state, TL_CLIENTS_NOT_SERVED);
    passes (link ? TL_LINK_WAIT - SECOND : GRACE);
    next_is (WAIT);
    passes (SECOND);
    next_is (MOVE);
  }
}
END_TEST

START_TEST (unimported_pool_moves)
{
  begin_maintenance ();
  pools[0].place = TL_POOL_AWAY;
  t.derived.serving = false;
  t.memory.turn.unserved = t.derived.failing = true;
  t.derived.due = true;
  passes (TL_FAILED_FOR - SECOND);
  next_is (TAKE_OVER);
  passes (TL_FAILED_FOR);
  because (MOVE, CANNOT_SERVE);
}
END_TEST

enum { DISKS, POOL, NFS, MOVE, AGENT, FAULTS };

static void
afflict (unsigned fault)
{
  t.task.goal = fault == AGENT ? TL_GOAL_SENTINEL : TL_GOAL_WATCH;
  pools[0].suspended = fault == DISKS;
  t.derived.lost_for = fault == DISKS ? TL_LOST_FOR : 0;
  t.peer.reads_disks = TL_YES;
  t.derived.hang = (struct tl_hang){.moves = true,
                                    .timeout = 40 * SECOND,
                                    .pool_for = fault == POOL ? 40 * SECOND : 0,
                                    .nfs_for = fault >= NFS ? 600 * SECOND : 0,
                                    .nfs_idle_for = 600 * SECOND,
                                    .leaving = fault == MOVE,
                                    .leaving_for = TL_MOVE_HANGS,
                                    .better_for = 6 * SECOND,
                                    .agent_for = 60 * SECOND,
                                    .uptime = 300 * SECOND};
}

/* The sentinel keeps feeding the watchdog. */
START_TEST (resets_wait_for_the_grace)
{
  for (unsigned fault = 0; fault < FAULTS; fault++) {
    begin_maintenance ();
    afflict (fault);
    order (0);
    t.memory.maintenance.now += GRACE - 1;
    if (fault == AGENT)
      next_is (NOTHING);
    else
      because (WAIT, MAINTENANCE);
    t.memory.maintenance.now++;
    ck_assert_int_eq (tl_takeover_next (&t).step,
                      fault == NFS ? TL_STEP_MOVE : TL_STEP_RESET);
    now = t.memory.maintenance.now;
    order (0); /* it ends nothing, and has no grace */
    ck_assert_int_gt (tl_takeover_next (&t).step, TL_STEP_WAIT);
    add_volume (secondary_of_two ());
    other.maintained = true;
    ck_assert_int_le (tl_takeover_next (&t).step, TL_STEP_WAIT);
  }
  begin_maintenance ();
  afflict (DISKS);
  t.host.leaving = true;
  because (WAIT, MAINTENANCE);
  t.host.shuts_down = true;
  because (RESET, DISKS_LOST);
  begin_maintenance ();
  afflict (NFS);
  t.derived.hang.nfs_idle_for = 0;
  because (WAIT, MAINTENANCE); /* and no promise of a move */
}
END_TEST

START_TEST (ousted_machine_resets)
{
  begin_maintenance ();
  set_keys (7, TL_HOLDER_PEER, false, true);
  t.memory.reset = t.peer.report.seen = 7;
  because (RESET, FENCED);

  begin_maintenance ();
  t.node = secondary_of_two ();
  t.peer.report.tried = TL_YES;
  t.peer.report.pools[0].place = TL_POOL_HERE;
  t.peer.report.imports = (struct tl_imports){true, 1, {{GUID, true}}};
  because (RESET, POOL_ON_BOTH);

  t.peer.report.tried = TL_NO;
  afflict (DISKS);
  because (RESET, DISKS_LOST);
  afflict (AGENT);
  because (RESET, AGENT_HANGS);
}
END_TEST

/* ---- The order ---- */

static struct tl_maintenance_order
told (const struct tl_maintenance *m)
{
  return (struct tl_maintenance_order){m->number, tl_maintenance_left (m),
                                       m->estimated};
}

static void
exchange (struct tl_maintenance *a, struct tl_maintenance *b)
{
  tl_maintenance_hear (a, told (b), 0);
  tl_maintenance_hear (b, told (a), 0);
}

#define left_is(m, seconds)                                                    \
  ck_assert_uint_eq (tl_maintenance_left (&(m)), SECOND *(seconds))

START_TEST (later_order_wins)
{
  struct tl_maintenance a = {.now = SECOND}, b = {.now = 900 * SECOND};

  tl_maintenance_command (&a, 60 * SECOND, TODAY + 86400, UINT64_MAX);
  tl_maintenance_hear (&b, told (&a), 10 * SECOND);
  left_is (b, 50);
  tl_maintenance_command (&b, 0, TODAY, 0); /* its clock is behind */
  exchange (&a, &b);
  left_is (a, 0);
  ck_assert (tl_maintenance_is_off (a.number));

  /* These do not know of each other. */
  tl_maintenance_command (&a, 0, TODAY, 0);
  tl_maintenance_command (&b, 60 * SECOND, TODAY, 65534);
  exchange (&a, &b);
  left_is (b, 0);
  tl_maintenance_command (&a, 0, TODAY + 90000, 0);
  tl_maintenance_command (&b, 60 * SECOND, TODAY + 90001, 0);
  exchange (&a, &b);
  left_is (a, 60);

  tl_maintenance_hear (&a, (struct tl_maintenance_order){.number = UINT64_MAX},
                       0);
  left_is (a, 60);
  tl_maintenance_hear (
      &a, (struct tl_maintenance_order){a.number + 1, UINT64_MAX, false}, 0);
  left_is (a, 86400);
}
END_TEST

/* Each report is older than it says. */
START_TEST (nobody_prolongs_it)
{
  for (unsigned estimates = 0; estimates < 3; estimates++) {
    struct tl_maintenance a = {7, 61 * SECOND, SECOND, estimates > 0};
    struct tl_maintenance b = {7, 61 * SECOND, SECOND, estimates > 1};

    for (unsigned i = 0; i < 61; i++) {
      struct tl_maintenance_order from_a = told (&a), from_b = told (&b);

      a.now = b.now += SECOND;
      tl_maintenance_hear (&a, from_b, 0);
      tl_maintenance_hear (&b, from_a, 0);
    }
    left_is (a, 0);
    left_is (b, 0);
  }
}
END_TEST

START_TEST (peer_corrects_a_record)
{
  static const int64_t rows[][2] = {
      {0, 599}, {100, 499}, {600, 0}, {-1, 0}, {INT64_MAX, 0}};

  for (int i = 0; i < UNIT_COUNT (rows); i++) {
    struct tl_maintenance a = {.now = SECOND};
    struct tl_maintenance b = {7, 301 * SECOND, SECOND, false};

    tl_maintenance_recall (
        &a, (struct tl_maintenance_order){7, 600 * SECOND, false}, rows[i][0]);
    left_is (a, (uint64_t)rows[i][1]);
    exchange (&b, &a);
    left_is (a, 300);
    left_is (b, 300);
  }
}
END_TEST

UNIT_MAIN ("takeover_maintenance", moves_wait_and_begin_anew,
           unimported_pool_moves, resets_wait_for_the_grace,
           ousted_machine_resets, later_order_wins, nobody_prolongs_it,
           peer_corrects_a_record)
