/* The assertions before a step: each permits the rules' decision, and objects
 * once a fact that it needs is gone.
 */
#include "facts.h"

/* After CHANGE, an assertion forbids the last step.  That is undone. */
#define forbidden_after(change)                                                \
  do {                                                                         \
    const struct tl_takeover before = t;                                       \
    const struct tl_pool_facts pool = pools[0];                                \
    ck_assert_ptr_null (tl_takeover_check (&t, last));                         \
    (change);                                                                  \
    ck_assert_ptr_nonnull (tl_takeover_check (&t, last));                      \
    t = before;                                                                \
    pools[0] = pool;                                                           \
  } while (0)

START_TEST (fence_and_import)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_alone ());
  reaches_the_pool ();
  next_is (REGISTER);
  forbidden_after (t.progress.log_read = false);
  forbidden_after (t.node.role = TL_SECONDARY);
  forbidden_after (t.n_pools = 0);
  does (REGISTER);
  does (CONFIRM);
  set_keys (7, TL_HOLDER_PEER, true, true);
  does (READ_KEYS);
  next_is (PREEMPT);
  forbidden_after (pools[0].progress.stage = TL_FENCE_REGISTERED);
  does (PREEMPT);
  set_keys (7, TL_HOLDER_SELF, true, false);
  does (READ_KEYS);
  next_is (IMPORT_FORCED);
  forbidden_after (pools[0].progress.stage = TL_FENCE_RESERVED);
  forbidden_after (pools[0].place = TL_POOL_IMPORTING);
  forbidden_after (t.host.aborting = true);
  forbidden_after (t.fence = TL_FENCE_COMMAND);
  forbidden_after (last.reason = TL_BECAUSE_LOG_LOST);
}
END_TEST

START_TEST (other_pool_is_served)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_RESERVATION, primary_alone ());
  t.n_pools = 2;
  pools[1].progress.settled = pools[1].progress.usable = true;
  ck_assert (!tl_takeover_can_skip (&t, tl_takeover_next (&t)));
  reaches_the_pool ();
  next_is (REGISTER);
  ck_assert (tl_takeover_can_skip (&t, last));
  last = (struct tl_decision){TL_STEP_SKIP, TL_BECAUSE_ASSERTION, 0};
  ck_assert (ends (DONE) && !tl_takeover_can_skip (&t, last));
  next_is (SERVE);
}
END_TEST

START_TEST (power_off)
{
  begin (TL_GOAL_FOLLOW, TL_FENCE_COMMAND, primary_alone ());
  reaches_the_pool ();
  does (CONFIRM);
  next_is (POWER_OFF);
  forbidden_after (t.progress.confirmed = false);
  forbidden_after (t.progress.powered_off = true);
}
END_TEST

START_TEST (handover)
{
  begin (TL_GOAL_LEAVE, TL_FENCE_RESERVATION, primary_of_two);
  pools[0].place = TL_POOL_HERE;
  next_is (WITHDRAW);
  forbidden_after (t.task.goal = TL_GOAL_FOLLOW);
  does (WITHDRAW);
  next_is (EXPORT);
  forbidden_after (t.progress.withdrawn = false);
  does (EXPORT);
  does (DETACH);
  next_is (SWITCHOVER);
  forbidden_after (pools[0].progress.settled = false);
  forbidden_after (t.progress.detached = false);
}
END_TEST

START_TEST (reset)
{
  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION, primary_of_two);
  pools[0].place = TL_POOL_HERE;
  pools[0].suspended = true;
  t.derived.lost_for = TL_LOST_FOR;
  peer_reports ();
  because (RESET, DISKS_LOST);
  forbidden_after (t.node = primary_alone ());
  forbidden_after (t.derived.since_reset = TL_RESET_EVERY - 1);
  forbidden_after (t.task.goal = TL_GOAL_MOVE);
}
END_TEST

START_TEST (nothing_forbids_the_service)
{
  static const enum tl_step steps[] = {
      TL_STEP_TAKE_OVER, TL_STEP_ATTACH, TL_STEP_READ_LOG, TL_STEP_SCAN,
      TL_STEP_READ_KEYS, TL_STEP_MOUNT,  TL_STEP_SERVE};

  t = (struct tl_takeover){0};
  for (int i = 0; i < UNIT_COUNT (steps); i++)
    ck_assert_ptr_null (
        tl_takeover_check (&t, (struct tl_decision){.step = steps[i]}));
}
END_TEST

UNIT_MAIN ("preconditions", fence_and_import, other_pool_is_served, power_off,
           handover, reset, nothing_forbids_the_service)
