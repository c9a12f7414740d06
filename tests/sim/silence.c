/* Verdicts of the probes, in a quarter of the seeds.  They come at random,
 * whether the peer lives or not, since safety must not depend on them.  Rounds
 * of machines are judged by who serves in the end, so their verdicts are true.
 */
#include "sim.h"

void
silence_start (struct sim *sim, struct node *node)
{
  if (sim->seed % 4 == 3)
    sim_at (sim, sim->now + rng_between (&sim->rng, 1, sim->deadline),
            K_SILENCE, node, 0, 0);
}

void
silence_verdict (struct sim *sim, struct node *node)
{
  struct tl_event event = {.type = TL_EV_SILENCE};
  bool may_err = !sim->machines.wanted && sim->schedule.stage == HEAL_NO;

  event.silence.dead = rng_percent (&sim->rng, 70);
  event.silence.time = sim->now + node->clock - rng_below (&sim->rng, 600 * MS);
  silence_start (sim, node);
  if (!node->stopping && (may_err || !node_other (sim, node)->alive))
    node_step (sim, node, &event);
}
