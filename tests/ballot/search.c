/* The two searches: every state, depth first; or seeded walks. */
#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <xxhash.h>

#define WALK 1500 /* moves */

struct frame {
  struct world world;
  unsigned next; /* its move to try */
};

/* A state is known by a hash of 64 bits. */
static uint64_t *table, slots, states;

static void *
need (void *memory)
{
  if (!memory) {
    fputs ("twinlog-explore-ballot: out of memory\n", stderr);
    exit (3);
  }
  return memory;
}

static bool
insert (uint64_t hash)
{
  uint64_t i = (hash >> 1) & (slots - 1);

  while (table[i] != 0 && table[i] != hash)
    i = (i + 1) & (slots - 1);
  if (table[i] == hash)
    return false;
  table[i] = hash;
  return true;
}

static bool
is_new (const struct world *w)
{
  if (states >= slots / 2) {
    uint64_t *old = table, n = slots;

    slots = n ? 4 * n : 1 << 16;
    table = need (calloc (slots, sizeof *table));
    for (uint64_t i = 0; i < n; i++)
      if (old[i])
        insert (old[i]);
    free (old);
  }
  if (!insert (XXH3_64bits (w, sizeof *w) | 1))
    return false;
  states++;
  return true;
}

/* Whether these moves lead to a violation.  Those that are not possible are
 * dropped.
 */
static bool
replay (struct move *path, unsigned *length)
{
  static struct world w;
  struct move moves[MOVES];
  unsigned kept = 0;

  violation = NULL;
  world_begin (&w);
  for (unsigned i = 0; i < *length && !violation; i++) {
    unsigned n = moves_list (&w, moves);

    while (n > 0 && (moves[n - 1].verb != path[i].verb ||
                     moves[n - 1].machine != path[i].machine ||
                     moves[n - 1].disk != path[i].disk ||
                     moves[n - 1].what != path[i].what))
      n--;
    if (n == 0)
      continue;
    path[kept++] = path[i];
    if (tracing) {
      printf ("%4u. ", kept);
      moves_print (path[i]);
    }
    if (!world_move (&w, path[i]))
      return false;
  }
  *length = kept;
  if (!violation)
    world_try_alone (&w);
  return violation != NULL;
}

/* Print the way to a violation, without the moves that it does not need. */
static void
explain (struct move *path, unsigned length)
{
  struct move *shorter = need (calloc ((size_t)length + 1, sizeof *shorter));

  for (unsigned skip = length; skip-- > 0;) {
    unsigned n = 0;

    for (unsigned i = 0; i < length; i++)
      if (i != skip)
        shorter[n++] = path[i];
    if (skip < length && replay (shorter, &n))
      for (length = 0; length < n; length++)
        path[length] = shorter[length];
  }
  free (shorter);
  tracing = true;
  replay (path, &length);
}

uint64_t
search_all (void)
{
  unsigned depth = 0, room = 64;
  struct frame *stack = need (calloc (room, sizeof *stack));
  struct move *path = need (calloc (room, sizeof *path)), moves[MOVES];

  world_begin (&stack[0].world);
  is_new (&stack[0].world);
  while (!violation) {
    struct frame *top;

    if (depth + 2 > room) {
      room *= 2;
      stack = need (realloc (stack, room * sizeof *stack));
      path = need (realloc (path, room * sizeof *path));
    }
    top = &stack[depth];
    if (top->next == moves_list (&top->world, moves)) {
      if (depth-- == 0)
        break;
      continue;
    }
    path[depth] = moves[top->next++];
    top[1].world = top->world;
    top[1].next = 0;
    if ((world_move (&top[1].world, path[depth]) && is_new (&top[1].world)) ||
        violation) {
      depth++;
      if (scenario->alone)
        world_try_alone (&top[1].world);
    }
  }
  if (violation)
    explain (path, depth);
  free (stack);
  free (path);
  free (table);
  return states;
}

static uint64_t
draw (uint64_t *state, uint64_t below)
{
  ++*state;
  return XXH3_64bits (state, sizeof *state) % below;
}

/* Each walk has its own rates of faults, and from time to time other speeds for
 * the machines and for their paths to the disks.
 */
struct weights {
  unsigned verbs[VERBS], paths[MACHINES][DISKS];
};

static struct move
choose (const struct move *moves, unsigned n, const struct weights *weights,
        uint64_t *state)
{
  uint64_t sums[MOVES], sum = 0, drawn;
  unsigned i;

  for (i = 0; i < n; i++) {
    sum +=
        (uint64_t)weights->verbs[moves[i].verb] *
        (moves[i].verb < LAND ? weights->paths[moves[i].machine][moves[i].disk]
                              : 16);
    sums[i] = sum;
  }
  drawn = draw (state, sum ? sum : 1);
  for (i = 0; i + 1 < n && sums[i] <= drawn; i++)
    ;
  return moves[i];
}

static uint64_t
walk (uint64_t seed)
{
  static struct world w;
  struct move path[WALK], moves[MOVES];
  uint64_t state = seed << 32, period = 4 << draw (&state, 6);
  struct weights weights;
  unsigned length = 0;
  bool within = true;

  for (unsigned i = 0; i < VERBS; i++)
    weights.verbs[i] = i == SERVE || i == COPY  ? 512
                       : i == REBOOT            ? 1
                       : i == KILL || i == FAIL ? 1U << draw (&state, 7)
                                                : 1U << draw (&state, 10);
  world_begin (&w);
  while (within && length < WALK && !violation) {
    for (unsigned i = 0; length % period == 0 && i < MACHINES; i++) {
      unsigned speed = 1U << 4 * draw (&state, 2);

      for (unsigned j = 0; j < DISKS; j++)
        weights.paths[i][j] = speed << (draw (&state, 3) ? 5 : 0);
    }
    path[length] = choose (moves, moves_list (&w, moves), &weights, &state);
    within = world_move (&w, path[length++]);
    if (within && length % 32 == 0)
      world_try_alone (&w);
  }
  if (violation) {
    printf ("seed %" PRIu64 ":\n", seed);
    explain (path, length);
  }
  return length;
}

uint64_t
search_walks (uint64_t first, uint64_t seeds)
{
  uint64_t moves = 0;

  for (uint64_t i = 0; i < seeds && !violation; i++)
    moves += walk (first + i);
  return moves;
}
