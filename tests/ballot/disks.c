/* The disks of the explorer: two small rings each, and the writes in flight. */
#include "world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SET 77

const char *
record_name (unsigned record)
{
  static char names[BALLOTS][12];

  if (record != 0 && names[record][0] == '\0')
    snprintf (names[record], sizeof names[record], "r%u", record);
  return names[record];
}

unsigned
record_number (const char *name)
{
  return name[0] ? (unsigned)strtoul (name + 1, NULL, 10) : 0;
}

unsigned
disk_highest (const struct disk *disk, bool value)
{
  unsigned highest = 0;

  for (unsigned i = 0; i < scenario->ring; i++)
    if (disk->slots[value][i].ballot > highest)
      highest = disk->slots[value][i].ballot;
  return highest;
}

/* A torn write of the bytes that are there already changes nothing. */
void
disk_land (struct world *w, unsigned disk, bool value, unsigned ballot,
           bool torn)
{
  struct slot *slot = &w->disks[disk].slots[value][ballot % scenario->ring];
  struct slot fresh = {(uint8_t)ballot, w->written[ballot].writer};

  if (torn && memcmp (slot, &fresh, sizeof fresh) != 0) {
    totals.torn += slot->ballot != 0;
    fresh = (struct slot){0};
  }
  *slot = fresh;
  /* In a ring that never wraps only the highest entry matters, as long as no
   * machine reboots.  To forget the others saves states.
   */
  if (scenario->ballots <= scenario->ring && !scenario->failures) {
    struct slot *slots = w->disks[disk].slots[value];
    unsigned highest = disk_highest (&w->disks[disk], value);

    for (unsigned i = 0; i < scenario->ring; i++)
      if (slots[i].ballot < highest)
        slots[i] = (struct slot){0};
  }
}

void
disk_note (struct world *w, const struct tl_ballot_entry *entry)
{
  struct written *written = &w->written[entry->ballot];

  if (written->has_value)
    violation = "a ballot is used again after its value was begun (A8)";
  if (entry->ballot > w->highest)
    w->highest = (uint8_t)entry->ballot;
  for (unsigned b = entry->ballot % scenario->ring; b < BALLOTS;
       b += scenario->ring)
    for (unsigned i = 0; i < 2 * DISKS && b != entry->ballot; i++)
      w->disks[i / 2].in_flight[i % 2] &= ~(UINT64_C (1) << b);
  written->writer = (uint8_t)entry->writer;
  if (entry->kind == TL_BALLOT_BID) {
    written->bid_named = entry->node[0] != '\0';
    return;
  }
  written->has_value = true;
  written->value_named = entry->node[0] != '\0';
  written->record = (uint8_t)record_number (entry->record);
  for (unsigned i = 0; i < TL_BALLOT_DISKS; i++)
    written->since[i] = (uint8_t)entry->since[i];
}

static void
expand (const struct world *w, bool value, struct slot slot,
        struct tl_ballot_entry *entry)
{
  const struct written *written = &w->written[slot.ballot];

  memset (entry, 0, sizeof *entry);
  entry->kind = value ? TL_BALLOT_VALUE : TL_BALLOT_BID;
  entry->set = SET;
  entry->ballot = slot.ballot;
  entry->writer = slot.writer;
  if (value ? written->value_named : written->bid_named)
    entry->node[0] = 'b';
  if (!value)
    return;
  for (unsigned i = 0; i < TL_BALLOT_DISKS; i++)
    entry->since[i] = written->since[i];
  memcpy (entry->record, record_name (written->record), 4);
}

void
disk_bid (const struct world *w, unsigned ballot, struct tl_ballot_entry *bid)
{
  expand (w, false, (struct slot){(uint8_t)ballot, w->written[ballot].writer},
          bid);
}

void
disk_header (const struct disk *disk, struct tl_visit *visit)
{
  const struct tl_ballot_header header = {
      SET, disk->since, disk->index, scenario->disks, "v", "a"};

  tl_visit_header (visit, disk->formatted ? &header : NULL);
}

static void
read_ring (struct world *w, const struct disk *disk, struct worker *worker,
           unsigned place)
{
  bool value = worker->visit.io == TL_VISIT_VALUES;
  struct tl_ballot_entry entry;

  for (unsigned i = 0; i < scenario->ring; i++) {
    if (place != PLACES && place != i)
      continue;
    worker->places |= 1U << i;
    if (disk->slots[value][i].ballot != 0) {
      expand (w, value, disk->slots[value][i], &entry);
      tl_visit_entry (&worker->visit, &entry);
    }
  }
  if (worker->places == (1U << scenario->ring) - 1) {
    worker->places = 0;
    tl_visit_next (&worker->visit);
  }
}

void
disk_serve (struct world *w, unsigned disk, struct worker *worker,
            unsigned place)
{
  struct tl_visit *visit = &worker->visit;
  unsigned ballot = (unsigned)visit->step.ballot;

  if (visit->io == TL_VISIT_HEADER)
    disk_header (&w->disks[disk], visit);
  else if (visit->io != TL_VISIT_WRITE)
    read_ring (w, &w->disks[disk], worker, place);
  else {
    disk_land (w, disk, visit->step.kind == TL_BALLOT_VALUE, ballot, false);
    tl_visit_next (visit);
  }
}

void
disk_finish (struct world *w, unsigned disk, struct worker *worker)
{
  while (worker->visit.io != TL_VISIT_OVER)
    disk_serve (w, disk, worker, PLACES);
}
