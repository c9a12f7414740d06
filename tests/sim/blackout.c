/* Both machines go off, at once or one after the other, by a power cut or told
 * to stop; and who brings the service back afterwards.  Only where there are
 * spools or saved copies, or operators who accept that all is lost.
 */
#include "sim.h"

/* How long a machine stays off; 0: until the faults cease. */
static uint64_t
off_for (struct sim *sim, struct node *node)
{
  struct rng *rng = &sim->spools.rng;
  unsigned draw = (unsigned)rng_below (rng, 100);

  if (draw < 70)
    return rng_between (rng, 5 * MS, 2 * sim->deadline);
  if (draw < 90 || sim->spools.of[!node->index].away)
    return rng_between (rng, 5 * MS, 8 * sim->deadline);
  return 0;
}

/* NODE goes off, and comes back at its time. */
void
blackout_strikes (struct sim *sim, struct node *node, bool stop)
{
  uint64_t off;

  if (!node->alive || node->stopping || sim->schedule.stage != HEAL_NO)
    return;
  if (stop && node->frozen_until <= sim->now) {
    sim_count (sim, T_STOPS);
    node_stop (sim, node);
  } else {
    sim_count (sim, T_CRASHES);
    node_kill (sim, node, "loses its power", true);
  }
  off = off_for (sim, node);
  if (off == 0)
    sim->spools.of[node->index].away = true;
  else
    sim_at (sim, sim->now + off, K_RESTART, NULL, (uint64_t)node->index,
            node->life);
}

static bool
accepts_losses (const struct sim *sim)
{
  return !sim->with_arbiter && !sim->forks && !sim->snapshots.wanted &&
         sim->seed % 3 == 0;
}

/* Now and then. */
void
blackout_turn (struct sim *sim)
{
  struct rng *rng = &sim->spools.rng;
  struct node *first, *second;
  bool stop;

  if (!(sim->spools.wanted || accepts_losses (sim)) || !sim->schedule.created ||
      !rng_percent (rng, 4))
    return;
  first = &sim->nodes[rng_below (rng, NODES)];
  second = node_other (sim, first);
  stop = rng_percent (rng, sim->spools.of[0].saves ? 90 : 30);
  sim_count (sim, T_BLACKOUTS);
  TRACE (sim, "fault: both machines go off");
  blackout_strikes (sim, first, stop);
  if (rng_percent (rng, 15))
    stop = !stop;
  if (rng_percent (rng, 40))
    blackout_strikes (sim, second, stop);
  else
    sim_at (sim, sim->now + rng_below (rng, 3 * sim->deadline), K_BLACKOUT,
            NULL, (uint64_t)second->index, stop);
}

/* All faults cease: the machines that were off are switched on. */
void
blackout_ends (struct sim *sim)
{
  for (unsigned i = 0; i < NODES; i++) {
    if (sim->spools.of[i].away && !sim->nodes[i].alive)
      sim_at (sim, sim->now + rng_below (&sim->spools.rng, sim->deadline),
              K_RESTART, NULL, i, sim->nodes[i].life);
    sim->spools.of[i].away = false;
  }
}

/* May an operator go on with what the spool of NODE held? */
static bool
is_candidate (struct sim *sim, struct node *node)
{
  return node->alive && node_status (sim, node)->restored.id != 0 &&
         node->status.restored_counts;
}

/* W13 without an arbiter.  The operators give --accept-loss without a look at
 * the data, and often on both nodes at once.
 */
static void
accept_loss (struct sim *sim)
{
  struct rng *rng = &sim->spools.rng;

  if (!accepts_losses (sim) || !sim->schedule.created || rng_percent (rng, 60))
    return;
  for (struct node *node = sim->nodes; node < sim->nodes + NODES; node++) {
    const struct node *other = node_other (sim, node);
    /* Nothing is left of a machine that is off for good. */
    bool gone = !other->store && !sim->spools.wanted;

    if (node->alive && !node_member (node) && rng_percent (rng, 70))
      operators_send (sim, node, TL_CMD_PROMOTE,
                      TL_ACCEPT_LOSS | (gone ? TL_FENCED : 0),
                      rng_below (rng, 2 * sim->network.delay_max));
  }
}

/* An operator looks at the status of both nodes.  Where none serves, and none
 * has the data in its RAM, one is to go on with what its spool held: not always
 * the better one.
 */
void
blackout_manage (struct sim *sim)
{
  struct rng *rng = &sim->spools.rng;
  struct node *node, *other;
  unsigned flags = TL_RESTORED;

  accept_loss (sim);
  if (!sim->spools.wanted || sim->violated || rng_percent (rng, 60))
    return;
  node = &sim->nodes[rng_below (rng, NODES)];
  other = node_other (sim, node);
  if (!is_candidate (sim, node))
    return;
  /* Few do not look at the other node first. */
  if ((node_primary (sim, other) || schedule_entitled (sim, other)) &&
      !rng_percent (rng, 15))
    return;
  /* It is true: what has no power has no RAM. */
  if (!other->alive && rng_percent (rng, 70))
    flags |= TL_FENCED;
  operators_send (sim, node, TL_CMD_PROMOTE, flags, 0);
}

/* Has NODE read something back that may serve, as far as one can see from
 * outside?  NEWEST is the view that counts for it.
 */
bool
blackout_survived (const struct sim *sim, const struct node *node,
                   const struct tl_view *newest)
{
  const struct spool *spool = &sim->spools.of[node->index];
  const struct tl_record *record = &node->record;
  uint64_t id = spool->saves ? record->incarnation : record->spool;
  /* Without an arbiter only the other one knows whether it went on alone. */
  bool told = node->uses.core.arbiter || record->view.n_members == 1 ||
              sim->nodes[!node->index].record.view.number != 0;

  /* What was asked of the arbiter is in doubt, and there is no room for that.
   */
  if (record->proposal.number != 0 && record->n_waived == TL_WAIVED)
    return false;
  /* Both may have gone on by force, each alone. */
  return !sim->forks && told && node->alive && spool->restored && id != 0 &&
         !spool->copies[spool->durable].put_back &&
         spool->copies[spool->durable].moment.id == id &&
         record->incarnation != 0 && record->incarnation != TL_NO_RECORD &&
         tl_view_has (newest, node->name) &&
         (record->view.id == newest->id || record->view.id == newest->parent);
}
