/* The oracle of the spools: rules S1 to S5, S8 and S9 of twinlog-views(7).
 *
 * While it runs, each answer is compared with what a crash of both machines
 * would leave at that instant.  And what is served after one lacks nothing that
 * was acknowledged or read, unless an operator has accepted that: then it is
 * the volume as it was at one moment, not long before.
 */
#include "sim.h"

#include <string.h>

/* An answer may leave so much later than it was decided on. */
#define SLACK (5 * MS)

/* Would COPY be of use, if a node with RECORD read it back, and VIEW is the
 * newest one?  Who has still to learn of it comes to no good by itself.
 */
static bool
fits (const struct tl_record *record, const struct copy *copy,
      const struct tl_view *view)
{
  return copy->moment.id != 0 && copy->moment.id == record->spool &&
         !copy->put_back && record->incarnation != 0 &&
         (record->view.id == view->id || record->view.id == view->parent);
}

static bool
counts (const struct node *node, const struct copy *copy,
        const struct tl_view *view)
{
  return fits (&node->record, copy, view) || fits (&node->durable, copy, view);
}

/* Has COPY what OP was answered with?  READ, of a read, is what that saw. */
static bool
holds (struct sim *sim, const struct copy *copy, const struct op *op,
       const struct seen *read)
{
  uint32_t first = (uint32_t)(op->request.offset / SECTOR);
  uint32_t count = op->request.length / SECTOR;
  struct seen seen[SECTORS_MAX];

  if (!content_see (sim, copy->bytes + op->request.offset, first, count, NULL,
                    seen, "spool"))
    return true;
  for (uint32_t i = 0; i < count; i++)
    if (seen[i].most <
        (read ? read[i].least : sim->oracle.versions[op->version - 1].index))
      return false;
  return true;
}

/* S2 and S13: where a moment says that nothing came after it, that is so, be it
 * durable or just being written.
 */
static void
check_closed (struct sim *sim, struct node *node, const struct tl_view *view,
              const struct op *op, const struct seen *read)
{
  const struct spool *spool = &sim->spools.of[node->index];

  for (unsigned i = 0; i < 2; i++) {
    const struct copy *copy = &spool->copies[i];

    if ((i == spool->durable || spool_is_cut (spool)) &&
        (copy->moment.closed || (copy->moment.lossless && !read)) &&
        counts (node, copy, view) && !holds (sim, copy, op, read))
      sim_violate (sim,
                   "%s: %s is answered, and the spool of %s would be complete "
                   "without it",
                   copy->moment.closed ? "S2" : "S13", sim_op_text (op),
                   node->name);
  }
}

/* Of two members each may be behind with its spool for so long, while it gives
 * its word for what it has.
 */
void
restored_relied (struct sim *sim, struct node *node)
{
  struct spool *spool = &sim->spools.of[node->index];
  const struct copy *copy = &spool->copies[spool->durable];
  const struct tl_view *view = &node_status (sim, node)->view;
  uint64_t lag = node->uses.core.spool_lag;

  if (!spool->there || !node_member (node) ||
      (copy->lacks != 0 && node->frozen_until > copy->lacks))
    return;
  spool->answered = sim->now;
  if (lag != 0 && counts (node, copy, view) && copy->lacks != 0 &&
      view->n_members == 2 && sim->now > copy->lacks + lag)
    sim_violate (sim, "lag: %s answers, and its spool is %.1f ms behind",
                 node->name, (double)(sim->now - copy->lacks) / 1000);
}

static void
make_known (struct sim *sim, struct version *version, uint32_t sector)
{
  if (version->known == 0 || sector < version->known_first)
    version->known_first = sector;
  if (version->known == 0 || sector >= version->known_end)
    version->known_end = sector + 1;
  if (version->known == 0)
    version->known = sim->now;
}

/* NODE has answered OP with success; READ, of a read, is what that saw. */
void
restored_answered (struct sim *sim, struct node *node, const struct op *op,
                   const struct seen *read)
{
  struct node *other = node_other (sim, node);
  struct spool *spool = &sim->spools.of[node->index];
  const struct copy *copy = &spool->copies[spool->durable];
  const struct tl_view *view = &node_status (sim, node)->view;
  const struct tl_change *uses = &node->uses.core;
  bool alone = view->n_members < 2;
  /* A timer can end the connection in the step that brought the ack. */
  bool away = !node_connected (sim, node) && !node->acked;
  bool valid = copy->moment.id != 0 && (copy->moment.id == node->record.spool ||
                                        copy->moment.id == node->durable.spool);

  if (!sim->spools.wanted)
    return;
  for (uint32_t i = 0; i < op->request.length / SECTOR; i++) {
    uint32_t number = read ? read[i].version : op->version;

    if (number != 0)
      make_known (sim, &sim->oracle.versions[number - 1],
                  (uint32_t)(op->request.offset / SECTOR) + i);
  }
  if (alone || (!away && other->gone_view != view->id))
    restored_relied (sim, node);
  check_closed (sim, node, view, op, read);
  if (!alone && other->gone_view != view->id)
    check_closed (sim, other, view, op, read);
  if ((alone || away || uses->spool_lag == 0) && counts (node, copy, view) &&
      ((alone && !copy->moment.closed) || !holds (sim, copy, op, read)))
    sim_violate (sim, "S5: %s answers %s%s, which its spool has not",
                 node->name, sim_op_text (op), alone ? " alone" : "");
  if (!read && uses->spool_required &&
      (!valid || (uses->spool_lag == 0 && !holds (sim, copy, op, read))))
    sim_violate (sim, "S12: %s answers %s without its spool", node->name,
                 sim_op_text (op));
  node->status_valid = false; /* the store may have changed since */
  if (alone && spool->there && op->request.op == TL_OP_WRITE && !valid &&
      !node_status (sim, node)->spool_ram_only &&
      tl_store_allocated (node->store)->count > 0)
    sim_violate (sim, "S11: %s answers %s from RAM alone, and does not say so",
                 node->name, sim_op_text (op));
}

/* S11: a switchover has made NODE primary. */
void
restored_switched (struct sim *sim, struct node *node)
{
  const struct spool *spool = &sim->spools.of[node->index];

  if (node->alive && spool->there && !spool->has_failed && spool->took_filling)
    sim_violate (sim, "S11: %s gets the role before its spool is in sync",
                 node->name);
}

/* W13 without an arbiter: may NODE be promoted without a valid copy? */
bool
restored_accepts_loss (struct sim *sim, struct node *node)
{
  return sim->spools.of[node->index].consent && !sim->with_arbiter &&
         !sim->forks && !node_member (node) &&
         !node_status (sim, node)->restored_counts;
}

/* Such a NODE stores VIEW with itself
 * as the only member.  No earlier write is asked for any more.
 */
static void
loss_accepted (struct sim *sim, struct node *node, const struct tl_view *view)
{
  struct node *other = node_other (sim, node);
  struct history *history = history_of (sim, node);
  struct spool *spool = &sim->spools.of[node->index];
  const struct tl_view *newest = schedule_newest (sim);

  sim_count (sim, T_PLAIN_LOSSES);
  spool->copies[spool->durable].put_back = false; /* that is accepted too */
  if (node_primary (sim, other) || blackout_survived (sim, other, newest) ||
      (other->store && node_member (other) &&
       other->record.view.id == newest->id))
    sim_violate (sim, "W13: %s accepts a loss, and %s has the data", node->name,
                 other->name);
  if (view->number <= newest->number || view->number <= sim->oracle.era) {
    sim_count (sim, T_UNORDERED);
    sim->schedule.stage = HEAL_DONE;
  }
  for (uint32_t i = 0; i < sim->oracle.n; i++)
    sim->oracle.versions[i].known = 0;
  memset (history->floor, 0, sizeof history->floor);
  memset (history->base, 0, sizeof history->base);
  memset (history->ids, 0, sizeof history->ids);
}

/* S5: NODE stores what makes it the only member, or asks for that.  Its spool
 * has everything, and says so; unless it is left out.
 */
void
restored_parts (struct sim *sim, struct node *node)
{
  const struct spool *spool = &sim->spools.of[node->index];
  const struct copy *copy = &spool->copies[spool->durable];
  const struct tl_record *next = &node->writing;
  const struct tl_view *wanted =
      next->proposal.number != 0 ? &next->proposal : &next->view;
  const struct tl_view *view;

  if (wanted->id != node->record.view.id && wanted->n_members == 1 &&
      tl_view_has (wanted, node->name) && restored_accepts_loss (sim, node))
    loss_accepted (sim, node, wanted);
  if (next->proposal.number != node->record.proposal.number
          ? next->proposal.number != 0
          : next->incarnation == node->incarnation)
    rollback_chosen (sim, node);
  /* The record of a forced promotion may land before the RAM is a member. */
  if (!spool->there || spool->restored || !node_member (node) ||
      node_status (sim, node)->disk == TL_DISK_EMPTY)
    return;
  view = &node_status (sim, node)->view;
  if (view->n_members == 2 && wanted->n_members == 1 &&
      wanted->number > view->number && tl_view_has (wanted, node->name) &&
      node_other (sim, node)->gone_view != view->id &&
      node->status.spool != TL_SPOOL_FAILED && counts (node, copy, view) &&
      !copy->moment.closed)
    sim_violate (sim, "S5: %s is going to be alone, and its spool is behind",
                 node->name);
}

/* ---- After a crash of both ---- */

/* Is a sector missing that a client knows to be there? */
static bool
is_missing (const struct version *version, const struct seen *seen)
{
  for (uint32_t i = version->known_first; i < version->known_end; i++)
    if (seen[i].most < version->index)
      return true;
  return false;
}

/* Is it there for certain, and not only zeroes as they always were? */
static bool
is_there (const struct version *version, const struct seen *seen)
{
  for (uint32_t i = version->known_first; i < version->known_end; i++)
    if (seen[i].version == 0)
      return false;
  return !is_missing (version, seen);
}

/* What NODE holds was accepted as it is.  What may be missing?  RIVAL, or NULL,
 * is what the other one has read back that it was connected to.
 */
static void
check_loss (struct sim *sim, struct node *node, const struct seen *seen,
            const struct seen *rival)
{
  const struct spools *spools = &sim->spools;
  uint64_t answered = spools->of[node->index].answered, newest = 0;
  struct oracle *oracle = &sim->oracle;
  bool lost = false;

  for (unsigned i = 0; i < oracle->n_sectors; i++)
    if (seen[i].version != 0 &&
        oracle->versions[seen[i].version - 1].invoked > newest)
      newest = oracle->versions[seen[i].version - 1].invoked;
  for (uint32_t i = 0; i < oracle->n; i++) {
    struct version *version = &oracle->versions[i];

    if (version->known == 0 || !is_missing (version, seen))
      continue;
    if (version->known < newest)
      sim_violate (sim,
                   "S1: %s serves a mixture: version %u is missing, which was "
                   "known when one was issued that is there",
                   node->name, i + 1);
    if (spools->lag == 0 || version->known + spools->lag + SLACK < answered)
      sim_violate (sim,
                   "S7: %s serves without version %u, which was known %.1f ms "
                   "before its last word",
                   node->name, i + 1,
                   ((double)answered - (double)version->known) / 1000);
    if (rival && is_there (version, rival))
      sim_violate (sim, "S9: %s serves without version %u, and %s has it",
                   node->name, i + 1, node_other (sim, node)->name);
    version->known = 0;
    lost = true;
  }
  if (lost)
    sim_count (sim, T_CONSENTS_LOST);
}

/* S4: RAM that has everything is better than any spool. */
static void
check_ram (struct sim *sim, struct node *node, const uint64_t *floors,
           const struct seen *seen)
{
  const struct node *other = node_other (sim, node);

  if (!node_member (other) || sim->spools.of[other->index].restored)
    return;
  for (unsigned i = 0; i < sim->oracle.n_sectors; i++)
    if (seen[i].most < floors[i])
      return;
  sim_violate (sim, "S4: %s serves what its spool held, and %s has all in RAM",
               node->name, other->name);
}

/* Versions that are newer than SEEN are not asked for, and must not return. */
static void
give_up (struct sim *sim, const struct node *node, struct history *history,
         const struct seen *seen)
{
  for (unsigned i = 0; i < sim->oracle.n_sectors; i++) {
    sim->spools.from[i] = seen[i].most;
    sim->spools.to[i] = node->era << 32;
    if (history->floor[i] > seen[i].most)
      history->floor[i] = seen[i].most;
  }
}

/* NODE has become primary with what SEEN is.  If that came from its spool, and
 * an operator has accepted that the last writes are missing, they are not asked
 * for any more.  Nor is the content of a marked view (W4).
 */
void
restored_promoted (struct sim *sim, struct node *node, struct history *history,
                   const struct seen *seen)
{
  struct node *other = node_other (sim, node);
  struct spool *spool = &sim->spools.of[node->index];
  bool closed = spool->copies[spool->durable].moment.closed;
  struct seen theirs[SECTORS_MAX];
  bool rival;

  spool->took_filling = node_status (sim, node)->spool == TL_SPOOL_FILLING;
  if (tl_view_marked (&node->status.view)) {
    sim_count (sim, T_SUCCESSIONS);
    spool->restored = false;
    for (uint32_t i = 0; i < sim->oracle.n; i++)
      if (is_missing (&sim->oracle.versions[i], seen))
        sim->oracle.versions[i].known = 0;
    give_up (sim, node, history, seen);
  }
  if (!spool->restored)
    return;
  spool->restored = false;
  sim_count (sim, T_RESTORED);
  if (node_status (sim, node)->view.id == spool->restored_in)
    sim_violate (sim, "S8: %s serves what it read in the view of then",
                 node->name);
  if (!spool->consent || closed)
    return;
  sim_count (sim, T_CONSENTS);
  if (!sim->forks && other->alive) {
    tl_store_read (other->store, 0, sim->size, sim->scratch[1]);
    if (!content_see (sim, sim->scratch[1], 0, sim->oracle.n_sectors, NULL,
                      theirs, "the other node's store"))
      return;
    check_ram (sim, node, history->floor, theirs);
  }
  /* Positions do not order a checkpoint that was taken during a resync (S9). */
  rival = other->alive && spool->connected &&
          !spool->copies[spool->durable].resyncing &&
          blackout_survived (sim, other, &other->record.view);
  if (!sim->forks)
    check_loss (sim, node, seen, rival ? theirs : NULL);
  give_up (sim, node, history, seen);
}

/* Was what is SEEN of the sector given up before? */
bool
restored_gave_up (const struct sim *sim, const struct seen *seen,
                  uint32_t sector)
{
  return seen->version != 0 && !sim->forks &&
         seen->most > sim->spools.from[sector] &&
         seen->most < sim->spools.to[sector];
}

/* A primary that stood still may acknowledge a write which its successor has
 * had, and given up since with a marked view.
 */
bool
restored_is_void (const struct sim *sim, uint64_t index, uint32_t sector)
{
  return sim->machines.files &&
         restored_gave_up (sim, &(struct seen){.version = 1, .most = index},
                           sector);
}
