/* In seeds in which the arbiter changes: the nodes read their arbiters, and
 * operators run twinlog-arbiter-seed wherever a record is wrong, without
 * knowing which arbiter the peer uses.  Rules C5 and C6 of twinlog-views(7).
 */
#include "sim.h"

#include "arbiter/rules/seed.h"

static struct place *
place_of (struct sim *sim, const struct node *node)
{
  return &sim->arbiter.places[node->uses.place];
}

static bool
holds (struct sim *sim, const struct node *node, const struct tl_view *view)
{
  return place_of (sim, node)->exists &&
         place_of (sim, node)->view.id == view->id;
}

/* ---- Reads ---- */

static void
begin_read (struct sim *sim, struct node *node)
{
  if (node->read.life == node->life || node->uses.place == 0)
    return;
  node->read.life = node->life;
  node->read.exists = place_of (sim, node)->exists;
  node->read.uuid = place_of (sim, node)->uuid;
  node->read.view = place_of (sim, node)->view;
  tl_core_read_begins (node->core);
  sim_at (sim, sim->now + rng_between (&sim->reloads.rng, 200, 20 * MS), K_READ,
          node, 0, 0);
}

void
sharing_after_step (struct sim *sim, struct node *node)
{
  if ((sim->reloads.migrates || sim->machines.files) && node->alive &&
      tl_core_wants_read (node->core))
    begin_read (sim, node);
}

/* A node knows of the peer's restart or change only when it is told. */
static void
check_claim (struct sim *sim, struct node *node)
{
  struct node *other = node_other (sim, node);
  bool same = node->uses.place == other->uses.place;
  enum tl_fact shared;

  if (sim->violated || !node_connected (sim, node) ||
      !node_connected (sim, other) || node->session != other->session ||
      node_status (sim, node)->view.id != node_status (sim, other)->view.id ||
      (same && node_status (sim, other)->sharing.pending))
    return;
  shared = node_status (sim, node)->sharing.shared;
  if (shared == TL_NO)
    sim_count (sim, T_TWO_ARBITERS);
  if (shared == (same ? TL_NO : TL_YES))
    sim_violate (sim, "C5: %s says that the nodes use %s", node->name,
                 same ? "two arbiters" : "one arbiter");
}

void
sharing_read_ends (struct sim *sim, struct node *node)
{
  bool silent = sim->arbiter.down_until > sim->now ||
                sim->arbiter.cut_until[node->index] > sim->now ||
                !machines_reach_arbiter (sim, node->index, false);
  struct tl_event event = {
      .type = TL_EV_READ,
      .answer = {.result = silent ? TL_ANSWER_UNKNOWN : TL_ANSWER_LOST,
                 .known = node->read.exists,
                 .uuid = node->read.uuid,
                 .view = node->read.view,
                 .reason = "no answer"}};

  node->read.life = 0;
  node_step (sim, node, &event);
  check_claim (sim, node);
}

/* ---- The operator ---- */

static void
write_view (struct sim *sim, struct node *node)
{
  struct node *other = node_other (sim, node);
  const struct tl_view *view = &node->record.view;

  sim_count (sim, T_SEEDED);
  TRACE (sim, "operator: arbiter %u gets %s", node->uses.place,
         sim_view_text (view));
  if (holds (sim, other, view) && other->record.view.id == view->id &&
      node_member (node) && node_member (other))
    sim_violate (sim, "C6: each member could win %s at its own arbiter",
                 sim_view_text (view));
  *place_of (sim, node) = (struct place){true, node->record.uuid, *view};
}

/* twinlog-arbiter-seed on NODE.  True: it has done something.  Before a FORCED
 * one, the operator has named the arbiter anew in the file.
 */
bool
sharing_seed (struct sim *sim, struct node *node, bool forced)
{
  const struct place *place = place_of (sim, node);
  const struct tl_status *status;
  enum tl_seed verdict;

  if (sim->violated || node->uses.place == 0 || !reload_listens (sim, node))
    return false;
  status = node_status (sim, node);
  verdict = tl_seed_decide (&(struct tl_seed_facts){
      .state = &node->record,
      .view = place->exists ? &place->view : NULL,
      .uuid = &place->uuid,
      .running = status->view.id == node->record.view.id,
      .reconfigured = forced || node->file.place != node->uses.place,
      .connected = status->link == TL_LINK_CONNECTED ||
                   status->link == TL_LINK_SYNCSOURCE,
      .peer_primary = status->peer_known && status->peer_role == TL_PRIMARY,
      .seeding = status->sharing.seeding,
      .forced = forced});
  if (verdict == TL_SEED_WRITE)
    write_view (sim, node);
  if (verdict == TL_SEED_RENEW) {
    sim_count (sim, T_SEEDED_ANEW);
    operators_submit (sim, node, TL_CMD_SEED, 0, 0);
  }
  return verdict == TL_SEED_WRITE || verdict == TL_SEED_RENEW;
}

/* Now and then: the seed if NODE misses its record, and twinlog check. */
void
sharing_turn (struct sim *sim, struct node *node)
{
  if (!sim->reloads.migrates || !reload_listens (sim, node))
    return;
  check_claim (sim, node);
  if (node_status (sim, node)->sharing.own == TL_NO)
    sharing_seed (sim, node, false);
  if (!reload_listens (sim, node))
    return;
  tl_core_read_again (node->core);
  node->status_valid = false;
  begin_read (sim, node);
}

/* Against the manual, an operator copies the record to the arbiter that lacks
 * it.  Nothing protects the pair until it notices, so no fault may follow.
 */
bool
sharing_copy (struct sim *sim, struct node *from)
{
  struct node *to = node_other (sim, from);
  const struct tl_status *status = node_status (sim, from);

  if (status->sharing.shared != TL_NO || status->sharing.own != TL_YES ||
      status->sharing.seeding != TL_SEEDING_RENEW ||
      sim->now < sim->schedule.heal_since + 4 * sim->deadline)
    return false;
  TRACE (sim, "operator: arbiter %u is a copy of %u", to->uses.place,
         from->uses.place);
  *place_of (sim, to) = *place_of (sim, from);
  begin_read (sim, to);
  return true;
}
