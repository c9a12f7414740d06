/* Every other seed ends with a round of outages in which the administrator also
 * makes mistakes.
 */
#include "service.h"

#define SERIES_GAP (120 * SECOND) /* as a keeper counts failures */
#define STAYS_BROKEN (240 * SECOND)
#define ARRIVES_IN SECOND /* a report, before the agent's look */

/* It draws nothing unless it begins, and no other round follows it. */
bool
mistakes_begin (struct sim *sim)
{
  struct machines *all = &sim->machines;

  if (sim->seed % 2 == 0 || all->errs || !outages_begin (sim))
    return false;
  all->errs = true;
  all->rounds = all->resets = 0;
  return true;
}

static enum service
any_service (struct sim *sim)
{
  return sim->machines.addresses && rng_percent (&sim->rng, 50)
             ? SERVICE_ADDRESS
             : SERVICE_NFS;
}

/* ---- Datasets ---- */

static void
remove_shares (struct machine *machine, unsigned p, unsigned unshared,
               unsigned unmounted)
{
  struct import *import = &machine->imports[p];

  import->removed |= import->exports & unshared;
  import->may_restore = machine->served_unrecorded;
  import->exports &= ~unshared;
  import->mounts &= ~unmounted;
}

/* ZFS unshares everything, and unmounts until it meets the shell. */
static void
fail_export (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (!outages_at_rest (sim, machine))
    return;
  TRACE (sim, "operator: zpool export fails on %s", machine->name);
  machine->held_until = until;
  remove_shares (machine, 0, ~0u,
                 (unsigned)rng_below (&sim->rng, 1u << SHARES) & ~PLAIN_SHARE);
}

/* Its sharenfs stays. */
static void
unmount (struct sim *sim, struct machine *machine, uint64_t until)
{
  unsigned p = (unsigned)rng_below (&sim->rng, sim->machines.n_pools);
  unsigned share = 1u << rng_below (&sim->rng, 3);

  if (!outages_at_rest (sim, machine))
    return;
  TRACE (sim, "operator: unmounts share %#x of pool %u on %s", share, p,
         machine->name);
  remove_shares (machine, p, share, share);
}

/* ---- Units ---- */

/* A stop of one unit, or a restart that fails once. */
static void
stop_unit (struct sim *sim, struct machine *machine, uint64_t until)
{
  enum service service = any_service (sim);

  if (!outages_at_rest (sim, machine))
    return;
  TRACE (sim, "operator: leaves unit %d stopped on %s", service, machine->name);
  machine->keepers[service].stopped = true;
}

/* As when a network configuration is applied again and again. */
static void
disturb_keeper (struct sim *sim, struct machine *machine, uint64_t until)
{
  enum service service = any_service (sim);

  if (!outages_at_rest (sim, machine))
    return;
  TRACE (sim, "operator: disturbs unit %d on %s", service, machine->name);
  machine->keepers[service].to_come = (unsigned)rng_between (&sim->rng, 3, 9);
  if (rng_percent (&sim->rng, 60))
    machine->held_until = until;
}

static void
tick_keeper (struct sim *sim, struct keeper_model *keeper)
{
  if (sim->now > keeper->lost_until + SERIES_GAP)
    keeper->failures = 0;
  if (keeper->to_come == 0 || sim->now < keeper->lost_until + SECOND ||
      !rng_percent (&sim->rng, 30))
    return;
  keeper->to_come--;
  keeper->failures++;
  keeper->lost_until = sim->now + rng_between (&sim->rng, MS, SECOND);
}

/* The administrator will want the pool left alone: see mistakes_tick. */
static void
fail_takeover (struct sim *sim, struct machine *machine, uint64_t until)
{
  struct machine *standby = machine_peer (sim, machine);

  if (!outages_at_rest (sim, machine) || !outages_whole (sim))
    return;
  TRACE (sim, "fault: imports fail on %s", standby->name);
  standby->import_failed = false; /* no attempt has awaited a stop yet */
  standby->imports_fail_until =
      sim->now + rng_between (&sim->rng, 20, 90) * SECOND;
  machine_off (sim, machine, "crashes");
}

static bool
fails_to_import (struct sim *sim, const struct machine *machine)
{
  struct node *node = node_of (sim, machine);

  return machine->imports_fail_until > sim->now && machine->import_failed &&
         machine_runs (sim, machine) && node_primary (sim, node) &&
         !machine_has_pool (sim, machine) && units_are_idle (machine);
}

/* NFS is configured wrongly, and the pools will return: see mistakes_tick. */
static void
misconfigure (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (!outages_at_rest (sim, machine) || brake_is_set (sim))
    return;
  TRACE (sim, "operator: breaks NFS on %s", machine->name);
  machine->outage = (struct tl_service_seen){.state = TL_SERVICE_DOWN};
  machine->outage_until = sim->now + STAYS_BROKEN;
  if (sim->machines.phase_until < machine->outage_until)
    sim->machines.phase_until = machine->outage_until;
}

static bool
stands_in (struct sim *sim, const struct machine *machine)
{
  const struct machine *peer = machine_peer (sim, machine);

  return peer->brake.gave_up && nfs_fails (sim, peer) &&
         outages_at_rest (sim, machine) && outages_whole (sim);
}

/* ---- The power command ---- */

static void
break_power_command (struct sim *sim, struct machine *machine, uint64_t until)
{
  if (!outages_at_rest (sim, machine) || !outages_whole (sim))
    return;
  TRACE (sim, "fault: the next power command spares %s", machine->name);
  machine->power = POWER_STAYS;
  schedule_crash (sim, node_of (sim, machine), "dies alone", false);
}

bool
mistakes_spare (struct sim *sim, struct machine *victim)
{
  if (victim->power != POWER_STAYS)
    return false;
  TRACE (sim, "fault: the power command succeeds, and %s runs", victim->name);
  victim->power = POWER_STAYED;
  process_sleep (rng_below (&sim->rng, 15 * SECOND));
  return true;
}

static bool
is_warned (struct sim *sim, const struct machine *machine, unsigned p)
{
  return sim->machines.fence == TL_FENCE_COMMAND &&
         machine_peer (sim, machine)->imports[p].place == TL_POOL_HERE &&
         reports_peer_lists (sim, machine, p);
}

static void
note_evidence (struct sim *sim, struct machine *machine)
{
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (!is_warned (sim, machine, p))
      machine->unwarned_at[p] = sim->now;
}

/* After a false success of the command, G8 rests on the peer's report alone. */
void
mistakes_check_import (struct sim *sim, const struct process *process,
                       uint64_t guid)
{
  const struct machine *machine = process->machine;
  unsigned p = (unsigned)guid - 1;

  if (p < POOLS && is_warned (sim, machine, p) &&
      machine->unwarned_at[p] + ARRIVES_IN < process->looked)
    sim_violate (sim, "G8: %s imports pool %u, which its peer reports",
                 machine->name, p);
}

/* ---- The round ---- */

void
mistakes_make (struct sim *sim, struct machine *machine, uint64_t until)
{
  static outage *const all[] = {fail_export,    unmount,       stop_unit,
                                disturb_keeper, fail_takeover, misconfigure};

  if (sim->machines.fence == TL_FENCE_COMMAND && rng_percent (&sim->rng, 40))
    break_power_command (sim, machine, until);
  else
    all[rng_below (&sim->rng, sizeof all / sizeof *all)](sim, machine, until);
}

void
mistakes_tick (struct sim *sim, struct machine *machine)
{
  struct machines *all = &sim->machines;

  note_evidence (sim, machine);
  for (enum service service = 0; service < SERVICES; service++)
    tick_keeper (sim, &machine->keepers[service]);
  if (!all->errs || all->phase != PHASE_OUTAGES)
    return;
  if (stands_in (sim, machine) && rng_percent (&sim->rng, 3))
    machine_off (sim, machine, "crashes");
  if (!all->stop_until && fails_to_import (sim, machine) &&
      rng_percent (&sim->rng, 20)) {
    stop_services (sim, machine);
    all->stop_until = machine->imports_fail_until + 60 * SECOND;
  }
}

/* The administrator mounts, shares and starts what is missing. */
void
mistakes_repair (struct machine *machine)
{
  for (struct import *import = machine->imports;
       import < machine->imports + POOLS; import++) {
    import->mounts |= import->removed;
    import->exports |= import->removed;
    import->removed = 0;
  }
  memset (machine->keepers, 0, sizeof machine->keepers);
  if (machine->power == POWER_STAYS)
    machine->power = POWER_OBEYS;
}
