/* Some nodes whose RAM outlives their process start with that of an earlier
 * time, at times with the record of then too, as a machine does that is put
 * back to a snapshot.  It happens only where the other node has everything, and
 * has a say: what such a node does that nobody can warn is lost.
 *
 * All chance here comes from a generator of its own, so that other seeds take
 * the same course as without this.
 */
#include "sim.h"

#include <string.h>

void
snapshot_reset (struct sim *sim)
{
  struct snapshots *snapshots = &sim->snapshots;

  snapshots->used = false;
  memset (snapshots->there, 0, sizeof snapshots->there);
  rng_seed (&snapshots->rng, ~sim->seed);
  snapshots->wanted = sim->ram_kept && !sim->forks && sim->forgetful == 0 &&
                      rng_percent (&snapshots->rng, 30);
}

static void
take (struct sim *sim, struct node *node)
{
  struct snapshot *to = &sim->snapshots.of[node->index];
  const struct tl_map *allocated = tl_store_allocated (node->store);

  sim->snapshots.there[node->index] = true;
  tl_store_read (node->store, 0, sim->size, to->bytes);
  for (uint64_t b = 0; b < sim->blocks; b++)
    to->allocated[b] = tl_map_test (allocated, b);
  to->kept = node->kept;
  memcpy (to->kept_map, node->kept_map, sizeof to->kept_map);
  to->record = node->record;
}

/* Could the other node tell that its view came after that of RECORD?  Else both
 * are StandAlone, for an operator to decide.
 */
static bool
comes_before (const struct tl_record *record, const struct node *other)
{
  struct tl_past past[TL_HISTORY];

  for (unsigned i = 0; i < record->n_history; i++)
    past[i] =
        (struct tl_past){record->history[i].number, record->history[i].id};
  return tl_view_compare (&other->record, &record->view, past,
                          record->n_history) != TL_DIVERGED;
}

static void
put_back (struct sim *sim, struct node *node)
{
  const struct snapshot *from = &sim->snapshots.of[node->index];

  sim->snapshots.used = true;
  sim_count (sim, T_PUT_BACK);
  schedule_crash (sim, node, "is put back to a snapshot", false);
  tl_store_clear (node->store);
  for (uint64_t b = 0; b < sim->blocks; b++)
    if (from->allocated[b])
      tl_store_write (node->store, b * TL_BLOCK, TL_BLOCK,
                      from->bytes + b * TL_BLOCK);
  node->kept = from->kept;
  memcpy (node->kept_map, from->kept_map, sizeof node->kept_map);
  node->ram_born = sim->now;
  node->woken = true;
  if (from->record.view.n_members == 2 &&
      comes_before (&from->record, node_other (sim, node)) &&
      rng_percent (&sim->snapshots.rng, 50))
    disk_put_back (node, &from->record);
}

/* The other node has everything, and will be heard. */
static bool
may_put_back (struct sim *sim, struct node *node)
{
  struct node *other = node_other (sim, node);

  return sim->snapshots.there[node->index] && node->alive && !node->stopping &&
         !node->halted && node_connected (sim, node) &&
         node_connected (sim, other) && schedule_entitled (sim, node) &&
         schedule_entitled (sim, other) && !other->woken && !node->storing &&
         node_status (sim, node)->view.id ==
             node_status (sim, other)->view.id &&
         node->record.view.n_members == 2 &&
         sim->snapshots.of[node->index].kept.incarnation ==
             node->kept.incarnation;
}

/* Now and then. */
void
snapshot_turn (struct sim *sim)
{
  struct rng *rng = &sim->snapshots.rng;
  struct node *node = &sim->nodes[rng_below (rng, NODES)];

  if (!sim->snapshots.wanted || !node->store)
    return;
  if (rng_percent (rng, 30))
    take (sim, node);
  else if (rng_percent (rng, 40) && may_put_back (sim, node))
    put_back (sim, node);
}

/* NODE has made a step: does it know by now, or is there nothing to know? */
void
snapshot_after_step (struct sim *sim, struct node *node)
{
  if (!sim->ram_kept || node->kept.incarnation == node->incarnation) {
    /* One that lost its own RAM meanwhile has seen nothing. */
    node->woken =
        node->woken && !(node_connected (sim, node) &&
                         schedule_entitled (sim, node_other (sim, node)));
    return;
  }
  node->incarnation = node->kept.incarnation;
  if (node->woken)
    sim_count (sim, T_PUT_BACK_SEEN);
  else
    sim_violate (sim, "%s takes itself for one that was put back", node->name);
  node->woken = false;
}
