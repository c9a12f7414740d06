/* A command of the disk arbiter: look, bid, value.  Rules A3 to A9 of
 * twinlog-views(7).
 */
#include "ballot.h"

#include <stdio.h>
#include <string.h>

static bool
same (const char *a, const char *b)
{
  return strcmp (a, b) == 0;
}

static bool
is_good (const struct tl_ballot *b, unsigned disk)
{
  return b->sights[disk].state == TL_DISK_GOOD;
}

static unsigned
count (const struct tl_ballot *b, enum tl_disk_state state)
{
  unsigned n = 0;

  for (unsigned i = 0; i < b->task.count; i++)
    n += b->sights[i].state == state;
  return n;
}

static bool
is_majority (const struct tl_ballot *b, unsigned n)
{
  return n > b->task.count / 2;
}

static enum tl_ballot_next
step (struct tl_ballot *b, enum tl_ballot_kind kind)
{
  if (kind == TL_BALLOT_LOOK)
    memset (&b->step, 0, sizeof b->step);
  b->step.kind = kind;
  b->step.writer = b->task.writer;
  memset (b->sights, 0, sizeof b->sights);
  return TL_BALLOT_STEP;
}

void
tl_ballot_begin (struct tl_ballot *b, const struct tl_ballot_task *task)
{
  struct tl_ballot_task copy = *task;

  memset (b, 0, sizeof *b);
  b->task = copy;
  step (b, TL_BALLOT_LOOK);
}

/* ---- Which disks count: A4 and A9 ---- */

static void
compare_disks (struct tl_sight *sight, const struct tl_sight *other)
{
  if (sight->state != TL_DISK_GOOD || other->state != TL_DISK_GOOD ||
      sight->header.set != other->header.set)
    return;
  if (sight->header.since < other->value.since[sight->header.index])
    sight->state = TL_DISK_REPLACED;
  else if (sight > other && sight->header.index == other->header.index &&
           sight->header.since <= other->header.since)
    sight->state = TL_DISK_DUPLICATE;
}

/* The set that a majority belongs to, or 0. */
static uint64_t
sort_disks (struct tl_ballot *b)
{
  uint64_t set = 0;

  for (unsigned i = 0; i < b->task.count; i++)
    for (unsigned j = 0; j < b->task.count; j++)
      compare_disks (&b->sights[i], &b->sights[j]);
  for (unsigned i = 0; i < b->task.count; i++) {
    unsigned indexes = 0;

    for (unsigned j = 0; j < b->task.count; j++)
      if (is_good (b, j) && b->sights[j].header.set == b->sights[i].header.set)
        indexes |= 1U << b->sights[j].header.index;
    if (is_majority (b, (unsigned)__builtin_popcount (indexes)))
      set = b->sights[i].header.set;
  }
  for (unsigned i = 0; i < b->task.count; i++)
    if (set != 0 && is_good (b, i) && b->sights[i].header.set != set)
      b->sights[i].state = TL_DISK_FOREIGN;
  return set;
}

static uint64_t
highest_ballot (const struct tl_ballot *b)
{
  uint64_t highest = 0;

  for (unsigned i = 0; i < b->task.count; i++)
    if (is_good (b, i) && tl_sight_ballot (&b->sights[i]) > highest)
      highest = tl_sight_ballot (&b->sights[i]);
  return highest;
}

static const struct tl_sight *
highest_value (const struct tl_ballot *b)
{
  const struct tl_sight *best = b->sights;

  for (unsigned i = 0; i < b->task.count; i++)
    if (is_good (b, i) && (best->state != TL_DISK_GOOD ||
                           b->sights[i].value.ballot > best->value.ballot))
      best = &b->sights[i];
  return best;
}

/* ---- Sides: A3 ---- */

static void
find_side (struct tl_ballot *b)
{
  uint64_t named = 0;

  b->node[0] = '\0';
  for (unsigned i = 0; i < b->task.count; i++)
    if (is_good (b, i) && b->sights[i].named > named) {
      named = b->sights[i].named;
      memcpy (b->node, b->sights[i].node, sizeof b->node);
    }
  b->side = same (b->task.node, b->header.node) ? 0 : 1;
}

static bool
fits_view (const struct tl_ballot *b)
{
  const struct tl_view *view = b->task.view;

  return view == NULL || view->n_members < 2 ||
         (tl_view_has (view, b->header.node) &&
          tl_view_has (view, b->task.node) &&
          (b->node[0] == '\0' || tl_view_has (view, b->node)));
}

/* Has another writer used this side since this one began to?  The values of an
 * earlier boot are all below the ballots of this boot.
 */
static bool
has_twin (const struct tl_ballot *b)
{
  for (unsigned i = 0; i < b->task.count; i++) {
    const struct tl_sight *sight = &b->sights[i];
    const struct tl_ballot_mark *bid = &sight->bids[b->side];
    const struct tl_ballot_mark *value = &sight->values[b->side];

    if (!is_good (b, i) || sight->own == 0)
      continue;
    if (value->writer == b->task.writer
            ? bid->ballot == value->ballot && bid->writer != value->writer
            : value->ballot >= sight->own)
      return true;
  }
  return false;
}

/* Is there a higher ballot than ours, or ours from another writer? */
static bool
is_outbid (const struct tl_ballot *b)
{
  for (unsigned i = 0; i < b->task.count; i++) {
    const struct tl_ballot_mark *bid = &b->sights[i].bids[b->side];

    if (is_good (b, i) && bid->ballot == b->step.ballot &&
        bid->writer != b->task.writer)
      return true;
  }
  return highest_ballot (b) > b->step.ballot;
}

/* ---- The three steps ---- */

static bool
swaps (const struct tl_ballot *b)
{
  return b->task.verb == TL_BALLOT_CAS && same (b->value.record, b->task.old);
}

/* A5: a value that a majority has, with no higher bid on those disks. */
static bool
find_settled (struct tl_ballot *b)
{
  for (unsigned i = 0; i < b->task.count; i++) {
    uint64_t ballot = b->sights[i].value.ballot;
    unsigned n = 0;

    for (unsigned j = 0; j < b->task.count; j++)
      n += is_good (b, j) && b->sights[j].value.ballot == ballot &&
           tl_sight_ballot (&b->sights[j]) == ballot;
    if (is_good (b, i) && is_majority (b, n)) {
      b->value = b->sights[i].value;
      return true;
    }
  }
  return false;
}

/* A8: would a disk of the look refuse a bid of BALLOT? */
static bool
is_refused (const struct tl_ballot *b, uint64_t ballot)
{
  for (unsigned i = 0; i < b->task.count; i++) {
    uint64_t newest = tl_sight_ballot (&b->sights[i]);

    if (is_good (b, i) && newest != 0 && (ballot - newest) % b->task.ring == 0)
      return true;
  }
  return false;
}

/* A6 */
static enum tl_ballot_next
bid (struct tl_ballot *b)
{
  uint64_t ballot = highest_ballot (b) + 1;

  if ((ballot & 1) != b->side)
    ballot++;
  for (unsigned i = 0; i < b->task.count && is_refused (b, ballot); i++)
    ballot += 2;
  b->value = highest_value (b)->value;
  b->step.set = b->header.set;
  b->step.ballot = ballot;
  if (b->side == 1) {
    snprintf (b->node, sizeof b->node, "%s", b->task.node);
    memcpy (b->step.node, b->node, sizeof b->node);
  }
  if (b->task.verb == TL_BALLOT_ADD) {
    b->header.since = ballot;
    b->header.index = 0 + 1 + 2;
    for (unsigned i = 0; i < b->task.count; i++)
      if (is_good (b, i))
        b->header.index -= b->sights[i].header.index;
  }
  return step (b, TL_BALLOT_BID);
}

static enum tl_ballot_next
after_look (struct tl_ballot *b)
{
  enum tl_ballot_verb verb = b->task.verb;

  b->header = highest_value (b)->header;
  b->value = highest_value (b)->value;
  b->settled = find_settled (b);
  find_side (b);
  if (b->side == 1 && b->node[0] != '\0' && !same (b->node, b->task.node))
    return TL_BALLOT_STRANGER;
  if (has_twin (b))
    return TL_BALLOT_TWIN;
  if (verb == TL_BALLOT_STATUS)
    return TL_BALLOT_DONE;
  if (b->settled && verb != TL_BALLOT_ADD && !swaps (b))
    return verb == TL_BALLOT_CAS ? TL_BALLOT_LOST : TL_BALLOT_DONE;
  if (!fits_view (b))
    return TL_BALLOT_UNPAIRED;
  if (b->unwritable)
    return b->settled || count (b, TL_DISK_SILENT) == 0 ? TL_BALLOT_UNWRITABLE
                                                        : TL_BALLOT_WAIT;
  return b->task.locked ? bid (b) : TL_BALLOT_LOCK;
}

/* A6, A7 */
static enum tl_ballot_next
after_bid (struct tl_ballot *b)
{
  if (is_outbid (b) || highest_value (b)->value.ballot != b->value.ballot)
    return TL_BALLOT_AGAIN;
  memcpy (b->step.node, b->node, sizeof b->node);
  memcpy (b->step.since, b->value.since, sizeof b->step.since);
  if (b->task.verb == TL_BALLOT_ADD)
    b->step.since[b->header.index] = b->header.since;
  snprintf (b->step.record, sizeof b->step.record, "%s",
            swaps (b) ? b->task.wanted : b->value.record);
  return step (b, TL_BALLOT_VALUE);
}

/* A7.  A command that has proposed no other record may simply try again. */
static enum tl_ballot_next
after_value (struct tl_ballot *b)
{
  bool lost = b->task.verb == TL_BALLOT_CAS && !swaps (b);

  if (is_outbid (b))
    return same (b->step.record, b->value.record) ? TL_BALLOT_AGAIN
                                                  : TL_BALLOT_OUTBID;
  b->value = b->step;
  return lost ? TL_BALLOT_LOST : TL_BALLOT_DONE;
}

/* A fenced machine cannot bid, but the slowest disk may settle its look. */
static enum tl_ballot_next
no_majority (struct tl_ballot *b)
{
  if (b->step.kind == TL_BALLOT_LOOK)
    return TL_BALLOT_UNREADABLE;
  if (b->step.kind == TL_BALLOT_VALUE)
    return TL_BALLOT_UNWRITABLE;
  b->unwritable = true;
  return step (b, TL_BALLOT_LOOK);
}

enum tl_ballot_next
tl_ballot_answer (struct tl_ballot *b, unsigned disk,
                  const struct tl_sight *sight)
{
  unsigned silent;
  uint64_t set;

  b->sights[disk] = *sight;
  if (is_good (b, disk) && !same (sight->header.volume, b->task.volume))
    b->sights[disk].state = TL_DISK_FOREIGN;
  if (is_good (b, disk) && sight->header.count != b->task.count)
    b->sights[disk].state = TL_DISK_MISCOUNT;
  /* The step of a value reads no values that would show this. */
  if (is_good (b, disk) && b->step.kind == TL_BALLOT_VALUE &&
      sight->header.since < b->value.since[sight->header.index])
    b->sights[disk].state = TL_DISK_REPLACED;
  silent = count (b, TL_DISK_SILENT);
  if (b->task.verb == TL_BALLOT_STATUS && silent > 0)
    return TL_BALLOT_WAIT;
  set = sort_disks (b);
  if (set == 0)
    return silent > 0 && is_majority (b, count (b, TL_DISK_GOOD) + silent)
               ? TL_BALLOT_WAIT
               : no_majority (b);
  if (b->step.kind == TL_BALLOT_LOOK)
    return after_look (b);
  return b->step.kind == TL_BALLOT_BID ? after_bid (b) : after_value (b);
}

void
tl_ballot_copies (const struct tl_ballot *b, struct tl_ballot_entry *bid_copy,
                  struct tl_ballot_entry *value)
{
  *value = b->value;
  *bid_copy = (struct tl_ballot_entry){.kind = TL_BALLOT_BID,
                                       .set = value->set,
                                       .ballot = value->ballot,
                                       .writer = value->writer};
  if (b->side == 1)
    memcpy (bid_copy->node, value->node, sizeof value->node);
}
