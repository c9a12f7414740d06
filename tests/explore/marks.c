/* Write-through.  When the agent finds the logs offline, the pool's disks have
 * all that was acknowledged before.  Each later write must survive as usual,
 * whatever the marks say.
 */
#include "explore.h"

static void
forget_writes (void)
{
  memset (world.acknowledged, 0, sizeof world.acknowledged);
  memset (world.floor, 0, sizeof world.floor);
}

bool
marks_look (unsigned node)
{
  struct node *n = &world.nodes[node];

  if (n->core->role != TL_PRIMARY || n->looked ||
      n->core->record.view.number < world.ack_number)
    return false;
  touched |= 1u << node;
  n->looked = true;
  n->stamp = n->core->stamp;
  forget_writes ();
  return true;
}

/* The node finds the record unchanged for as long as it takes.  That may happen
 * at any time, since no rule may depend on the renewals.
 */
bool
marks_lapse (unsigned node)
{
  struct tl_core *c = world.nodes[node].core;
  struct tl_event event = {.type = TL_EV_READ,
                           .answer = {.result = TL_ANSWER_LOST,
                                      .known = true,
                                      .uuid = world.arbiter_uuid,
                                      .view = world.arbiter_view}};

  if (c == NULL || world.away ||
      !(tl_view_marked (&world.arbiter_view) ||
        tl_view_marked (&c->record.view)) ||
      is_member (c) || c->agree.stage != STAGE_IDLE ||
      (c->phase != PHASE_NONE && c->peer.role == TL_PRIMARY))
    return false;
  world_step (node, &event);
  c->watch.since = 0;
  c->watch.begun = c->now;
  world_step (node, &event);
  return true;
}

/* The arbiter has just taken a view with TL_MARK_LOST. */
void
marks_lost (void)
{
  for (unsigned i = 0; i < 2; i++)
    if (world.nodes[i].has_ram && kept[i].data == TL_COMPLETE &&
        records[i].incarnation == kept[i].incarnation &&
        records[i].view.id == world.arbiter_view.parent)
      violate ("a loss is accepted, and node %c has the data", node_name (i));
  forget_writes ();
}

void
marks_check (void)
{
  const struct tl_view *record = &world.arbiter_view;

  for (unsigned b = 0; b < BLOCKS && tl_view_marked (record); b++)
    if (world.acknowledged[b] != 0)
      violate ("write %u is only in RAM, and the arbiter's view has a mark",
               world.acknowledged[b]);
  for (unsigned i = 0; i < 2 && !tl_view_marked (record); i++) {
    const struct tl_core *c = world.nodes[i].core;
    struct tl_status status;

    if (c == NULL || c->role != TL_PRIMARY ||
        !tl_view_marked (&c->record.view) ||
        strcmp (record->primary, c->node) != 0)
      continue;
    tl_core_status (c, c->now, &status);
    if (status.drained)
      violate ("node %c claims a mark that it has withdrawn", node_name (i));
  }
}
