/* With --reloads, operators edit the files of running nodes and reload them,
 * often with a fault right behind: the rules C of twinlog-views(7).  A node
 * that restarts has what its file says, whether that was reloaded or not.
 *
 * No node gets a longer time, or a weaker promise, than the seed has in struct
 * sim.  So the other oracles hold as they are.
 */
#include "sim.h"

void
reload_reset (struct sim *sim)
{
  rng_seed (&sim->reloads.rng, sim->seed ^ UINT64_C (0x4e10ad));
  migrate_reset (sim);
  if (sim->machines.wanted && sim->reloads.wanted)
    machines_reloads_reset (sim);
  for (unsigned i = 0; i < NODES; i++) {
    bool spool = sim->spools.of[i].there;

    sim->nodes[i].file = (struct settings){
        .core = {.arbiter = sim->with_arbiter,
                 .policy = sim->policy,
                 .auto_promote = sim->auto_promote,
                 .arbiter_timeout = sim->arbiter_timeout,
                 .reads_local = sim->reads_local,
                 .resync_rate = sim->resync_rate,
                 .deadline = sim->deadline,
                 .spool = spool,
                 .spool_lag = sim->spools.lag,
                 .spool_required = spool && sim->spools.required,
                 .spool_freezes = spool && sim->spools.freezes},
        .disk = spool,
        .place = sim->with_arbiter};
    sim->nodes[i].uses = sim->nodes[i].file;
  }
}

/* The spool is on the disk TO from now on.  What was being written lands on the
 * old disk or not, and that disk may come back into use.
 */
static void
replace_spool (struct sim *sim, struct node *node, unsigned to)
{
  struct spool *spool = &sim->spools.of[node->index];
  bool lands = spool_is_cut (spool) && rng_percent (&sim->reloads.rng, 50);
  struct copy *old = &spool->shelf[node->uses.disk];

  *old = spool->copies[spool->durable ^ lands];
  old->moment.number = spool->copies[spool->durable].moment.number + lands;
  old->put_back = old->put_back && !lands;
  spool->copies[spool->durable] = spool->shelf[to];
  if (to == 0)
    spool->copies[spool->durable].moment.id = 0;
  spool->copies[!spool->durable].moment.id = spool->backup.moment.id = 0;
  spool->there = to != 0;
  spool->work = SPOOL_IDLE;
  spool->generation++;
}

static void
use (struct sim *sim, struct node *node, const struct settings *settings)
{
  if (settings->disk != node->uses.disk)
    replace_spool (sim, node, settings->disk);
  if (settings->core.resync_rate != node->uses.core.resync_rate)
    node->paced = 0;
  node->uses = *settings;
}

void
reload_start (struct sim *sim, struct node *node)
{
  node->reload.waits = node->reload.has_staged = false;
  use (sim, node, &node->file);
}

/* ---- The operator ---- */

static void
edit (struct sim *sim, struct settings *file, bool whole)
{
  struct rng *rng = &sim->reloads.rng;
  struct tl_change *core = &file->core;
  bool on = rng_percent (rng, 60);

  switch (rng_below (rng, whole ? 30 : 9)) {
  case 0:
    core->deadline = on ? sim->deadline : sim->deadline / 2;
    if (core->deadline < 200 * MS) /* the least that deadline= accepts */
      core->deadline = 200 * MS;
    break;
  case 1:
    core->policy = on && (core->arbiter || !sim->with_arbiter)
                       ? sim->policy
                       : TL_POLICY_ERROR;
    core->arbiter_timeout = on && core->arbiter ? sim->arbiter_timeout : 0;
    break;
  case 2:
    core->auto_promote = on && core->arbiter && sim->auto_promote;
    core->reads_local = on && sim->reads_local;
    break;
  case 3:
    core->resync_rate = on ? 0 : UINT64_C (1) << rng_between (rng, 20, 24);
    break;
  case 4:
  case 5:
    core->spool_lag = sim->spools.lag / 2 * rng_below (rng, 3);
    break;
  case 6:
    core->spool_required = on && sim->spools.required;
    break;
  default:
    if (sim->spools.wanted)
      file->disk = on ? 1 + file->disk % 2 : (unsigned)rng_below (rng, DISKS);
    core->spool = file->disk != 0;
    break;
  }
  core->spool_required = core->spool_required && core->spool;
  core->spool_freezes = core->spool_required && sim->spools.freezes;
}

/* Reload NODE from its file. */
void
reload_submit (struct sim *sim, struct node *node)
{
  struct settings *asked = &node->reload.asked;

  *asked = node->file;
  if (sim->ram_kept && rng_percent (&sim->reloads.rng, 2)) {
    asked->disk = 1; /* no node would start with this file */
    asked->core.spool = true;
  }
  asked->core.other_spool = asked->disk != node->uses.disk;
  migrate_describe (sim, node, asked);
  node->reload.applied = false;
  node->reload.waits = true;
  if (!operators_submit (sim, node, TL_CMD_RELOAD, 0, 0))
    node->reload.waits = false;
}

/* Reload NODE with no other change than that of the arbiter. */
void
reload_arbiter (struct sim *sim, struct node *node)
{
  struct settings file = node->uses;

  migrate_copy (&file, &node->file);
  node->file = file;
  reload_submit (sim, node);
}

bool
reload_listens (const struct sim *sim, const struct node *node)
{
  return node->alive && !node->reload.waits && !node->halted &&
         node->frozen_until <= sim->now;
}

static void
visit (struct sim *sim, struct node *node)
{
  struct rng *rng = &sim->reloads.rng;
  bool whole;

  if (sim->violated || !reload_listens (sim, node))
    return;
  whole = node_status (sim, node)->copies == 2;
  /* Most changes need a healthy pair, which a storm of faults seldom leaves. */
  if (!whole && node_primary (sim, node) &&
      rng_percent (rng, node_connected (sim, node) ? 80 : 20))
    sim->schedule.quiet_until = sim->now + sim->deadline;
  if (!whole && !node_connected (sim, node) && rng_percent (rng, 80))
    return;
  if (sim->reloads.migrates && sim->schedule.created &&
      rng_percent (rng, whole || migrate_unfinished (sim) ? 70 : 10))
    migrate_edit (sim, node);
  else
    edit (sim, &node->file, whole);
  if (rng_percent (rng, 15))
    sim_at (sim,
            sim->now +
                rng_below (rng, 2 * (sim->disk_delay + sim->network.delay_max)),
            K_STRIKE, NULL, (uint64_t)node->index, node->life);
  reload_submit (sim, node);
}

/* Now and then. */
void
reload_turn (struct sim *sim)
{
  struct node *node = &sim->nodes[rng_below (&sim->reloads.rng, NODES)];

  if (!sim->reloads.wanted)
    return;
  sharing_turn (sim, node);
  visit (sim, node);
  if (rng_percent (&sim->reloads.rng, 70))
    visit (sim, node_other (sim, node));
}

/* ---- The node ---- */

/* TL_DO_RELOAD. */
void
reload_applies (struct sim *sim, struct node *node)
{
  struct settings next = node->reload.asked;

  if (!node->reload.waits || node->reload.applied)
    sim_violate (sim, "C1: %s applies a reload that nobody waits for",
                 node->name);
  sim_count (sim, T_RELOADS);
  if (node->reload.asked.core.other_spool)
    sim_count (sim, T_RELOADS_SPOOL);
  node->reload.applied = true;
  node->reload.lag_ended =
      node->reload.asked.core.spool_lag < node->uses.core.spool_lag &&
              node->reload.asked.core.spool_lag == 0
          ? sim->now
          : 0;
  node->reload.staged = next;
  node->reload.has_staged = true;
  migrate_copy (&next, &node->uses);
  use (sim, node, &next);
}

/* TL_DO_ARBITRATE. */
void
reload_arbitrates (struct sim *sim, struct node *node)
{
  const struct settings *staged = &node->reload.staged;

  if (!node->reload.has_staged)
    return;
  node->reload.has_staged = false;
  if (staged->core.arbiter != node->uses.core.arbiter)
    sim_count (sim, T_ARBITERS_ADDED);
  else if (staged->place != node->uses.place)
    sim_count (sim, T_ARBITERS_REPLACED);
  migrate_copy (&node->uses, staged);
}

void
reload_replied (struct sim *sim, struct node *node, int status)
{
  const struct spool *spool = &sim->spools.of[node->index];
  uint64_t lacks = spool->copies[spool->durable].lacks;
  bool applied = node->reload.applied;

  node->reload.waits = false;
  node->status_valid = false;
  if (status == TL_DONE ? !applied : status == TL_REFUSED && applied)
    sim_violate (sim, "C1: %s answers a reload with %d, and has %sapplied it",
                 node->name, status, applied ? "" : "not ");
  if (status == TL_DONE && lacks != 0 && lacks < node->reload.lag_ended &&
      node_status (sim, node)->spool == TL_SPOOL_FOLLOWS)
    sim_violate (sim, "C1: %s has taken spool-lag=0, and its spool is behind",
                 node->name);
  /* Most operators take back what the node did not take. */
  if (applied || sim->schedule.stage != HEAL_NO ||
      rng_percent (&sim->reloads.rng, 20))
    return;
  node->file = node->uses;
  if (node->reload.has_staged)
    migrate_copy (&node->file, &node->reload.staged);
}
