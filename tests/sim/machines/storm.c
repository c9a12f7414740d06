/* A storm: faults of machines, disks, agents and nodes at random times, and
 * operators who move the pools meanwhile.  Most faults spare the last copy,
 * because a run without one shows little.
 */
#include "files.h"
#include "service.h"

typedef void mishap (struct sim *sim, struct machine *machine);

static uint64_t
span (struct sim *sim)
{
  return rng_below (&sim->rng,
                    (rng_percent (&sim->rng, 50) ? 3 : 12) * DEADLINE);
}

static bool
may_lose (struct sim *sim, const struct machine *machine)
{
  struct node *node = node_of (sim, machine);

  return machine_runs (sim, machine) &&
         (guard_has_copy (sim, node_other (sim, node)) ||
          tl_view_marked (&sim->arbiter.view) ||
          rng_percent (&sim->rng,
                       sim->spools.wanted || sim->machines.files ? 30 : 2));
}

/* ---- Machines and processes ---- */

static void
crash (struct sim *sim, struct machine *machine)
{
  if (!may_lose (sim, machine))
    return;
  sim_count (sim, T_CRASHES);
  machine_off (sim, machine, "crashes");
}

static void
crash_both (struct sim *sim, struct machine *machine)
{
  if (!sim->spools.wanted && !sim->machines.files)
    return;
  sim_count (sim, T_BLACKOUTS);
  machine_off (sim, machine, "loses its power");
  machine_off (sim, machine_peer (sim, machine), "loses its power");
}

static void
stand_still (struct sim *sim, struct machine *machine)
{
  machine_stand_still (sim, machine, span (sim));
}

static void
kill_node (struct sim *sim, struct machine *machine)
{
  struct node *node = node_of (sim, machine);

  if (!node->alive || node->stopping ||
      !(sim->ram_kept ? machine_runs (sim, machine) : may_lose (sim, machine)))
    return;
  schedule_crash (sim, node, "dies alone", false);
  machine->node_held = rng_percent (&sim->rng, 10);
}

static void
freeze_node (struct sim *sim, struct machine *machine)
{
  if (rng_percent (&sim->rng, 30))
    sim->machines.second.of[machine->index].silent_until =
        sim->now + span (sim);
  else if (rng_percent (&sim->rng, 30))
    fault_halt (sim, node_of (sim, machine));
  else
    fault_freeze (sim, node_of (sim, machine));
}

static void
kill_agent (struct sim *sim, struct machine *machine)
{
  struct process *any =
      &systems[machine->index].processes[rng_below (&sim->rng, 4)];

  if (!machine_runs (sim, machine))
    return;
  if (any->runs && any->options.volume && any->kind != P_WATCHER) {
    TRACE (sim, "fault: process %d of %s dies", any->id, machine->name);
    process_kill (any);
    return;
  }
  TRACE (sim, "fault: the agent of %s dies", machine->name);
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (machine->imports[p].place == TL_POOL_IMPORTING)
      sim_count (sim, T_ORPHAN_IMPORTS);
  units_kill_watcher (sim, machine);
}

static void
reboot (struct sim *sim, struct machine *machine)
{
  units_stop (sim, machine,
              may_lose (sim, machine) && rng_percent (&sim->rng, 70));
}

/* ---- Links and disks ---- */

static void
cut_cable (struct sim *sim, struct machine *machine)
{
  uint64_t until = sim->now + span (sim);

  if (rng_percent (&sim->rng, 30)) {
    fault_link (sim, (unsigned)rng_between (&sim->rng, 1, 3));
    return;
  }
  TRACE (sim, "fault: the cable is cut until %.0f", (double)until / 1000);
  sim_count (sim, T_LINK_DOWN);
  network_down (sim, 3, until);
  /* This machine is too slow to ask. */
  if (rng_percent (&sim->rng, 50))
    sim->arbiter.cut_until[machine->index] = sim->now + 3 * DEADLINE;
}

static void
cut_connection (struct sim *sim, struct machine *machine)
{
  network_cut (sim, rng_percent (&sim->rng, 50) ? machine->index : -1);
}

static void
lose_arbiter (struct sim *sim, struct machine *machine)
{
  fault_arbiter (sim);
}

static void
lose_state_disk (struct sim *sim, struct machine *machine)
{
  fault_disk (sim, node_of (sim, machine));
}

static void
lose_clients (struct sim *sim, struct machine *machine)
{
  outages_strike (sim, machine, 3 * span (sim));
}

void
storm_silence (struct sim *sim, int machine, uint64_t until)
{
  TRACE (sim, "fault: no disk answers %s until %.0f", sim->nodes[machine].name,
         (double)until / 1000);
  sim_count (sim, T_SILENCES);
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    for (unsigned d = 0; d < sim->machines.pools[p].n; d++)
      sim->machines.pools[p].disks[d].silent_until[machine] = until;
}

static void
lose_disks (struct sim *sim, struct machine *machine)
{
  uint64_t until = sim->now + span (sim);

  storm_silence (sim, machine->index, until);
  if (rng_percent (&sim->rng, 30))
    storm_silence (sim, !machine->index, until);
}

static struct shared_disk *
any_disk (struct sim *sim)
{
  struct pool *pool =
      &sim->machines.pools[rng_below (&sim->rng, sim->machines.n_pools)];

  return &pool->disks[rng_below (&sim->rng, pool->n)];
}

static void
lose_disk (struct sim *sim, struct machine *machine)
{
  struct shared_disk *disk = any_disk (sim);
  uint64_t until = sim->now + span (sim);

  TRACE (sim, "fault: child %u of a vdev %u is silent until %.0f", disk->child,
         disk->vdev, (double)until / 1000);
  sim_count (sim, T_SILENCES);
  disk->silent_until[machine->index] = until;
  if (rng_percent (&sim->rng, 30))
    disk->silent_until[!machine->index] = until;
}

static void
register_stranger (struct sim *sim, struct machine *machine)
{
  any_disk (sim)->keys[STRANGER] = true;
}

static void
pass_an_hour (struct sim *sim, struct machine *machine)
{
  sim->machines.hours += HOUR;
}

/* ---- When they strike ---- */

static const struct {
  mishap *strike;
  unsigned weight;
} mishaps[] = {
    {crash, 12},
    {stand_still, 14},
    {kill_node, 6},
    {freeze_node, 5},
    {kill_agent, 4},
    {cut_cable, 10},
    {cut_connection, 3},
    {lose_arbiter, 3},
    {lose_state_disk, 2},
    {lose_clients, 8},
    {lose_disks, 5},
    {lose_disk, 10},
    {register_stranger, 1},
    {pass_an_hour, 2},
    {typed_move, 8},
    {typed_take, 4},
    {reboot, 4},
    {typed_failover, 6},
    {typed_switch_over, 3},
    {crash_both, 2},
    {mislead, 10},
    {units_prove, 4},
    {typed_rehearse, 5},
    {hangs_strike, 8},
    {second_strike, 4},
};

#define N_MISHAPS (sizeof mishaps / sizeof *mishaps)

_Static_assert (N_MISHAPS <= MISHAPS, "struct machines has a weight for each");

/* Each seed has its own taste: some faults often, some never. */
void
storm_reset (struct sim *sim)
{
  struct machines *all = &sim->machines;

  all->aim = (unsigned)rng_between (&sim->rng, 0, 20);
  all->pace = (unsigned)rng_between (&sim->rng, 3, 12);
  for (unsigned i = 0; i < N_MISHAPS; i++) {
    all->taste[i] = mishaps[i].weight;
    if (rng_percent (&sim->rng, 20))
      all->taste[i] *= 4;
    else if (i > 0 && rng_percent (&sim->rng, 25))
      all->taste[i] = 0;
  }
}

static void
strike (struct sim *sim, struct machine *machine)
{
  const unsigned *taste = sim->machines.taste;
  uint64_t sum = 0, pick;
  unsigned i = 0;

  if (sim->machines.files && rng_percent (&sim->rng, 35)) {
    admin_meddle (sim, machine);
    return;
  }
  for (unsigned k = 0; k < N_MISHAPS; k++)
    sum += taste[k];
  for (pick = rng_below (&sim->rng, sum); pick >= taste[i]; i++)
    pick -= taste[i];
  mishaps[i].strike (sim, machine);
}

void
storm_tick (struct sim *sim)
{
  struct machine *machine = &sim->machines.of[rng_below (&sim->rng, NODES)];

  if (!rng_percent (&sim->rng, sim->machines.pace))
    return;
  if (!node_primary (sim, node_of (sim, machine)) &&
      rng_percent (&sim->rng, 40))
    machine = machine_peer (sim, machine);
  if (sim->machines.fence == TL_FENCE_OFF && rng_percent (&sim->rng, 15))
    typed_failover (sim, machine_peer (sim, machine));
  else
    strike (sim, machine);
}

/* Faults are most telling between a decision and its step.  The machine stands
 * still, or only the process does, long enough for the peer to take over.
 */
uint64_t
storm_aim (struct sim *sim, struct machine *machine, bool telling)
{
  struct machine *peer = machine_peer (sim, machine);
  uint64_t time;

  if (!in_storm (sim) ||
      !rng_percent (&sim->rng, sim->machines.aim * (telling ? 3 : 1)))
    return 0;
  sim_count (sim, T_AIMED);
  time = rng_between (&sim->rng, 2 * DEADLINE, 10 * DEADLINE);
  switch (rng_below (&sim->rng, 9)) {
  case 0:
  case 1:
    machine_stand_still (sim, machine, time);
    return 0;
  case 2:
    if (rng_percent (&sim->rng, 50))
      kill_node (sim, machine);
    else
      cut_cable (sim, machine);
    return time;
  case 3:
    return time;
  case 4:
    lose_disk (sim, machine);
    return 0;
  case 5:
    if (rng_percent (&sim->rng, 50))
      kill_agent (sim, machine);
    return 0;
  case 6: /* its node cannot learn that it has lost */
    network_down (sim, 3, sim->now + time + 2 * DEADLINE);
    sim->arbiter.cut_until[machine->index] = sim->now + time + 2 * DEADLINE;
    return time;
  default:
    strike (sim, rng_percent (&sim->rng, 50) ? peer : machine);
    return rng_percent (&sim->rng, 50) ? time : 0;
  }
}
