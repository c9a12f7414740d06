/* Nodes whose memory is put back to an earlier state: position.c. */
#include "cluster.h"
#include "core/internal.h"
#include "unit.h"

#include <errno.h>

static struct cluster c;
static struct unit_request r;
static struct tl_status s;

#define status_of(i) (cluster_status (&c, i, &s), &s)

/* A snapshot of a machine with its memory; its disk is put back with it, or is
 * another's.
 */
struct snapshot {
  struct tl_core core;
  struct node node;
  uint32_t slots[TL_KEPT_WRITES];
  uint64_t dirty, allocated; /* words of the maps */
};

static struct snapshot before, other;

static void
take (unsigned i, struct snapshot *to)
{
  struct node *n = &c.nodes[i];

  to->core = *n->core;
  to->node = *n;
  to->dirty = n->core->dirty.words[0];
  to->allocated = n->allocated.words[0];
  if (n->core->slots != NULL)
    memcpy (to->slots, n->core->slots, sizeof to->slots);
}

/* Where it was connected, the connection of then is no more. */
static void
wake_up (unsigned i, const struct snapshot *from, bool disk)
{
  struct node *n = &c.nodes[i];
  struct tl_event event = {.type = TL_EV_CLOSED};
  struct tl_record record = n->record;
  size_t log = strlen (n->log);
  bool link = c.link;

  cluster_cut (&c, link);
  memcpy (n->log + log, "\n", 2);
  memcpy (n->bytes, from->node.bytes, SIZE);
  n->kept = from->node.kept;
  memcpy (n->kept_map, from->node.kept_map, sizeof n->kept_map);
  *n->core = from->core;
  n->core->dirty.words[0] = from->dirty;
  n->allocated = from->node.allocated;
  n->allocated.words[0] = from->allocated;
  if (n->core->slots != NULL)
    memcpy (n->core->slots, from->slots, sizeof from->slots);
  n->record = disk ? from->node.record : record;
  n->store_wanted = from->node.store_wanted;
  n->ask_wanted = from->node.ask_wanted;
  n->dial_wanted = from->node.dial_wanted;
  event.closed.id = n->core->session;
  event.closed.reason = "connection reset";
  if (n->core->session != 0)
    cluster_step (&c, i, &event);
}

static void
write_block (unsigned i, unsigned block, unsigned char fill)
{
  cluster_write (&c, i, &r, block * TL_BLOCK, TL_BLOCK, fill);
  cluster_run (&c);
  ck_assert (r.done && r.core.error == 0);
}

/* Both copies are good, and equal. */
static void
assert_equal (void)
{
  unsigned primary = status_of (0)->role == TL_PRIMARY ? 0 : 1;

  ck_assert_uint_eq (status_of (primary)->copies, 2);
  ck_assert_int_eq (s.disk, TL_DISK_UPTODATE);
  ck_assert_int_eq (status_of (!primary)->disk, TL_DISK_UPTODATE);
  ck_assert_int_eq (memcmp (c.nodes[0].bytes, c.nodes[1].bytes, SIZE), 0);
}

static void
assert_no_alarm (void)
{
  for (unsigned i = 0; i < 2; i++)
    ck_assert_ptr_null (strstr (c.nodes[i].log, "rolled back"));
}

START_TEST (secondary_is_filled_anew)
{
  for (unsigned disk = 0; disk < 2; disk++) {
    cluster_pair (&c, TL_POLICY_ERROR);
    write_block (0, 1, 'a');
    take (1, &before);
    write_block (0, 1, 'b');
    write_block (0, 2, 'b');
    wake_up (1, &before, disk);
    cluster_pass (&c, DEADLINE);
    assert_equal ();
    ck_assert_int_eq (c.nodes[1].bytes[TL_BLOCK], 'b');
    ck_assert_uint_eq (status_of (0)->resyncs_full, 1);
    assert_says (status_of (0)->disconnect_reason, "node b was rolled back");
    assert_says (status_of (1)->disconnect_reason, "node b was rolled back");
    ck_assert_ptr_nonnull (strstr (c.nodes[0].log, "node b was rolled back"));
    ck_assert_ptr_nonnull (strstr (c.nodes[1].log, "node b was rolled back"));
    cluster_free (&c);
  }
}
END_TEST

/* It thinks that it serves; what it has is not served, and the other node has
 * everything.
 */
START_TEST (primary_steps_down)
{
  for (unsigned disk = 0; disk < 2; disk++) {
    cluster_pair (&c, TL_POLICY_ERROR);
    write_block (0, 1, 'a');
    take (0, &before);
    write_block (0, 1, 'b');
    wake_up (0, &before, disk);
    cluster_write (&c, 0, &r, 0, TL_BLOCK, 'x');
    cluster_pass (&c, DEADLINE / 2);
    ck_assert (r.done && r.core.error == ESHUTDOWN);
    ck_assert_int_eq (status_of (0)->role, TL_SECONDARY);
    ck_assert_int_eq (s.disk, TL_DISK_OUTDATED);
    ck_assert (!s.may_promote && !s.may_promote_fenced);
    ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
    cluster_pass (&c, DEADLINE);
    assert_equal ();
    ck_assert_int_eq (c.nodes[0].bytes[TL_BLOCK], 'b');
    ck_assert_int_eq (c.nodes[0].bytes[0], 0);
    cluster_free (&c);
  }
}
END_TEST

/* The arbiter lets it go on before it meets the other node.  Its clients live
 * on what it has: the other one is filled anew, with more than its map says.
 */
START_TEST (who_went_on_alone_goes_on)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  write_block (0, 1, 'a');
  take (0, &before);
  write_block (0, 1, 'b');
  c.link = false;
  wake_up (0, &before, true);
  cluster_run (&c);
  write_block (0, 2, 'c');
  c.link = true;
  cluster_pass (&c, 2 * DEADLINE);
  assert_equal ();
  ck_assert_int_eq (status_of (0)->role, TL_PRIMARY);
  ck_assert_int_eq (c.nodes[1].bytes[TL_BLOCK], 'a');
  ck_assert_int_eq (c.nodes[1].bytes[2 * TL_BLOCK], 'c');
  for (unsigned i = 0; i < 2; i++)
    assert_says (status_of (i)->disconnect_reason,
                 "ACKNOWLEDGED WRITES MAY BE LOST");
  cluster_free (&c);
}
END_TEST

/* The other node went on alone meanwhile: it copies more than it has changed
 * since.
 */
START_TEST (who_was_left_behind_is_filled_anew)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  write_block (0, 1, 'a');
  take (1, &before);
  write_block (0, 1, 'b');
  cluster_cut (&c, false);
  cluster_run (&c);
  write_block (0, 2, 'c');
  wake_up (1, &before, true);
  c.link = true;
  cluster_pass (&c, 2 * DEADLINE);
  assert_equal ();
  ck_assert_int_eq (c.nodes[1].bytes[TL_BLOCK], 'b');
  cluster_free (&c);
}
END_TEST

/* Put back into the middle of a resync, of which the source thinks that a part
 * has arrived.
 */
START_TEST (target_is_filled_anew)
{
  cluster_pair (&c, TL_POLICY_ARBITER);
  cluster_cut (&c, false);
  cluster_run (&c);
  for (unsigned i = 0; i < BLOCKS; i++)
    write_block (0, i, 'b');
  take (1, &before);
  c.link = true;
  cluster_pass (&c, DEADLINE / 2);
  assert_equal ();
  wake_up (1, &before, true);
  cluster_pass (&c, 2 * DEADLINE);
  assert_equal ();
  cluster_free (&c);
}
END_TEST

/* An older copy of the files of a store, in the same boot of the machine. */
START_TEST (older_store)
{
  for (unsigned i = 0; i < 2; i++) {
    static struct node copy;

    cluster_init (&c, TL_POLICY_ARBITER);
    c.keep = true;
    cluster_create (&c);
    write_block (0, 1, 'a');
    cluster_kill (&c, i);
    copy = c.nodes[i];
    cluster_start (&c, i);
    cluster_pass (&c, 2 * DEADLINE);
    write_block (0, 1, 'b');
    cluster_kill (&c, i);
    memcpy (c.nodes[i].bytes, copy.bytes, SIZE);
    memcpy (c.nodes[i].kept_map, copy.kept_map, sizeof copy.kept_map);
    c.nodes[i].kept = copy.kept;
    cluster_start (&c, i);
    cluster_pass (&c, 2 * DEADLINE);
    if (status_of (0)->role != TL_PRIMARY && status_of (1)->role != TL_PRIMARY)
      ck_assert_int_eq (cluster_command (&c, !i, TL_CMD_PROMOTE, 0), TL_DONE);
    cluster_pass (&c, 2 * DEADLINE);
    assert_equal ();
    ck_assert_int_eq (c.nodes[i].bytes[TL_BLOCK], 'b');
    ck_assert_ptr_nonnull (strstr (c.nodes[i].log, "rolled back"));
    cluster_free (&c);
  }
}
END_TEST

/* Both are put back, to different times: the one that has more goes on. */
START_TEST (both_put_back)
{
  for (unsigned later = 0; later < 2; later++) {
    cluster_pair (&c, TL_POLICY_ERROR);
    write_block (0, 1, 'a');
    take (!later, &before);
    write_block (0, 1, 'b');
    take (later, &other);
    write_block (0, 1, 'c');
    c.link = false;
    wake_up (!later, &before, true);
    wake_up (later, &other, true);
    c.link = true;
    cluster_pass (&c, 2 * DEADLINE);
    if (later == 1) {
      ck_assert_int_eq (status_of (0)->disk, TL_DISK_OUTDATED);
      ck_assert_int_eq (cluster_command (&c, 1, TL_CMD_PROMOTE, 0), TL_DONE);
      cluster_pass (&c, 2 * DEADLINE);
    }
    assert_equal ();
    ck_assert_int_eq (c.nodes[0].bytes[TL_BLOCK], 'b');
    cluster_free (&c);
  }
}
END_TEST

/* What is on the way when a session ends, from either side; and processes that
 * are killed, whose RAM is kept.
 */
START_TEST (no_alarm_where_frames_are_lost)
{
  for (unsigned round = 0; round < 24; round++) {
    cluster_init (&c, round & 1 ? TL_POLICY_ARBITER : TL_POLICY_ERROR);
    c.keep = true;
    cluster_create (&c);
    write_block (0, 1, 'a');
    c.hold_acks = round & 2;
    c.hold_frames = !c.hold_acks;
    for (unsigned i = 0; i < 3; i++) {
      static struct unit_request parts[3];

      cluster_write (&c, 0, &parts[i], i * TL_BLOCK, TL_BLOCK, 'b');
      cluster_run (&c);
    }
    c.hold_acks = c.hold_frames = false;
    if (round / 4 < 2)
      cluster_cut (&c, true);
    else
      cluster_kill (&c, round / 4 % 2);
    if (round / 4 >= 4) {
      cluster_run (&c);
      cluster_kill (&c, !(round / 4 % 2));
      cluster_start (&c, !(round / 4 % 2));
    }
    if (round / 4 >= 2)
      cluster_start (&c, round / 4 % 2);
    cluster_pass (&c, 3 * DEADLINE);
    assert_equal ();
    assert_no_alarm ();
    cluster_free (&c);
  }
}
END_TEST

/* Carry the next frame that node I has sent, while others are held. */
static bool
carry (unsigned i)
{
  if (c.pipes[i].n == 0 || c.pipes[i].packets[0].frame.type == 0)
    return false;
  cluster_frame (&c, i);
  cluster_run (&c);
  return true;
}

/* Of several writes some have arrived, and of their acknowledgements some. */
START_TEST (no_alarm_where_a_part_arrived)
{
  static struct unit_request parts[3];

  cluster_pair (&c, TL_POLICY_ERROR);
  for (unsigned round = 0; round < 16; round++) {
    c.hold_frames = true;
    for (unsigned i = 0; i < 3; i++)
      cluster_write (&c, 0, &parts[i], i * TL_BLOCK, TL_BLOCK, 'a');
    for (unsigned i = 0; i < round / 4; i++)
      ck_assert (carry (0));
    for (unsigned i = 0; i < round % 4 && i < round / 4; i++)
      ck_assert (carry (1));
    c.hold_frames = false;
    cluster_cut (&c, true);
    cluster_pass (&c, DEADLINE / 2);
    assert_equal ();
  }
  assert_no_alarm ();
  cluster_free (&c);
}
END_TEST

/* Sessions that end after each of their first frames: some have begun on one
 * side only, which goes on from the higher position, and may send.
 */
START_TEST (no_alarm_where_one_side_began)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  for (unsigned lost = 0; lost < 12; lost++) {
    write_block (0, lost, 'x');
    c.hold_frames = true;
    cluster_write (&c, 0, &r, 0, TL_BLOCK, 'y'); /* it never arrives */
    cluster_cut (&c, true);
    for (unsigned frames = 0, steps = 0; frames < lost; steps++) {
      ck_assert_uint_lt (steps, 10000);
      c.now += 1000;
      cluster_run (&c);
      frames += carry (0);
      frames += frames < lost && carry (1);
    }
    c.hold_frames = false;
    cluster_cut (&c, true);
    cluster_pass (&c, DEADLINE);
    assert_equal ();
  }
  assert_no_alarm ();
  cluster_free (&c);
}
END_TEST

/* The role goes there and back, and frames with it. */
START_TEST (no_alarm_after_handovers)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  for (unsigned i = 0; i < 6; i++) {
    write_block (i % 2, i, 'x');
    if (i % 3 == 1) {
      cluster_cut (&c, true);
      cluster_pass (&c, DEADLINE / 2);
    }
    ck_assert_int_eq (cluster_command (&c, i % 2, TL_CMD_SWITCHOVER, 0),
                      TL_DONE);
  }
  cluster_cut (&c, true);
  cluster_pass (&c, DEADLINE);
  assert_equal ();
  assert_no_alarm ();
  cluster_free (&c);
}
END_TEST

/* One node's RAM has been made by a release that knew of no positions. */
START_TEST (no_alarm_after_an_update)
{
  for (unsigned i = 0; i < 2; i++) {
    cluster_init (&c, TL_POLICY_ERROR);
    c.keep = true;
    cluster_create (&c);
    cluster_kill (&c, i);
    memset ((char *)&c.nodes[i].kept + offsetof (struct tl_kept, position), 0,
            sizeof (struct tl_kept) - offsetof (struct tl_kept, position));
    cluster_start (&c, i);
    cluster_pass (&c, DEADLINE);
    write_block (0, 1, 'x');
    cluster_cut (&c, true);
    cluster_pass (&c, DEADLINE);
    assert_equal ();
    assert_no_alarm ();
    cluster_free (&c);
  }
}
END_TEST

/* A position stays at its end, which it comes to by a peer that errs. */
START_TEST (no_alarm_at_the_end)
{
  cluster_pair (&c, TL_POLICY_ERROR);
  c.nodes[1].core->kept->position = UINT64_MAX - 3;
  cluster_cut (&c, true);
  cluster_pass (&c, DEADLINE);
  for (unsigned i = 0; i < 6; i++) {
    write_block (0, i, 'x');
    cluster_cut (&c, true);
    cluster_pass (&c, DEADLINE);
  }
  ck_assert_uint_eq (c.nodes[0].core->kept->position, UINT64_MAX);
  assert_equal ();
  assert_no_alarm ();
  cluster_free (&c);
}
END_TEST

/* The header of a store that a released build made, and reads, has room for
 * what was added.
 */
START_TEST (kept_is_as_released)
{
  _Static_assert (offsetof (struct tl_kept, writes) == 24, "writes moved");
  _Static_assert (offsetof (struct tl_kept, position) == 65560,
                  "not at the end");
  _Static_assert (sizeof (struct tl_kept) <= 17 * 4096,
                  "it has grown by a page");
  ck_assert_uint_eq (sizeof (struct tl_kept), 65560 + 5 * sizeof (uint64_t));
}
END_TEST

UNIT_MAIN ("position", secondary_is_filled_anew, primary_steps_down,
           who_went_on_alone_goes_on, who_was_left_behind_is_filled_anew,
           target_is_filled_anew, older_store, both_put_back,
           no_alarm_where_a_part_arrived, no_alarm_where_frames_are_lost,
           no_alarm_where_one_side_began, no_alarm_after_handovers,
           no_alarm_after_an_update, no_alarm_at_the_end, kept_is_as_released)
