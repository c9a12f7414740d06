/* Does a request wait or fail?  Rule T11. */
#include "spools.h"

#include "core/hold.h"

#include <errno.h>

static void
pair_with_required_spools (enum tl_policy policy, bool freezes)
{
  cluster_init (&c, policy);
  c.extra.spool = c.extra.spool_required = true;
  c.extra.spool_freezes = freezes;
  cluster_create (&c);
  ck_assert (writes (0, 'x'));
}

/* Neither the arbiter nor the state file lets the primary continue. */
START_TEST (only_error_has_a_time_limit)
{
  for (enum tl_policy policy = 0; policy <= TL_POLICY_CONTINUE; policy++) {
    bool fails = policy == TL_POLICY_ERROR;

    cluster_pair (&c, policy);
    c.arbiter_up = false;
    c.hold_stores = policy == TL_POLICY_CONTINUE;
    cluster_crash (&c, 1);
    ck_assert (!writes (0, 'y'));
    cluster_pass (&c, 10 * DEADLINE);
    ck_assert (fails ? r.done && r.core.error == EIO : !r.done);
    ck_assert_int_eq (tl_core_hold (c.nodes[0].core),
                      fails ? TL_FAILS_EXPLICIT : TL_WAITS);
    c.arbiter_up = true;
    c.hold_stores = 0;
    cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED);
    cluster_pass (&c, 5 * DEADLINE);
    ck_assert (fails || (r.done && r.core.error == 0));
    cluster_free (&c);
  }
}
END_TEST

START_TEST (disconnect_fails_only_without_takeover)
{
  for (unsigned takeover = 0; takeover < 2; takeover++) {
    cluster_init (&c, TL_POLICY_ARBITER);
    c.extra.takeover = takeover;
    cluster_create (&c);
    ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, TL_DISCONNECT),
                      TL_DONE);
    ck_assert_int_eq (tl_core_hold (c.nodes[0].core),
                      takeover ? TL_WAITS : TL_FAILS_DISCONNECTED);
    ck_assert_int_eq (tl_core_hold (c.nodes[1].core), TL_WAITS);
    cluster_free (&c);
  }
}
END_TEST

/* To the node, a pause looks like a spool that answers late. */
START_TEST (late_spool_fails_nothing)
{
  pair_with_required_spools (TL_POLICY_FREEZE, false);
  c.hold_spools = 1;
  ck_assert (!writes (0, 'y'));
  cluster_pass (&c, DEADLINE);
  ck_assert_int_eq (status_of (0)->spool, TL_SPOOL_FAILED);
  c.hold_spools = 0;
  cluster_pass (&c, DEADLINE);
  ck_assert (r.done && r.core.error == 0);
  cluster_free (&c);
}
END_TEST

START_TEST (failed_spool_needs_the_peer)
{
  pair_with_required_spools (TL_POLICY_FREEZE, false);
  c.hold_spools = 1;
  ck_assert (!writes (0, 'y'));
  cluster_pass (&c, 2 * DEADLINE);
  ck_assert (r.done && r.core.error == EIO);
  cluster_cut (&c, false);
  ck_assert (!writes (0, 'z'));
  cluster_pass (&c, 5 * DEADLINE);
  ck_assert (!r.done);
  cluster_free (&c);
}
END_TEST

/* Each parameter keeps its meaning. */
START_TEST (freeze_beside_an_explicit_error)
{
  pair_with_required_spools (TL_POLICY_ERROR, true);
  c.hold_spools = 1;
  ck_assert (!writes (0, 'y'));
  cluster_pass (&c, 5 * DEADLINE);
  ck_assert (!r.done);
  cluster_cut (&c, false);
  cluster_pass (&c, DEADLINE);
  ck_assert (r.done && r.core.error == EIO);
  cluster_free (&c);
}
END_TEST

/* A promotion could win against a live primary, whose machine then resets. */
START_TEST (takeover_advises_no_promotion)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  c.extra.takeover = true;
  cluster_create (&c);
  refuses (1, 0, "twinlog move");
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_SWITCHOVER, 0), TL_REFUSED);
  ck_assert_ptr_nonnull (strstr (cluster_reply (&c, 1), "twinlog move"));
  cluster_cut (&c, false);
  ck_assert (status_of (1)->may_promote_unknown);
  ck_assert_ptr_null (strstr (s.may_promote_reason, "promote"));
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_FORGET_PEER, 0), TL_REFUSED);
  ck_assert_ptr_null (strstr (cluster_reply (&c, 1), "promote"));
  ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_DEGRADE, TL_FENCED),
                    TL_REFUSED);
  ck_assert_ptr_null (strstr (cluster_reply (&c, 1), "promote"));
  cluster_free (&c);
}
END_TEST

/* V2.  With store=, the peer returns with a copy that it must not serve. */
START_TEST (stopped_peer_is_not_awaited)
{
  for (enum tl_policy policy = 0; policy <= TL_POLICY_CONTINUE; policy++) {
    cluster_init (&c, policy);
    c.keep = true;
    cluster_create (&c);
    says_goodbye (1);
    cluster_kill (&c, 1);
    ck_assert (writes (0, 'y'));
    ck_assert_uint_eq (status_of (0)->view.n_members, 1);
    cluster_crash (&c, 0);
    cluster_start (&c, 1);
    ck_assert_int_ne (cluster_command (&c, 1, TL_CMD_PROMOTE, TL_FENCED),
                      TL_DONE);
    cluster_free (&c);
  }
}
END_TEST

START_TEST (peer_that_has_returned_is_awaited)
{
  cluster_pair (&c, TL_POLICY_FREEZE);
  says_goodbye (1);
  cluster_crash (&c, 1);
  ck_assert (writes (0, 'y'));
  cluster_start (&c, 1);
  goes_on_with (0, 'y');
  cluster_cut (&c, false);
  ck_assert (!writes (0, 'z'));
  cluster_pass (&c, 5 * DEADLINE);
  ck_assert (!r.done);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("hold", stopped_peer_is_not_awaited,
           peer_that_has_returned_is_awaited, takeover_advises_no_promotion,
           only_error_has_a_time_limit, disconnect_fails_only_without_takeover,
           late_spool_fails_nothing, failed_spool_needs_the_peer,
           freeze_beside_an_explicit_error)
