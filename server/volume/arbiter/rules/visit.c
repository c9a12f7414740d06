/* One disk's part of a step of the disk arbiter: rule A4. */
#include "ballot.h"

#include <string.h>

static void
end (struct tl_visit *visit, enum tl_disk_state state)
{
  visit->sight.state = state;
  visit->io = TL_VISIT_OVER;
  visit->knows = state == TL_DISK_GOOD && visit->step.kind != TL_BALLOT_VALUE;
  visit->newest = visit->step.kind == TL_BALLOT_LOOK
                      ? tl_sight_ballot (&visit->sight)
                      : visit->sight.value.ballot;
}

void
tl_visit_begin (struct tl_visit *visit, const struct tl_ballot_entry *step)
{
  visit->step = *step;
  visit->io = TL_VISIT_HEADER;
  memset (&visit->sight, 0, sizeof visit->sight);
}

/* A8: a torn write must not destroy the newest entry of this disk. */
static bool
may_write (const struct tl_visit *visit)
{
  uint64_t ballot = visit->step.ballot;

  return visit->knows && (visit->newest == 0 || visit->newest == ballot ||
                          visit->newest % visit->ring != ballot % visit->ring);
}

void
tl_visit_header (struct tl_visit *visit, const struct tl_ballot_header *header)
{
  if (header == NULL) {
    end (visit, TL_DISK_BLANK);
    return;
  }
  visit->sight.header = *header;
  if (visit->step.kind == TL_BALLOT_LOOK)
    visit->io = TL_VISIT_VALUES;
  else if (header->set == visit->step.set &&
           header->since < visit->since[header->index])
    end (visit, TL_DISK_REPLACED);
  else if (header->set != visit->step.set)
    end (visit, TL_DISK_FOREIGN);
  else if (!may_write (visit))
    end (visit, TL_DISK_REFUSED);
  else
    visit->io = TL_VISIT_WRITE;
}

void
tl_visit_entry (struct tl_visit *visit, const struct tl_ballot_entry *entry)
{
  struct tl_sight *sight = &visit->sight;
  bool value = entry->kind == TL_BALLOT_VALUE;
  struct tl_ballot_mark *mark =
      &(value ? sight->values : sight->bids)[entry->ballot & 1];

  if (entry->set != sight->header.set)
    return;
  if (entry->ballot > mark->ballot)
    *mark = (struct tl_ballot_mark){entry->ballot, entry->writer};
  if (value && entry->ballot > sight->value.ballot)
    sight->value = *entry;
  if (entry->writer == visit->step.writer &&
      (sight->own == 0 || entry->ballot < sight->own))
    sight->own = entry->ballot;
  if (entry->node[0] != '\0' && entry->ballot > sight->named) {
    sight->named = entry->ballot;
    memcpy (sight->node, entry->node, sizeof sight->node);
  }
}

/* The bids come last: a value counts only if no higher bid came before it. */
void
tl_visit_next (struct tl_visit *visit)
{
  const struct tl_ballot_entry *step = &visit->step;

  if (visit->io == TL_VISIT_WRITE && step->kind == TL_BALLOT_BID)
    visit->io = TL_VISIT_VALUES;
  else if (visit->io != TL_VISIT_BIDS)
    visit->io = TL_VISIT_BIDS;
  else if (step->kind == TL_BALLOT_BID &&
           tl_sight_ballot (&visit->sight) < step->ballot)
    end (visit, TL_DISK_FORGETFUL);
  else
    end (visit, TL_DISK_GOOD);
}

void
tl_visit_failed (struct tl_visit *visit)
{
  end (visit, TL_DISK_FAILED);
}

uint64_t
tl_sight_ballot (const struct tl_sight *sight)
{
  uint64_t highest = sight->value.ballot;

  for (unsigned side = 0; side < 2; side++)
    if (sight->bids[side].ballot > highest)
      highest = sight->bids[side].ballot;
  return highest;
}
