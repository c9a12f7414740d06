/* With --reloads, in seeds with an arbiter: operators replace, remove and add
 * it, on one node or on both, and not always with the same one.  Rules C3 and
 * C4 of twinlog-views(7).  What they assert with --force is true.
 *
 * When the faults have ceased they finish the change, as twinlog-guide(7)
 * tells them to.
 */
#include "sim.h"

/* Looks at a cluster without faults before an operator helps it. */
#define PATIENCE 25

void
migrate_reset (struct sim *sim)
{
  sim->reloads.proposed = 0;
  sim->reloads.blunders = (unsigned)rng_below (&sim->reloads.rng, 8);
  sim->nodes[0].read.life = sim->nodes[1].read.life = 0;
  sim->reloads.migrates = sim->reloads.wanted && sim->with_arbiter &&
                          !sim->forks && !sim->snapshots.wanted &&
                          rng_percent (&sim->reloads.rng, 80);
}

/* Give TO the arbiter of FROM, and what depends on it. */
void
migrate_copy (struct settings *to, const struct settings *from)
{
  to->place = from->place;
  to->route = from->route;
  to->core.arbiter = from->core.arbiter;
  to->core.policy = from->core.policy;
  to->core.auto_promote = from->core.auto_promote;
  to->core.arbiter_timeout = from->core.arbiter_timeout;
}

static bool
differs (const struct settings *a, const struct settings *b)
{
  return a->place != b->place || a->route != b->route;
}

/* ---- The operator ---- */

bool
migrate_unfinished (const struct sim *sim)
{
  return differs (&sim->nodes[0].file, &sim->nodes[1].file);
}

void
migrate_edit (struct sim *sim, struct node *node)
{
  const struct settings *theirs = &node_other (sim, node)->file;
  struct rng *rng = &sim->reloads.rng;
  struct settings *file = &node->file;

  if (migrate_unfinished (sim) && rng_percent (rng, 80)) {
    migrate_copy (file, theirs);
    return;
  }
  file->place = (unsigned)rng_below (rng, PLACES);
  file->core.arbiter = file->place != 0;
  file->route = file->core.arbiter && !file->route;
  file->core.policy = file->core.arbiter || sim->policy != TL_POLICY_ARBITER
                          ? sim->policy
                          : TL_POLICY_FREEZE;
  file->core.auto_promote = file->core.arbiter && sim->auto_promote;
  file->core.arbiter_timeout = file->core.arbiter ? sim->arbiter_timeout : 0;
}

/* What the node finds out before it asks its core. */
void
migrate_describe (struct sim *sim, struct node *node, struct settings *asked)
{
  const struct place *place = &sim->arbiter.places[asked->place];
  const struct node *other = node_other (sim, node);

  asked->core.other_arbiter = differs (asked, &node->uses);
  asked->core.forced =
      sim->reloads.migrates && asked->place == other->uses.place &&
      asked->place == other->file.place && rng_percent (&sim->reloads.rng, 30);
  asked->core.known = place->exists;
  asked->core.uuid = place->uuid;
  asked->core.view = place->view;
  if (place->exists && rng_percent (&sim->reloads.rng, 2))
    asked->core.uuid.bytes[0] ^= 1; /* a typing error: it is another pair's */
}

/* ---- Which view is the newest? ---- */

/* NODE proposes the view in PAYLOAD. */
void
migrate_proposes (struct sim *sim, struct node *node, const void *payload,
                  size_t length)
{
  struct tl_uuid uuid;
  struct tl_view view;

  tl_view_decode (&uuid, &view, payload, length);
  sim->reloads.proposed = view.id;
  sim->reloads.proposed_in = node->record.view.number;
  sim->reloads.proposer = node->index;
}

/* A view that only the secondary has stored is behind every other successor of
 * its parent.
 */
uint64_t
migrate_rank (struct sim *sim, const struct tl_view *view)
{
  if (sim->nodes[sim->reloads.proposer].record.view.id == sim->reloads.proposed)
    sim->reloads.proposed = 0;
  return view->id != 0 && view->id == sim->reloads.proposed
             ? 2 * sim->reloads.proposed_in + 1
             : 2 * view->number;
}

/* ---- When the faults have ceased ---- */

/* The node whose arbiter is to stay. */
static struct node *
leader (struct sim *sim)
{
  struct node *a = &sim->nodes[0], *b = &sim->nodes[1];
  uint64_t ours = migrate_rank (sim, &a->record.view);
  uint64_t theirs = migrate_rank (sim, &b->record.view);

  if (schedule_entitled (sim, a) != schedule_entitled (sim, b))
    return schedule_entitled (sim, a) ? a : b;
  if (ours != theirs)
    return ours > theirs ? a : b;
  if (node_primary (sim, a) != node_primary (sim, b))
    return node_primary (sim, a) ? a : b;
  return blackout_survived (sim, b, &b->record.view) ? b : a;
}

/* An operator seeds NODE's arbiter, and uses --force if what that asserts is
 * true: the peer has no newer view, and no other arbiter.
 */
static void
seed (struct sim *sim, struct node *node)
{
  const struct node *other = node_other (sim, node);
  struct place *place = &sim->arbiter.places[node->uses.place];
  uint64_t newest = schedule_newest_for (sim, leader (sim))->id;
  /* A newer view of both nodes has gone with the peer's state file. */
  bool gone = other->record.view.id == 0 && schedule_entitled (sim, node);
  bool forced = !differs (&node->uses, &other->uses) && !node->storing &&
                !other->storing &&
                (node->record.view.id == newest ||
                 node->record.proposal.id == newest || gone);

  /* A rival of the view, which neither node has stored, is removed first. */
  if (forced && place->view.number == node->record.view.number &&
      place->view.id != node->record.view.id &&
      place->view.id != other->record.view.id)
    place->exists = false;
  if (sharing_seed (sim, node, false) ||
      (forced && sharing_seed (sim, node, true)))
    heal_allow (sim);
}

/* Before the operator sees that the files differ: the role moves, and the
 * status asks for a seed; or the record is copied.
 */
static void
blunder (struct sim *sim, struct node *lead)
{
  sim->reloads.blunders--;
  heal_allow (sim);
  if (!sharing_seed (sim, lead, false) &&
      !(rng_percent (&sim->reloads.rng, 50) && sharing_copy (sim, lead)) &&
      node_primary (sim, lead))
    operators_command (sim, lead, TL_CMD_SWITCHOVER, TL_DISCONNECT);
}

/* Have both nodes one arbiter, with their view, and have they proved it? */
bool
migrate_healed (struct sim *sim)
{
  struct node *a = &sim->nodes[0], *b = &sim->nodes[1];
  const struct place *place = &sim->arbiter.places[a->uses.place];

  if (!sim->reloads.migrates)
    return true;
  return !differs (&a->uses, &b->uses) && !a->reload.has_staged &&
         !b->reload.has_staged &&
         (a->uses.place == 0 ||
          (place->exists && place->view.number >= a->record.view.number &&
           node_status (sim, a)->sharing.shared == TL_YES));
}

/* Both nodes get one arbiter: by a reload, or else the follower by a restart.
 */
void
migrate_heal (struct sim *sim)
{
  unsigned tries = sim->schedule.heal_tries;
  struct node *lead, *other;

  if (!sim->reloads.migrates || sim->violated || tries % PATIENCE != 0 ||
      !reload_listens (sim, &sim->nodes[0]) ||
      !reload_listens (sim, &sim->nodes[1]))
    return;
  lead = leader (sim);
  other = node_other (sim, lead);
  migrate_copy (&lead->file, &lead->uses);
  if (sim->reloads.blunders > 0 && lead->uses.place != other->uses.place) {
    blunder (sim, lead);
    return;
  }
  migrate_copy (&other->file, &lead->uses);
  if (lead->reload.has_staged)
    reload_arbiter (sim, lead);
  if (differs (&other->uses, &lead->uses) && tries % (4 * PATIENCE) == 0) {
    sim_count (sim, T_MIGRATION_RESTARTS);
    schedule_crash (sim, other, "is restarted for its arbiter", false);
    heal_allow (sim);
  } else if (other->reload.has_staged || differs (&other->uses, &lead->uses)) {
    reload_arbiter (sim, other);
  }
  seed (sim, lead);
  seed (sim, other);
  sharing_turn (sim, lead);
}
