/* What a machine does on its own, and what status advises: rules T2 to T7 of
 * twinlog-agent(7).
 */
#include "facts.h"

#include "rules/by_hand.h"

static void
watch (struct tl_node_facts node, enum tl_pool_place place)
{
  begin (TL_GOAL_WATCH, TL_FENCE_RESERVATION, node);
  pools[0].place = place;
  t.derived.serving = place == TL_POOL_HERE;
  set_keys (7, TL_HOLDER_NONE, false, false);
}

START_TEST (takes_over_as_primary)
{
  watch (secondary_of_two (), TL_POOL_AWAY);
  t.derived.due = true;
  because (NOTHING, PEER_SERVES);
  t.node = secondary_alone ();
  because (WAIT, NO_PRIMARY);
  t.node.view = 0;
  because (NOTHING, NOT_CREATED);
  t.node = (struct tl_node_facts){.presence = TL_NODE_SILENT};
  because (WAIT, NO_NODE);
  t.node = primary_alone ();
  next_is (TAKE_OVER);
  ck_assert (ends (DONE));
  ck_assert (!ends (FAILED));
  t.host.leaving = true;
  because (WAIT, STOPPED);
  t.host.leaving = false;
  t.host.busy = true;
  because (WAIT, BUSY);
  t.node.suspended = true;
  because (WAIT, SUSPENDED);
  t.derived.due = t.host.busy = t.node.suspended = false;
  because (NOTHING, SERVES);
}
END_TEST

START_TEST (restores_only_without_loss)
{
  bool *const conditions[] = {&t.node.restored_lossless, &t.node.connected,
                              &t.node.restored_confirmed,
                              &t.node.may_promote_restored};

  watch (secondary_alone (), TL_POOL_AWAY);
  t.node.disk = TL_DISK_RESTORED;
  for (int i = 0; i < UNIT_COUNT (conditions); i++)
    *conditions[i] = true;
  for (int i = 0; i < UNIT_COUNT (conditions); i++) {
    next_is (PROMOTE_RESTORED);
    *conditions[i] = false;
    because (WAIT, NO_PRIMARY);
    *conditions[i] = true;
  }
  t.fence = TL_FENCE_OFF;
  next_is (WAIT);
}
END_TEST

START_TEST (fenced_resets)
{
  for (unsigned place = TL_POOL_IMPORTING; place <= TL_POOL_HERE; place++) {
    watch (secondary_of_two (), place);
    next_is (NOTHING);
    set_keys (1, TL_HOLDER_PEER, false, true);
    t.derived.since_reset = 0;
    because (RESET, FENCED);
    t.node = primary_of_two;
    next_is (NOTHING);
    set_keys (3, TL_HOLDER_PEER, false, true);
    because (RESET, FENCED);
    t.fence = TL_FENCE_OFF;
    next_is (NOTHING);
  }
}
END_TEST

START_TEST (lost_disks_reset)
{
  watch (primary_of_two, TL_POOL_HERE);
  peer_reports ();
  pools[0].suspended = true;
  t.derived.lost_for = TL_LOST_FOR - 1;
  next_is (NOTHING);
  t.derived.lost_for = TL_LOST_FOR;
  because (RESET, DISKS_LOST);
  t.derived.since_reset = TL_RESET_EVERY - 1;
  because (WAIT, RESET_RECENTLY);
  t.host.leaving = true;
  because (WAIT, RESET_RECENTLY);
  t.host.shuts_down = true;
  because (RESET, DISKS_LOST);
  t.host.leaving = t.host.shuts_down = false;
  t.derived.since_reset = TL_RESET_EVERY;
  t.fence = TL_FENCE_COMMAND;
  next_is (RESET);
  t.fence = TL_FENCE_OFF;
  next_is (NOTHING);
}
END_TEST

START_TEST (lost_disks_need_a_peer)
{
  watch (primary_alone (), TL_POOL_HERE);
  t.derived.lost_for = TL_LOST_FOR;
  pools[0].suspended = t.node.spool_in_sync = true;
  because (WAIT, ONLY_COPY);
  t.node = secondary_alone ();
  because (WITHDRAW, POOL_SUSPENDED);
  t.derived.serving = false;
  because (WAIT, POOL_SUSPENDED);
  t.node = primary_of_two;
  peer_reports ();
  add_volume (primary_alone ());
  because (WAIT, ONLY_COPY);
}
END_TEST

/* T5, for the volume itself and for another one. */
START_TEST (only_copy_stays)
{
  for (unsigned i = 0; i < 2; i++) {
    struct tl_node_facts *node = i == 0 ? &t.node : &other;

    watch (secondary_of_two (), TL_POOL_HERE);
    set_keys (7, TL_HOLDER_PEER, false, true);
    add_volume (primary_of_two);
    next_is (RESET);
    *node = primary_alone ();
    because (WITHDRAW, ONLY_COPY);
    t.derived.serving = false;
    because (WAIT, ONLY_COPY);
    node->spool_in_sync = true;
    next_is (RESET);
    *node = secondary_alone ();
    because (WAIT, ONLY_COPY);
    node->connected = true; /* the end of a resync */
    node->peer_role = TL_PRIMARY;
    next_is (RESET);
    *node = secondary_alone ();
    node->disk = TL_DISK_OUTDATED;
    next_is (RESET);
    *node = (struct tl_node_facts){.presence = TL_NODE_SILENT};
    because (WAIT, ONLY_COPY);
    node->presence = TL_NODE_ABSENT;
    next_is (RESET);
    node->kept = true;
    because (WAIT, ONLY_COPY);
  }
}
END_TEST

/* T11. */
START_TEST (log_waits_for_a_takeover)
{
  struct tl_node_facts node = {.presence = TL_NODE_ABSENT};

  ck_assert (tl_takeover_holds_log (&node));
  node = secondary_of_two ();
  ck_assert (tl_takeover_holds_log (&node));
  /* The node has restarted without its RAM. */
  node.named_primary = true;
  node.disk = TL_DISK_EMPTY;
  node.peer_role = TL_SECONDARY;
  node.peer_disk = TL_DISK_CONSISTENT;
  ck_assert (tl_takeover_holds_log (&node));
  node.peer_disk = TL_DISK_RESTORED;
  ck_assert (tl_takeover_holds_log (&node));
  node.peer_disk = TL_DISK_EMPTY;
  node.peer_reads_spool = true;
  ck_assert (tl_takeover_holds_log (&node));
  node.peer_reads_spool = false;
  ck_assert (!tl_takeover_holds_log (&node));
  node.connected = false;
  ck_assert (tl_takeover_holds_log (&node));
  node.members = 1;
  ck_assert (!tl_takeover_holds_log (&node));
  node = primary_of_two;
  ck_assert (!tl_takeover_holds_log (&node));
  node.suspended = true;
  ck_assert (tl_takeover_holds_log (&node));
}
END_TEST

#define advises(fence, STEP, REASON)                                           \
  do {                                                                         \
    last = tl_takeover_advice (&node, TL_FENCE_##fence);                       \
    ck_assert_int_eq (last.step, TL_STEP_##STEP);                              \
    ck_assert_int_eq (last.reason, TL_BECAUSE_##REASON);                       \
  } while (0)

START_TEST (advice)
{
  struct tl_node_facts node = primary_of_two;

  advises (OFF, NOTHING, SERVES);
  node = secondary_alone ();
  advises (OFF, PROMOTE, PRIMARY_AWAY);
  advises (RESERVATION, WAIT, PRIMARY_AWAY);
  node.may_promote_unknown = false;
  advises (OFF, REFUSE, LACKS_WRITES);
  node.may_promote_fenced = true;
  advises (OFF, POWER_OFF, PRIMARY_LOST);
  node.policy = TL_POLICY_CONTINUE;
  advises (OFF, REFUSE, LACKS_WRITES);
  node.disk = TL_DISK_RESTORED;
  advises (OFF, REFUSE, RESTORED);
  node.may_promote = true;
  advises (OFF, PROMOTE, PRIMARY_LOST);
}
END_TEST

/* One bit for each command, from TL_MANUAL_SWITCHOVER. */
static unsigned
refused_commands (const struct tl_manual_facts *facts)
{
  unsigned bits = 0;

  for (enum tl_manual i = 0; i <= TL_MANUAL_DISCONNECT; i++)
    bits |= (unsigned)tl_manual_is_refused (i, facts) << i;
  return bits;
}

START_TEST (commands_by_hand)
{
  struct tl_manual_facts f = {
      .node = primary_of_two, .has_pool = TL_YES, .has_clients = true};

  ck_assert_uint_eq (refused_commands (&f), 0);
  f.fence = TL_FENCE_COMMAND;
  ck_assert_uint_eq (refused_commands (&f), 0xf);
  f.has_pool = TL_NO;
  ck_assert_uint_eq (refused_commands (&f), 0);
  f.has_pool = TL_UNKNOWN;
  ck_assert_uint_eq (refused_commands (&f), 0xf);
  f.node.suspended = true;
  ck_assert_uint_eq (refused_commands (&f), 0x7);
  f.has_clients = f.node.suspended = false;
  ck_assert_uint_eq (refused_commands (&f), 0);
  f.has_pool = TL_YES;
  f.moves = true;
  ck_assert_uint_eq (refused_commands (&f), 0x6);
  f.node.role = TL_SECONDARY;
  ck_assert_uint_eq (refused_commands (&f), 0);
}
END_TEST

/* Programs compare these words. */
START_TEST (words)
{
  static const char known[] = " nothing wait refuse degrade promote fence "
                              "import move give-back reset ";
  char word[32];

  for (enum tl_step step = 0; step < TL_STEPS; step++) {
    ck_assert_ptr_nonnull (tl_step_word (step));
    snprintf (word, sizeof word, " %s ", tl_step_word (step));
    ck_assert_ptr_nonnull (strstr (known, word));
  }
  for (enum tl_reason reason = 0; reason < TL_REASONS; reason++) {
    const char *mine = tl_reason_word (reason);

    ck_assert_ptr_nonnull (mine);
    ck_assert_uint_eq (strspn (mine, "abcdefghijklmnopqrstuvwxyz-"),
                       strlen (mine));
    ck_assert (reason == TL_BECAUSE_NONE || *tl_reason_text (reason));
    for (enum tl_reason before = 0; before < reason; before++)
      ck_assert_int_eq (strcmp (tl_reason_word (before), mine) == 0,
                        (before == TL_BECAUSE_LACKS_WRITES &&
                         reason == TL_BECAUSE_LOG_LOST) ||
                            (before == TL_BECAUSE_RESTORED &&
                             reason == TL_BECAUSE_LOG_BEHIND));
  }
}
END_TEST

UNIT_MAIN ("takeover_watch", commands_by_hand, takes_over_as_primary,
           restores_only_without_loss, fenced_resets, lost_disks_reset,
           lost_disks_need_a_peer, only_copy_stays, log_waits_for_a_takeover,
           advice, words)
