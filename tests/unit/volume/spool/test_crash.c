/* The power is cut, or the process killed, at any write or flush: what is read
 * back is the last moment, or the one that was being committed, and nothing of
 * another.  A failure names its seed behind the name of the test.
 */
#include "spool/format.h"

#include "memory_disk.h"
#include "unit.h"

#define BLOCKS 40
#define VERSIONS 4 /* so few that the same content comes again */
#define SEEDS 200
#define LIVES 6 /* of a spool, with each seed */

/* The version of each block, 0: no content. */
struct content {
  uint64_t id; /* of the moment, 0: none */
  bool closed;
  unsigned versions[BLOCKS];
};

static struct content last, next;
static bool in_doubt; /* NEXT was being committed */
static uint64_t seed, ids;
static char error[512];

static void
fill (unsigned char *bytes, uint64_t block, unsigned version)
{
  uint64_t state = block * VERSIONS + version, word;

  for (size_t i = 0; i < TL_BLOCK; i += sizeof word) {
    word = i == 0 ? version : unit_random (&state);
    memcpy (bytes + i, &word, sizeof word);
  }
}

static bool
take (void *opaque, uint64_t offset, uint64_t length, const void *bytes)
{
  struct content *content = opaque;
  unsigned char expected[TL_BLOCK];
  uint64_t version;

  for (uint64_t at = 0; at < length; at += TL_BLOCK) {
    const char *block = (const char *)bytes + at;

    memcpy (&version, block, sizeof version);
    fill (expected, (offset + at) / TL_BLOCK, (unsigned)version);
    ck_assert_mem_eq (block, expected, TL_BLOCK);
    content->versions[(offset + at) / TL_BLOCK] = (unsigned)version;
  }
  return true;
}

/* NULL: the power was cut on the way. */
static struct tl_spool *
open_spool (void)
{
  const struct tl_spool_config config = {.path = unit_path ("crash"),
                                         .size = BLOCKS * TL_BLOCK,
                                         .volume = "v",
                                         .node = "a"};
  struct tl_spool *spool = NULL;

  if (tl_spool_open (&spool, &config, error, sizeof error) == 0)
    return spool;
  ck_assert_msg (memory_disk.left == 0, "%s", error);
  return NULL;
}

static void
compare (struct tl_spool *spool)
{
  struct content found = {0};
  struct tl_spool_moment moment;

  if (tl_spool_moment (spool, &moment))
    found.id = moment.id;
  found.closed = moment.closed;
  ck_assert_msg (tl_spool_read (spool, take, &found, error, sizeof error) == 0,
                 "%s", error);
  if (in_doubt && found.id == next.id)
    last = next;
  ck_assert_uint_eq (found.id, last.id);
  ck_assert_int_eq (found.closed, last.closed);
  ck_assert_mem_eq (found.versions, last.versions, sizeof last.versions);
  next = last;
  in_doubt = false;
}

/* A run of up to 8 blocks, whose content goes to BYTES. */
static struct tl_blocks
change (unsigned char *bytes)
{
  uint64_t first = unit_random (&seed) % BLOCKS;
  uint64_t count = unit_random (&seed) % 8 + 1;
  unsigned version = (unsigned)(unit_random (&seed) % (VERSIONS + 1));

  count = count < BLOCKS - first ? count : BLOCKS - first;
  for (uint64_t i = 0; i < count; i++) {
    next.versions[first + i] = version;
    if (version != 0)
      fill (bytes + i * TL_BLOCK, first + i, version);
  }
  return (struct tl_blocks){first, count, version != 0};
}

static int
put (struct tl_spool *spool)
{
  unsigned char bytes[3 * 8 * TL_BLOCK], *at = bytes;
  struct tl_blocks runs[3];
  unsigned n = (unsigned)(unit_random (&seed) % 3 + 1);

  for (unsigned i = 0; i < n; i++) {
    runs[i] = change (at);
    at += runs[i].content ? runs[i].count * TL_BLOCK : 0;
  }
  return tl_spool_put (spool, runs, n, bytes, error, sizeof error);
}

static int
commit (struct tl_spool *spool)
{
  struct tl_spool_moment moment = {.id = ++ids,
                                   .closed = unit_random (&seed) % 16 == 0};

  next.id = moment.id;
  next.closed = moment.closed;
  in_doubt = true;
  if (tl_spool_commit (spool, &moment, error, sizeof error) == -1)
    return -1;
  last = next;
  in_doubt = false;
  return 0;
}

/* Use it until the power is cut. */
static void
use (struct tl_spool *spool)
{
  int r = 0;

  while (r == 0)
    switch (unit_random (&seed) % 8) {
    case 1:
    case 2:
    case 3:
      r = commit (spool);
      break;
    default:
      r = put (spool);
    }
  ck_assert_uint_eq (memory_disk.left, 0);
}

static void
live (void)
{
  struct tl_spool *spool;

  memory_disk.left = unit_random (&seed) % 60;
  spool = open_spool ();
  if (spool != NULL) {
    compare (spool);
    use (spool);
    tl_spool_close (spool);
  }
  /* Killed: all that was written is still seen, though not yet durable. */
  if (unit_random (&seed) % 3 == 0)
    memory_disk.left = UINT64_MAX;
  else
    memory_disk_restart (&seed);
}

START_TEST (any_crash)
{
  struct tl_spool *spool;

  seed = (uint64_t)_i;
  memory_disk_make (tl_spool_space (BLOCKS * TL_BLOCK));
  unlink (unit_path ("crash"));
  for (int i = 0; i < LIVES; i++)
    live ();
  spool = open_spool ();
  compare (spool);
  tl_spool_close (spool);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("spool-crash");
  TCase *tcase = tcase_create ("any_crash");
  const char *first = getenv ("TWINLOG_FIRST_SEED");
  int from = first ? atoi (first) : 0;

  tcase_set_timeout (tcase, UNIT_TIMEOUT);
  tcase_add_loop_test (tcase, any_crash, from, from + SEEDS);
  suite_add_tcase (suite, tcase);
  return unit_run_suite (suite);
}
