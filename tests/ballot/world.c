/* What a move does to the world, and the checks of the answers. */
#include "world.h"

#include <stdio.h>
#include <string.h>

#define ALONE_TRIES 3

const struct scenario *scenario;
struct totals totals;
const char *violation;
bool tracing;

static unsigned limit; /* of the ballots */

void
world_begin (struct world *w)
{
  memset (w, 0, sizeof *w);
  limit = scenario->ballots;
  for (unsigned i = 0; i < scenario->disks; i++)
    w->disks[i] = (struct disk){.formatted = true, .index = (uint8_t)i};
}

unsigned
world_disk (const struct machine *m, unsigned position)
{
  return position == WEAK && m->has_spare ? SPARE : position;
}

static void
end_command (struct machine *m)
{
  uint8_t boots = m->boots;
  bool has_spare = m->has_spare, used = m->used;

  memset (m, 0, sizeof *m);
  m->boots = boots;
  m->has_spare = has_spare;
  m->used = used;
}

/* ---- Answers ---- */

static bool
leads_to (const struct world *w, unsigned older, unsigned newer)
{
  while (newer > older)
    newer = w->written[newer].parent;
  return newer == older;
}

static void
check_answer (struct world *w, const struct machine *m,
              enum tl_ballot_next next)
{
  const struct tl_ballot *b = &m->ballot;
  unsigned record = record_number (b->value.record);
  bool wins = b->task.verb == TL_BALLOT_CAS && next == TL_BALLOT_DONE;

  if (tracing)
    printf ("        answer: %s, record r%u\n",
            next == TL_BALLOT_DONE ? "done" : "lost", record);
  if (wins && (record == 0 || record != b->step.ballot))
    violation = "a cas succeeds, but the record is not its NEW";
  if (next == TL_BALLOT_LOST && record == record_number (b->task.old))
    violation = "a cas loses, although the record is its OLD";
  if (!leads_to (w, m->floor, record))
    violation = "an answer contradicts one from before its command began";
  if (leads_to (w, w->told, record))
    w->told = (uint8_t)record;
  else if (!leads_to (w, record, w->told))
    violation = "two winners";
  totals.won += wins;
  totals.lost += next == TL_BALLOT_LOST;
  totals.read += b->task.verb == TL_BALLOT_READ;
}

/* ---- Steps ---- */

/* Fewer states differ without what a finished visit no longer needs. */
static void
forget (struct worker *worker)
{
  memset (&worker->visit.step, 0, sizeof worker->visit.step);
  memset (&worker->visit.sight, 0, sizeof worker->visit.sight);
}

/* If the worker would write, the write may land from now on, whatever becomes
 * of the command.
 */
static void
send_write (struct world *w, struct machine *m, unsigned position)
{
  struct disk *disk = &w->disks[world_disk (m, position)];
  struct tl_visit visit = m->workers[position].visit;

  tl_visit_begin (&visit, &m->ballot.step);
  disk_header (disk, &visit);
  if (visit.io == TL_VISIT_WRITE)
    disk->in_flight[visit.step.kind == TL_BALLOT_VALUE] |= UINT64_C (1)
                                                           << visit.step.ballot;
}

static bool
begin_step (struct world *w, struct machine *m)
{
  static const struct tl_sight spared = {.state = TL_DISK_FAILED};
  struct tl_ballot *b = &m->ballot;
  bool value = b->step.kind == TL_BALLOT_VALUE;

  if (b->step.ballot > limit)
    return false;
  if (b->step.kind != TL_BALLOT_LOOK) {
    if (tracing)
      printf ("        %s %u %s\n", value ? "value" : "bid",
              (unsigned)b->step.ballot, b->step.record);
    if (!b->task.locked)
      violation = "a write without the lock (A3)";
    disk_note (w, &b->step);
    b->task.wanted = record_name ((unsigned)b->step.ballot);
    if (value && strcmp (b->step.record, b->task.wanted) == 0)
      w->written[b->step.ballot].parent = (uint8_t)record_number (b->task.old);
  }
  for (unsigned i = 0; i < scenario->disks; i++) {
    struct worker *worker = &m->workers[i];
    struct tl_visit was = worker->visit;

    memset (worker, 0, sizeof *worker);
    worker->visit.ring = scenario->ring;
    if (b->task.verb == TL_BALLOT_ADD && i == WEAK) {
      tl_ballot_answer (b, i, &spared);
      continue;
    }
    if (b->step.kind == TL_BALLOT_LOOK)
      continue;
    worker->owes = was.io != TL_VISIT_OVER;
    if (!worker->owes) {
      worker->visit.knows = was.knows;
      worker->visit.newest = was.newest;
      send_write (w, m, i);
    }
  }
  return true;
}

static void
begin_command (struct world *w, unsigned machine, enum tl_ballot_verb verb,
               unsigned old)
{
  struct machine *m = &w->machines[machine];
  const struct tl_ballot_task task = {.verb = verb,
                                      .count = scenario->disks,
                                      .ring = scenario->ring,
                                      .volume = "v",
                                      .node = machine ? "b" : "a",
                                      .writer = 1 + machine + 2U * m->boots,
                                      .old = record_name (old),
                                      .locked = verb != TL_BALLOT_READ};

  m->busy = true;
  m->used = scenario->once;
  m->floor = w->told;
  tl_ballot_begin (&m->ballot, &task);
  begin_step (w, m);
}

static bool
report (struct world *w, struct machine *m, unsigned position)
{
  struct tl_ballot *b = &m->ballot;
  struct tl_visit *visit = &m->workers[position].visit;
  enum tl_ballot_next next = tl_ballot_answer (b, position, &visit->sight);

  forget (&m->workers[position]);
  switch (next) {
  case TL_BALLOT_WAIT:
    return true;
  case TL_BALLOT_LOCK:
  case TL_BALLOT_AGAIN:
    b->task.locked = true;
    b->task.wanted = NULL;
    tl_ballot_begin (b, &b->task);
    return begin_step (w, m);
  case TL_BALLOT_STEP:
    return begin_step (w, m);
  case TL_BALLOT_DONE:
  case TL_BALLOT_LOST:
    check_answer (w, m, next);
    m->copies = b->task.verb == TL_BALLOT_ADD;
    break;
  case TL_BALLOT_STRANGER:
  case TL_BALLOT_UNPAIRED:
  case TL_BALLOT_TWIN:
    violation = "a machine is refused its own side (A3)";
    break;
  default:
    break;
  }
  if (!m->copies)
    end_command (m);
  return true;
}

/* A slow worker does the earlier steps of its command first. */
static void
catch_up (struct world *w, struct machine *m, unsigned position)
{
  struct worker *worker = &m->workers[position];
  struct tl_ballot_entry step = {.writer = m->ballot.task.writer};

  tl_visit_begin (&worker->visit, &step);
  disk_finish (w, world_disk (m, position), worker);
  if (m->ballot.step.kind == TL_BALLOT_VALUE) {
    disk_bid (w, (unsigned)m->ballot.step.ballot, &step);
    tl_visit_begin (&worker->visit, &step);
    disk_finish (w, world_disk (m, position), worker);
  }
  forget (worker);
  worker->visit.io = TL_VISIT_HEADER;
  worker->owes = false;
  send_write (w, m, position);
}

/* A header and a write are each done together with the next I/O: the write may
 * also have landed earlier, as one in flight.
 */
static bool
serve (struct world *w, struct machine *m, unsigned position, unsigned place,
       bool whole)
{
  struct worker *worker = &m->workers[position];
  struct tl_visit *visit = &worker->visit;
  unsigned disk = world_disk (m, position);

  if (worker->owes) {
    catch_up (w, m, position);
    return true;
  }
  if (!worker->begun)
    tl_visit_begin (visit, &m->ballot.step);
  worker->begun = true;
  while (visit->io == TL_VISIT_HEADER || visit->io == TL_VISIT_WRITE)
    disk_serve (w, disk, worker, place);
  if (whole)
    disk_finish (w, disk, worker);
  else if (visit->io != TL_VISIT_OVER)
    disk_serve (w, disk, worker, place);
  return visit->io != TL_VISIT_OVER || report (w, m, position);
}

static bool
fail (struct world *w, struct machine *m, unsigned position)
{
  m->workers[position].owes = false;
  tl_visit_failed (&m->workers[position].visit);
  return report (w, m, position);
}

/* ---- A9 ---- */

static void
copy (struct world *w, struct machine *m)
{
  unsigned target = world_disk (m, WEAK);
  struct tl_ballot_entry entries[2];
  const struct tl_ballot_entry *entry;

  if (m->copies == 3) {
    w->disks[target].formatted = true;
    w->disks[target].index = (uint8_t)m->ballot.header.index;
    w->disks[target].since = (uint8_t)m->ballot.header.since;
    totals.added++;
    end_command (m);
    return;
  }
  tl_ballot_copies (&m->ballot, &entries[0], &entries[1]);
  entry = &entries[m->copies++ - 1];
  if (entry->ballot != 0)
    disk_land (w, target, entry->kind == TL_BALLOT_VALUE,
               (unsigned)entry->ballot, false);
}

/* What the disk has answered still counts; I/O in progress fails. */
static bool
lose (struct world *w)
{
  bool within = true;

  w->lost = true;
  w->disks[WEAK].formatted = false;
  memset (w->disks[WEAK].slots, 0, sizeof w->disks[WEAK].slots);
  for (unsigned i = 0; i < MACHINES; i++) {
    struct machine *m = &w->machines[i];

    if (world_disk (m, WEAK) == WEAK && m->workers[WEAK].begun &&
        m->workers[WEAK].visit.io != TL_VISIT_OVER)
      within = fail (w, m, WEAK) && within;
  }
  return within;
}

/* The lock file is new, and no write of the last boot lands any more. */
static void
reboot (struct world *w, unsigned machine)
{
  end_command (&w->machines[machine]);
  w->machines[machine].boots++;
  for (unsigned i = 0; i < DISKS; i++)
    for (unsigned ring = 0; ring < 2; ring++)
      w->disks[i].in_flight[ring] &=
          ~(UINT64_C (0x5555555555555555) << machine);
}

bool
world_move (struct world *w, struct move move)
{
  struct machine *m = &w->machines[move.machine];

  switch (move.verb) {
  case READ:
    begin_command (w, move.machine, TL_BALLOT_READ, 0);
    break;
  case CAS:
    begin_command (w, move.machine, TL_BALLOT_CAS, move.what);
    break;
  case ADD:
    begin_command (w, move.machine, TL_BALLOT_ADD, 0);
    break;
  case SERVE:
    return serve (w, m, move.disk, move.what, scenario->grain == BY_VISIT);
  case FAIL:
    return fail (w, m, move.disk);
  case COPY:
    copy (w, m);
    break;
  case KILL:
    end_command (m);
    break;
  case REBOOT:
    reboot (w, move.machine);
    break;
  case RELIST:
    m->has_spare = true;
    break;
  case LOSE:
    return lose (w);
  default:
    disk_land (w, move.disk, move.machine, move.what, move.verb == TEAR);
  }
  return true;
}

/* ---- A machine that is left alone ---- */

/* Whether a read gets an answer while the disk at SILENT does not. */
static bool
read_alone (struct world *w, unsigned machine, unsigned silent)
{
  struct machine *m = &w->machines[machine];
  uint64_t before = totals.read;

  end_command (m);
  begin_command (w, machine, TL_BALLOT_READ, 0);
  for (unsigned i = 0; m->busy && i < 100; i++) {
    unsigned at = i % scenario->disks;

    if (m->ballot.sights[at].state == TL_DISK_SILENT &&
        !(at == silent ? fail (w, m, at) : serve (w, m, at, PLACES, true)))
      break;
  }
  return totals.read > before;
}

/* Any two disks must give a valid answer, or none; two sound disks must give
 * one.
 */
void
world_try_alone (const struct world *w)
{
  static struct world trial;
  struct totals before = totals;
  bool weak = w->lost || scenario->replaces;
  /* Else the disks may refuse every place of a side (A8). */
  bool has_places = scenario->ring >= 2 * scenario->disks;

  limit = BALLOTS - 1;
  for (unsigned i = 0; i < MACHINES * scenario->disks && !violation; i++) {
    unsigned silent = scenario->disks == 1 ? 1 : i / MACHINES;
    bool answered = false;

    if (tracing)
      printf ("     then %c reads alone, without disk %u\n", 'a' + i % MACHINES,
              silent);
    trial = *w;
    for (unsigned n = 0; n < ALONE_TRIES && !answered; n++)
      answered = read_alone (&trial, i % MACHINES, silent);
    if (!answered && !violation && has_places && (!weak || silent == WEAK))
      violation = "a machine that is left alone gets no answer";
  }
  limit = scenario->ballots;
  totals = before;
}
