/* A failing service moves the pools once: rule T13 of twinlog-agent(7). */
#include "facts.h"

static struct tl_turn turn;
static uint64_t now;
static bool partial;

static void
begin_serving (void)
{
  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION, primary_of_two);
  pools[0].place = TL_POOL_HERE;
  t.serving = true;
  turn = (struct tl_turn){.primary = true, .tried = true};
  now = 1;
  partial = false;
  peer_reports ();
}

static void
lasts (enum tl_service_state state, unsigned failures, uint64_t time)
{
  const struct tl_service_seen seen[] = {{state, failures, partial},
                                         {TL_SERVICE_OFF, 0, false}};

  tl_takeover_note_services (&t, &turn, seen, 2, now);
  now += time;
  tl_takeover_note_services (&t, &turn, seen, 2, now);
}

START_TEST (only_an_outage_moves)
{
  begin_serving ();
  for (enum tl_service_state state = 0; state < TL_SERVICE_DOWN; state++) {
    lasts (state, TL_FAILURES - 1, TL_LOST_FOR);
    because (NOTHING, SERVES);
    lasts (TL_SERVICE_DOWN, 1, TL_LOST_FOR - 1);
    because (NOTHING, SERVES);
  }
  lasts (TL_SERVICE_DOWN, 1, 1);
  because (MOVE, SERVICE_FAILS);
  lasts (TL_SERVICE_UNREACHABLE, TL_FAILURES, TL_LOST_FOR);
  because (NOTHING, SERVES);
  lasts (TL_SERVICE_UP, TL_FAILURES, TL_LOST_FOR);
  because (MOVE, SERVICE_FAILS);

  begin_serving ();
  t.due = turn.start_failed = true;
  lasts (TL_SERVICE_STOPPED, 0, TL_LOST_FOR);
  because (MOVE, SERVICE_FAILS);
  t.peer.ready_for_move = TL_NO;
  next_is (TAKE_OVER);
}
END_TEST

START_TEST (needs_a_ready_peer)
{
  for (unsigned fault = 0; fault < 7; fault++) {
    begin_serving ();
    lasts (TL_SERVICE_DOWN, 1, TL_LOST_FOR);
    t.peer.ready_for_move = fault == 0 ? TL_UNKNOWN : TL_YES;
    t.peer.inspection_age = TL_LOST_FOR + (fault == 1);
    t.peer.current = fault != 2;
    t.peer.report.link_down = fault == 3;
    t.importing = fault == 4;
    pools[0].suspended = fault == 5;
    if (fault == 6)
      t.node = primary_alone ();
    because (WAIT, SERVICE_STAYS);
  }
}
END_TEST

START_TEST (moves_once)
{
  struct tl_agent_report report;

  begin_serving ();
  tl_takeover_note_move (&turn, TL_BECAUSE_SERVICE_FAILS);
  t.serving = false;
  lasts (TL_SERVICE_UP, 0, TL_SOUND_FOR);
  t.serving = true;
  lasts (TL_SERVICE_UP, 0, TL_SOUND_FOR - 1);
  lasts (TL_SERVICE_DOWN, 1, TL_LOST_FOR);
  because (WAIT, MOVED_ONCE);
  tl_takeover_report (&t, &report);
  ck_assert (report.gave_up);
  lasts (TL_SERVICE_UP, 0, TL_SOUND_FOR);
  lasts (TL_SERVICE_DOWN, 1, TL_LOST_FOR);
  because (MOVE, SERVICE_FAILS);
  t.peer.report.failed = true;
  because (WAIT, MOVED_ONCE);
}
END_TEST

START_TEST (does_not_move_back)
{
  begin_serving ();
  t.peer.report.gave_up = true;
  t.moved_in = t.node.view;
  t.failed_for = TL_FAILED_FOR;
  lasts (TL_SERVICE_DOWN, 1, TL_LOST_FOR);
  because (WAIT, MOVED_ONCE);
  pools[0].place = TL_POOL_AWAY;
  because (MOVE, CANNOT_SERVE);
}
END_TEST

START_TEST (one_address_is_a_partial_outage)
{
  begin_serving ();
  partial = true;
  lasts (TL_SERVICE_DOWN, 0, TL_LOST_FOR);
  because (MOVE, SERVICE_FAILS);
  ck_assert (t.outage_partial);
  partial = false;
  lasts (TL_SERVICE_DOWN, 0, TL_LOST_FOR - 1);
  ck_assert (t.outage_partial);
  lasts (TL_SERVICE_DOWN, 0, 1);
  ck_assert (!t.outage_partial);
}
END_TEST

UNIT_MAIN ("takeover_service", only_an_outage_moves, needs_a_ready_peer,
           moves_once, does_not_move_back, one_address_is_a_partial_outage)
