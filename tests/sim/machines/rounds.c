/* The course of a run with machines: the set-up, and then some rounds.  A round
 * is a storm, some outages, or one row of the table of failures.  After each,
 * everything is repaired, and with takeover= the pair must settle while nobody
 * types: one machine serves all pools, both nodes have a copy, and with
 * takeover=on only that machine can write to the disks.
 */
#include "files.h"
#include "service.h"

#include <stdio.h>
#include <string.h>

#define RESETS_MAX 4 /* while the pair settles */

bool
rounds_serves (struct sim *sim, const struct machine *machine, unsigned p)
{
  struct node *node = node_of (sim, machine);
  const struct pool *pool = &sim->machines.pools[p];
  const struct import *import = &machine->imports[p];

  return machine_runs (sim, machine) && machine->serving && machine->device &&
         node_primary (sim, node) && !node_status (sim, node)->suspended &&
         import->mounted && !import->suspended &&
         shelf_suffice (pool, import->disks &
                                  shelf_accepting (pool, machine->index) &
                                  shelf_answering (sim, pool, machine->index));
}

static bool
serves (struct sim *sim, const struct machine *machine)
{
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (!rounds_serves (sim, machine, p))
      return false;
  return true;
}

struct machine *
rounds_server (struct sim *sim)
{
  for (unsigned m = 0; m < NODES; m++) {
    struct machine *machine = &sim->machines.of[m];
    const struct machine *peer = machine_peer (sim, machine);

    if (serves (sim, machine) && !(machine_runs (sim, peer) && peer->serving))
      return machine;
  }
  return NULL;
}

void
rounds_violate (struct sim *sim, const char *what)
{
  char text[NODES][200];

  for (unsigned m = 0; m < NODES; m++) {
    const struct machine *machine = &sim->machines.of[m];
    struct tl_node_facts node;

    facts_of_node (sim, machine, &node);
    for (const char **key = WORDS ("clients", "findings", "inspection", "pools",
                                   "write-through");
         *key; key++)
      TRACE (sim, "%s: reports %s %s", machine->name, *key,
             json_dumps (reports_own (machine, *key), JSON_COMPACT));
    snprintf (text[m], sizeof text[m], "%s: %s %s%s%s%s, next: %s",
              machine->name, tl_role_name (node.role), tl_disk_name (node.disk),
              machine_has_pool (sim, machine) ? ", has a pool" : "",
              machine->serving ? ", serves" : "",
              guard_locked_out (sim, machine, 0) ? ", locked out" : "",
              tl_reason_word (machine->reason));
  }
  sim_violate (sim, "%s: takeover %d; %s; %s%s", what, sim->machines.fence,
               text[0], text[1],
               shelf_held (sim, 0, true) || shelf_held (sim, 1, true)
                   ? ""
                   : "; the keys are wrong");
}

/* ---- Settling ---- */

static void
repair (struct sim *sim)
{
  struct machines *all = &sim->machines;

  heal_cease (sim);
  mislead_repair (sim);
  admin_repair (sim);
  outages_repair (sim);
  live_restart (sim);
  all->phase = PHASE_SETTLE;
  all->extended = all->hung = false;
  all->phase_until = sim->now + (all->files ? 2 : 1) * SETTLES_IN;
  all->settled_since = sim->now;
  all->resets = 0;
  for (int m = 0; m < NODES; m++) {
    machine_repair (sim, &all->of[m]);
    if (!all->of[m].enabled)
      machine_at (sim, &all->of[m], 0, H_AGENT, 0, all->of[m].boots);
    all->of[m].enabled = true;
    if (all->second.of[m].agent.hangs)
      all->second.of[m].agent.ails_since = 0;
    for (unsigned p = 0; p < all->n_pools; p++)
      for (unsigned d = 0; d < all->pools[p].n; d++) {
        all->pools[p].disks[d].silent_until[m] = sim->now;
        all->pools[p].disks[d].keys[STRANGER] = false;
      }
  }
}

static bool
is_quiet (struct sim *sim, const struct machine *machine)
{
  struct node *node = node_of (sim, machine);
  const struct process *watcher = systems[machine->index].watcher;

  return machine_runs (sim, machine) && watcher &&
         watcher->decision.step == TL_STEP_NOTHING &&
         watcher->node_read + 2 * DEADLINE > sim->now &&
         units_are_idle (machine) && node->alive && !node->halted &&
         node->frozen_until <= sim->now &&
         sim->network.down_until[machine->index] <= sim->now &&
         node_status (sim, node)->copies == 2 &&
         node->status.spool != TL_SPOOL_FILLING && second_is_well (sim);
}

/* Both agents know each pool, and Z1 has replayed what can be. */
static bool
is_complete (struct sim *sim, const struct machine *server)
{
  const struct machines *all = &sim->machines;

  for (unsigned p = 0; p < all->n_pools && all->fence != TL_FENCE_OFF; p++)
    if (tl_replay_next (&all->pools[p].dataset) == TL_REPLAY_MOUNT &&
        !server->imports[p].replayed && !server->imports[p].exported)
      return false;
  return json_array_size (reports_own (&all->of[0], "pools")) == all->n_pools &&
         json_array_size (reports_own (&all->of[1], "pools")) == all->n_pools;
}

/* A record that could not be written is written later. */
static bool
has_stored_claim (struct sim *sim, const struct machine *server)
{
  json_t *file =
      json_loads (systems[server->index].records[RECORD_POOLS][0], 0, NULL);
  uint64_t claim = report_number_of (json_object_get (
      json_array_get (json_object_get (file, "pools"), 0), "claim"));

  json_decref (file);
  return claim == node_status (sim, node_of (sim, server))->view.number;
}

static bool
is_settled (struct sim *sim)
{
  struct machine *server = rounds_server (sim);

  return server && !machine_has_pool (sim, machine_peer (sim, server)) &&
         clients_served (sim, server) == clients_expected (sim) &&
         shelf_held (sim, server->index, true) &&
         is_quiet (sim, &sim->machines.of[0]) &&
         is_quiet (sim, &sim->machines.of[1]) &&
         (!sim->machines.files || files_write_back (sim)) &&
         is_complete (sim, server) && reports_say_ready (sim, server) &&
         has_stored_claim (sim, server);
}

void
rounds_end (struct sim *sim, enum total why)
{
  sim_count (sim, why);
  sim->schedule.stage = HEAL_DONE;
}

static void
next_round (struct sim *sim)
{
  struct machines *all = &sim->machines;

  if (admin_unpark (sim) || (all->kills.at && kills_next (sim))) {
    repair (sim);
    return;
  }
  sim_count (sim, T_SETTLED);
  if (all->unacknowledged && !admin_sees_loss (sim))
    sim_violate (sim, "W10: files were lost, and no status says so");
  if (all->rounds-- == 0) {
    if (!maintenance_begin (sim) && !mistakes_begin (sim))
      rounds_end (sim, T_SERVED);
    return;
  }
  all->switched = all->consent = all->acknowledges = all->unacknowledged =
      false;
  all->exit_status = -1;
  all->active = rounds_server (sim)->index;
  all->resets = 0;
  all->phase = PHASE_ROW;
  if (rng_percent (&sim->rng, 2) && kills_next (sim)) {
    repair (sim);
    return;
  }
  if (rng_percent (&sim->rng, all->files ? 10 : 20) && outages_begin (sim))
    return;
  if (all->files && rng_percent (&sim->rng, 40) && scene_begin (sim))
    return;
  if (rng_percent (&sim->rng, all->files ? 10 : 35) && hang_case_begin (sim))
    return;
  if (rng_percent (&sim->rng, 45) && row_begin (sim))
    return;
  TRACE (sim, "---- a storm begins ----");
  all->phase = PHASE_STORM;
  all->phase_until = sim->now + rng_between (&sim->rng, 2, 40) * DEADLINE;
  sim->schedule.stage = HEAL_NO;
  sim->arbiter.unknown = 2;
}

/* An operator is needed without takeover=.  The status tells where. */
static void
operate (struct sim *sim)
{
  struct machine *machine = &sim->machines.of[rng_below (&sim->rng, NODES)];
  struct machine *peer = machine_peer (sim, machine);
  struct tl_node_facts node;
  struct tl_decision advice;

  facts_of_node (sim, machine, &node);
  advice = tl_takeover_advice (&node, sim->machines.fence);
  /* Each machine has one pool: see LIMITS in twinlog-takeover(7). */
  if (sim->machines.fence == TL_FENCE_COMMAND && sim->machines.n_pools > 1 &&
      machine_has_pool (sim, machine) && machine_has_pool (sim, peer) &&
      machine->reason == TL_BECAUSE_POOL_ON_STANDBY &&
      peer->reason == TL_BECAUSE_PEER_CANNOT_HELP &&
      sim->now + SETTLES_IN / 2 > sim->machines.phase_until)
    units_stop (sim, machine, false);
  /* T15: no reset risks the clients of a second pool, which is still served. */
  if (live_has_uncompared_key (sim, machine) && clients_served (sim, machine) &&
      node.copies == 2 &&
      sim->now + SETTLES_IN / 2 > sim->machines.phase_until) {
    sim_count (sim, T_NEEDS_OPERATOR);
    machine_off (sim, machine, "is reset by the operator, who has the key");
  }
  if (sim->machines.fence != TL_FENCE_OFF || !rng_percent (&sim->rng, 10))
    return;
  if (advice.step == TL_STEP_PROMOTE || advice.step == TL_STEP_POWER_OFF ||
      (node.role == TL_PRIMARY && !rounds_server (sim)))
    typed_failover_with (sim, machine,
                         typed_needs_fence (sim, machine) ||
                                 rng_percent (&sim->rng, 30)
                             ? TL_POWER_COMMAND
                             : TL_POWER_UNTOLD);
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (peer->imports[p].suspended && node.copies == 2)
      machine_off (sim, peer, "is reset by the operator");
}

/* In RAM, or in a spool that can lack no acknowledged write.  With --files the
 * pair must return even without one.
 */
static bool
any_copy (struct sim *sim)
{
  if (sim->machines.files)
    return true;
  for (unsigned m = 0; m < NODES && machines_lossless (sim); m++)
    if (blackout_survived (sim, &sim->nodes[m],
                           schedule_newest_for (sim, &sim->nodes[m])))
      return true;
  return guard_has_copy (sim, &sim->nodes[0]) ||
         guard_has_copy (sim, &sim->nodes[1]);
}

/* The machine with the only copy is fenced, and so is its way to the arbiter.
 * It may neither reset nor register, so its node cannot agree on a view.
 */
static bool
is_trapped (struct sim *sim)
{
  for (int m = 0; m < NODES; m++)
    for (unsigned p = 0; p < sim->machines.n_pools; p++)
      if (sim->machines.only_since[FIRST][m] != NEVER &&
          sim->machines.of[m].imports[p].place != TL_POOL_AWAY &&
          guard_locked_out (sim, &sim->machines.of[m], p) &&
          !machines_reach_arbiter (sim, m, true))
        return true;
  return false;
}

static void
settle (struct sim *sim)
{
  struct machines *all = &sim->machines;

  if (!adopt_tick (sim) || !is_settled (sim))
    all->settled_since = sim->now;
  if (sim->now - all->settled_since > DEADLINE) {
    live_restart (sim); /* the next round has a fault of its own */
    next_round (sim);
    return;
  }
  if (!all->kills.at)
    operate (sim);
  if (all->files)
    admin_recover (sim);
  for (unsigned m = 0; m < NODES; m++)
    if (all->of[m].reason == TL_BECAUSE_RESET_RECENTLY)
      all->hours += HOUR;
  if (sim->now >= all->phase_until && !all->extended &&
      admin_waits_longer (sim)) {
    all->phase_until += 3 * SETTLES_IN;
    all->extended = true;
  }
  if (all->resets > RESETS_MAX && all->fence != TL_FENCE_OFF)
    rounds_violate (sim, "resets without end");
  else if (!any_copy (sim) && !sim->spools.wanted)
    rounds_end (sim, T_LOST);
  else if (sim->now < all->phase_until)
    return;
  else if (!any_copy (sim))
    rounds_end (sim, T_LOST);
  else if (all->fence == TL_FENCE_OFF && !all->kills.at)
    rounds_end (sim, T_LEFT_TO_OPERATOR);
  else if (is_trapped (sim))
    rounds_end (sim, T_TRAPPED);
  else
    rounds_violate (sim, "does not settle");
}

void
machines_tick (struct sim *sim)
{
  struct machines *all = &sim->machines;

  sim_at (sim, sim->now + TICK, K_SCHEDULE, NULL, 0, 0);
  operators_check (sim);
  oracle_check_claims (sim);
  second_tick (sim);
  machines_check (sim); /* before a fault of this tick */
  machines_reloads_tick (sim);
  for (unsigned m = 0; m < NODES; m++) {
    reports_tick (sim, &all->of[m]);
    reports_tell_usage (sim, &all->of[m]);
    hangs_tick (sim, &all->of[m]);
    mistakes_tick (sim, &all->of[m]);
    brake_tick (sim, &all->of[m]);
    needed_tick (sim, &all->of[m]);
    if (guard_is_ailing (sim, &all->of[m]))
      all->of[m].ailing_at = sim->now;
  }
  obedient_tick (sim);
  maintenance_tick (sim);
  for (unsigned m = 0; m < NODES; m++)
    truthful_tick (sim, &all->of[m]);
  live_tick (sim);
  if (all->files)
    files_tick (sim);
  switch (all->phase) {
  case PHASE_SETUP:
    if (sim->schedule.stage == HEAL_NO)
      heal_cease (sim);
    if (adopt_tick (sim))
      repair (sim);
    else if (sim->now >= all->phase_until)
      rounds_violate (sim, "the setup does not end");
    break;
  case PHASE_SETTLE:
    settle (sim);
    break;
  case PHASE_STORM:
  case PHASE_OUTAGES:
    if (sim->now < all->phase_until)
      (in_storm (sim) ? storm_tick : outages_tick) (sim);
    else
      repair (sim);
    break;
  case PHASE_HANG:
  case PHASE_SCENE:
    if (!(all->phase == PHASE_HANG ? hang_case_continues
                                   : scene_continues) (sim))
      repair (sim);
    break;
  case PHASE_ROW:
    row_tick (sim);
    if (sim->now < all->phase_until)
      break;
    row_check (sim);
    repair (sim);
    break;
  }
}
