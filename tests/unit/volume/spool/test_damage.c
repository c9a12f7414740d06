/* A disk that gives back something else than was written. */
#include "lib/byte.h"
#include "core/frame.h"

#include "spools.h"

/* Put these two blocks in the place of the superblocks. */
static void
replace_supers (const unsigned char *bytes)
{
  memcpy (memory_disk.durable, bytes, 2 * TL_BLOCK);
  memcpy (memory_disk.seen, bytes, 2 * TL_BLOCK);
}

/* What the disk has of blocks that are full of BYTE is not that any more. */
static void
damage_content (int byte)
{
  unsigned char block[TL_BLOCK];
  unsigned found = 0;

  memset (block, byte, sizeof block);
  for (uint64_t at = 0; at < memory_disk.size; at += TL_BLOCK)
    if (memcmp (memory_disk.durable + at, block, sizeof block) == 0) {
      memory_disk_damage (at + 9);
      found++;
    }
  ck_assert_uint_gt (found, 0);
}

/* Three moments, in the log. */
static void
make_three (struct tl_spool_layout *at)
{
  struct tl_spool *spool = new_spool (3 * MIB);

  for (int i = 0; i < 3; i++)
    put_and_commit (spool, 2 * i, 1, 'a' + i);
  tl_spool_close (spool);
  tl_spool_lay_out (at, 3 * MIB);
}

static int
try_replace (struct tl_spool **spool)
{
  const struct tl_spool_config config = {.path = unit_path ("use"),
                                         .size = 3 * MIB,
                                         .volume = "v",
                                         .node = "a",
                                         .replace = true};

  return tl_spool_open (spool, &config, error, sizeof error);
}

/* It stays as it is until the caller allows more; then nothing of it is left.
 */
static void
is_replaced (const char *words)
{
  unsigned writes = memory_disk.writes;
  struct tl_spool_moment moment;
  struct tl_spool *spool;

  refuse (3 * MIB, TL_SPOOL_UNUSABLE, words);
  ck_assert_uint_eq (memory_disk.writes, writes);
  ck_assert_msg (try_replace (&spool) == 0, "%s", error);
  ck_assert (!tl_spool_moment (spool, &moment));
  memset (content, 0, sizeof content);
  put_and_commit (spool, 40, 2, 'n');
  spool = open_again (spool, 3 * MIB);
  check_content (spool, ids);
  tl_spool_close (spool);
}

START_TEST (damaged_magic)
{
  struct tl_spool_layout at;
  struct tl_spool *spool;

  make_three (&at);
  memory_disk_damage (0);
  spool = open_spool (3 * MIB);
  check_content (spool, 3);
  tl_spool_close (spool);
}
END_TEST

/* That may be the label of whoever has the partition now. */
START_TEST (overwritten_superblock)
{
  struct tl_spool_layout at;
  struct tl_spool *spool;
  unsigned writes;

  make_three (&at);
  memory_disk_damage (0);
  memory_disk_damage (510);
  writes = memory_disk.writes;
  ck_assert_int_eq (try_replace (&spool), TL_SPOOL_UNUSABLE);
  assert_says (error, "other data");
  ck_assert_uint_eq (memory_disk.writes, writes);
}
END_TEST

/* A new superblock must not vouch for content that was blanked. */
START_TEST (blanked_while_open)
{
  struct tl_spool *spool = new_spool (3 * MIB);

  put_and_commit (spool, 0, 1, 'a');
  memset (memory_disk.seen, 0, memory_disk.size);
  ck_assert_int_eq (commit (spool, true), -1);
  assert_says (error, "overwritten");
  tl_spool_close (spool);
}
END_TEST

/* The superblocks are the same, and the log is shorter. */
START_TEST (rolled_back_while_open)
{
  struct tl_spool *spool = new_spool (3 * MIB);
  struct tl_spool_layout at;

  tl_spool_lay_out (&at, 3 * MIB);
  put_and_commit (spool, 0, 1, 'a');
  put_and_commit (spool, 1, 1, 'b');
  ck_assert_int_eq (tl_spool_probe (spool, error, sizeof error), 0);
  memset (memory_disk.seen + (at.log + 1) * TL_BLOCK, 0, TL_BLOCK);
  ck_assert_int_eq (tl_spool_probe (spool, error, sizeof error), -1);
  assert_says (error, "overwritten");
  tl_spool_close (spool);
}
END_TEST

/* Version 1 has no UUID, and gets it with the next checkpoint. */
START_TEST (volume_uuid)
{
  struct tl_spool_config config = {.path = unit_path ("use"),
                                   .size = 3 * MIB,
                                   .volume = "v",
                                   .node = "a",
                                   .uuid = {{1}},
                                   .replace = true};
  struct tl_spool_layout at;
  struct tl_spool *spool;
  uint64_t id;

  make_three (&at);
  ck_assert_int_eq (tl_spool_open (&spool, &config, error, sizeof error), 0);
  check_content (spool, 3);
  ck_assert_uint_eq (memory_disk.durable[23], 1);
  tl_spool_label (spool, &config.uuid);
  put_and_commit (spool, 9, 1, 'd');
  ck_assert_uint_eq (memory_disk.durable[23], 2);
  spool = open_again (spool, 3 * MIB); /* without a state file */
  check_content (spool, 4);
  id = tl_spool_id (spool);
  tl_spool_close (spool);
  config.uuid.bytes[15] = 2;
  ck_assert_int_eq (tl_spool_open (&spool, &config, error, sizeof error),
                    TL_SPOOL_REFUSED);
  assert_says (error, "another volume");
  config.known = id;
  ck_assert_int_eq (tl_spool_open (&spool, &config, error, sizeof error), 0);
  tl_spool_close (spool);
}
END_TEST

START_TEST (damaged_superblock)
{
  struct tl_spool_layout at;
  struct tl_spool *spool;

  make_three (&at);
  for (unsigned slot = 0; slot < 2; slot++) {
    memory_disk_damage (slot * TL_BLOCK + 100);
    spool = open_spool (3 * MIB); /* which mends it */
    check_content (spool, 3);
    tl_spool_close (spool);
  }
  memory_disk_damage (100);
  memory_disk_damage (TL_BLOCK + 100);
  is_replaced ("neither superblock");
}
END_TEST

START_TEST (damaged_table)
{
  struct tl_spool_layout at;

  make_three (&at);
  memory_disk_damage (at.table[0] * TL_BLOCK + 100);
  memory_disk_damage (at.table[1] * TL_BLOCK + 100);
  is_replaced ("damaged");
}
END_TEST

/* Only the last record can have been torn by a crash. */
START_TEST (damaged_record)
{
  static const unsigned places[] = {0, 20, 60, 90, 4000};
  struct tl_spool_layout at;
  struct tl_spool *spool;

  for (unsigned i = 0; i < sizeof places / sizeof places[0]; i++) {
    for (unsigned record = 0; record < 2; record++) {
      make_three (&at);
      memory_disk_damage ((at.log + record) * TL_BLOCK + places[i]);
      is_replaced ("damaged");
    }
    make_three (&at);
    memory_disk_damage ((at.log + 2) * TL_BLOCK + places[i]);
    spool = open_spool (3 * MIB);
    memset (content + 4 * TL_BLOCK, 0, TL_BLOCK);
    check_content (spool, 2);
    tl_spool_close (spool);
  }
}
END_TEST

/* Its blocks are written again, and match it then: it is no moment for that. */
START_TEST (torn_record_stays_dropped)
{
  struct tl_spool_layout at;
  struct tl_spool *spool;

  make_three (&at);
  damage_content ('c');
  spool = open_spool (3 * MIB);
  put (spool, 4, 1, 'c');
  spool = open_again (spool, 3 * MIB);
  memset (content + 4 * TL_BLOCK, 0, TL_BLOCK);
  check_content (spool, 2);
  tl_spool_close (spool);
}
END_TEST

/* Nor does a moment that says that nothing is missing give way to an older one,
 * or an older one that said so come back.
 */
START_TEST (closed_moment_stays)
{
  struct tl_spool_layout at;
  struct tl_spool *spool;
  uint64_t end;

  for (unsigned reopened = 0; reopened < 2; reopened++) {
    make_three (&at);
    spool = open_spool (3 * MIB);
    put (spool, 9, 1, 'd');
    ck_assert_int_eq (commit (spool, true), 0);
    if (reopened)
      put_and_commit (spool, 9, 1, 'e');
    tl_spool_close (spool);
    damage_content (reopened ? 'e' : 'd');
    spool = open_spool (3 * MIB);
    end = 0;
    ck_assert_int_eq (tl_spool_read (spool, take, &end, error, sizeof error),
                      -1);
    tl_spool_close (fails (spool, "damaged"));
  }
}
END_TEST

/* A superblock that went back does not bring its moment back. */
START_TEST (old_superblock)
{
  struct tl_spool_layout at;
  struct tl_spool *spool;
  unsigned char old[2 * TL_BLOCK];

  make_three (&at);
  memcpy (old, memory_disk.durable, sizeof old);
  spool = open_spool (3 * MIB);
  for (int i = 0; i < 30; i++)
    put_and_commit (spool, i, 1, 'x');
  tl_spool_close (spool);
  replace_supers (old);
  is_replaced ("damaged");
}
END_TEST

START_TEST (damaged_content)
{
  struct tl_spool_layout at;
  struct tl_spool *spool;
  uint64_t end = 0;

  make_three (&at);
  damage_content ('a');
  spool = open_spool (3 * MIB);
  ck_assert_int_eq (tl_spool_read (spool, take, &end, error, sizeof error), -1);
  tl_spool_close (fails (spool, "damaged"));
}
END_TEST

START_TEST (newer_format)
{
  unsigned char bytes[2 * TL_BLOCK], *super = bytes + TL_BLOCK, *at = super + 8;
  struct tl_spool_layout layout;

  make_three (&layout);
  memcpy (bytes, memory_disk.durable, sizeof bytes);
  super[23] = 4;
  tl_put (&at, tl_payload_checksum (super + 16, TL_BLOCK - 16), 8);
  replace_supers (bytes);
  refuse (3 * MIB, TL_SPOOL_REFUSED, "a newer release has written it");
}
END_TEST

/* ---- Checksums that hold, of what makes no sense ---- */

/* One of the two would be missing from what is read back. */
START_TEST (two_blocks_in_one_place)
{
  const size_t entry = TL_SPOOL_RECORD + 8;
  struct tl_spool_record record;
  struct tl_spool_layout at;
  unsigned char *first, *second;

  make_three (&at);
  first = memory_disk.seen + at.log * TL_BLOCK;
  second = first + TL_BLOCK;
  ck_assert (tl_spool_decode_record (&record, second));
  memcpy (second + entry, first + entry, TL_SPOOL_ENTRY);
  tl_spool_encode_record (&record, second);
  is_replaced ("damaged");
}
END_TEST

START_TEST (senseless_superblock)
{
  unsigned char bytes[2 * TL_BLOCK];
  struct tl_spool_super supers[2];
  struct tl_spool_layout at;
  const size_t n = sizeof supers / sizeof supers[0];

  make_three (&at);
  for (size_t i = 0; i < n; i++)
    ck_assert_int_eq (tl_spool_decode_super (&supers[i], memory_disk.seen),
                      TL_SPOOL_GOOD);
  strcpy (supers[0].volume, "v\n");
  strcpy (supers[1].node, "\033[2J");
  for (size_t i = 0; i < n; i++) {
    tl_spool_encode_super (&supers[i], bytes);
    tl_spool_encode_super (&supers[i], bytes + TL_BLOCK);
    replace_supers (bytes);
    is_replaced ("neither superblock");
  }
}
END_TEST

/* The moment behind the last number would be gone after a restart. */
START_TEST (no_number_left)
{
  unsigned char bytes[2 * TL_BLOCK] = {0};
  struct tl_spool_super super;
  struct tl_spool *spool;

  tl_spool_close (new_spool (3 * MIB));
  ck_assert_int_eq (tl_spool_decode_super (&super, memory_disk.seen),
                    TL_SPOOL_GOOD);
  super.epoch = UINT64_MAX;
  tl_spool_encode_super (&super, bytes);
  spool = open_spool (3 * MIB); /* which flushes */
  replace_supers (bytes);
  spool = open_again (spool, 3 * MIB);
  ck_assert_int_eq (commit (spool, false), -1);
  tl_spool_close (fails (spool, "damaged"));
}
END_TEST

/* An earlier release would take the mark for the clean one. */
START_TEST (lossless_mark_takes_version_3)
{
  struct tl_spool_layout at;

  make_three (&at);
  for (unsigned i = 0; i < 4; i++) {
    struct tl_spool_moment found, moment = {.id = 9, .lossless = i < 2};
    struct tl_spool *spool = open_spool (3 * MIB);

    put (spool, 9, 1, 'd');
    ck_assert_int_eq (tl_spool_commit (spool, &moment, error, sizeof error), 0);
    ck_assert_int_eq (memory_disk.durable[23] == 3, moment.lossless);
    tl_spool_close (spool);
    spool = open_spool (3 * MIB);
    ck_assert (tl_spool_moment (spool, &found));
    ck_assert (found.lossless == moment.lossless && !found.closed);
    tl_spool_close (spool);
  }
}
END_TEST

UNIT_MAIN ("spool-damage", damaged_superblock, damaged_table, damaged_record,
           torn_record_stays_dropped, closed_moment_stays, old_superblock,
           damaged_content, newer_format, two_blocks_in_one_place,
           senseless_superblock, no_number_left, damaged_magic,
           overwritten_superblock, blanked_while_open, rolled_back_while_open,
           volume_uuid, lossless_mark_takes_version_3)
