/* Does a request wait or fail?  Rule T11. */
#include "spools.h"

#include "core/hold.h"

#include <errno.h>

static void
pair_with (struct tl_hold_facts facts, bool required)
{
  cluster_init (&c, TL_POLICY_ERROR);
  c.extra.spool = c.extra.spool_required = required;
  cluster_create (&c);
  facts.content = TL_CONTENT_ZFS;
  tl_core_hold_facts (c.nodes[0].core, &facts);
  ck_assert (writes (0, 'x'));
}

START_TEST (other_file_systems_fail)
{
  struct tl_core_config config = {.spool_required = true};
  struct tl_hold_facts facts = {.content = TL_CONTENT_OTHER,
                                .own = TL_AUTOMATION_POOLS};

  ck_assert_int_eq (tl_hold_rule (&facts, &config), TL_FAILS_NO_ZFS);
  facts.own = TL_AUTOMATION_TAKEOVER;
  ck_assert_int_eq (tl_hold_rule (&facts, &config), TL_WAITS_TAKEOVER);
}
END_TEST

static bool
is_log (enum tl_content content, enum tl_automation own,
        enum tl_automation peer)
{
  return tl_hold_is_log (
      &(struct tl_hold_facts){.content = content, .own = own, .peer = peer});
}

START_TEST (evidence_of_a_log)
{
  enum tl_automation none = TL_AUTOMATION_NONE, pools = TL_AUTOMATION_POOLS;

  ck_assert (is_log (TL_CONTENT_ZFS, none, none));
  ck_assert (is_log (TL_CONTENT_OTHER, TL_AUTOMATION_TAKEOVER, none));
  ck_assert (is_log (TL_CONTENT_UNKNOWN, pools, none));
  ck_assert (is_log (TL_CONTENT_UNKNOWN, none, pools));
  ck_assert (!is_log (TL_CONTENT_OTHER, pools, pools));
  ck_assert (!is_log (TL_CONTENT_UNKNOWN, none, none));
  ck_assert (!is_log (TL_CONTENT_UNKNOWN, none, TL_AUTOMATION_UNKNOWN));
}
END_TEST

START_TEST (unknown_peer_may_take_over)
{
  pair_with ((struct tl_hold_facts){.peer = TL_AUTOMATION_UNKNOWN}, false);
  cluster_crash (&c, 1);
  ck_assert (!writes (0, 'y'));
  cluster_pass (&c, 5 * DEADLINE);
  ck_assert (!r.done);
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEGRADE, TL_FENCED),
                    TL_DONE);
  ck_assert (r.done && r.core.error == 0);
  ck_assert_int_eq (tl_core_hold (c.nodes[0].core), TL_FAILS_NO_TAKEOVER);
  cluster_free (&c);
}
END_TEST

/* To the node, a pause looks like a spool that answers late. */
START_TEST (late_spool_fails_nothing)
{
  pair_with ((struct tl_hold_facts){0}, true);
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
  pair_with ((struct tl_hold_facts){0}, true);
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
  pair_with (
      (struct tl_hold_facts){.explicit_error = true, .spool_freezes = true},
      true);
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
  const struct tl_hold_facts facts = {.own = TL_AUTOMATION_TAKEOVER};

  cluster_pair (&c, TL_POLICY_ARBITER);
  tl_core_hold_facts (c.nodes[1].core, &facts);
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

UNIT_MAIN ("hold", takeover_advises_no_promotion, other_file_systems_fail,
           evidence_of_a_log, unknown_peer_may_take_over,
           late_spool_fails_nothing, failed_spool_needs_the_peer,
           freeze_beside_an_explicit_error)
