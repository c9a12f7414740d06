/* The state of the service, and giving way: rules T6 and T13 of
 * twinlog-agent(7).
 */
#include "served.h"

#define SECOND TL_SECOND_MS

#define state_is(word, parts)                                                  \
  do {                                                                         \
    lasts (SECOND);                                                            \
    ck_assert_str_eq (tl_clients_word (t.derived.served.state), word);         \
    ck_assert_uint_eq (t.derived.served.missing, parts);                       \
  } while (0)

#define PART(name) (1u << TL_PART_##name)

START_TEST (states)
{
  begin_watching ();
  state_is ("served", 0);
  seen.nfs.state = TL_SERVICE_UNKNOWN;
  state_is ("unknown", 0);
  seen.nfs.state = TL_SERVICE_DEGRADED;
  seen.lacks_dataset = seen.unit_failed = true;
  state_is ("in-part", PART (DATASET) | PART (UNIT));
  seen.lacks_all = true;
  state_is ("not-served", PART (DATASET) | PART (UNIT));
  ck_assert_uint_eq (t.derived.served.faults, 0);
  seen.lacks_dataset = seen.unit_failed = false;
  seen.links.dead = 1;
  seen.address = (struct tl_service_seen){TL_SERVICE_UNREACHABLE, 0, true};
  state_is ("in-part", PART (LINK));
  seen.links.dead = 2;
  state_is ("not-served", PART (LINK));
  ck_assert_uint_eq (now - t.derived.served.since, 3 * SECOND);
  seen.links.dead = 0;
  seen.links.watched = TL_NO;
  state_is ("in-part", PART (LINK));
  seen.links = (struct tl_links){.watched = TL_NO};
  state_is ("not-served", PART (LINK));
  seen.links.watched = TL_YES;
  state_is ("in-part", PART (ADDRESS));
  seen.address.state = TL_SERVICE_UP;
  pools[0].suspended = t.node.suspended = true;
  state_is ("not-served", PART (VOLUME) | PART (POOL));

  begin_watching ();
  seen.nfs.state = TL_SERVICE_STOPPED;
  state_is ("not-served", PART (NFS));
  t.host.stopped = true;
  state_is ("stopped", PART (NFS));
  t.memory.turn.unserved = t.memory.turn.share_failed = true;
  state_is ("stopped", PART (NFS) | PART (SHARE));
  t.memory.turn.unserved = t.host.stopped = false;
  t.host.disturbed = true;
  state_is ("changing", PART (NFS));
  lasts (120 * SECOND);
  state_is ("not-served", PART (NFS));
  seen.nfs.state = TL_SERVICE_UP;
  state_is ("unknown", 0);

  t.node = secondary_of_two ();
  state_is ("standby", 0);
  t.node.peer_role = TL_SECONDARY;
  state_is ("not-served", PART (VOLUME));
  t.node = secondary_alone ();
  state_is ("unknown", 0);
  for (enum tl_part part = 0; part < TL_PARTS; part++)
    ck_assert_ptr_nonnull (tl_part_word (part));
}
END_TEST

START_TEST (only_an_outage_moves)
{
  for (enum tl_service_state state = 0; state < TL_SERVICE_DOWN; state++) {
    if (state == TL_SERVICE_STOPPED)
      continue;
    begin_watching ();
    seen.nfs = (struct tl_service_seen){state, 2 * TL_FAILURES, false};
    lasts (TL_LINK_WAIT);
    because (NOTHING, SERVES);
    ck_assert (state == TL_SERVICE_UNREACHABLE || !t.derived.served.missing);
  }
  seen.nfs.state = TL_SERVICE_DOWN;
  lasts (TL_LOST_FOR - SECOND);
  because (WAIT, SERVICE_FAILS);
  lasts (SECOND);
  because (MOVE, SERVICE_FAILS);

  begin_watching ();
  t.derived.due = true;
  seen.nfs.state = TL_SERVICE_STOPPED;
  lasts (TL_LOST_FOR);
  because (MOVE, SERVICE_FAILS);
  t.peer.ready_for_move = TL_NO;
  next_is (TAKE_OVER);
}
END_TEST

START_TEST (needs_a_ready_peer)
{
  for (unsigned fault = 0; fault < 8; fault++) {
    begin_watching ();
    seen.nfs.state = TL_SERVICE_DOWN;
    lasts (TL_LOST_FOR);
    t.peer.ready_for_move = fault == 0 ? TL_UNKNOWN : TL_YES;
    t.peer.inspection_age = fault == 1 ? TL_LOST_FOR : 0;
    t.peer.current = fault != 2;
    t.peer.report.reach = fault == 3 ? TL_REACH_NONE : TL_REACH_ALL;
    t.host.importing = fault == 4;
    pools[0].suspended = fault == 5;
    t.peer.report.stops = fault == 6;
    if (fault == 7)
      t.node = primary_alone ();
    next_is (WAIT);
    ck_assert (last.reason == TL_BECAUSE_SERVICE_STAYS || fault == 1);
  }
}
END_TEST

/* The standby may have broken when the fault returned. */
START_TEST (each_return_needs_an_inspection)
{
  begin_watching ();
  for (int occurrence = 0; occurrence < 3; occurrence++) {
    seen.nfs.state = TL_SERVICE_UP;
    lasts (10 * SECOND);
    seen.nfs.state = TL_SERVICE_DOWN;
    lasts (20 * SECOND);
    t.peer.inspection_age = 25 * SECOND;
    if (occurrence < 2)
      next_is (WAIT);
  }
  next_is (MOVE);
}
END_TEST

START_TEST (missing_export_moves_nothing)
{
  begin_watching ();
  seen.nfs.state = TL_SERVICE_DEGRADED;
  lasts (SECOND);
  ck_assert_int_eq (t.derived.served.state, TL_CLIENTS_SERVED);
  seen.nfs.partial = true;
  lasts (2 * TL_LOST_FOR);
  ck_assert_int_eq (t.derived.served.state, TL_CLIENTS_IN_PART);
  ck_assert_uint_eq (t.derived.served.missing, 1u << TL_PART_EXPORT);
  ck_assert_uint_eq (t.derived.served.faults, 0);
}
END_TEST

static void
move_and_return (enum tl_reason reason)
{
  tl_served_note_move (&t.memory.turn, reason);
  t.memory.turn.primary = false;
  lasts (SECOND);
  t.memory.turn.primary = true;
}

START_TEST (moves_once)
{
  struct tl_agent_report report;

  begin_watching ();
  tl_served_note_move (&t.memory.turn, TL_BECAUSE_SERVICE_FAILS);
  lasts (SECOND);
  move_and_return (TL_BECAUSE_LINK_DOWN);
  ck_assert (!t.memory.turn.gave_up);
  move_and_return (TL_BECAUSE_SERVICE_FAILS);
  lasts (TL_SOUND_FOR);
  seen.nfs.state = TL_SERVICE_DOWN;
  lasts (TL_LOST_FOR);
  because (MOVE, SERVICE_FAILS); /* its own mark keeps no pool here */
  tl_takeover_report (&t, &report);
  ck_assert (report.gave_up);
  t.peer.report.gave_up = true;
  lasts (SECOND);
  because (WAIT, MOVED_ONCE);
  seen.links.dead = 2;
  lasts (TL_LINK_WAIT);
  because (MOVE, LINK_DOWN);
  seen.links.dead = 0;
  seen.nfs.state = TL_SERVICE_UP;
  lasts (TL_SOUND_FOR + SECOND);
  ck_assert (!t.memory.turn.gave_up);
  t.peer.report.gave_up = false;
  seen.nfs.state = TL_SERVICE_DOWN;
  lasts (TL_LOST_FOR);
  because (MOVE, SERVICE_FAILS);
  t.peer.report.failed = TL_YES;
  because (WAIT, MOVED_ONCE);
  seen.nfs.state = TL_SERVICE_UP;
  seen.links.dead = 1;
  lasts (TL_LINK_WAIT);
  because (WAIT, MOVED_ONCE);
  seen.links.dead = 2;
  lasts (TL_LINK_WAIT);
  because (MOVE, LINK_DOWN);
  move_and_return (TL_BECAUSE_NFS_HANGS);
  ck_assert (t.memory.turn.gave_up);
}
END_TEST

START_TEST (does_not_move_back)
{
  begin_watching ();
  t.peer.report.gave_up = t.memory.turn.unserved = t.derived.failing = true;
  t.memory.turn.moved_in = t.node.view;
  seen.nfs.state = TL_SERVICE_DOWN;
  lasts (TL_LOST_FOR);
  because (WAIT, MOVED_ONCE);
  pools[0].place = TL_POOL_AWAY;
  t.derived.serving = false;
  lasts (TL_FAILED_FOR);
  because (MOVE, CANNOT_SERVE);
}
END_TEST

/* The ports of a switch return one after the other. */
START_TEST (clock_runs_while_the_peer_is_better)
{
  begin_watching ();
  seen.links.dead = 2;
  lasts (TL_LINK_WAIT - SECOND);
  t.peer.report.reach = TL_REACH_NONE;
  t.peer.report.link_down = TL_YES;
  lasts (SECOND);
  because (WAIT, BOTH_LINKS_DOWN);
  peer_reports ();
  lasts (TL_LINK_WAIT - SECOND);
  because (WAIT, LINK_DOWN);
  t.peer.current = false;
  lasts (TL_LINK_WAIT);
  because (WAIT, PEER_BEHIND);
  t.peer.current = true;
  lasts (SECOND);
  because (MOVE, LINK_DOWN);
}
END_TEST

START_TEST (returning_fault_lasts)
{
  for (unsigned kind = 0; kind < 6; kind++) {
    uint64_t gap = kind % 2 ? 130 : 100;

    begin_watching ();
    t.peer.partial = kind >= 2;
    for (unsigned i = 0; i < 3; i++) {
      seen.links.dead = kind >= 4;
      lasts (gap * SECOND);
      ck_assert_int_eq (tl_takeover_next (&t).step,
                        kind >= 4 ? TL_STEP_WAIT : TL_STEP_NOTHING);
      seen.links.dead = 2;
      lasts (TL_LINK_WAIT / 3);
    }
    ck_assert_int_eq (tl_takeover_next (&t).step == TL_STEP_MOVE, gap == 100);
  }
}
END_TEST

START_TEST (no_client_is_worse_off)
{
  begin_watching ();
  t.peer.partial = true;
  seen.links.dead = 1;
  lasts (TL_LINK_WAIT);
  because (WAIT, PEER_NOT_READY);
  seen.links.dead = 2;
  lasts (TL_LINK_WAIT);
  because (MOVE, LINK_DOWN);
  t.peer.serves_some = TL_NO;
  because (WAIT, PEER_NOT_READY);

  begin_watching ();
  seen.lacks_dataset = seen.lacks_key = true;
  lasts (TL_LINK_WAIT);
  because (NOTHING, SERVES);
  t.peer.unlocks = true;
  seen.lacks_key = false;
  lasts (TL_LINK_WAIT);
  because (NOTHING, SERVES);
  seen.lacks_key = true;
  lasts (TL_LOST_FOR);
  because (MOVE, SERVICE_FAILS);
}
END_TEST

START_TEST (reset_must_serve_somebody)
{
  begin_watching ();
  pools[0].suspended = t.peer.partial = true;
  t.derived.lost_for = TL_LOST_FOR;
  lasts (SECOND);
  because (WAIT, PEER_CANNOT_HELP);
  t.peer.serves_some = TL_YES;
  because (RESET, DISKS_LOST);
  t.host.stopped = true;
  because (WAIT, STOPPED);
  t.host.leaving = true;
  because (RESET, DISKS_LOST);

  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_of_two);
  t.host.stopped = true;
  because (WAIT, STOPPED);
}
END_TEST

START_TEST (without_takeover_only_the_watched_link)
{
  begin_watching ();
  t.fence = TL_FENCE_OFF;
  t.peer.takes_over = false;
  seen.links.dead = 2;
  lasts (TL_LINK_WAIT);
  because (NOTHING, SERVES);
  seen.links.watched = TL_NO;
  lasts (TL_LINK_WAIT);
  because (MOVE, LINK_DOWN);
}
END_TEST

static void
move_fails (bool in_vain, uint64_t pause)
{
  because (MOVE, LINK_DOWN);
  tl_served_note_moved (&t.memory.way, in_vain, true, now);
  lasts ((pause - 1) * SECOND);
  because (WAIT, POOL_BUSY);
  lasts (SECOND);
}

/* A move that stops the services costs the served clients a pause. */
START_TEST (failed_move_is_repeated)
{
  begin_watching ();
  t.derived.hang.moves = true;
  seen.links.dead = 1;
  lasts (TL_LINK_WAIT);
  move_fails (false, 5);
  move_fails (true, 600);
  move_fails (false, 20);
  move_fails (false, 30);
  t.derived.hang.moves = false;
  seen.links.dead = 2;
  move_fails (true, 30);
}
END_TEST

START_TEST (busy_pool_reboots)
{
  for (unsigned obstacle = 0; obstacle < 4; obstacle++) {
    begin_watching ();
    t.derived.hang.moves = obstacle != 1;
    t.derived.since_reset = obstacle == 2 ? 0 : UINT64_MAX;
    t.peer.ready_for_crash = obstacle == 3 ? TL_NO : TL_YES;
    seen.links.dead = 2;
    lasts (TL_LINK_WAIT);
    move_fails (false, 5);
    tl_served_note_moved (&t.memory.way, false, true, now);
    if (obstacle)
      because (WAIT, POOL_BUSY);
    else
      because (RESET, POOL_BUSY);
  }
}
END_TEST

/* The look for a holder begins long before the move is due. */
START_TEST (holder_saves_the_moves)
{
  for (unsigned gone = 0; gone < 2; gone++) {
    begin_watching ();
    t.derived.hang.moves = true;
    seen.links.dead = 2;
    for (unsigned i = 0; i < 12; i++) {
      ck_assert_int_eq (tl_served_seeks_holder (&t), i >= 2);
      if (i >= 2)
        tl_served_note_holder (&t.memory.way, !gone || i != 9, now);
      lasts (5 * SECOND);
    }
    if (!gone) {
      because (RESET, POOL_BUSY);
      continue;
    }
    because (WAIT, POOL_BUSY);
    tl_served_note_holder (&t.memory.way, false, now);
    because (MOVE, LINK_DOWN);
  }
}
END_TEST

UNIT_MAIN ("takeover_service", each_return_needs_an_inspection,
           missing_export_moves_nothing, states, only_an_outage_moves,
           needs_a_ready_peer, moves_once, does_not_move_back,
           clock_runs_while_the_peer_is_better, returning_fault_lasts,
           no_client_is_worse_off, reset_must_serve_somebody,
           without_takeover_only_the_watched_link, failed_move_is_repeated,
           busy_pool_reboots, holder_saves_the_moves)
