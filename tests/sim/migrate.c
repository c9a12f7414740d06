/* With --reloads, in seeds with an arbiter: operators replace, remove and add
 * it, on one node or on both, and not always with the same one.  Rules C3 and
 * C4 of twinlog-views(7).  What they assert with --force is true.
 *
 * When the faults have ceased they finish the change, as twinlog-reload(7)
 * tells them to.
 */
#include "sim.h"

/* Looks at a cluster without faults before an operator helps it. */
#define PATIENCE 25

void
migrate_reset (struct sim *sim)
{
  sim->reloads.proposed = 0;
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
  file->core.policy = file->core.arbiter ? sim->policy : TL_POLICY_ERROR;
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

/* An operator who has compared both nodes rebuilds the record of NODE's arbiter
 * from the newer view.
 */
static void
seed (struct sim *sim, struct node *node)
{
  struct place *place = &sim->arbiter.places[node->uses.place];
  const struct tl_view *newest = schedule_newest_for (sim, node);
  struct node *from =
      node->record.view.id == newest->id ? node : node_other (sim, node);
  const struct tl_record *record = &from->record;

  if (node->uses.place == 0 || node->storing || from->storing ||
      newest->number == 0 || record->view.id != newest->id ||
      node_primary (sim, node_other (sim, from)))
    return;
  if (place->exists &&
      (place->view.number > newest->number || place->view.id == newest->id))
    return;
  sim_count (sim, T_SEEDED);
  TRACE (sim, "operator: arbiter %u gets %s", node->uses.place,
         sim_view_text (newest));
  *place = (struct place){true, record->uuid, record->view};
  heal_allow (sim);
}

/* Have both nodes one arbiter, with their view? */
bool
migrate_healed (const struct sim *sim)
{
  const struct node *a = &sim->nodes[0], *b = &sim->nodes[1];
  const struct place *place = &sim->arbiter.places[a->uses.place];

  if (!sim->reloads.migrates)
    return true;
  return !differs (&a->uses, &b->uses) && !a->reload.has_staged &&
         !b->reload.has_staged &&
         (a->uses.place == 0 ||
          (place->exists && place->view.number >= a->record.view.number));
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
  if (!differs (&other->uses, &lead->uses))
    seed (sim, lead);
}
