/* A round of faults that clients notice.  They last, overlap and end at
 * different times, while an administrator works on the pair.
 */
#include "service.h"

#define EVERY (50 * SECOND) /* on average */
#define LAST (150 * SECOND) /* of a round: no fault begins */

/* ---- Faults ---- */

static unsigned
some_links (struct sim *sim)
{
  return (unsigned)rng_between (&sim->rng, 1,
                                (1u << sim->machines.n_links) - 1);
}

static void
cut (struct sim *sim, struct machine *machine, unsigned links,
     struct cable fault)
{
  TRACE (sim, "fault: %s loses links %#x%s until %.0f", machine->name, links,
         fault.loose ? " again and again" : "",
         (double)fault.down_until / 1000);
  for (unsigned link = 0; link < LINKS && sim->machines.sees_links; link++)
    if (links >> link & 1)
      machine->links[link] = fault;
}

static void
pull_cable (struct sim *sim, struct machine *machine, uint64_t until)
{
  struct cable cable = {until, rng_percent (&sim->rng, 15)};

  cut (sim, machine, some_links (sim), cable);
}

/* Its ports return one after the other. */
static void
reboot_switch (struct sim *sim, struct machine *machine, uint64_t until)
{
  unsigned links = some_links (sim);

  for (unsigned m = 0; m < NODES; m++)
    cut (sim, &sim->machines.of[m], links,
         (struct cable){until + rng_below (&sim->rng, 45 * SECOND), false});
}

static void
break_nfs (struct sim *sim, struct machine *machine, uint64_t until)
{
  TRACE (sim, "fault: NFS fails on %s until %.0f", machine->name,
         (double)until / 1000);
  machine->outage = (struct tl_service_seen){.state = TL_SERVICE_DOWN};
  machine->outage_until = until;
}

static void
lose_key (struct sim *sim, struct machine *machine, uint64_t until)
{
  TRACE (sim, "fault: the key file of %s is away until %.0f", machine->name,
         (double)until / 1000);
  if (key_is_there (sim, machine))
    machine->key_lost_at = sim->now;
  machine->key_away_until = until;
}

static void
hold_pool (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (!machine->imports[0].mounted)
    return;
  TRACE (sim, "fault: a shell holds the pool on %s until %.0f", machine->name,
         (double)until / 1000);
  machine->held_until = until;
}

void
outages_strike (struct sim *sim, struct machine *machine, uint64_t time)
{
  static outage *const faults[] = {pull_cable, pull_cable, reboot_switch,
                                   break_nfs,  lose_key,   hold_pool};

  faults[rng_below (&sim->rng, sizeof faults / sizeof *faults)](
      sim, machine, sim->now + time);
}

bool
outages_whole (struct sim *sim)
{
  const struct second *second = &sim->machines.second;

  for (unsigned m = 0; m < NODES; m++)
    if (!sim->nodes[m].alive || systems[m].leaves ||
        node_status (sim, &sim->nodes[m])->copies < 2 ||
        guard_is_ailing (sim, &sim->machines.of[m]) ||
        (second->there && !second->of[m].paired))
      return false;
  return true;
}

static void
crash (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (!outages_whole (sim))
    return;
  if (rng_percent (&sim->rng, 40))
    lose_key (sim, machine_peer (sim, machine), until);
  machine_off (sim, machine, "crashes");
}

static void
lose_disks (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (outages_whole (sim) && machine->imports[0].mounted)
    storm_silence (sim, machine->index, sim->now + 20 * SECOND);
}

static void
kill_watcher (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (!machine_runs (sim, machine) || systems[machine->index].leaves)
    return;
  TRACE (sim, "fault: the agent of %s dies", machine->name);
  units_kill_watcher (sim, machine);
}

/* ---- The administrator ---- */

bool
outages_at_rest (struct sim *sim, const struct machine *machine)
{
  const struct process *watcher = systems[machine->index].watcher;

  return rounds_server (sim) == machine && units_are_idle (machine) &&
         !systems[machine->index].records[RECORD_DISTURBED][0] && watcher &&
         watcher->decision.step <= TL_STEP_WAIT &&
         json_is_true (reports_own (machine, "tried"));
}

static void
stop (struct sim *sim, struct machine *machine, uint64_t until)
{
  struct machine *standby = machine_peer (sim, machine);

  if (!outages_at_rest (sim, machine))
    return;
  stop_services (sim, machine);
  sim->machines.stop_until = until;
  if (rng_percent (&sim->rng, 30))
    pull_cable (sim, machine, until);
  if (!outages_whole (sim) || machine->held_until > sim->now ||
      rng_percent (&sim->rng, 50))
    return;
  TRACE (sim, "operator: zpool export on %s", machine->name);
  zfs_unload (sim, machine, 0);
  if (rng_percent (&sim->rng, 50)) {
    standby->enabled = false;
    units_stop (sim, standby, false);
  }
}

/* The dataset is no longer declared as an export. */
static void
withdraw (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (!outages_at_rest (sim, machine))
    return;
  TRACE (sim, "operator: sharenfs=off and zfs unmount on %s", machine->name);
  sim->machines.pools[0].withdrawn |= SPARE;
  machine->imports[0].removed &= ~SPARE;
  machine->imports[0].mounts &= ~SPARE;
  machine->imports[0].exports &= ~SPARE;
}

static void
type_key (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (!outages_at_rest (sim, machine))
    return;
  TRACE (sim, "operator: types a passphrase on %s", machine->name);
  sim->machines.typed_at = sim->now;
  sim->machines.pools[0].shares |= TYPED;
  machine->imports[0].removed &= ~TYPED;
  machine->imports[0].keys |= TYPED;
  machine->imports[0].mounts |= TYPED;
  machine->imports[0].exports |= TYPED;
}

static void
move (struct sim *sim, struct machine *machine, uint64_t until)
{
  struct options options = {.program = PROGRAM_MOVE};

  if (!outages_whole (sim) || machine->stopped)
    return;
  options.force = rng_percent (&sim->rng, 30);
  /* It may take the pools to a machine that serves nobody: a new outage. */
  if (options.force)
    live_restart (sim);
  units_command (sim, machine, options);
}

static void
reboot (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (outages_whole (sim))
    units_stop (sim, machine, true);
}

/* ---- The round ---- */

bool
outages_begin (struct sim *sim)
{
  struct machines *all = &sim->machines;

  if (all->fence == TL_FENCE_OFF)
    return false;
  TRACE (sim, "---- outages begin ----");
  sim_count (sim, T_OUTAGE_ROUNDS);
  all->phase = PHASE_OUTAGES;
  all->phase_until = sim->now + LAST + rng_between (&sim->rng, 2, 6) * EVERY;
  all->cue_since = sim->now;
  all->hours += HOUR;
  return true;
}

void
outages_tick (struct sim *sim)
{
  static outage *const events[] = {
      pull_cable, pull_cable,   pull_cable, reboot_switch, reboot_switch,
      break_nfs,  break_nfs,    lose_key,   hold_pool,     hold_pool,
      crash,      crash,        lose_disks, stop,          stop,
      withdraw,   kill_watcher, type_key,   move,          reboot};
  struct machines *all = &sim->machines;
  struct machine *machine = &all->of[rng_below (&sim->rng, NODES)];
  bool first = sim->now < all->cue_since + 2 * SECOND;
  uint64_t time =
      rng_below (&sim->rng, rng_percent (&sim->rng, 40) ? 100 : 600) * SECOND;

  if (all->stop_until && sim->now >= all->stop_until) {
    all->stop_until = 0;
    stop_end (sim);
  }
  if (sim->now + LAST > all->phase_until ||
      rng_below (&sim->rng, first ? 2 : EVERY / TICK) != 0)
    return;
  if (!machine_has_pool (sim, machine) && rng_percent (&sim->rng, 60))
    machine = machine_peer (sim, machine);
  if (all->errs && rng_percent (&sim->rng, 50))
    mistakes_make (sim, machine, sim->now + time);
  else
    events[rng_below (&sim->rng, sizeof events / sizeof *events)](
        sim, machine, sim->now + time);
}

/* The administrator destroys the dataset with a passphrase, and mounts the
 * other one again.
 */
void
outages_repair (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct pool *pool = &all->pools[0];

  all->stop_until = 0;
  stop_end (sim);
  for (struct machine *machine = all->of; machine < all->of + NODES;
       machine++) {
    struct import *import = &machine->imports[0];
    unsigned back = import->mounted ? pool->withdrawn : 0;

    mistakes_repair (machine);
    memset (machine->links, 0, sizeof machine->links);
    machine->outage_until = machine->key_away_until = machine->held_until = 0;
    import->mounts = (import->mounts | back) & ~TYPED;
    import->exports = (import->exports | back) & ~TYPED;
    import->keys &= ~TYPED;
  }
  pool->noted &= ~pool->withdrawn;
  pool->withdrawn = 0;
  pool->shares &= ~TYPED;
}
