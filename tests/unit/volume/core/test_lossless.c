/* The lossless mark of a checkpoint: rule S13. */
#include "spools.h"

/* The settings of the next start. */
static void
configure (bool lossless)
{
  c.extra.spool = true;
  c.extra.spool_required = lossless;
  c.extra.spool_lag = lossless ? 0 : NEVER_BEHIND;
}

static void
begin (bool lossless)
{
  cluster_init (&c, TL_POLICY_ARBITER);
  configure (lossless);
  cluster_create (&c);
  ck_assert (writes (0, 'x'));
}

static int
reload (unsigned i, bool lossless)
{
  c.nodes[i].change =
      (struct tl_change){.arbiter = true,
                         .policy = c.policy,
                         .deadline = DEADLINE,
                         .spool = true,
                         .spool_lag = lossless ? 0 : NEVER_BEHIND,
                         .spool_required = lossless};
  return cluster_command (&c, i, TL_CMD_RELOAD, 0);
}

/* Both crash, and start with LOSSLESS settings or not.  Bit I of the result:
 * node I claims to lack no write.
 */
static unsigned
claims_after_crash (bool lossless)
{
  unsigned claims = 0;

  crash_both ();
  c.hold_spools = 0;
  configure (lossless);
  start_both ();
  cluster_pass (&c, 2 * DEADLINE);
  for (unsigned i = 0; i < 2; i++) {
    ck_assert (status_of (i)->restored_confirmed);
    claims |= (unsigned)s.restored_lossless << i;
  }
  return claims;
}

START_TEST (new_settings_prove_nothing)
{
  for (unsigned was = 0; was < 2; was++) {
    begin (was);
    ck_assert_uint_eq (claims_after_crash (!was), was);
    ck_assert_int_eq (c.nodes[0].bytes[0], was ? 'x' : 0);
    cluster_free (&c);
  }
}
END_TEST

START_TEST (needs_both_settings)
{
  spooling_pair (TL_POLICY_ARBITER, 0);
  ck_assert (!c.nodes[0].spool.moment.lossless);
  c.hold_spools = 1;
  ck_assert_int_eq (reload (0, true), -1);
  c.hold_spools = 0;
  cluster_run (&c);
  ck_assert_int_eq (c.nodes[0].replies[0].status, TL_DONE);
  ck_assert (c.nodes[0].spool.moment.lossless);
  cluster_free (&c);
}
END_TEST

START_TEST (reload_of_one_node)
{
  for (unsigned i = 0; i < 2; i++) {
    begin (false);
    ck_assert_int_eq (reload (i, true), TL_DONE);
    ck_assert (writes (0, 'y'));
    ck_assert_uint_eq (claims_after_crash (false), 1u << i);
    ck_assert_int_eq (c.nodes[i].bytes[0], 'y');
    cluster_free (&c);
  }
}
END_TEST

START_TEST (crash_during_the_reload)
{
  begin (false);
  c.hold_spools = 3;
  for (unsigned i = 0; i < 2; i++)
    ck_assert_int_eq (reload (i, true), -1);
  ck_assert_uint_eq (claims_after_crash (true), 0);
  cluster_free (&c);
}
END_TEST

START_TEST (mark_binds_until_it_is_withdrawn)
{
  for (unsigned slow = 0; slow < 2; slow++) {
    begin (true);
    c.hold_spools = 1u << slow;
    ck_assert_int_eq (reload (!slow, false), TL_DONE);
    ck_assert_int_eq (reload (slow, false), -1);
    ck_assert (!writes (0, 'y'));
    c.hold_spools = 0;
    cluster_run (&c);
    ck_assert (r.done && r.core.error == 0);
    ck_assert_uint_eq (claims_after_crash (true), 0);
    cluster_free (&c);
  }
}
END_TEST

START_TEST (clean_shutdown_leaves_no_mark)
{
  begin (true);
  cluster_stop (&c, 1);
  ck_assert (c.nodes[1].spool.moment.closed);
  ck_assert (!c.nodes[1].spool.moment.lossless);
  cluster_free (&c);
}
END_TEST

UNIT_MAIN ("lossless", new_settings_prove_nothing, needs_both_settings,
           reload_of_one_node, crash_during_the_reload,
           mark_binds_until_it_is_withdrawn, clean_shutdown_leaves_no_mark)
