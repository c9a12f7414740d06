/* The blocks of the disk arbiter.  An input is a command and a list of blocks,
 * each with its disk and place.  A block is tried as it is, and with its
 * checksum repaired.  What is accepted must be within its limits, and must
 * survive a round trip.  A command then runs on these disks: whatever they
 * hold, it must end, and write only its own side's places.
 */
#include "fuzz.h"

#include "arbiter/rules/format.h"

#include <xxhash.h>

#define BODY 16
#define USED 768
#define ENTRIES 32

static struct disk {
  bool formatted;
  struct tl_ballot_header header;
  struct tl_ballot_entry entries[ENTRIES];
  unsigned n;
} disks[TL_BALLOT_DISKS];

static void
try_header (struct disk *disk, const unsigned char *block)
{
  unsigned char again[TL_BALLOT_BLOCK];
  struct tl_ballot_header header, copy;

  if (!tl_ballot_decode_header (&header, block))
    return;
  HOLDS (tl_ballot_has_magic (block) && header.set != 0);
  HOLDS (header.index < header.count && header.count <= TL_BALLOT_DISKS);
  HOLDS (tl_name_valid (header.node) && tl_name_valid (header.volume));
  tl_ballot_encode_header (again, &header);
  HOLDS (tl_ballot_decode_header (&copy, again));
  HOLDS (copy.set == header.set && copy.since == header.since &&
         copy.index == header.index && copy.count == header.count);
  HOLDS (!strcmp (copy.node, header.node) &&
         !strcmp (copy.volume, header.volume));
  disk->header = header;
  disk->formatted = true;
}

static void
try_entry (struct disk *disk, unsigned place, const unsigned char *block)
{
  unsigned char again[TL_BALLOT_BLOCK];
  struct tl_ballot_entry entry, copy;

  if (!tl_ballot_decode_entry (&entry, place, block))
    return;
  HOLDS (entry.ballot != 0 && tl_ballot_place (&entry) == place);
  HOLDS (place >= 1 && place <= 2 * TL_BALLOT_RING);
  HOLDS (memchr (entry.record, 0, sizeof entry.record));
  for (const char *at = entry.record; *at; at++)
    HOLDS (*at > ' ' && *at < 127);
  HOLDS (entry.node[0] == '\0' || tl_name_valid (entry.node));
  tl_ballot_encode_entry (again, &entry);
  HOLDS (tl_ballot_decode_entry (&copy, place, again));
  HOLDS (copy.kind == entry.kind && copy.set == entry.set &&
         copy.ballot == entry.ballot && copy.writer == entry.writer);
  HOLDS (!memcmp (copy.since, entry.since, sizeof copy.since) &&
         !strcmp (copy.node, entry.node) &&
         !strcmp (copy.record, entry.record));
  if (disk->n < ENTRIES / 2)
    disk->entries[disk->n++] = entry;
}

static void
visit_disk (struct disk *disk, struct tl_visit *visit)
{
  tl_visit_header (visit, disk->formatted ? &disk->header : NULL);
  while (visit->io != TL_VISIT_OVER) {
    if (visit->io == TL_VISIT_WRITE) {
      HOLDS (disk->n < ENTRIES && visit->step.set == disk->header.set);
      disk->entries[disk->n++] = visit->step;
    } else
      for (unsigned i = 0; i < disk->n; i++)
        if ((disk->entries[i].kind == TL_BALLOT_VALUE) ==
            (visit->io == TL_VISIT_VALUES))
          tl_visit_entry (visit, &disk->entries[i]);
    tl_visit_next (visit);
  }
}

static void
run_command (unsigned choice)
{
  static struct tl_ballot b;
  static struct tl_visit visits[TL_BALLOT_DISKS];
  const struct tl_ballot_task task = {.verb = choice & 3,
                                      .count = choice & 4 ? 1 : 3,
                                      .ring = TL_BALLOT_RING,
                                      .volume = "v",
                                      .node = choice & 8 ? "b" : "a",
                                      .writer = 1,
                                      .old = "old",
                                      .wanted = "new",
                                      .locked = true};
  enum tl_ballot_next next = TL_BALLOT_STEP;

  if (task.verb == TL_BALLOT_ADD) {
    if (task.count == 1)
      return;
    disks[2].formatted = false;
  }
  for (unsigned i = 0; i < task.count; i++)
    visits[i] = (struct tl_visit){.ring = TL_BALLOT_RING};
  tl_ballot_begin (&b, &task);
  for (unsigned steps = 0; next == TL_BALLOT_STEP; steps++) {
    HOLDS (steps < 3);
    HOLDS (b.step.kind == TL_BALLOT_LOOK ||
           (b.step.ballot & 1) == (strcmp (task.node, b.header.node) != 0));
    for (unsigned i = 0; i < task.count; i++) {
      tl_visit_begin (&visits[i], &b.step);
      visit_disk (&disks[i], &visits[i]);
    }
    next = TL_BALLOT_WAIT;
    for (unsigned i = 0; next == TL_BALLOT_WAIT; i++) {
      HOLDS (i < task.count);
      next = tl_ballot_answer (&b, i, &visits[i].sight);
    }
  }
  if (next == TL_BALLOT_DONE)
    HOLDS (b.header.index < task.count);
  if (next == TL_BALLOT_DONE && task.verb == TL_BALLOT_CAS)
    HOLDS (strcmp (b.value.record, "new") == 0);
}

void
fuzz_one (struct tl_reader *in)
{
  unsigned choice = (unsigned)tl_get (in, 1);

  memset (disks, 0, sizeof disks);
  while (in->left > 0) {
    struct disk *disk = &disks[tl_get (in, 1) % TL_BALLOT_DISKS];
    unsigned place = (unsigned)tl_get (in, 2);
    struct tl_reader part = fuzz_part (in, tl_get (in, 2) % (USED + 1));
    unsigned char block[TL_BALLOT_BLOCK], *sum = block + 8;

    fuzz_copy (&part, block, sizeof block);
    try_header (disk, block);
    try_entry (disk, place, block);
    tl_put (&sum, XXH3_64bits (block + BODY, USED - BODY), 8);
    try_header (disk, block);
    try_entry (disk, place, block);
  }
  run_command (choice);
}

/* Without the zeroes at its end, and without its checksum. */
static void
seed_block (unsigned disk, unsigned place, unsigned char *block)
{
  unsigned length = USED;

  while (block[length - 1] == 0)
    length--;
  memset (block + 8, 0, 8);
  seed_number (disk, 1);
  seed_number (place, 2);
  seed_number (length, 2);
  seed_bytes (block, length);
}

void
fuzz_seeds (void)
{
  unsigned char block[TL_BALLOT_BLOCK];

  for (unsigned choice = 0; choice < 16; choice++) {
    struct tl_ballot_header header = {7, 0, 0, choice & 4 ? 1 : 3, "v", "a"};
    struct tl_ballot_entry entry = {
        .set = 7, .writer = 1, .node = "b", .record = "old"};

    seed_number (choice, 1);
    for (; header.index < header.count; header.index++) {
      tl_ballot_encode_header (block, &header);
      seed_block (header.index, 0, block);
      entry.kind = header.index == 1 ? TL_BALLOT_BID : TL_BALLOT_VALUE;
      entry.ballot = 3 + header.index;
      tl_ballot_encode_entry (block, &entry);
      seed_block (header.index, tl_ballot_place (&entry), block);
    }
    seed_end ();
  }
}
