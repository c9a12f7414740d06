/* The disk with a node's copy of the volume (spool=), as server/volume/spool
 * keeps it: it holds the store as it was at one moment, and while the next one
 * is written the last one stays.  A crash leaves either of them, and never a
 * mix: that is for other tests.  It outlives the machine.
 *
 * All chance here comes from a generator of its own, so that the seeds without
 * a spool take the same course as without this.
 */
#include "sim.h"

#include <string.h>

/* What comes next for a node's spool; see spool_goes_on. */
enum next { MOMENT, WRITTEN, FAILED, READ_PART, READ, IDLE_FAILURE };

/* Neither node has a spool, and both save their stores when they stop. */
static void
save_instead (struct spools *spools)
{
  spools->backups = spools->required = spools->freezes = false;
  for (unsigned i = 0; i < NODES; i++) {
    spools->of[i].there = false;
    spools->of[i].saves = true;
  }
}

void
spool_reset (struct sim *sim)
{
  static const uint64_t lags[] = {0, 20 * MS, 100 * MS, 1000 * MS};
  static const uint64_t delays[] = {300, 3 * MS, 15 * MS};
  struct spools *spools = &sim->spools;
  struct rng *rng = &spools->rng;
  bool saves =
      !sim->machines.wanted && !sim->reloads.wanted && sim->seed % 4 == 1;

  rng_seed (rng, sim->seed ^ UINT64_C (0x5b001));
  spools->wanted =
      (saves ? !sim->snapshots.wanted
             : !sim->ram_kept && sim->policy != TL_POLICY_CONTINUE) &&
      rng_percent (rng, saves                                         ? 70
                        : sim->machines.wanted && sim->reloads.wanted ? 90
                                                                      : 35);
  spools->freezes = false;
  memset (spools->from, 0, sizeof spools->from);
  memset (spools->to, 0, sizeof spools->to);
  for (unsigned i = 0; i < NODES; i++) {
    struct spool *spool = &spools->of[i];

    spool->there = spools->wanted;
    spool->saves = false;
    spool->copies[0].moment.id = spool->copies[1].moment.id = 0;
    spool->copies[spool->durable].moment.number = 0;
    spool->copies[spool->durable].put_back = false;
    spool->backup.moment.id = spool->checkpoint.id = 0;
    for (unsigned disk = 0; disk < DISKS; disk++) {
      spool->shelf[disk].moment = (struct tl_moment){.id = 0};
      spool->shelf[disk].put_back = false;
    }
    spool->generation = 0;
    spool->work = SPOOL_IDLE;
    spool->reading = spool->restored = spool->consent = spool->away = false;
    spool->answered = 0;
  }
  if (!spools->wanted)
    return;
  sim_count (sim, T_WITH_SPOOL);
  spools->lag = lags[rng_below (rng, 4)];
  spools->delay = delays[rng_below (rng, 3)];
  spools->fill = rng_percent (rng, 30) ? sim->deadline : 0;
  spools->failing = rng_percent (rng, 40) ? 5 : 0;
  spools->required = rng_percent (rng, 25);
  spools->freezes = spools->required && sim->seed / 2 % 2;
  if (spools->required) {
    sim_count (sim, T_WITH_REQUIRED);
    spools->failing = 5;
  }
  spools->backups = !sim->forks && rng_percent (rng, 50);
  if (sim->machines.wanted) {
    spools->backups = false;
    if (spools->required && rng_percent (rng, 70))
      spools->lag = 0;
  } else if (saves) {
    save_instead (spools);
  } else if (rng_percent (rng, 15)) {
    struct spool *lacks = &spools->of[rng_below (rng, NODES)];

    lacks->there = false;
    lacks->saves = !sim->reloads.wanted && !spools->backups;
  }
}

/* ---- What it holds ---- */

static struct copy *
next_copy (struct spool *spool)
{
  return &spool->copies[!spool->durable];
}

/* What was being written is what a process reads from now on. */
static void
land (struct sim *sim, struct spool *spool)
{
  struct copy *copy = next_copy (spool);

  copy->moment.number = spool->copies[spool->durable].moment.number + 1;
  copy->put_back = false;
  spool->durable = !spool->durable;
  sim_count (sim, spool->saves ? T_SAVED : T_MOMENTS);
  rollback_landed (sim, spool);
}

/* Is there a moment in what is being written? */
bool
spool_is_cut (const struct spool *spool)
{
  return (spool->work == SPOOL_WRITES || spool->work == SPOOL_HANGS) &&
         spool->copies[!spool->durable].moment.id != 0;
}

/* The store as it is now, if the core lets it be a moment. */
static void
cut (struct sim *sim, struct node *node)
{
  struct spool *spool = &sim->spools.of[node->index];
  struct copy *copy = next_copy (spool);
  const struct tl_map *allocated = tl_store_allocated (node->store);

  copy->moment.id = 0;
  copy->lacks = 0;
  if (spool->saves ? !tl_core_saves (node->core, &node->record, &copy->moment)
                   : !tl_core_moment (node->core, sim->now + node->clock,
                                      &copy->moment)) {
    copy->moment.id = 0;
    return;
  }
  copy->resyncing = spool->resyncing;
  copy->strict =
      node->uses.core.spool_lag == 0 && node->uses.core.spool_required;
  tl_store_read (node->store, 0, sim->size, copy->bytes);
  for (uint64_t b = 0; b < sim->blocks; b++)
    copy->allocated[b] = tl_map_test (allocated, b);
  TRACE (sim, "%s: a moment%s, change %llu", node->name,
         copy->moment.closed ? ", closed" : "",
         (unsigned long long)copy->moment.changes);
}

/* NODE was told of EVENT: has a resync to it begun or ended? */
void
spool_notices (struct sim *sim, struct node *node, const struct tl_event *event)
{
  uint8_t type = event->type == TL_EV_FRAME ? event->frame.frame->type : 0;

  if (type == TL_SYNC_BEGIN || type == TL_SYNC_DONE)
    sim->spools.of[node->index].resyncing = type == TL_SYNC_BEGIN;
}

/* The store is about to change. */
void
spool_changes (struct sim *sim, struct node *node, bool clear)
{
  struct spool *spool = &sim->spools.of[node->index];

  if (!spool->there && !spool->saves)
    return;
  if (spool->reading && !clear)
    sim_violate (sim, "%s changes its store while the spool is read into it",
                 node->name);
  if (clear)
    spool->reading = spool->restored = false;
  for (unsigned i = 0; i < 2; i++)
    if (spool->copies[i].lacks == 0)
      spool->copies[i].lacks = sim->now;
}

/* ---- Writing ---- */

/* The core wants it brought up to date. */
void
spool_ask (struct sim *sim, struct node *node)
{
  struct spool *spool = &sim->spools.of[node->index];
  struct rng *rng = &sim->spools.rng;

  if (!spool->there || spool->work != SPOOL_IDLE) {
    sim_violate (sim, "%s asks for its spool, which is %s", node->name,
                 spool->there ? "at work" : "not there");
    return;
  }
  spool->work = SPOOL_ASKED;
  sim_at (sim, sim->now + rng_between (rng, 20, sim->spools.delay), K_SPOOL,
          node, MOMENT, spool->generation);
}

static void
write_out (struct sim *sim, struct node *node)
{
  struct spool *spool = &sim->spools.of[node->index];
  struct rng *rng = &sim->spools.rng;
  uint64_t time = rng_between (rng, 20, sim->spools.delay);
  unsigned ill =
      sim->schedule.stage == HEAL_NO ? (unsigned)rng_below (rng, 1000) : 1000;
  bool fails = ill < sim->spools.failing || node->disk_dead_until > sim->now;

  cut (sim, node);
  spool->work = SPOOL_WRITES;
  if (next_copy (spool)->moment.id != node->record.spool)
    time += rng_below (rng, sim->spools.fill + 1);
  if (ill >= sim->spools.failing && ill < 3 * sim->spools.failing) {
    time += rng_below (rng, 2 * sim->deadline);
    sim_count (sim, T_MOMENTS_SLOW);
  } else if (ill >= sim->spools.failing && ill < 4 * sim->spools.failing &&
             !sim->spools.required /* it would never heal */) {
    TRACE (sim, "fault: the spool of %s hangs", node->name);
    sim_count (sim, T_SPOOLS_HANG);
    spool->work = SPOOL_HANGS;
    if (sim->seed % 3 == 0) /* the state file is on that disk */
      node->disk_stuck_until = sim->now + 2 * sim->deadline;
    return;
  }
  sim_at (sim, sim->now + time, K_SPOOL, node, fails ? FAILED : WRITTEN,
          spool->generation);
}

/* A write has ended.  Where it failed, all of it may be there all the same. */
static void
written (struct sim *sim, struct node *node, bool ok)
{
  struct spool *spool = &sim->spools.of[node->index];
  struct tl_event event = {.type = TL_EV_SPOOLED};

  event.spooled.ok = ok;
  event.spooled.moment = next_copy (spool)->moment;
  event.spooled.reason = ok ? NULL : "input/output error";
  if (spool_is_cut (spool) && (ok || rng_percent (&sim->spools.rng, 30)))
    land (sim, spool);
  if (!ok)
    sim_count (sim, T_MOMENTS_FAILED);
  spool->work = SPOOL_IDLE;
  node_step (sim, node, &event);
}

/* The disk with the spool and the state file dies for long.  In half of the
 * cases the connection breaks too, so that the next moment is closed.
 */
static void
disk_dies (struct sim *sim, struct node *node)
{
  struct rng *rng = &sim->spools.rng;
  uint64_t time = rng_between (rng, 2, 8) * sim->deadline;

  TRACE (sim, "fault: the only disk of %s dies", node->name);
  node->disk_dead_until = sim->now + time;
  sim->schedule.quiet_until = sim->now + time - sim->deadline;
  if (rng_percent (rng, 50))
    network_down (sim, 3, sim->now + sim->deadline);
}

/* Now and then a spool fails while nothing is written to it, or an operator
 * moves the role as soon as the peer is UpToDate.
 */
void
spool_turn (struct sim *sim)
{
  struct rng *rng = &sim->spools.rng;
  struct node *node;

  if (!sim->spools.wanted)
    return;
  node = &sim->nodes[rng_below (rng, NODES)];
  if (sim->spools.failing != 0 && rng_percent (rng, 3))
    sim_at (sim, sim->now, K_SPOOL, node, IDLE_FAILURE,
            sim->spools.of[node->index].generation);
  if (sim->seed % 3 == 0 && node->alive &&
      node_status (sim, node)->copies == 2 && rng_percent (rng, 30))
    disk_dies (sim, node);
  if (node_primary (sim, node) && node->status.peer_spool == TL_SPOOL_FILLING &&
      rng_percent (rng, 30))
    operators_send (sim, node, TL_CMD_SWITCHOVER, TL_DISCONNECT, 0);
}

static void
fails_idle (struct sim *sim, struct node *node)
{
  const struct spool *spool = &sim->spools.of[node->index];
  struct tl_event event = {.type = TL_EV_SPOOLED,
                           .spooled.reason = "it was removed"};

  if (!spool->there || spool->reading || spool->work != SPOOL_IDLE ||
      sim->schedule.stage != HEAL_NO)
    return;
  sim_count (sim, T_MOMENTS_FAILED);
  node_step (sim, node, &event);
}

/* The node has died.  What was under way was written, or not; where it was told
 * to stop, that is waited for, and mostly one more moment made.
 */
void
spool_crash (struct sim *sim, struct node *node, bool orderly)
{
  struct spool *spool = &sim->spools.of[node->index];
  struct rng *rng = &sim->spools.rng;
  bool waits = orderly && spool->work != SPOOL_HANGS;

  if (!spool->there && !spool->saves)
    return;
  if (spool_is_cut (spool) && (waits || rng_percent (rng, 50))) {
    land (sim, spool);
    sim_count (sim, T_MOMENTS_LANDED);
    TRACE (sim, "%s: the moment under way is on its spool", node->name);
  }
  if (waits && rng_percent (rng, 90)) {
    cut (sim, node);
    if (next_copy (spool)->moment.id != 0)
      land (sim, spool);
  }
  spool->work = SPOOL_IDLE;
  spool->reading = spool->restored = spool->consent = false;
  rollback_strikes (sim, node);
}

/* ---- Reading ---- */

/* S14.  An outdated copy stays, as if its removal had failed. */
bool
spool_is_saved (const struct sim *sim, const struct node *node)
{
  const struct spool *spool = &sim->spools.of[node->index];

  return spool->saves && node->has_record &&
         tl_saved_is_current (spool->copies[spool->durable].moment.id,
                              &node->record,
                              sim->ram_kept ? &node->kept : NULL);
}

/* The node starts: what the spool holds is read into its RAM. */
void
spool_start (struct sim *sim, struct node *node)
{
  struct spool *spool = &sim->spools.of[node->index];
  struct rng *rng = &sim->spools.rng;
  uint64_t time = 20 * MS;

  if (!spool->there && !spool_is_saved (sim, node)) {
    if (sim->ram_kept) /* its incarnation is written to again */
      spool->copies[spool->durable].moment.id = 0;
    return;
  }
  spool->reading = true;
  spool->has_failed = spool->took_filling = spool->resyncing = false;
  if (rng_percent (rng, 10))
    time = 3 * sim->deadline;
  time = rng_between (rng, 50, time);
  sim_at (sim, sim->now + time / 2, K_SPOOL, node, READ_PART,
          spool->generation);
  sim_at (sim, sim->now + time, K_SPOOL, node, READ, spool->generation);
}

/* The first blocks of it, or all, unless the store was cleared meanwhile. */
static void
read_blocks (struct sim *sim, struct node *node, uint64_t blocks)
{
  struct spool *spool = &sim->spools.of[node->index];
  const struct copy *copy = &spool->copies[spool->durable];

  for (uint64_t b = 0; b < blocks && spool->reading && copy->moment.id; b++)
    if (copy->allocated[b])
      tl_store_write (node->store, b * TL_BLOCK, TL_BLOCK,
                      copy->bytes + b * TL_BLOCK);
}

static void
read_back (struct sim *sim, struct node *node)
{
  struct spool *spool = &sim->spools.of[node->index];
  struct copy *copy = &spool->copies[spool->durable];
  struct tl_event event = {.type = TL_EV_RESTORED};

  if (!spool->reading && rng_percent (&sim->spools.rng, 50))
    return; /* nobody is interested any more */
  if (sim->spools.failing != 0 && sim->schedule.stage == HEAL_NO &&
      rng_percent (&sim->spools.rng, 10)) {
    TRACE (sim, "fault: the spool of %s cannot be read", node->name);
    sim_count (sim, T_UNREADABLE);
  } else {
    read_blocks (sim, node, sim->blocks);
    event.moment = copy->moment;
  }
  if (spool->reading && event.moment.id != 0) {
    sim_count (sim, T_READ_BACK);
    copy->lacks = 0;
    spool->restored = true;
    node->history = -1; /* it enters one with what it has now */
    spool->restored_in = node->record.view.id;
  }
  spool->reading = false;
  node_step (sim, node, &event);
}

void
spool_goes_on (struct sim *sim, struct node *node, uint64_t next,
               uint64_t generation)
{
  if (generation != sim->spools.of[node->index].generation)
    return;
  switch ((enum next)next) {
  case MOMENT:
    write_out (sim, node);
    break;
  case WRITTEN:
  case FAILED:
    written (sim, node, next == WRITTEN);
    break;
  case READ_PART:
    read_blocks (sim, node, sim->blocks / 2);
    tl_core_spool_progress (node->core, sim->now + node->clock);
    break;
  case IDLE_FAILURE:
    fails_idle (sim, node);
    break;
  case READ:
    read_back (sim, node);
    break;
  }
}
