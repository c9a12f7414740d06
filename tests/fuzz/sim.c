/* The simulator, with its checks of the guarantees after every step.  The input
 * steers it: which fault, request, command and delay come next.  Where it says
 * nothing chance decides, so that a change leaves all that came before alone.
 *
 * Input: unrest 1, seed 4, then the turns of sim/rng.h.
 */
#include "fuzz.h"

#include "sim/sim.h"

#define TURNS 256

void
fuzz_one (struct tl_reader *in)
{
  static struct rng_turn turns[TURNS];
  static struct trace_ring ring;
  static uint64_t totals[TOTALS];
  static struct sim sim;
  uint64_t seed;

  sim.totals = totals;
  sim.unrest = tl_get (in, 1) & 1;
  seed = tl_get (in, 4);
  sim.turns = turns;
  for (sim.n_turns = 0; in->left && sim.n_turns < TURNS; sim.n_turns++) {
    turns[sim.n_turns].after = (unsigned)tl_get (in, 1);
    turns[sim.n_turns].choice = (unsigned)tl_get (in, 2);
  }
  sim_run (&sim, seed);
  if (!sim.violated)
    return;
  sim_trace_to (&ring);
  sim.tracing = true;
  sim_run (&sim, seed);
  sim_trace_print (&ring);
  fflush (stdout);
  fuzz_fail ("%s", sim.violation);
}

void
fuzz_seeds (void)
{
  for (unsigned seed = 1; seed <= 16; seed++) {
    seed_number (seed % 2, 1);
    seed_number (seed, 4);
    for (unsigned i = 0; i < 3 * seed; i++) {
      seed_number (200, 1);
      seed_number (i, 2);
    }
    seed_end ();
  }
}
