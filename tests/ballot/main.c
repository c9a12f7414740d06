/* twinlog-explore-ballot: the scenarios and the command line.  world.h says
 * what is explored.  Exit status: 0 if nothing was found, 1 after a violation,
 * 2 for wrong arguments, 3 if it could not run.
 */
#include "world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct scenario scenarios[] = {
    {"one", "one disk, read ring by ring", 1, 8, 3, .grain = BY_RING,
     .alone = true},
    {"one-long", "the same with more ballots", 1, 8, 4, .grain = BY_RING},
    {"wrap", "one disk, a ring of 4 that wraps, torn writes", 1, 4, 5,
     .grain = BY_VISIT, .rounds = true},
    {"reboots", "one disk, I/O errors and reboots", 1, 8, 3, .grain = BY_VISIT,
     .failures = true},
    {"three", "three disks, one cas on each machine", 3, 6, 2,
     .grain = BY_VISIT, .rounds = true, .once = true},
    {"walk-one", "one disk, all faults", 1, 4, 40, .grain = BY_PLACE,
     .failures = true, .random = true},
    {"walk-three", "three disks, all faults", 3, 6, 36, .grain = BY_RING,
     .failures = true, .random = true},
    {"walk-small", "the same with a ring of 4", 3, 4, 30, .grain = BY_VISIT,
     .failures = true, .random = true},
    {"walk-places", "three disks, read place by place", 3, 6, 36,
     .grain = BY_PLACE, .failures = true, .random = true},
    {"walk-lost", "one disk becomes blank and is added", 3, 6, 20,
     .grain = BY_RING, .failures = true, .loses = true, .random = true},
    {"walk-replaced", "a replaced disk still answers", 3, 6, 20,
     .grain = BY_RING, .failures = true, .replaces = true, .random = true},
};

#define SCENARIOS (sizeof scenarios / sizeof *scenarios)

static int
usage (FILE *to, int status)
{
  fputs ("usage: twinlog-explore-ballot SCENARIO [SEEDS [FIRST]]\n"
         "A walk takes SEEDS seeds (1000); the others try every state.\n",
         to);
  for (unsigned i = 0; i < SCENARIOS; i++)
    fprintf (to, "  %-14s %s; %u ballots\n", scenarios[i].name,
             scenarios[i].what, scenarios[i].ballots);
  return status;
}

/* A search that never reached its subject has shown nothing. */
static bool
was_thorough (void)
{
  return totals.won > 0 && totals.lost > 0 &&
         (totals.read > 0 || scenario->rounds) &&
         (totals.torn > 0 || scenario->ballots <= scenario->ring) &&
         (totals.added > 0 || !(scenario->loses || scenario->replaces));
}

int
main (int argc, char **argv)
{
  uint64_t numbers[2] = {1000, 1}, count;

  if (argc == 2 && strcmp (argv[1], "--help") == 0)
    return usage (stdout, 0);
  for (unsigned i = 0; argc > 1 && i < SCENARIOS; i++)
    if (strcmp (argv[1], scenarios[i].name) == 0)
      scenario = &scenarios[i];
  if (!scenario || argc > 4)
    return usage (stderr, 2);
  for (int i = 2; i < argc; i++) {
    char *end;

    numbers[i - 2] = strtoull (argv[i], &end, 10);
    if (*end || numbers[i - 2] == 0)
      return usage (stderr, 2);
  }
  count =
      scenario->random ? search_walks (numbers[1], numbers[0]) : search_all ();
  if (violation) {
    printf ("violation: %s, after %" PRIu64 " %s: %s\n", scenario->name, count,
            scenario->random ? "moves" : "states", violation);
    return 1;
  }
  printf ("%s: %" PRIu64 " %s; answers: %" PRIu64 " won, %" PRIu64
          " lost, %" PRIu64 " read; %" PRIu64 " entries torn, %" PRIu64
          " disks added\n",
          scenario->name, count, scenario->random ? "moves" : "states, all",
          totals.won, totals.lost, totals.read, totals.torn, totals.added);
  if (was_thorough ())
    return 0;
  fputs ("twinlog-explore-ballot: the search was too short to count\n", stderr);
  return 3;
}
