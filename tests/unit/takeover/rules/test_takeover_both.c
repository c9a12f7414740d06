/* Pools that are not where they should be: rules T8 and T14 of
 * twinlog-agent(7).
 */
#include "facts.h"

static const struct tl_imports imported = {
    .complete = true, .n = 1, .pools = {{GUID, true}}};

static void
on_both (enum tl_goal goal, struct tl_node_facts node)
{
  begin (goal, TL_FENCE_COMMAND, node);
  pools[0].place = TL_POOL_HERE;
  peer_reports ();
  t.peer.report.tried = TL_YES;
  t.host.imports = t.peer.report.imports = imported;
}

START_TEST (standby_resets)
{
  on_both (TL_GOAL_WATCH, secondary_of_two ());
  because (RESET, POOL_ON_BOTH);
  add_volume (primary_alone ());
  because (WAIT, ONLY_COPY);
  on_both (TL_GOAL_WATCH, primary_of_two);
  because (WAIT, POOL_ON_BOTH);
}
END_TEST

START_TEST (reset_needs_evidence)
{
  on_both (TL_GOAL_WATCH, secondary_of_two ());
  t.peer.report.failed = TL_YES;
  because (WAIT, POOL_ON_BOTH);
  t.peer.report.failed = t.peer.report.tried = TL_NO;
  because (WAIT, POOL_ON_BOTH);
  t.peer.report.view--;
  because (WAIT, POOL_ON_STANDBY);
  on_both (TL_GOAL_WATCH, secondary_of_two ());
  t.peer.report.imports.n = 0;
  because (WAIT, POOL_ON_STANDBY);
  t.host.imports.pools[0].uses_log = false;
  because (NOTHING, PEER_SERVES);
  on_both (TL_GOAL_WATCH, secondary_of_two ());
  pools[0].identified = false;
  t.host.imports.pools[0].guid++;
  because (NOTHING, PEER_SERVES);
}
END_TEST

START_TEST (standby_never_exports)
{
  on_both (TL_GOAL_LEAVE, secondary_of_two ());
  because (REFUSE, POOL_ON_BOTH);
  on_both (TL_GOAL_MOVE, secondary_of_two ());
  t.task.forced = t.progress.withdrawn = true;
  because (REFUSE, POOL_ON_BOTH);
  t.peer.report.imports.n = 0;
  next_is (EXPORT);
}
END_TEST

START_TEST (pool_without_label)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_alone ());
  ck_assert (!tl_takeover_remembers (&t, pools));
  t.peer.report.imports = imported;
  ck_assert (tl_takeover_remembers (&t, pools));
  t.peer.age = TL_REPORT_RECENT;
  pools[0].unlabelled = true;
  reaches_the_pool ();
  because (SKIP, NO_LABEL);
  pools[0].memory.marked = true;
  next_is (REGISTER);
  pools[0].memory.marked = false;
  pools[0].layout.destroyed = true;
  because (SKIP, LOG_REMOVED);
  pools[0].memory.claim = t.node.view;
  ck_assert (!tl_takeover_remembers (&t, pools));
}
END_TEST

UNIT_MAIN ("takeover_both", standby_resets, reset_needs_evidence,
           standby_never_exports, pool_without_label)
