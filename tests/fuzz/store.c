/* The header of store=, as the next process finds it.  Either it counts: then
 * the change in its journal is made and no other, and a core starts with it.
 * Or the store is Empty, of another incarnation, and untouched.
 *
 * Input: the parts of the header that `parts` names.  Those of the superblock
 * are the bits to flip, so that zeroes stand for this boot and this file.
 */
#include "fuzz.h"

#include "core/invariants.h"
#include "store/internal.h"

#define BLOCKS 10
#define SIZE (BLOCKS * TL_BLOCK)
#define SUPER 72   /* bytes of the superblock */
#define VERSION 14 /* its byte that holds the version */
#define OLD 'o'    /* what the store is full of */

enum { PARTS = 5 };

struct part {
  void *at;
  size_t length;
};

/* Of the writes under way, the first and the last two. */
static void
parts (const struct tl_header *header, struct part part[PARTS])
{
  size_t last = offsetof (struct tl_kept, writes[TL_KEPT_WRITES - 2]);

  part[0] = (struct part){header->kept, offsetof (struct tl_kept, writes[2])};
  part[1] =
      (struct part){(char *)header->kept + last, sizeof *header->kept - last};
  part[2] = (struct part){header->dirty, tl_map_words (BLOCKS) * 8};
  part[3] = (struct part){header->allocated, tl_map_words (BLOCKS) * 8};
  part[4] =
      (struct part){header->journal, offsetof (struct tl_journal, bytes[8])};
}

/* The real one starts a thread, with which no two runs are the same. */
int
__wrap_tl_store_fill (struct tl_store *store, struct tl_claims *claims,
                      char *error, size_t error_size)
{
  tl_map_set (&store->backed, 0, BLOCKS);
  return 0;
}

static struct tl_store *
open_store (void)
{
  struct tl_store_config config = {.size = SIZE, .path = fuzz_path ("store")};
  struct tl_store *store;
  char error[512];

  if (tl_store_open (&store, &config, error, sizeof error) == -1)
    fuzz_fail ("%s", error);
  return store;
}

/* Fill the store, and put into AFTER what the journal makes of that.  False:
 * the journal makes no sense.
 */
static bool
fill (struct tl_store *store, unsigned char after[SIZE])
{
  const struct tl_journal *journal = store->header.journal;

  for (uint64_t i = 0; i < BLOCKS; i++)
    memset (store->base + i * TL_BLOCK,
            tl_map_test (&store->allocated, i) ? OLD : 0, TL_BLOCK);
  memcpy (after, store->base, SIZE);
  if (journal->kind > 2 ||
      (__uint128_t)journal->offset + journal->length > SIZE)
    return false;
  if (journal->kind == 1)
    memcpy (after + journal->offset, journal->bytes, journal->length);
  if (journal->kind == 2)
    memset (after + journal->offset, 0, journal->length);
  return true;
}

/* The invariants hold for what a core has kept, not for positions that the
 * input makes up.  The header has no checksum, since a write changes them.
 */
static void
allow (const struct tl_core *core, const char *invariant)
{
}

static void
start_core (struct tl_store *store)
{
  static struct tl_update update;
  struct tl_core_config config = {.volume = "v",
                                  .node = "a",
                                  .size = SIZE,
                                  .deadline = 1000000,
                                  .allocated = tl_store_allocated (store)};
  struct tl_core *core;

  config.kept = tl_store_kept (store, &config.kept_map);
  HOLDS (config.kept->incarnation != 0 && config.kept->data <= TL_COMPLETE);
  tl_invariants_enable (allow);
  core = tl_core_new (&config, NULL);
  HOLDS (core);
  tl_core_step (core, &(struct tl_event){.type = TL_EV_START}, &update);
  tl_core_free (core);
  /* Blocks beyond the end would be counted, and never be copied. */
  HOLDS ((*config.kept_map | *config.allocated->words) >> BLOCKS == 0);
}

void
fuzz_one (struct tl_reader *in)
{
  static unsigned char before[SIZE], after[SIZE], found[SIZE];
  static struct tl_store *store;
  struct part part[PARTS];
  uint64_t incarnation;
  bool may_count = true;

  if (!store)
    store = open_store ();
  for (unsigned i = 0; i < SUPER; i++) {
    unsigned char flip = (unsigned char)tl_get (in, 1);

    ((unsigned char *)store->header.base)[i] ^= flip;
    may_count &= !flip || (i == VERSION && flip == ('1' ^ '2'));
  }
  parts (&store->header, part);
  for (unsigned i = 0; i < PARTS; i++)
    fuzz_copy (in, part[i].at, part[i].length);
  may_count &= fill (store, after);
  memcpy (before, store->base, SIZE);
  incarnation = store->header.kept->incarnation;
  tl_store_close (store);

  store = open_store ();
  tl_store_read (store, 0, SIZE, found);
  if (store->header.kept->incarnation == incarnation) {
    HOLDS (may_count && memcmp (found, after, SIZE) == 0);
  } else {
    HOLDS (store->header.kept->data == TL_EMPTY);
    HOLDS (memcmp (found, before, SIZE) == 0);
  }
  HOLDS (store->header.journal->kind == 0);
  start_core (store);
}

static void
seed (const struct tl_header *header)
{
  static const char same[SUPER];
  struct part part[PARTS];

  parts (header, part);
  seed_bytes (same, sizeof same);
  for (unsigned i = 0; i < PARTS; i++)
    seed_bytes (part[i].at, part[i].length);
  seed_end ();
}

void
fuzz_seeds (void)
{
  struct tl_store *store = open_store ();
  struct tl_header *header = &store->header;

  header->kept->incarnation = 7;
  seed (header);
  header->kept->data = TL_COMPLETE;
  header->kept->writes[0].count = 2;
  tl_store_blank (store, 0, SIZE / 2);
  tl_journal_write (header->journal, TL_BLOCK - 3, 7, "content", 7);
  seed (header);
  tl_journal_zero (header->journal, 100, 3 * TL_BLOCK);
  seed (header);
  tl_store_close (store);
}
