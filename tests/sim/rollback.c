/* A spool is replaced by a backup of itself while its node is off, at times
 * with the checkpoint file of then: rule S10 of twinlog-views(7).  The node
 * must not serve it if that file shows the rollback, or if it is connected to a
 * peer with a later checkpoint.  Any other rollback cannot be noticed.
 */
#include "sim.h"

#include <string.h>

static struct copy *
durable (struct sim *sim, const struct node *node)
{
  struct spool *spool = &sim->spools.of[node->index];

  return &spool->copies[spool->durable];
}

/* A checkpoint is durable.  The file mostly follows; a backup is seldom made,
 * and more often of a clean checkpoint.
 */
void
rollback_landed (struct sim *sim, struct spool *spool)
{
  const struct copy *copy = &spool->copies[spool->durable];
  struct rng *rng = &sim->spools.rng;

  if (rng_percent (rng, 70))
    spool->checkpoint = (struct tl_past){copy->moment.number, copy->moment.id};
  if (sim->spools.backups && rng_percent (rng, copy->moment.closed ? 30 : 2))
    spool->backup = *copy;
}

/* NODE has died. */
void
rollback_strikes (struct sim *sim, struct node *node)
{
  struct spool *spool = &sim->spools.of[node->index];
  struct copy *copy = durable (sim, node);
  struct rng *rng = &sim->spools.rng;

  if (spool->backup.moment.id == 0 || sim->schedule.stage != HEAL_NO ||
      spool->backup.moment.number >= copy->moment.number ||
      !rng_percent (rng, 70))
    return;
  *copy = spool->backup;
  copy->put_back = true;
  if (rng_percent (rng, 30))
    spool->checkpoint = (struct tl_past){copy->moment.number, copy->moment.id};
  sim_count (sim, T_ROLLED_BACK);
  TRACE (sim, "fault: the spool of %s is rolled back to checkpoint %llu",
         node->name, (unsigned long long)copy->moment.number);
}

/* Does NODE hold a rolled-back checkpoint that its checkpoint file does not
 * show?  Then nothing that it says of itself can be trusted.
 */
bool
rollback_hidden (const struct sim *sim, const struct node *node)
{
  const struct spool *spool = &sim->spools.of[node->index];
  const struct copy *copy = &spool->copies[spool->durable];

  return spool->there && copy->put_back &&
         (spool->checkpoint.id != copy->moment.id ||
          spool->checkpoint.number <= copy->moment.number);
}

/* The members store a new view at different times, so equal checkpoints may
 * have different views.
 */
static bool
is_tie (const struct sim *sim, const struct copy *one, const struct copy *other)
{
  return one->moment.position == other->moment.position &&
         memcmp (one->bytes, other->bytes, sim->size) == 0;
}

/* NODE begins to agree a view in which it serves what it has read. */
void
rollback_chosen (struct sim *sim, struct node *node)
{
  struct node *other = node_other (sim, node);
  const struct tl_moment *ours = &durable (sim, node)->moment;
  const struct tl_moment *theirs = &durable (sim, other)->moment;

  if (!sim->spools.of[node->index].restored || !durable (sim, node)->put_back ||
      sim->forks || restored_accepts_loss (sim, node))
    return;
  if (!rollback_hidden (sim, node))
    sim_violate (sim, "S10: %s takes a spool that its checkpoint file outdates",
                 node->name);
  else if (node_connected (sim, node) &&
           node->status.peer_disk == TL_DISK_RESTORED &&
           node->hello_view == node->stored_id &&
           blackout_survived (sim, other, &node->record.view) &&
           !is_tie (sim, durable (sim, node), durable (sim, other)) &&
           (theirs->view != ours->view ? theirs->view > ours->view
                                       : theirs->position > ours->position))
    sim_violate (sim, "S10: %s takes a spool that is older than that of %s",
                 node->name, other->name);
  sim_count (sim, T_ROLLED_BACK_LOST);
  sim->schedule.stage = HEAL_DONE;
}
