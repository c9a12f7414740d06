/* A move needs a standby, and is undone if it fails: rule T12 of
 * twinlog-agent(7).
 */
#include "served.h"

#include "rules/readiness.h"

static void
begin_serving (enum tl_goal goal)
{
  begin (goal, TL_FENCE_RESERVATION, primary_of_two);
  pools[0].place = TL_POOL_HERE;
  t.task.needs_agent = t.derived.serving = true;
  peer_reports ();
}

START_TEST (move_needs_a_standby)
{
  begin_serving (TL_GOAL_MOVE);
  does (AWAIT_INSPECTION);
  t.peer.ready_for_move = TL_UNKNOWN;
  next_is (WITHDRAW);
  t.peer.ready_for_move = TL_NO;
  because (REFUSE, PEER_NOT_READY);
  t.peer.age = TL_REPORT_VALID;
  because (REFUSE, PEER_NOT_READY);
  t.task.forced = true;
  next_is (WITHDRAW);
  t.task.forced = false;
  t.n_pools = 0; /* nothing is served that the move could lose */
  next_is (WITHDRAW);
  t.n_pools = 1;
  t.task.needs_agent = false;
  next_is (WITHDRAW);
  t.host.held = true;
  because (REFUSE, POOL_BUSY);
  t.host.stopped = true;
  because (REFUSE, STOPPED);
}
END_TEST

START_TEST (role_stays_without_an_agent)
{
  begin_serving (TL_GOAL_LEAVE);
  t.peer.current = false;
  does (WITHDRAW);
  does (EXPORT);
  does (DETACH);
  because (NOTHING, PEER_BEHIND);
  t.fence = TL_FENCE_COMMAND;
  next_is (SWITCHOVER);
}
END_TEST

static void
begin_failing (void)
{
  begin_watching ();
  pools[0].place = TL_POOL_AWAY;
  t.derived.serving = false;
  t.derived.due = t.memory.turn.unserved = t.derived.failing = true;
  lasts (TL_FAILED_FOR - TL_SECOND_MS);
  next_is (TAKE_OVER);
  lasts (TL_SECOND_MS);
  because (MOVE, CANNOT_SERVE);
}

START_TEST (failed_primary_hands_back)
{
  for (unsigned fault = 0; fault < 6; fault++) {
    begin_failing ();
    t.memory.turn.moved_in = t.node.view;
    t.derived.failing = fault != 0;
    t.peer.report.failed = tl_fact_of (fault == 1);
    t.peer.age = fault == 2 ? TL_FAILED_FOR / 2 + 1 : 0;
    t.peer.report.imports.complete = fault != 3;
    t.host.importing = fault == 4;
    t.peer.report.reach = fault == 5 ? TL_REACH_NONE : TL_REACH_ALL;
    lasts (TL_SECOND_MS);
    next_is (TAKE_OVER);
  }
}
END_TEST

/* Other rights are better than no service. */
START_TEST (move_keeps_the_rights)
{
  static const enum tl_finding findings[] = {
      TL_FINDING_EXPORTS_DIFFER, TL_FINDING_EXTRA_EXPORT,
      TL_FINDING_HOST_DIFFERS, TL_FINDING_GROUPS_DIFFER};

  for (int i = 0; i < UNIT_COUNT (findings); i++) {
    struct tl_findings found = tl_findings_only (findings[i]);

    begin_serving (TL_GOAL_MOVE);
    does (AWAIT_INSPECTION);
    t.peer.partial = tl_readiness_take_partial (&found);
    t.peer.ready_for_move = tl_readiness_for_move (found);
    because (REFUSE, PEER_NOT_READY);
    t.task.forced = true;
    next_is (WITHDRAW);
    t.task.forced = false;
    t.derived.served.nobody = true;
    next_is (WITHDRAW);
  }
}
END_TEST

/* Only a move is undone although something is served, or the peer has findings.
 */
START_TEST (move_is_undone)
{
  for (unsigned partly = 0; partly < 2; partly++) {
    begin_failing ();
    pools[0].place = partly ? TL_POOL_HERE : TL_POOL_AWAY;
    t.peer.ready_for_move = partly ? TL_YES : TL_NO;
    lasts (TL_SECOND_MS);
    next_is (TAKE_OVER);
    t.memory.turn.moved_in = t.node.view;
    lasts (TL_FAILED_FOR);
    because (MOVE, CANNOT_SERVE);
  }
}
END_TEST

START_TEST (role_stays_during_an_abort)
{
  begin_serving (TL_GOAL_MOVE);
  t.host.aborting = t.task.forced = true;
  because (REFUSE, ABORTING);
  t.task.goal = TL_GOAL_LEAVE;
  does (WITHDRAW);
  does (EXPORT);
  does (DETACH);
  because (NOTHING, ABORTING);
  ck_assert (tl_takeover_keeps_disks (&t));

  begin_failing ();
  t.host.aborting = true;
  next_is (TAKE_OVER);
  t.derived.due = false;
  because (WAIT, ABORTING);
  /* The next attempt comes before T12. */
  t.memory.turn.unserved = true;
  tl_takeover_note_failure (&t);
  ck_assert (!t.derived.failing);
  t.host.aborting = false;
  tl_takeover_note_failure (&t);
  ck_assert (t.derived.failing);
  t.memory.turn.waits = true;
  tl_takeover_note_failure (&t);
  ck_assert (!t.derived.failing);
}
END_TEST

UNIT_MAIN ("takeover_give", role_stays_during_an_abort, move_needs_a_standby,
           move_keeps_the_rights, role_stays_without_an_agent,
           failed_primary_hands_back, move_is_undone)
