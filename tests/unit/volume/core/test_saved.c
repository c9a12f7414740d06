/* The saved copy of a node without a spool: rule S14. */
#include "marks.h"

static void
saving_pair (enum memory memory)
{
  begin_pair (memory);
  c.saves = true;
}

static bool
has_saved (unsigned i)
{
  return c.nodes[i].saved.moment.id != 0;
}

static void
stop (unsigned i)
{
  cluster_stop (&c, i);
  cluster_run (&c);
}

/* Both copies are in RAM again, and nothing is left of the spool. */
static void
returns_with (unsigned i, char text)
{
  pass_seconds (4);
  goes_on_with (i, text);
  for (unsigned k = 0; k < 2; k++) {
    ck_assert_int_eq (status_of (k)->spool, TL_SPOOL_NONE);
    ck_assert_int_eq (s.peer_spool, TL_SPOOL_NONE);
    ck_assert_uint_eq (c.nodes[k].record.spool, 0);
  }
}

/* Who stops first, whether the other node continues alone, whether the arbiter
 * is down meanwhile, and who starts first.
 */
START_TEST (every_order)
{
  for (unsigned n = 0; n < 32; n++) {
    unsigned first = n & 1, last = !first, starts = n >> 1 & 1, primary;
    bool continues = n & 4, arbiter = n & 8;
    char text = 'x';

    saving_pair (n & 16 ? RAM_KEPT : RAM_ONLY);
    c.arbiter_up = arbiter;
    stop (first);
    if (continues)
      pass_seconds (4);
    if (continues && arbiter)
      ck_assert (writes (last, text = 'y'));
    stop (last);
    c.arbiter_up = true;
    cluster_start (&c, starts);
    pass_seconds (4);
    cluster_start (&c, !starts);
    pass_seconds (4);
    primary = status_of (1)->role == TL_PRIMARY;
    returns_with (primary, text);
    cluster_free (&c);
  }
}
END_TEST

START_TEST (needs_no_copy)
{
  saving_pair (RAM_ONLY);
  stop (1);
  ck_assert (!has_saved (1));
  pass_seconds (4);
  ck_assert_int_eq (drain (0), TL_DONE);
  stop (0);
  ck_assert (!has_saved (0));
  cluster_free (&c);
}
END_TEST

/* The primary has crashed, and the secondary stops before its promotion. */
START_TEST (only_the_secondary_stops)
{
  saving_pair (RAM_ONLY);
  c.arbiter_up = false;
  cluster_crash (&c, 0);
  pass_seconds (4);
  stop (1);
  ck_assert (has_saved (1));
  c.arbiter_up = true;
  start_both ();
  returns_with (1, 'x');
  cluster_free (&c);
}
END_TEST

/* The secondary stops before it has noticed the primary's death. */
START_TEST (goodbye_is_not_answered)
{
  saving_pair (RAM_ONLY);
  c.hold_frames = true;
  cluster_stop (&c, 1);
  ck_assert (has_saved (1));
  cluster_free (&c);
}
END_TEST

/* The peer answers, but will not continue alone. */
START_TEST (peer_is_no_primary)
{
  cluster_pair (&c, TL_POLICY_FREEZE);
  c.saves = true;
  ck_assert_int_eq (cluster_command (&c, 0, TL_CMD_DEMOTE, 0), TL_DONE);
  cluster_run (&c);
  stop (1);
  ck_assert (has_saved (1));
  cluster_free (&c);
}
END_TEST

/* The peer has taken a write since, and crashed. */
START_TEST (superseded)
{
  saving_pair (RAM_ONLY);
  stop (0);
  ck_assert (has_saved (0));
  pass_seconds (4);
  ck_assert (writes (1, 'y'));
  cluster_crash (&c, 1);
  for (unsigned i = 0; i < 2; i++) {
    cluster_start (&c, i);
    pass_seconds (4);
    refuses (0, 0, "cannot be promoted");
  }
  cluster_free (&c);
}
END_TEST

/* The file is still there after a crash, or is put back. */
START_TEST (used_once)
{
  saving_pair (RAM_ONLY);
  stop (1);
  pass_seconds (4);
  stop (0);
  cluster_start (&c, 0);
  pass_seconds (4);
  ck_assert (writes (0, 'y'));
  cluster_crash (&c, 0);
  ck_assert (has_saved (0));
  start_both ();
  pass_seconds (4);
  ck_assert_int_eq (status_of (0)->disk, TL_DISK_EMPTY);
  refuses (0, 0, "cannot be promoted");
  cluster_free (&c);
}
END_TEST

/* With store=, the next process continues with the same incarnation. */
START_TEST (kept_ram_first)
{
  const struct tl_record record = {.incarnation = 7};
  struct tl_kept kept = {.incarnation = 7, .data = TL_COMPLETE};

  ck_assert (!tl_saved_is_current (7, &record, &kept));
  kept = (struct tl_kept){.incarnation = 8, .data = TL_EMPTY};
  ck_assert (tl_saved_is_current (7, &record, &kept));
}
END_TEST

/* The process ends at each step of the promotion that follows a start.  The
 * record under way may become durable or not.
 */
START_TEST (stopped_while_resuming)
{
  for (unsigned n = 0; n < 4; n++) {
    struct node *a = &c.nodes[0];

    saving_pair (RAM_ONLY);
    stop (1);
    pass_seconds (4);
    stop (0);
    c.hold_stores = 1;
    cluster_start (&c, 0);
    cluster_run (&c);
    if (n & 1) {
      cluster_store (&c, 0);
      cluster_run (&c);
    }
    ck_assert (a->store_wanted);
    if (n & 2)
      a->record = *tl_core_pending (a->core);
    stop (0);
    c.hold_stores = 0;
    start_both ();
    returns_with (0, 'x');
    cluster_free (&c);
  }
}
END_TEST

/* The old primary has stored the handover, and the new one has not heard. */
START_TEST (stopped_during_a_handover)
{
  for (unsigned frames = 0; frames < 6; frames++) {
    saving_pair (RAM_ONLY);
    c.hold_frames = true;
    cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0);
    for (unsigned n = 0; n < frames; n++)
      if (c.pipes[0].n > 0 || c.pipes[1].n > 0) {
        cluster_frame (&c, c.pipes[0].n == 0);
        cluster_run (&c);
      }
    cluster_stop (&c, 1);
    cluster_stop (&c, 0);
    c.hold_frames = false;
    start_both ();
    pass_seconds (4);
    returns_with (status_of (1)->role == TL_PRIMARY, 'x');
    cluster_free (&c);
  }
}
END_TEST

/* The primary's proposal names its peer, so its own copy is void.  The arbiter
 * has granted the handover or not.
 */
START_TEST (stopped_while_the_arbiter_is_asked)
{
  for (unsigned n = 0; n < 2; n++) {
    saving_pair (RAM_ONLY);
    c.hold_stores = 1;
    cluster_command (&c, 0, TL_CMD_SWITCHOVER, 0);
    while (tl_core_pending (c.nodes[0].core)->proposal.number == 0) {
      cluster_store (&c, 0);
      cluster_run (&c);
    }
    c.arbiter_hold = true;
    c.hold_stores = 0;
    cluster_run (&c);
    ck_assert_str_eq (c.nodes[0].record.proposal.primary, "b");
    if (n == 1)
      c.arbiter_view = c.nodes[0].record.proposal;
    cluster_stop (&c, 1);
    cluster_stop (&c, 0);
    c.arbiter_hold = false;
    start_both ();
    returns_with (1, 'x');
    cluster_free (&c);
  }
}
END_TEST

/* spool= was added to the file before the shutdown. */
START_TEST (spool_follows_afterwards)
{
  saving_pair (RAM_ONLY);
  stop (1);
  pass_seconds (4);
  stop (0);
  c.extra.spool = true;
  start_both ();
  goes_on_with (0, 'x');
  ck_assert_int_eq (status_of (0)->spool, TL_SPOOL_FOLLOWS);
  ck_assert_uint_ne (c.nodes[0].record.spool, c.nodes[0].saved.moment.id);
  cluster_free (&c);
}
END_TEST

/* Without an arbiter: who stops first, whether the other node hears of it, and
 * who starts first.
 */
START_TEST (plain_pair_in_every_order)
{
  for (unsigned n = 0; n < 8; n++) {
    unsigned first = n & 1, starts = n >> 1 & 1, primary;
    char text = 'x';

    cluster_pair (&c, TL_POLICY_FREEZE);
    c.saves = true;
    ck_assert (writes (0, text));
    if (n & 4)
      says_goodbye (first);
    stop (first);
    if (n & 4 && first == 1)
      ck_assert (writes (0, text = 'y'));
    stop (!first);
    cluster_start (&c, starts);
    pass_seconds (4);
    cluster_start (&c, !starts);
    pass_seconds (4);
    primary = status_of (1)->role == TL_PRIMARY;
    returns_with (primary, text);
    cluster_free (&c);
  }
}
END_TEST

UNIT_MAIN ("saved", plain_pair_in_every_order, every_order, needs_no_copy,
           only_the_secondary_stops, goodbye_is_not_answered,
           peer_is_no_primary, superseded, used_once, kept_ram_first,
           stopped_while_resuming, stopped_during_a_handover,
           stopped_while_the_arbiter_is_asked, spool_follows_afterwards)
