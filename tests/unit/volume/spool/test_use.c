/* What a spool takes and gives back, and how it fails. */
#include "spools.h"

START_TEST (nothing_yet)
{
  struct tl_spool *spool = new_spool (MIB);
  struct tl_spool_moment moment;

  for (int i = 0; i < 2; i++) {
    ck_assert (!tl_spool_moment (spool, &moment));
    ck_assert_int_eq (tl_spool_read (spool, never, NULL, error, sizeof error),
                      0);
    spool = open_again (spool, MIB);
  }
  tl_spool_close (spool);
}
END_TEST

START_TEST (changes_in_any_order)
{
  struct tl_spool *spool = new_spool (3 * MIB);

  put (spool, 700, 3, 'a');
  put (spool, 5, 1, 'b');
  put (spool, 4, 3, 'c');
  put_and_commit (spool, 701, 1, 'd');
  check_content (spool, 1);
  put (spool, 5, 1, 'e'); /* its neighbours stay in the other place */
  put (spool, 702, 1, 'f');
  put_and_commit (spool, 702, 1, 'g');
  check_content (spool, 2);
  spool = open_again (spool, 3 * MIB);
  check_content (spool, 2);
  tl_spool_close (spool);
}
END_TEST

START_TEST (zeroes)
{
  struct tl_spool *spool = new_spool (3 * MIB);
  uint64_t end = 0;

  put_and_commit (spool, 10, 20, 'a');
  put_and_commit (spool, 12, 3, 0);
  put (spool, 20, 5, 0);
  put_and_commit (spool, 21, 1, 'b');
  spool = open_again (spool, 3 * MIB);
  check_content (spool, 3);
  put_and_commit (spool, 13, 1, 'c');
  put_and_commit (spool, 0, 768, 0);
  spool = open_again (spool, 3 * MIB);
  check_content (spool, 5);
  ck_assert_int_eq (tl_spool_read (spool, never, &end, error, sizeof error), 0);
  tl_spool_close (spool);
}
END_TEST

START_TEST (full_volume)
{
  struct tl_spool *spool = new_spool (3 * MIB);

  for (int i = 0; i < 3; i++) {
    put_and_commit (spool, 0, 768, 'a' + i);
    spool = open_again (spool, 3 * MIB);
    check_content (spool, i + 1);
  }
  tl_spool_close (spool);
}
END_TEST

/* The last moment stays, and of the rest only the last content does. */
START_TEST (again_and_again)
{
  struct tl_spool *spool = new_spool (3 * MIB);

  put_and_commit (spool, 0, 768, 'a');
  for (int i = 0; i < 5; i++)
    put (spool, 0, 768, 'b' + i);
  spool = open_again (spool, 3 * MIB);
  memset (content, 'a', sizeof content);
  check_content (spool, 1);
  for (int i = 0; i < 5; i++)
    put (spool, 0, 768, 'b' + i);
  ck_assert_int_eq (commit (spool, false), 0);
  spool = open_again (spool, 3 * MIB);
  check_content (spool, 2);
  tl_spool_close (spool);
}
END_TEST

/* What a lone node waits for: its data, a record, and one flush. */
START_TEST (small_moment_is_cheap)
{
  struct tl_spool *spool = new_spool (3 * MIB);
  unsigned writes = memory_disk.writes, flushes = memory_disk.flushes;

  for (int i = 0; i < 10; i++)
    put_and_commit (spool, i, 1, 'a');
  ck_assert_uint_eq (memory_disk.writes - writes, 20);
  ck_assert_uint_eq (memory_disk.flushes - flushes, 10);
  tl_spool_close (spool);
}
END_TEST

START_TEST (log_begins_anew)
{
  struct tl_spool *spool = new_spool (3 * MIB);

  for (int i = 0; i < 100; i++) {
    put_and_commit (spool, i * 7 % 768, 1, i + 1);
    if (i % 3 == 0)
      spool = open_again (spool, 3 * MIB);
    check_content (spool, i + 1);
  }
  tl_spool_close (spool);
}
END_TEST

static bool
take_one (void *opaque, uint64_t offset, uint64_t length, const void *bytes)
{
  ++*(int *)opaque;
  return false;
}

START_TEST (reading_ends_early)
{
  struct tl_spool *spool = new_spool (3 * MIB);
  int calls = 0;

  put_and_commit (spool, 0, 768, 'a');
  ck_assert_int_eq (
      tl_spool_read (spool, take_one, &calls, error, sizeof error), 0);
  ck_assert_int_eq (calls, 1);
  check_content (spool, 1);
  tl_spool_close (spool);
}
END_TEST

START_TEST (dropped)
{
  struct tl_spool *spool = new_spool (3 * MIB);
  static unsigned char before[sizeof content];

  put_and_commit (spool, 0, 100, 'a');
  memcpy (before, content, sizeof content);
  put (spool, 50, 100, 'b');
  put (spool, 20, 3, 0);
  spool = open_again (spool, 3 * MIB);
  memcpy (content, before, sizeof content);
  check_content (spool, 1);
  put_and_commit (spool, 99, 2, 'c');
  spool = open_again (spool, 3 * MIB);
  check_content (spool, 2);
  tl_spool_close (spool);
}
END_TEST

/* More than a record takes. */
START_TEST (many_changes)
{
  const uint64_t blocks = 70000;
  struct tl_spool *spool = new_spool (blocks * TL_BLOCK);

  put_and_commit (spool, 0, 5, 'a');
  put_and_commit (spool, 3, 1, 'b');
  ck_assert_int_eq (try_put (spool, 0, blocks, NULL), 0);
  spool = open_again (spool, blocks * TL_BLOCK);
  check_content (spool, 2);
  ck_assert_int_eq (try_put (spool, 0, blocks, NULL), 0);
  put_and_commit (spool, 700, 1, 'c');
  memset (content, 0, 5 * TL_BLOCK);
  check_content (spool, 3);
  spool = open_again (spool, blocks * TL_BLOCK);
  check_content (spool, 3);
  tl_spool_close (spool);
}
END_TEST

/* Writes that 32 blocks take where GAPS of one block come before much room. */
static unsigned
writes_behind_gaps (uint64_t gaps)
{
  enum { BLOCKS = 3 * MIB / TL_BLOCK };
  struct tl_spool *spool = new_spool (3 * MIB);
  unsigned writes;

  put_and_commit (spool, 0, BLOCKS, 1);
  for (uint64_t i = 0; i < gaps; i++)
    put (spool, 2 * i, 1, 0);
  ck_assert_int_eq (commit (spool, false), 0);
  spool = open_again (spool, 3 * MIB);
  writes = memory_disk.writes;
  put (spool, BLOCKS - 32, 32, 2);
  writes = memory_disk.writes - writes;
  ck_assert_int_eq (commit (spool, false), 0);
  check_content (spool, 3);
  tl_spool_close (spool);
  return writes;
}

/* But the search ends: there may be nothing else. */
START_TEST (small_gaps_are_left)
{
  ck_assert_uint_eq (writes_behind_gaps (15), 1);
  ck_assert_uint_eq (writes_behind_gaps (32), 3);
}
END_TEST

/* The free places are scattered, and a block changes twice in one call. */
START_TEST (scattered)
{
  enum { BLOCKS = 3 * MIB / TL_BLOCK, MOST = 500 };
  static unsigned char bytes[MOST][TL_BLOCK];
  struct tl_spool *spool = new_spool (3 * MIB);
  struct tl_blocks runs[MOST];
  uint64_t seed = 1;

  for (unsigned round = 1; round <= 40; round++) {
    unsigned n = round % 2 ? MOST : 8, among = round % 2 ? BLOCKS : 3;

    for (unsigned i = 0; i < n; i++) {
      runs[i] = (struct tl_blocks){unit_random (&seed) % among, 1, true};
      snprintf ((char *)bytes[i], TL_BLOCK, "%u %u", round, i);
      memcpy (content + runs[i].block * TL_BLOCK, bytes[i], TL_BLOCK);
    }
    ck_assert_int_eq (tl_spool_put (spool, runs, n, bytes, error, sizeof error),
                      0);
    ck_assert_int_eq (commit (spool, false), 0);
    check_content (spool, round);
  }
  tl_spool_close (spool);
}
END_TEST

START_TEST (failed_write)
{
  struct tl_spool *spool = new_spool (3 * MIB);
  unsigned char bytes[TL_BLOCK] = "new";

  put_and_commit (spool, 0, 10, 'a');
  memory_disk.fail_write = true;
  ck_assert_int_eq (try_put (spool, 5, 1, bytes), -1);
  spool = fails (spool, "cannot write the spool: Input/output error");
  check_content (spool, 1);
  memory_disk.fail_write = true;
  ck_assert_int_eq (commit (spool, false), -1);
  spool = fails (spool, "cannot write the spool: Input/output error");
  check_content (spool, 1);
  tl_spool_close (spool);
}
END_TEST

START_TEST (failed_flush)
{
  struct tl_spool *spool = new_spool (3 * MIB);
  unsigned char bytes[TL_BLOCK] = "new";

  put_and_commit (spool, 0, 10, 'a');
  for (int closed = 0; closed < 2; closed++) {
    ck_assert_int_eq (try_put (spool, 5, 1, bytes), 0);
    memory_disk.fail_flush = true;
    ck_assert_int_eq (commit (spool, closed), -1);
    spool = fails (spool, "cannot write the spool: Input/output error");
    check_content (spool, 1);
  }
  tl_spool_close (spool);
}
END_TEST

UNIT_MAIN ("spool-use", nothing_yet, changes_in_any_order, zeroes, full_volume,
           again_and_again, small_moment_is_cheap, log_begins_anew,
           reading_ends_early, dropped, many_changes, small_gaps_are_left,
           scattered, failed_write, failed_flush)
