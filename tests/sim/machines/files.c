/* The users' synchronous writes, and G10 of twinlog-guarantees(7).  A write is
 * acknowledged once it is in the intent log: on the volume if a log device is
 * online, otherwise on the pool's disks.  Each import must replay it.
 */
#include "files.h"

void
files_reset (struct sim *sim)
{
  struct machines *all = &sim->machines;

  all->mode = rng_percent (&sim->rng, 10) ? TL_WRITE_THROUGH_OFF
                                          : TL_WRITE_THROUGH_ALWAYS;
  all->accepts_loss = rng_percent (&sim->rng, 35);
}

/* ---- Writes ---- */

static void
write_file (struct sim *sim, struct machine *machine, unsigned p)
{
  struct pool *pool = &sim->machines.pools[p];
  struct import *import = &machine->imports[p];
  const struct slog *slog = slog_online (&import->slogs);

  if (slog) {
    device_write (sim, machine, p, LOG_BLOCK, slog->id);
  } else if (shelf_suffice (
                 pool, import->disks & shelf_accepting (pool, machine->index) &
                           shelf_answering (sim, pool, machine->index))) {
    sim_count (sim, T_FILES_THROUGH);
    pool->intent.on_disks = true;
    pool->intent.given_up = false;
  }
}

void
files_tick (struct sim *sim)
{
  for (unsigned m = 0; m < NODES; m++) {
    struct machine *machine = &sim->machines.of[m];

    for (unsigned p = 0; p < POOLS && machine_runs (sim, machine); p++) {
      const struct import *import = &machine->imports[p];

      device_retry (sim, machine, p);
      if (import->place == TL_POOL_HERE)
        sim->machines.pools[p].served_at = sim->now;
      if (import->mounted && !import->suspended && !import->stale &&
          rng_percent (&sim->rng, 40))
        write_file (sim, machine, p);
    }
  }
}

/* G3 covers an answer that comes after the other machine's import. */
void
files_logged (struct sim *sim, struct machine *machine, unsigned p,
              const struct log_write *write)
{
  struct intent *intent = &sim->machines.pools[p].intent;
  struct import *import = &machine->imports[p];

  sim_count (sim, T_FILES_LOGGED);
  if (import->stale || import->txg != write->txg)
    return;
  intent->slog = write->slog;
  intent->index = sim->oracle.versions[write->version - 1].index;
  intent->rushed = slog_find (&import->slogs, write->slog)->rushed;
  intent->given_up = false;
}

/* ---- Imports ---- */

static bool
opens_at_import (const struct slog *slog)
{
  return slog->id != 0 &&
         (slog->temporary || (!slog->faulted && slog->state != TL_LOG_OFFLINE));
}

/* The accepted checkpoint of a spool may be older than the log's label.  That
 * takes an operator: see "THE SPOOL" in twinlog-takeover(7).
 */
static bool
is_too_new (const struct sim *sim, unsigned p, const struct slog *slog)
{
  const struct pool *pool = &sim->machines.pools[p];

  return sim->spools.wanted && pool->intent.given_up &&
         sim->arbiter.view.mark.kind == TL_MARK_NONE &&
         slog->state == TL_LOG_ONLINE &&
         pool->served_at < slog->added_at + sim->spools.lag;
}

bool
files_open_logs (struct sim *sim, struct machine *machine, unsigned p)
{
  struct import *import = &machine->imports[p];

  import->slogs = sim->machines.pools[p].slogs;
  for (unsigned i = 0; i < SLOGS; i++) {
    struct slog *slog = &import->slogs.of[i];
    bool found;

    if (!opens_at_import (slog))
      continue;
    if (machine->device && !device_answers (sim, machine))
      return false;
    slog->faulted = false;
    slog->refused = device_is_sealed (sim, machine);
    if (slog->refused) {
      sim_count (sim, T_SEALED_IMPORTS);
      slog->state = TL_LOG_FAILED;
      slog->parked = false;
      continue;
    }
    found = machine->device &&
            device_read (sim, machine, p, LOG_LABEL).slog == slog->id;
    if (found)
      import->replays = device_read (sim, machine, p, LOG_BLOCK).index;
    if (machine->device)
      device_write (sim, machine, p, LOG_PROBE, slog->id);
    if (!found && !import->without_log) {
      TRACE (sim, "%s: pool %u misses log %u", machine->name, p, slog->id);
      if (slog->rushed)
        rounds_end (sim, T_RUSHED);
      else if (is_too_new (sim, p, slog))
        rounds_end (sim, T_TOO_NEW);
      return false;
    }
    slog->state = found ? TL_LOG_ONLINE : TL_LOG_FAILED;
    slog->parked = false;
    import->clears |= !found;
  }
  return true;
}

static void
lose (struct sim *sim)
{
  sim_count (sim, T_FILES_LOST);
  sim->machines.unacknowledged = !sim->machines.acknowledges;
}

static void
replay (struct sim *sim, struct machine *machine, unsigned p)
{
  const struct intent *intent = &sim->machines.pools[p].intent;
  const struct import *import = &machine->imports[p];

  if (intent->slog == 0 && !intent->on_disks)
    return;
  if (!import->clears && import->replays >= intent->index)
    sim_count (sim, T_REPLAYS);
  else if (intent->given_up)
    lose (sim);
  else if (intent->rushed)
    rounds_end (sim, T_RUSHED);
  else
    sim_violate (sim, "G10: %s imports pool %u without acknowledged writes %s",
                 machine->name, p,
                 intent->slog ? "of its log device" : "on its own disks");
}

/* A transaction group is on the disks. */
void
files_commit (struct sim *sim, struct machine *machine, unsigned p)
{
  struct pool *pool = &sim->machines.pools[p];
  struct import *import = &machine->imports[p];
  struct slog *online = slog_online (&import->slogs);

  if (import->place == TL_POOL_IMPORTING)
    replay (sim, machine, p);
  if (online)
    online->rushed = false;
  pool->intent = (struct intent){0};
  pool->slogs = import->slogs;
}

/* ---- An accepted loss ---- */

void
files_give_up (struct sim *sim, const struct machine *machine)
{
  struct machines *all = &sim->machines;

  if (!all->accepts_loss && !all->consent)
    sim_violate (sim, "W10: %s accepts a loss unasked", machine->name);
  for (unsigned p = 0; p < all->n_pools; p++) {
    for (unsigned m = 0; m < NODES; m++)
      if (all->of[m].imports[p].mounted && !all->of[m].imports[p].stale)
        sim_violate (sim, "W10: %s accepts a loss, and %s has pool %u",
                     machine->name, all->of[m].name, p);
    all->pools[p].intent.given_up = true;
  }
}

/* The arbiter is about to replace its record with VIEW. */
void
machines_swap (struct sim *sim, const struct tl_view *view)
{
  const struct tl_view *before = &sim->arbiter.view;

  if (!tl_view_marked (view) || view->mark.kind == before->mark.kind)
    return;
  sim_count (sim, view->mark.kind == TL_MARK_LOST ? T_LOSSES : T_DRAINS);
  for (unsigned m = 0; m < NODES && view->mark.kind == TL_MARK_LOST; m++) {
    struct node *node = &sim->nodes[m];

    if (!tl_view_marked (schedule_newest_for (sim, node)) &&
        guard_has_copy (sim, node))
      sim_violate (sim, "W10: a loss is accepted, and %s has a copy",
                   node->name);
  }
}

/* ---- Write-through ---- */

/* An import passes a log on a sealed volume, but only operators rely on that.
 */
static bool
needs_volume (const struct pool *pool)
{
  for (unsigned i = 0; i < SLOGS; i++)
    if (opens_at_import (&pool->slogs.of[i]) && !pool->slogs.of[i].typed)
      return true;
  return pool->intent.slog != 0;
}

/* Could either machine serve alone, if both lost their power now?  Only the
 * present primary's status counts: the other node's is as old as its last news.
 */
void
files_check (struct sim *sim)
{
  const struct tl_view *record = &sim->arbiter.view;
  struct node *primary = &sim->nodes[record->primary[0] == 'b'];

  if (!sim->arbiter.exists)
    return;
  if (record->mark.kind != TL_MARK_DRAINED) {
    if (tl_view_marked (&primary->record.view) && node_primary (sim, primary) &&
        primary->status.drained)
      sim_violate (sim, "W8: %s says write-through, and the arbiter does not",
                   primary->name);
    return;
  }
  if (record->mark.n_pools + sim->machines.pools[1].gone <
      sim->machines.n_pools)
    sim_violate (sim, "G10: the drained view does not name every pool");
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (needs_volume (&sim->machines.pools[p]))
      sim_violate (sim, "G10: the view is drained, and pool %u needs its log",
                   p);
}

/* Has each pool one log, which is online unless an operator took it offline? */
bool
files_write_back (struct sim *sim)
{
  unsigned n = 0;

  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    for (unsigned i = 0; i < SLOGS; i++) {
      const struct slog *slog = &sim->machines.pools[p].slogs.of[i];

      if (slog->id != 0 && (slog->noted || slog->state == TL_LOG_FAILED))
        return false;
      if (slog->state == TL_LOG_OFFLINE && !sim->machines.pools[p].meddled)
        return false;
      n += slog->id != 0;
    }
  return n == sim->machines.n_pools && !tl_view_marked (&sim->arbiter.view);
}
