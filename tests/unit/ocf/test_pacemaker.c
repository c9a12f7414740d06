/* The rules M1 to M6 of twinlog-agent(7), one at a time.
 * test_pacemaker_faults.c runs them together on two cores.
 */
#include "unit.h"

#include "ocf/rules.h"

#define NOW 1000

/* A secondary of a healthy pair, after a monitor action. */
static struct tl_managed
secondary (void)
{
  struct tl_managed m = {.node = {.presence = TL_NODE_ANSWERS,
                                  .view = 1,
                                  .members = 2,
                                  .role = TL_SECONDARY,
                                  .disk = TL_DISK_UPTODATE,
                                  .copies = 2,
                                  .connected = true,
                                  .peer_role = TL_PRIMARY,
                                  .peer_disk = TL_DISK_UPTODATE},
                         .session = 1,
                         .peer_waits = true,
                         .fencing = {.known = true}};

  ck_assert (tl_managed_needs_fencing (&m, false));
  tl_managed_note (&m, NOW);
  ck_assert (!tl_managed_needs_fencing (&m, false));
  return m;
}

static struct tl_managed
lone_secondary (void)
{
  struct tl_managed m = secondary ();

  m.node.connected = false;
  m.node.disk = TL_DISK_CONSISTENT;
  m.node.may_promote_fenced = true;
  return m;
}

static struct tl_managed
waiting_primary (void)
{
  struct tl_managed m = secondary ();

  m.promoted = m.node.suspended = true;
  m.node.role = TL_PRIMARY;
  m.node.connected = false;
  return m;
}

static void
fence (struct tl_managed *m, int64_t time)
{
  m->fencing = (struct tl_fencing){.known = true, .off = time, .ended = time};
}

START_TEST (a_primary_continues_only_after_a_fence)
{
  struct tl_managed m = waiting_primary ();

  ck_assert (tl_managed_needs_fencing (&m, false));
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_WAIT);
  m.overdue = true;
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_FENCE);
  m.fencing.pending = true;
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_WAIT);
  m.fencing = (struct tl_fencing){.known = true, .ended = NOW + 5}; /* failed */
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_FENCE);
  fence (&m, NOW + 9);
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_DEGRADE);
  m.fencing.known = false;
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_WAIT);
}

START_TEST (a_clean_shutdown_needs_no_fence)
{
  struct tl_managed m = waiting_primary ();

  m.node.peer_stopped = true;
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_DEGRADE);
  m = lone_secondary ();
  m.node.peer_stopped = true;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_PROMOTE_FENCED);

  /* The peer has started again since. */
  m = secondary ();
  m.node.peer_stopped = m.overdue = true;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_WAIT);
}

START_TEST (a_promotion_waits_for_a_fence)
{
  struct tl_managed m = lone_secondary ();

  ck_assert (tl_managed_needs_fencing (&m, true));
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_WAIT);
  m.overdue = true;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_FENCE);
  fence (&m, NOW);
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_PROMOTE_FENCED);

  /* The fence was faster than the node's deadline. */
  m = secondary ();
  fence (&m, NOW);
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_PROMOTE_FENCED);
}

START_TEST (an_old_fence_proves_nothing)
{
  /* Before the session, in its first second, and by a clock that was ahead. */
  static const int64_t times[] = {NOW + 5, NOW + 10, NOW + 3600};

  for (int i = 0; i < UNIT_COUNT (times); i++) {
    struct tl_managed m = waiting_primary ();

    m.overdue = true;
    m.session++;
    fence (&m, times[i]);
    ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_WAIT);
    tl_managed_note (&m, NOW + 10);
    ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_FENCE);
    fence (&m, times[i] + 6);
    ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_DEGRADE);
  }
}

/* The peer has rebooted and connected before the fence device reports. */
START_TEST (a_fence_that_was_pending_proves_nothing)
{
  struct tl_managed m = waiting_primary ();

  m.overdue = m.fencing.pending = true;
  m.session++;
  tl_managed_note (&m, NOW + 10);
  fence (&m, NOW + 20);
  tl_managed_note (&m, NOW + 21);
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_FENCE);
}

START_TEST (no_promotion_if_the_peer_may_have_continued)
{
  struct tl_managed m = lone_secondary ();

  fence (&m, NOW + 1);
  m.watched = false;
  tl_managed_note (&m, NOW + 2);
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_REFUSE);
  ck_assert_int_eq (tl_managed_score (&m), TL_SCORE_NONE);
  m.watched = true;
  m.peer_waits = false;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_REFUSE);
  m.peer_waits = true;
  m.node.may_promote_fenced = false;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_REFUSE);
}

START_TEST (a_spool_is_accepted_only_without_loss)
{
  struct tl_managed m = secondary ();

  m.node.disk = TL_DISK_EMPTY;
  m.node.may_promote_restored = m.node.restored_confirmed = true;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_REFUSE);
  m.node.restored_lossless = true;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_PROMOTE_RESTORED);
  m.node.restored_confirmed = false;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_REFUSE);
  m.node.restored_confirmed = true;
  m.node.connected = false;
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_REFUSE);
}

START_TEST (scores)
{
  struct tl_managed m = waiting_primary ();

  ck_assert_int_eq (tl_managed_score (&m), 10000);
  m = secondary ();
  ck_assert_int_eq (tl_managed_score (&m), 5000);
  m = lone_secondary ();
  ck_assert_int_eq (tl_managed_score (&m), 1000);
  m.node.may_promote_fenced = false;
  ck_assert_int_eq (tl_managed_score (&m), 0);
  m.node.may_promote_unknown = true;
  ck_assert_int_eq (tl_managed_score (&m), 100);
  ck_assert_int_eq (tl_managed_promote (&m), TL_MANAGED_PROMOTE);
}

START_TEST (pacemaker_chooses_the_machine)
{
  struct tl_managed m = secondary ();

  m.node.role = TL_PRIMARY;
  ck_assert (!tl_managed_is_promoted (&m));
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_DEMOTE);
  m.node.copies = 1;
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_NOTHING);
  m.node.copies = 2;
  m.clients = 1;
  ck_assert (tl_managed_is_promoted (&m));
  ck_assert_int_eq (tl_managed_monitor (&m), TL_MANAGED_NOTHING);
}

START_TEST (a_lost_log_needs_a_complete_peer)
{
  struct tl_managed m = {.promoted = true, .log_waited = true};
  struct tl_node_facts others[] = {secondary ().node, {0}};

  ck_assert_int_eq (tl_managed_log_is_lost (&m, true), TL_UNKNOWN);
  for (unsigned fault = 0; fault < 7; fault++) {
    m = secondary ();
    m.promoted = fault != 1;
    m.log_waited = fault != 2;
    m.node.disk = fault == 3 ? TL_DISK_CONSISTENT : TL_DISK_EMPTY;
    m.node.peer_disk = fault == 4 ? TL_DISK_RESTORED : TL_DISK_UPTODATE;
    m.node.members = fault == 5 ? 1 : 2;
    ck_assert_int_eq (tl_managed_log_is_lost (&m, fault != 6),
                      fault ? TL_NO : TL_YES);
  }
  ck_assert (tl_managed_others_survive (others, 1));
  ck_assert (!tl_managed_others_survive (others, 2));
}
END_TEST

UNIT_MAIN ("pacemaker", a_lost_log_needs_a_complete_peer,
           a_primary_continues_only_after_a_fence,
           a_clean_shutdown_needs_no_fence, a_promotion_waits_for_a_fence,
           an_old_fence_proves_nothing, a_fence_that_was_pending_proves_nothing,
           no_promotion_if_the_peer_may_have_continued,
           a_spool_is_accepted_only_without_loss, scores,
           pacemaker_chooses_the_machine)
