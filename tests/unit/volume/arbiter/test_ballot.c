/* The disk arbiter: its format, and the rules that tests/ballot does not reach.
 */
#include "unit.h"

#include "arbiter/rules/format.h"

static struct disk {
  struct tl_ballot_header header;
  struct tl_ballot_entry blocks[1 + 2 * TL_BALLOT_RING];
  bool fenced, forgets;
} disks[3];

struct command {
  struct tl_ballot ballot;
  struct tl_visit visits[3];
};

static void
format (void)
{
  for (unsigned i = 0; i < 3; i++)
    disks[i].header = (struct tl_ballot_header){7, 0, i, 3, "v", "a"};
}

/* A cas; or a read, if OLD is NULL. */
static void
begin (struct command *c, const char *node, uint64_t writer, const char *old,
       const char *wanted)
{
  const struct tl_ballot_task task = {.verb =
                                          old ? TL_BALLOT_CAS : TL_BALLOT_READ,
                                      .count = 3,
                                      .ring = TL_BALLOT_RING,
                                      .volume = "v",
                                      .node = node,
                                      .writer = writer,
                                      .old = old,
                                      .wanted = wanted,
                                      .locked = true};

  tl_ballot_begin (&c->ballot, &task);
  for (unsigned i = 0; i < 3; i++)
    c->visits[i] = (struct tl_visit){.ring = TL_BALLOT_RING};
}

static void
visit_disk (struct disk *disk, struct tl_visit *visit)
{
  tl_visit_header (visit, &disk->header);
  while (visit->io != TL_VISIT_OVER) {
    const struct tl_ballot_entry *ring = &disk->blocks[tl_ballot_ring (
        visit->io == TL_VISIT_BIDS ? TL_BALLOT_BID : TL_BALLOT_VALUE)];

    if (visit->io == TL_VISIT_WRITE && disk->fenced) {
      tl_visit_failed (visit);
      return;
    }
    if (visit->io == TL_VISIT_WRITE && !disk->forgets)
      disk->blocks[tl_ballot_place (&visit->step)] = visit->step;
    for (unsigned i = 0; visit->io != TL_VISIT_WRITE && i < TL_BALLOT_RING; i++)
      if (ring[i].ballot != 0)
        tl_visit_entry (visit, &ring[i]);
    tl_visit_next (visit);
  }
}

/* Every disk does the step, and they answer in their order. */
static enum tl_ballot_next
step (struct command *c)
{
  enum tl_ballot_next next = TL_BALLOT_WAIT;

  for (unsigned i = 0; i < 3; i++) {
    tl_visit_begin (&c->visits[i], &c->ballot.step);
    visit_disk (&disks[i], &c->visits[i]);
  }
  for (unsigned i = 0; i < 3 && next == TL_BALLOT_WAIT; i++)
    next = tl_ballot_answer (&c->ballot, i, &c->visits[i].sight);
  return next;
}

static enum tl_ballot_next
finish (struct command *c)
{
  enum tl_ballot_next next;

  do
    next = step (c);
  while (next == TL_BALLOT_STEP);
  return next;
}

static struct command last;

static enum tl_ballot_next
run (const char *node, uint64_t writer, const char *old, const char *wanted)
{
  begin (&last, node, writer, old, wanted);
  return finish (&last);
}

START_TEST (a_third_node_has_no_side)
{
  format ();
  ck_assert_int_eq (run ("c", 3, NULL, NULL), TL_BALLOT_DONE);
  ck_assert_int_eq (run ("b", 2, "", "x"), TL_BALLOT_DONE);
  ck_assert_int_eq (run ("c", 3, NULL, NULL), TL_BALLOT_STRANGER);
  /* The values of side 0 pass the name on. */
  ck_assert_int_eq (run ("a", 1, "x", "y"), TL_BALLOT_DONE);
  for (unsigned i = 0; i < 3; i++)
    disks[i].blocks[1 + 1].ballot = disks[i].blocks[257 + 1].ballot = 0;
  ck_assert_int_eq (run ("c", 3, "y", "z"), TL_BALLOT_STRANGER);
  ck_assert_int_eq (run ("b", 2, "y", "z"), TL_BALLOT_DONE);
}
END_TEST

START_TEST (a_view_must_have_the_sides)
{
  const struct tl_view other = {1, 1, 0, "b", 2, {"b", "c"}, {0}};
  const struct tl_view right = {1, 1, 0, "b", 2, {"a", "b"}, {0}};

  format ();
  begin (&last, "b", 2, "", "x");
  last.ballot.task.view = &other;
  ck_assert_int_eq (finish (&last), TL_BALLOT_UNPAIRED);
  begin (&last, "b", 2, "", "x");
  last.ballot.task.view = &right;
  ck_assert_int_eq (finish (&last), TL_BALLOT_DONE);
}
END_TEST

START_TEST (twins_in_turn)
{
  format ();
  ck_assert_int_eq (run ("a", 1, "", "x"), TL_BALLOT_DONE);
  ck_assert_int_eq (run ("a", 2, "x", "y"), TL_BALLOT_DONE); /* or a reboot */
  ck_assert_int_eq (run ("a", 1, "y", "z"), TL_BALLOT_TWIN);
  ck_assert_int_eq (run ("a", 1, NULL, NULL), TL_BALLOT_TWIN);
}
END_TEST

/* In every order of their three steps, at most one wins, and the loser cannot
 * win by asking again.
 */
START_TEST (twins_at_once)
{
  static struct command twins[2];
  static const char *const wanted[] = {"x", "y"};

  for (unsigned order = 0; order < 64; order++) {
    enum tl_ballot_next next[2] = {TL_BALLOT_STEP, TL_BALLOT_STEP};
    unsigned winners = 0;

    memset (disks, 0, sizeof disks);
    format ();
    for (unsigned i = 0; i < 2; i++)
      begin (&twins[i], "a", 1 + i, "", wanted[i]);
    for (unsigned n = 0; n < 12; n++) {
      unsigned i = n < 6 ? order >> n & 1 : n & 1;

      if (next[i] == TL_BALLOT_STEP)
        next[i] = step (&twins[i]);
    }
    for (unsigned i = 0; i < 2; i++) {
      if (next[i] != TL_BALLOT_DONE)
        next[i] = run ("a", 1 + i, "", wanted[i]);
      winners += next[i] == TL_BALLOT_DONE ||
                 (next[i] == TL_BALLOT_LOST &&
                  strcmp (last.ballot.value.record, wanted[i]) == 0);
    }
    ck_assert_msg (winners <= 1, "two winners in order %u", order);
  }
}
END_TEST

START_TEST (a_fenced_machine_reads_and_loses)
{
  format ();
  disks[0].fenced = true; /* so it misses the value */
  ck_assert_int_eq (run ("b", 2, "", "x"), TL_BALLOT_DONE);
  disks[1].fenced = disks[2].fenced = true;
  ck_assert_int_eq (run ("a", 1, "", "y"), TL_BALLOT_LOST);
  ck_assert_str_eq (last.ballot.value.record, "x");
  ck_assert_int_eq (run ("a", 1, NULL, NULL), TL_BALLOT_DONE);
  ck_assert_int_eq (run ("a", 1, "x", "y"), TL_BALLOT_UNWRITABLE);
}
END_TEST

START_TEST (disks_that_do_not_count)
{
  format ();
  disks[0].header.set = 8;
  ck_assert_int_eq (run ("a", 1, "", "x"), TL_BALLOT_DONE);
  ck_assert_uint_eq (disks[0].blocks[257 + 2].ballot, 0);
  disks[1].header.index = 2;
  ck_assert_int_eq (run ("a", 1, NULL, NULL), TL_BALLOT_UNREADABLE);
  format ();
  disks[0].header.count = disks[1].header.count = 1;
  ck_assert_int_eq (run ("a", 1, NULL, NULL), TL_BALLOT_UNREADABLE);
  format ();
  disks[0].header.volume[0] = disks[1].header.volume[0] = 'w';
  ck_assert_int_eq (run ("a", 1, NULL, NULL), TL_BALLOT_UNREADABLE);
  format ();
  disks[0].forgets = disks[1].forgets = true;
  ck_assert_int_eq (run ("a", 1, "x", "y"), TL_BALLOT_UNWRITABLE);
}
END_TEST

START_TEST (leftovers_of_another_set)
{
  format ();
  ck_assert_int_eq (run ("b", 2, "", "x"), TL_BALLOT_DONE);
  for (unsigned i = 0; i < 3; i++)
    disks[i].header.set = 8;
  ck_assert_int_eq (run ("c", 3, "", "y"), TL_BALLOT_DONE);
}
END_TEST

START_TEST (every_bit_is_checked)
{
  const struct tl_ballot_header header = {7, 9, 2, 3, "v", "a"};
  struct tl_ballot_entry entry = {TL_BALLOT_VALUE, 7, 259, 5, "b",
                                  {1, 2, 3},       ""};
  struct tl_ballot_header header_copy;
  struct tl_ballot_entry copy;
  unsigned char blocks[2][TL_BALLOT_BLOCK];

  memset (entry.record, '~', TL_BALLOT_RECORD - 1);
  tl_ballot_encode_header (blocks[0], &header);
  tl_ballot_encode_entry (blocks[1], &entry);
  for (unsigned bit = 0; bit < 768 * 8; bit++) {
    blocks[0][bit / 8] ^= 1U << bit % 8;
    blocks[1][bit / 8] ^= 1U << bit % 8;
    ck_assert (!tl_ballot_decode_header (&header_copy, blocks[0]) &&
               !tl_ballot_decode_entry (&copy, 4, blocks[1]));
    blocks[0][bit / 8] ^= 1U << bit % 8;
    blocks[1][bit / 8] ^= 1U << bit % 8;
  }
  ck_assert (tl_ballot_decode_header (&header_copy, blocks[0]));
  ck_assert_mem_eq (&header_copy, &header, sizeof header);
  ck_assert (tl_ballot_decode_entry (&copy, 4, blocks[1]));
  ck_assert_str_eq (copy.record, entry.record);
  ck_assert (!tl_ballot_decode_entry (&copy, 5, blocks[1]));
  ck_assert (!tl_ballot_decode_entry (&copy, 260, blocks[1]));
  ck_assert (!tl_ballot_decode_header (&header_copy, blocks[1]));
}
END_TEST

UNIT_MAIN ("ballot", a_third_node_has_no_side, a_view_must_have_the_sides,
           twins_in_turn, twins_at_once, a_fenced_machine_reads_and_loses,
           disks_that_do_not_count, leftovers_of_another_set,
           every_bit_is_checked)
