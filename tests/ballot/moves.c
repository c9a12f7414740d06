/* The moves that are possible in a state. */
#include "world.h"

#include <assert.h>
#include <stdio.h>

struct list {
  struct move *moves;
  unsigned n;
};

static void
add (struct list *list, enum verb verb, unsigned machine, unsigned disk,
     unsigned what)
{
  assert (list->n < MOVES);
  list->moves[list->n++] = (struct move){(uint8_t)verb, (uint8_t)machine,
                                         (uint8_t)disk, (uint8_t)what};
}

/* Is it a record that some value has proposed, and not long overtaken? */
static bool
is_old (const struct world *w, unsigned record)
{
  bool proposed = record == 0 || w->written[record].record == record;

  return proposed &&
         (record >= w->told ||
          (!scenario->rounds && record == w->written[w->told].parent));
}

static void
list_idle (const struct world *w, unsigned machine, struct list *list)
{
  const struct machine *m = &w->machines[machine];
  const struct machine *other = &w->machines[1 - machine];

  if (!scenario->rounds)
    add (list, READ, machine, 0, 0);
  for (unsigned record = 0; record <= w->highest; record++)
    if (is_old (w, record))
      add (list, CAS, machine, 0, record);
  if (scenario->replaces && !m->has_spare)
    add (list, RELIST, machine, 0, 0);
  if (scenario->disks > 1 && !w->disks[world_disk (m, WEAK)].formatted &&
      other->ballot.task.verb != TL_BALLOT_ADD)
    add (list, ADD, machine, 0, 0);
}

/* The rules decide as soon as two disks have answered well.  So an exhaustive
 * search leaves the third disk silent; its write is in flight all the same.
 */
static bool
is_third (const struct machine *m, unsigned position)
{
  unsigned others = 0;

  for (unsigned i = 0; i < scenario->disks; i++)
    others += i != position && m->workers[i].begun &&
              m->ballot.sights[i].state <= TL_DISK_GOOD;
  return others == 2 && !scenario->random && !m->ballot.unwritable;
}

static bool
may_serve (const struct machine *m, unsigned position)
{
  return m->busy && !m->copies &&
         m->ballot.sights[position].state == TL_DISK_SILENT &&
         !is_third (m, position);
}

static void
list_busy (const struct machine *m, unsigned machine, struct list *list)
{
  /* To kill a machine's only command is the same as to leave it waiting. */
  if (!scenario->once)
    add (list, KILL, machine, 0, 0);
  if (m->copies)
    add (list, COPY, machine, 0, 0);
  for (unsigned i = 0; i < scenario->disks; i++) {
    if (!may_serve (m, i))
      continue;
    if (scenario->failures)
      add (list, FAIL, machine, i, 0);
    if (scenario->grain != BY_PLACE)
      add (list, SERVE, machine, i, PLACES);
    else
      for (unsigned place = 0; place < scenario->ring; place++)
        if (!(m->workers[i].places >> place & 1))
          add (list, SERVE, machine, i, place);
  }
}

/* In a ring that never wraps, only a new highest entry matters, and a torn
 * write is a lost one.
 */
static void
list_landings (const struct world *w, unsigned disk, bool value,
               struct list *list)
{
  const struct disk *d = &w->disks[disk];
  bool wraps = scenario->ballots > scenario->ring;

  for (unsigned ballot = wraps ? 1 : disk_highest (d, value) + 1;
       ballot <= w->highest; ballot++) {
    const struct slot *slot = &d->slots[value][ballot % scenario->ring];

    if (!(d->in_flight[value] >> ballot & 1) ||
        (slot->ballot == ballot && slot->writer == w->written[ballot].writer))
      continue;
    add (list, LAND, value, disk, ballot);
    if (wraps && slot->ballot != 0)
      add (list, TEAR, value, disk, ballot);
  }
}

unsigned
moves_list (const struct world *w, struct move moves[MOVES])
{
  struct list list = {moves, 0};

  for (unsigned i = 0; i < MACHINES; i++) {
    if (w->machines[i].busy)
      list_busy (&w->machines[i], i, &list);
    else if (!w->machines[i].used)
      list_idle (w, i, &list);
    if (scenario->failures && w->machines[i].boots < (scenario->random ? 9 : 1))
      add (&list, REBOOT, i, 0, 0);
  }
  for (unsigned i = 0; i < DISKS; i++) {
    list_landings (w, i, false, &list);
    list_landings (w, i, true, &list);
  }
  if (scenario->loses && !w->lost)
    add (&list, LOSE, 0, WEAK, 0);
  return list.n;
}

void
moves_print (struct move move)
{
  static const char *const texts[VERBS] = {[READ] = "begins read",
                                           [ADD] = "begins add",
                                           [COPY] = "writes to the new disk",
                                           [KILL] = "is killed",
                                           [REBOOT] = "reboots",
                                           [RELIST] =
                                               "now lists the spare as disk 2"};
  int name = 'a' + move.machine;

  if (texts[move.verb])
    printf ("%c %s\n", name, texts[move.verb]);
  else if (move.verb == CAS)
    printf ("%c begins cas of r%u\n", name, move.what);
  else if (move.verb == SERVE && move.what != PLACES)
    printf ("%c reads place %u of disk %u\n", name, move.what, move.disk);
  else if (move.verb == SERVE || move.verb == FAIL)
    printf ("disk %u %s %c\n", move.disk,
            move.verb == FAIL ? "fails for" : "serves", name);
  else if (move.verb == LOSE)
    printf ("disk %u becomes blank\n", move.disk);
  else
    printf ("%s %u lands %son disk %u\n", move.machine ? "value" : "bid",
            move.what, move.verb == TEAR ? "torn " : "", move.disk);
}
