/* The steps that run beside the attach: rule T2 of twinlog-agent(7). */
#include "facts.h"

/* The lost peer has reported the pool, with its log on the volume. */
static void
after_crash (enum tl_fence fence)
{
  begin (TL_GOAL_FOLLOW, fence, primary_alone ());
  t.peer.report.imports = (struct tl_imports){.n = 1, .pools = {{GUID, true}}};
}

static void
scans_early (void)
{
  after_crash (TL_FENCE_RESERVATION);
  does (BEGIN_ATTACH);
  does (SCAN);
}

START_TEST (registers_after_the_label)
{
  scans_early ();
  does (ATTACH);
  does (READ_LOG);
  does (REGISTER);
  does (CONFIRM);
  set_keys (7, TL_HOLDER_NONE, true, false);
  does (READ_KEYS);
  does (RESERVE);
  set_keys (7, TL_HOLDER_SELF, true, false);
  does (READ_KEYS);
  next_is (IMPORT_FORCED);
  ck_assert_uint_eq (used (), 7);
}
END_TEST

START_TEST (failed_attach_fences_nobody)
{
  scans_early ();
  next_is (ATTACH);
  ck_assert (!ends (FAILED));
}
END_TEST

START_TEST (label_overrules_the_report)
{
  scans_early ();
  does (ATTACH);
  does (READ_LOG);
  pools[0].layout.vdevs = 2;
  pools[0].log = (struct tl_label_entry){3, 2, 99};
  because (SKIP, LOG_REMOVED);
}
END_TEST

START_TEST (power_command_waits)
{
  after_crash (TL_FENCE_COMMAND);
  does (BEGIN_ATTACH);
  does (SCAN);
  does (ATTACH);
  does (READ_LOG);
  does (CONFIRM);
  next_is (POWER_OFF);
}
END_TEST

START_TEST (in_doubt_the_attach_is_first)
{
  for (unsigned doubt = 0; doubt < 7; doubt++) {
    after_crash (TL_FENCE_RESERVATION);
    t.peer.report.imports.n = doubt != 0;
    t.peer.report.imports.pools[0].uses_log = doubt != 1;
    t.peer.age = TL_REPORT_RECENT - (doubt != 2);
    t.node.handed_over = doubt == 3;
    t.task.dry_run = doubt == 4;
    pools[0].place = doubt == 5 ? TL_POOL_HERE : TL_POOL_AWAY;
    if (doubt == 6)
      t.node = marked (t.node, TL_MARK_DRAINED);
    next_is (ATTACH);
  }
}
END_TEST

/* W10: no attach may end beside an import with -m. */
START_TEST (running_attach_is_awaited)
{
  scans_early ();
  t.node = marked (t.node, TL_MARK_LOST);
  next_is (ATTACH);
}
END_TEST

UNIT_MAIN ("takeover_attach", registers_after_the_label,
           failed_attach_fences_nobody, label_overrules_the_report,
           power_command_waits, in_doubt_the_attach_is_first,
           running_attach_is_awaited)
