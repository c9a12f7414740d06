/* Today's readers open what a node and its arbiter have stored. */
#include "samples.h"

#include "arbiter/rules/format.h"
#include "lib/host.h"
#include "node/shared.h"
#include "spool/spool.h"
#include "state/record.h"
#include "state/state.h"
#include "store/store.h"

#include <sys/stat.h>

#define BLOCKS 300
#define SIZE (BLOCKS * UINT64_C (4096))
#define VIEW_ID(number) (UINT64_C (0xf000000000000a00) + (number))
#define INCARNATION UINT64_C (0xfedcba9876543210)
#define PEER_INCARNATION UINT64_C (0x1111222233334444)
#define SPOOL_ID UINT64_C (0x8123456789abcdef)
#define PEER_KEY "0123456789abcdefghijklmnopqrstuvwxyzABCDE+/="
#define POSITION UINT64_C (5000000022)

static char error[1024];

static const struct tl_uuid uuid = {{0x00, 0x11, 0x22, 0x33, 0x44, 0x55, 0x66,
                                     0x77, 0x88, 0x99, 0xaa, 0xbb, 0xcc, 0xdd,
                                     0xee, 0xff}};

/* ---- Views ---- */

static const struct tl_mark no_mark,
    drained = {.kind = TL_MARK_DRAINED,
               .n_pools = 2,
               .pools = {TANK, SECOND_POOL}},
    lost = {.kind = TL_MARK_LOST, .n_pools = 1, .pools = {SECOND_POOL}};

/* In the samples, an even view has both nodes and an odd one only PRIMARY. */
static void
check_view (const struct tl_view *view, uint64_t number, const char *primary,
            const struct tl_mark *mark)
{
  bool both = number % 2 == 0;

  ck_assert_uint_eq (view->number, number);
  ck_assert_uint_eq (view->id, VIEW_ID (number));
  ck_assert_uint_eq (view->parent, VIEW_ID (number - 1));
  ck_assert_str_eq (view->primary, primary);
  ck_assert_uint_eq (view->n_members, both ? 2 : 1);
  ck_assert_str_eq (view->members[0], both ? "alpha" : primary);
  ck_assert_str_eq (view->members[1], both ? "beta" : "");
  ck_assert_int_eq (view->mark.kind, mark->kind);
  ck_assert_uint_eq (view->mark.n_pools, mark->n_pools);
  ck_assert_mem_eq (view->mark.pools, mark->pools, sizeof mark->pools);
  ck_assert_uint_eq (view->mark.renewals, mark->renewals);
}

static struct tl_record
load_state (const char *sample)
{
  struct tl_record record;

  ck_assert_msg (tl_state_load (unpack (sample, "slog0.state"), &record, error,
                                sizeof error) == 0,
                 "%s: %s", sample, error);
  return record;
}

/* The release that wrote SAMPLE can still read it after a write. */
static void
check_written_back (const char *sample, const struct tl_record *record)
{
  FILE *file = fopen (unpack (sample, "slog0.state"), "re");
  const char *why;
  char bytes[4096] = "", *text = tl_record_print (record, &why);

  ck_assert (file && text && fread (bytes, 1, sizeof bytes - 1, file) > 0);
  ck_assert_msg (strncmp (bytes, text, strlen (text)) == 0, "%s differs",
                 sample);
  fclose (file);
  free (text);
}

static void
check_state (const char *sample, unsigned version)
{
  struct tl_record record = load_state (sample);

  ck_assert_str_eq (record.volume, "slog0");
  ck_assert_str_eq (record.node, "alpha");
  ck_assert_str_eq (record.peer, "beta");
  ck_assert_uint_eq (record.size, SIZE);
  ck_assert_mem_eq (&record.uuid, &uuid, sizeof uuid);
  ck_assert_uint_eq (record.incarnation, INCARNATION);
  ck_assert_uint_eq (record.peer_view, VIEW_ID (11));
  check_view (&record.view, 12, "beta", version >= 4 ? &drained : &no_mark);
  check_view (&record.proposal, 13, "alpha", version >= 4 ? &lost : &no_mark);
  ck_assert_uint_eq (record.n_history, 2);
  check_view (&record.history[0], 11, "beta", &no_mark);
  check_view (&record.history[1], 10, "alpha", &no_mark);
  ck_assert_uint_eq (record.n_waived, version >= 2 ? 2 : 0);
  for (unsigned i = 0; i < record.n_waived; i++) {
    ck_assert_uint_eq (record.waived[i].number, 14 + i);
    ck_assert_uint_eq (record.waived[i].id, VIEW_ID (14 + i));
  }
  ck_assert_uint_eq (record.spool, version >= 3 ? SPOOL_ID : 0);
  ck_assert_str_eq (record.pin.key, version >= 5 ? PEER_KEY : "");
  ck_assert_int_eq (record.pin.plain, version < 5);
  check_written_back (sample, &record);
}

START_TEST (state_files)
{
  check_state ("state-1", 1);
  check_state ("state-2", 2);
  check_state ("state-3", 3);
  check_state ("state-4", 4);
  check_state ("state-5", 5);
}
END_TEST

static void
check_record (const char *text, uint64_t number, const char *primary,
              const struct tl_mark *mark)
{
  struct tl_view view;
  struct tl_uuid found;

  ck_assert_msg (tl_view_parse (text, &found, &view) == 0, "%s", text);
  ck_assert_mem_eq (&found, &uuid, sizeof uuid);
  check_view (&view, number, primary, mark);
}

START_TEST (arbiter_records)
{
  struct tl_mark renewed = drained;
  char text[TL_VIEW_TEXT];

  renewed.renewals = 21;
  ck_assert (host_line (SAMPLES "/arbiter-2-drained", text, sizeof text));
  check_record (text, 12, "beta", &renewed);
  ck_assert (host_line (SAMPLES "/arbiter-2-lost", text, sizeof text));
  check_record (text, 13, "alpha", &lost);
}
END_TEST

/* ---- The arbiter's disk ---- */

#define SET UINT64_C (0xaf51e4b88387a464)

/* The third disk of three.  Ballot 2 added it, and ballot 4 was a cas. */
static void
check_entry (const struct tl_ballot_entry *entry, enum tl_ballot_kind kind,
             uint64_t ballot)
{
  bool value = kind == TL_BALLOT_VALUE;

  ck_assert_int_eq (entry->kind, kind);
  ck_assert_uint_eq (entry->set, SET);
  ck_assert_uint_eq (entry->ballot, ballot);
  ck_assert_uint_eq (entry->writer, UINT64_C (0x1f30b14edde83a81));
  ck_assert_str_eq (entry->node, value ? "beta" : "");
  ck_assert (entry->since[0] == 0 && entry->since[1] == 0);
  ck_assert_uint_eq (entry->since[2], value ? 2 : 0);
  if (!value)
    ck_assert_str_eq (entry->record, "");
  else if (ballot == 2)
    check_record (entry->record, 12, "beta", &no_mark);
  else
    check_record (entry->record, 13, "alpha", &no_mark);
}

static void
check_ring (int disk, enum tl_ballot_kind kind)
{
  unsigned first = tl_ballot_ring (kind), n = 0;
  unsigned char block[TL_BALLOT_BLOCK];
  struct tl_ballot_entry entry;

  for (unsigned place = first; place < first + TL_BALLOT_RING; place++) {
    ck_assert_int_eq (
        pread (disk, block, sizeof block, (off_t)(place * sizeof block)),
        sizeof block);
    if (tl_ballot_decode_entry (&entry, place, block))
      check_entry (&entry, kind, ++n * UINT64_C (2));
  }
  ck_assert_uint_eq (n, 2);
}

START_TEST (arbiter_disk)
{
  int disk = open (unpack ("arbiter-disk.gz", "disk"), O_RDONLY | O_CLOEXEC);
  unsigned char block[TL_BALLOT_BLOCK];
  struct tl_ballot_header header;

  ck_assert_int_ne (disk, -1);
  ck_assert_int_ge (lseek (disk, 0, SEEK_END), TL_BALLOT_SPACE);
  ck_assert_int_eq (pread (disk, block, sizeof block, 0), sizeof block);
  ck_assert (tl_ballot_decode_header (&header, block));
  ck_assert_uint_eq (header.set, SET);
  ck_assert_uint_eq (header.since, 2);
  ck_assert_uint_eq (header.index, 2);
  ck_assert_uint_eq (header.count, 3);
  ck_assert_str_eq (header.volume, "slog0");
  ck_assert_str_eq (header.node, "alpha");
  check_ring (disk, TL_BALLOT_BID);
  check_ring (disk, TL_BALLOT_VALUE);
  close (disk);
}
END_TEST

/* ---- The volume's content ---- */

/* What a reader has found. */
static unsigned char found[SIZE];
static bool has_content[BLOCKS];

/* Each sample had 22 rounds of writes, and round N wrote block 13 * N.  The
 * first also wrote both ends.  The last also overwrote block 13, and trimmed
 * block 26.  0: BLOCK has no content.
 */
static unsigned
last_round (unsigned block)
{
  if (block == 0 || block == BLOCKS - 1)
    return 1;
  if (block == 13)
    return 22;
  return block % 13 == 0 && block != 26 ? block / 13 : 0;
}

static void
check_content (void)
{
  for (unsigned block = 0; block < BLOCKS; block++) {
    unsigned round = last_round (block);
    unsigned char bytes[SIZE / BLOCKS] = {};

    for (unsigned i = 0; round != 0 && i < sizeof bytes; i++)
      bytes[i] = (7 * block + 31 * round + i) % 251;
    ck_assert_msg (
        has_content[block] == (round != 0) &&
            memcmp (found + block * sizeof bytes, bytes, sizeof bytes) == 0,
        "block %u differs", block);
  }
}

/* ---- The spool, and the saved copy ---- */

static bool
take (void *unused, uint64_t offset, uint64_t length, const void *bytes)
{
  ck_assert_uint_le (offset + length, SIZE);
  memcpy (found + offset, bytes, length);
  memset (has_content + offset / TL_BLOCK, true, length / TL_BLOCK);
  return true;
}

/* SPOOL is closed. */
static void
check_spool (struct tl_spool *spool, uint64_t id, bool closed, bool lossless)
{
  struct tl_spool_moment moment;

  ck_assert (tl_spool_moment (spool, &moment));
  ck_assert_uint_eq (moment.id, id);
  ck_assert_uint_eq (moment.view, 12);
  ck_assert_uint_eq (moment.position, POSITION);
  ck_assert_uint_eq (moment.time, 1798000022);
  ck_assert_int_eq (moment.closed, closed);
  ck_assert_int_eq (moment.lossless, lossless);
  ck_assert_uint_eq (tl_spool_bytes (spool), 23 * TL_BLOCK);
  ck_assert_msg (tl_spool_read (spool, take, NULL, error, sizeof error) == 0,
                 "%s", error);
  check_content ();
  tl_spool_close (spool);
}

static struct tl_spool_config
unpack_spool (const char *sample)
{
  return (struct tl_spool_config){.path = unpack (sample, "spool"),
                                  .size = SIZE,
                                  .volume = "slog0",
                                  .node = "alpha",
                                  .uuid = uuid,
                                  .existing = true};
}

/* As after a crash: the last checkpoints are only in the spool's journal. */
static void
check_spool_file (const char *sample, unsigned version, uint64_t id)
{
  struct tl_spool_config config = unpack_spool (sample), foreign = config;
  struct tl_spool *spool;
  struct stat file;

  /* No field records the layout, so it must not change within a version. */
  ck_assert_int_eq (stat (config.path, &file), 0);
  ck_assert_uint_eq (tl_spool_space (SIZE), (uint64_t)file.st_size);
  foreign.uuid.bytes[15]++;
  ck_assert_int_eq (tl_spool_inspect (&foreign, false, error, sizeof error),
                    version >= 2 ? TL_SPOOL_REFUSED : 0);
  ck_assert_msg (tl_spool_open (&spool, &config, error, sizeof error) == 0,
                 "%s", error);
  ck_assert_uint_eq (tl_spool_id (spool), id);
  ck_assert_uint_eq (tl_spool_number (spool), 22);
  check_spool (spool, SPOOL_ID, false, version >= 3);
}

START_TEST (spool_1)
{
  check_spool_file ("spool-1.gz", 1, UINT64_C (0x57cf15185fe11227));
}
END_TEST

START_TEST (spool_2)
{
  check_spool_file ("spool-2.gz", 2, UINT64_C (0x1f34e891883736a4));
}
END_TEST

START_TEST (spool_3)
{
  check_spool_file ("spool-3.gz", 3, UINT64_C (0xd9bf83718e3f6482));
}
END_TEST

/* The first layout also called itself version 1, and has no reader.  It must
 * never pass for a spool with other content, even on a larger partition.
 */
START_TEST (spool_draft_is_not_misread)
{
  struct tl_spool_config config = unpack_spool ("spool-draft.gz");
  struct tl_spool *spool;

  ck_assert_int_eq (tl_spool_open (&spool, &config, error, sizeof error),
                    TL_SPOOL_UNUSABLE);
  assert_says (error, "its end is missing");
  ck_assert_int_eq (truncate (config.path, 4 * MIB), 0);
  ck_assert_int_eq (tl_spool_open (&spool, &config, error, sizeof error),
                    TL_SPOOL_UNUSABLE);
  assert_says (error, "it is not what was written");
}
END_TEST

/* These two files are found by the name of the state file. */
static struct tl_node node = {
    .config = {.volume = "slog0", .node = "alpha", .size = SIZE}};

START_TEST (saved_copy)
{
  struct tl_record record = load_state ("state-1");

  unpack ("saved-copy.gz", "slog0.state.saved");
  node.config.state = unit_path ("slog0.state");
  ck_assert_int_eq (tl_saved_open (&node, &record, NULL, error, sizeof error),
                    0);
  ck_assert (node.saved.read && node.saved.spool);
  check_spool (node.saved.spool, INCARNATION, true, false);
}
END_TEST

START_TEST (checkpoint_file)
{
  struct tl_past checkpoint;

  unpack ("checkpoint", "slog0.state.checkpoint");
  node.config.state = unit_path ("slog0.state");
  node.config.spool = unit_path ("spool");
  checkpoint = tl_checkpoint_load (&node);
  ck_assert_uint_eq (checkpoint.id, SPOOL_ID);
  ck_assert_uint_eq (checkpoint.number, 22);
}
END_TEST

/* ---- store= ---- */

/* A header is valid only in its own boot, and beside its own file.  So the copy
 * gets this boot's id at byte 16, and the new inode number at byte 64.
 */
static struct tl_store *
open_store (const char *sample, const char *header_sample)
{
  struct tl_store_config config = {.size = SIZE,
                                   .path = unpack (sample, "store")};
  int header =
      open (unpack (header_sample, "store.header"), O_WRONLY | O_CLOEXEC);
  struct tl_store *store;
  struct stat file;
  uint64_t inode;
  char boot[40];

  ck_assert (host_line ("/proc/sys/kernel/random/boot_id", boot, sizeof boot));
  ck_assert_int_eq (stat (config.path, &file), 0);
  inode = file.st_ino;
  ck_assert_int_eq (pwrite (header, boot, 36, 16), 36);
  ck_assert_int_eq (pwrite (header, &inode, 8, 64), 8);
  close (header);
  ck_assert_msg (tl_store_open (&store, &config, error, sizeof error) == 0,
                 "%s", error);
  return store;
}

/* KEPT has the fields in which the samples differ.  STORE is closed. */
static void
check_store (struct tl_store *store, struct tl_kept *kept)
{
  uint64_t *words;
  struct tl_map dirty;

  kept->incarnation = INCARNATION;
  kept->map_incarnation = PEER_INCARNATION;
  kept->data = TL_COMPLETE;
  kept->writes[0].first = 13;
  kept->writes[0].count = 1;
  kept->writes[4095].first = 285;
  kept->writes[4095].count = 2;
  ck_assert (memcmp (tl_store_kept (store, &words), kept, sizeof *kept) == 0);
  tl_map_over (&dirty, words, BLOCKS);
  ck_assert_uint_eq (dirty.count, 2);
  ck_assert (tl_map_test (&dirty, 39) && tl_map_test (&dirty, BLOCKS - 1));

  tl_store_read (store, 0, SIZE, found);
  for (unsigned block = 0; block < BLOCKS; block++)
    has_content[block] = tl_map_test (tl_store_allocated (store), block);
  check_content ();
  tl_store_close (store);
}

/* The process was killed in the middle of the last write of block 13. */
START_TEST (store_1)
{
  static struct tl_kept kept;

  check_store (open_store ("store-1.gz", "store-1.header.gz"), &kept);
}
END_TEST

/* The process was killed at the trim of block 26.  Blocks 1 and 298 still have
 * bytes from before the store was cleared.
 */
START_TEST (store_2)
{
  static struct tl_kept kept = {
      .position = POSITION,
      .seen = {{PEER_INCARNATION, POSITION - 2}, {0x5555666677778888, 17}}};

  check_store (open_store ("store-2.gz", "store-2.header.gz"), &kept);
}
END_TEST

UNIT_MAIN ("stored-volume", state_files, arbiter_records, arbiter_disk, spool_1,
           spool_2, spool_3, spool_draft_is_not_misread, saved_copy,
           checkpoint_file, store_1, store_2)
