/* An operator who reads the status of either node and does exactly what it
 * advises, and the oracle of that advice: rules H1 and H2 of twinlog-views(7).
 *
 * The operator reads the text, as a person does, so that the wording is what is
 * tested.  Here the advice is checked against both stores before it is
 * followed; what a command then loses is for promotion.c and restored.c.
 */
#include "sim.h"

#include <string.h>

static bool
says (struct sim *sim, struct node *node, const char *words)
{
  return strstr (node_status (sim, node)->may_promote_reason, words) != NULL;
}

static bool
sends_away (struct sim *sim, struct node *node)
{
  return node_status (sim, node)->advice == TL_ADVICE_PEER;
}

/* ---- Is it true? ---- */

static bool
scan (struct sim *sim, struct node *node, struct seen *seen)
{
  tl_store_read (node->store, 0, sim->size, sim->scratch[0]);
  return content_see (sim, sim->scratch[0], 0, sim->oracle.n_sectors, NULL,
                      seen, "store of a node that advises");
}

static bool
lacks_a_write (struct sim *sim, struct node *node)
{
  const uint64_t *floors = sim->oracle.histories[0].floor;
  struct seen seen[SECTORS_MAX];

  if (!scan (sim, node, seen))
    return false;
  for (unsigned i = 0; i < sim->oracle.n_sectors; i++)
    if (seen[i].most < floors[i])
      return true;
  return false;
}

/* Has NODE an acknowledged write that its peer lacks, and lacks none of the
 * peer's?  A part of a volume is not better than a whole one.  Positions do not
 * order a checkpoint that was taken during a resync (S9).
 */
static bool
has_more (struct sim *sim, struct node *node)
{
  struct node *other = node_other (sim, node);
  struct seen ours[SECTORS_MAX], theirs[SECTORS_MAX];
  enum tl_disk disk = node_status (sim, node)->disk;
  const struct spool *spool = &sim->spools.of[other->index];
  bool more = false;

  if (spool->restored && spool->copies[spool->durable].resyncing)
    return false;
  if (disk == TL_DISK_EMPTY ||
      (disk == TL_DISK_INCONSISTENT &&
       node_status (sim, other)->disk != TL_DISK_EMPTY) ||
      !scan (sim, node, ours) || !scan (sim, other, theirs))
    return false;
  if (other->status.disk == TL_DISK_EMPTY)
    memset (theirs, 0, sizeof theirs);
  for (unsigned i = 0; i < sim->oracle.n_sectors; i++) {
    if (theirs[i].version != 0 && theirs[i].most > ours[i].most)
      return false;
    more = more || (ours[i].version != 0 && ours[i].most > theirs[i].most &&
                    sim->oracle.versions[ours[i].version - 1].known != 0);
  }
  return more;
}

/* Is there one history, and does NODE know what it can know?  A session that
 * has ended on one side only tells of the past.
 */
static bool
can_be_judged (struct sim *sim, struct node *node)
{
  struct node *other = node_other (sim, node);

  return sim->oracle.n_histories == 1 && sim->policy != TL_POLICY_CONTINUE &&
         !sim->snapshots.used && !rollback_hidden (sim, node) &&
         !rollback_hidden (sim, other) && !node->halted && !other->halted &&
         (!node_connected (sim, node) ||
          (node_connected (sim, other) && node->session == other->session));
}

static void
judge (struct sim *sim, struct node *node)
{
  const struct tl_status *s = node_status (sim, node);
  struct node *other = node_other (sim, node);

  sim_count (sim, T_ADVICE_CHECKED);
  if ((s->may_promote || s->may_promote_fenced || s->restored_complete) &&
      lacks_a_write (sim, node))
    sim_violate (sim, "H1: %s says %s, and lacks an acknowledged write",
                 node->name,
                 s->restored_complete ? "that nothing is missing"
                                      : "that it may be promoted");
  if (s->restored_lossless && lacks_a_write (sim, node))
    sim_violate (sim,
                 "S13: %s says that its checkpoint is lossless, and lacks an "
                 "acknowledged write",
                 node->name);
  if (!node_connected (sim, node) || node_primary (sim, other))
    return;
  if (says (sim, node, "has no better copy") && has_more (sim, other))
    sim_violate (sim, "H2: %s advises to force it, and %s has more", node->name,
                 other->name);
  if (says (sim, node, "accepts that") && node->hello_view == node->stored_id &&
      other->hello_view == node->stored_id &&
      node_status (sim, other)->restored_counts && has_more (sim, other))
    sim_violate (sim, "S9: %s advises to restore it, and %s has more",
                 node->name, other->name);
  if (says (sim, node, "--force there") && has_more (sim, node))
    sim_violate (sim, "H2: %s advises to force %s, and has more", node->name,
                 other->name);
  if (says (sim, node, "has lost its data") &&
      node_status (sim, other)->disk != TL_DISK_EMPTY &&
      other->status.disk != TL_DISK_INCONSISTENT)
    sim_violate (sim, "H2: %s says that %s has lost its data, which is %s",
                 node->name, other->name, tl_disk_name (other->status.disk));
  if (sends_away (sim, node) && sends_away (sim, other))
    sim_violate (sim, "H2: each node names the other");
}

/* ---- Following it ---- */

/* What depends on an "if" is left to the other operators. */
static void
follow (struct sim *sim, struct node *node)
{
  const struct tl_status *s = node_status (sim, node);
  struct node *other = node_other (sim, node);
  unsigned flags = 0;

  if (s->may_promote_fenced && !node_connected (sim, node)) {
    operators_fence (sim, node, TL_CMD_PROMOTE);
  } else if (says (sim, node, "; if ")) {
    return;
  } else if (says (sim, node, "restart this node")) {
    blackout_strikes (sim, node, true);
  } else {
    if (says (sim, node, "accepts that"))
      flags = TL_RESTORED;
    else if (says (sim, node, "--force") && sim->forceful)
      flags = TL_FORCE;
    else if (!s->may_promote && !says (sim, node, "promote slog0 asks"))
      return;
    if (says (sim, node, "--force there"))
      node = other;
    if (node->alive)
      operators_send (sim, node, TL_CMD_PROMOTE, flags, 0);
  }
  sim_count (sim, T_ADVICE_FOLLOWED);
}

/* Now and then.  The operator is there in some seeds only. */
void
advice_turn (struct sim *sim)
{
  struct rng *rng = &sim->spools.rng;
  struct node *node = &sim->nodes[rng_below (rng, NODES)];

  if (sim->violated || !sim->schedule.created || !node->alive ||
      node->stopping || node_primary (sim, node))
    return;
  if (can_be_judged (sim, node))
    judge (sim, node);
  if (!sim->violated && sim->seed % 4 == 0 && rng_percent (rng, 60) &&
      sim->schedule.stage == HEAL_NO)
    follow (sim, node);
}
