/* The failures that a healthy pair survives without an operator: the table in
 * twinlog-takeover(7).  One of them begins and lasts; at the end of that time
 * the right machine must serve.
 */
#include "rows.h"
#include "service.h"
#include "agent/run.h"

#include <stdio.h>

enum server { ACTIVE, STANDBY, NEITHER };

static const struct {
  const char *name;
  enum server server;
  unsigned least, most; /* resets and power-offs */
} rows[ROWS] = {
    [ACTIVE_OFF] = {"the active machine fails", STANDBY, 0, 0},
    [ACTIVE_STILL] = {"the active machine stands still", STANDBY, 0, 1},
    [HOLDER_STILL] = {"it stands still before it registers", STANDBY, 0, 1},
    [ACTIVE_NBDKIT] = {"the active nbdkit dies", STANDBY, 1, 1},
    [STANDBY_OFF] = {"the other machine fails", ACTIVE, 0, 0},
    [CABLE] = {"the cable is cut", ACTIVE, 0, 0},
    [CABLE_AND_SLOW] = {"the cable is cut, the primary slow", STANDBY, 0, 1},
    [ACTIVE_DISKS] = {"the active machine loses the disks", STANDBY, 1, 2},
    [ACTIVE_CLIENTS] = {"the active machine loses the clients", STANDBY, 0, 0},
    [BOTH_CLIENTS] = {"both machines lose the clients", ACTIVE, 0, 0},
    [OWN_MOVE_KILLED] = {"the move of the watcher is killed", STANDBY, 0, 0},
    [EXPORT_BY_HAND] = {"nbdkit dies after an export by hand", STANDBY, 0, 1},
    [BARE_EXPORT] = {"an export by hand", ACTIVE, 0, 0},
    [STOP_AND_EXPORT] = {"a stop and an export by hand", NEITHER, 0, 0},
    [DISK_RETURNS] = {"a disk misses the takeover", STANDBY, 0, 0},
    [DISKS_NOT_READY] = {"the disks are lost, a key is typed", NEITHER, 0, 0},
    [DISKS_NO_KEY_FILE] = {"the disks and a key file are lost", STANDBY, 1, 2},
    [ALL_DISKS] = {"both machines lose the disks", NEITHER, 0, 0},
    [ACTIVE_NO_KEYS] = {"the active machine reads no keys", ACTIVE, 0, 0},
    [ACTIVE_DISKS_NO_STANDBY] = {"the disks are lost, the standby has no ZFS",
                                 NEITHER, 0, 0},
    [RESET_NO_STANDBY] = {"the standby fails before a reset", NEITHER, 0, 0},
    [RESET_NO_AGENT] = {"the agent dies before its reset", STANDBY, 1, 2},
    [MOVE_NOT_READY] = {"a move to a standby that is not ready", ACTIVE, 0, 0},
    [MOVE_NAMESAKE] = {"a move to a pool of the same name", ACTIVE, 0, 0},
    [MOVE_FAILS] = {"a move to a standby that fails to import", ACTIVE, 0, 0},
    [MOVE_STILL] = {"a move to a standby that stands still", ACTIVE, 0, 1},
    [MOVE_HALF] = {"a move with half of the only mirror", STANDBY, 0, 0},
    [MOVE] = {"a move", STANDBY, 0, 0},
    [MOVE_BUSY] = {"a move of a busy pool", ACTIVE, 0, 0},
    [MOVE_SLOW] = {"a move with a slow import", STANDBY, 0, 0},
    [MOVE_BACK_EARLY] = {"a move back during the import", STANDBY, 0, 0},
    [ACTIVE_REBOOTS] = {"the active machine reboots", STANDBY, 0, 0},
    [AGENTS_STOP] = {"both agents are stopped", NEITHER, 0, 0},
    [PROOF] = {"a proof of the fence", ACTIVE, 0, 0},
    [ONE_ARBITER_DISK] = {"one of three arbiter disks fails", ACTIVE, 0, 0},
    [ARBITER_LEFT] = {"a crash leaves a former pool reserved", NEITHER, 0, 0},
    [SERVICE_DOWN] = {"NFS cannot be restored", STANDBY, 0, 0},
    [SERVICE_DIES] = {"NFS keeps dying, and returns at once", ACTIVE, 0, 0},
    [BOTH_SERVICES] = {"NFS fails on both machines", STANDBY, 0, 0},
    [SERVICE_NO_STANDBY] = {"NFS fails, the standby has no ZFS", ACTIVE, 0, 0},
    [SERVICE_STOPPED] = {"NFS is stopped, and does not start", STANDBY, 0, 0},
};

static bool
applies (const struct sim *sim, enum row row)
{
  const struct machines *all = &sim->machines;

  if (row >= ACTIVE_CLIENTS && row <= OWN_MOVE_KILLED)
    return all->sees_links;
  /* T13: a fault that soon returns has lasted, and may be due already. */
  if (row == SERVICE_NO_STANDBY && all->of[all->active].unsound_at &&
      sim->now < all->of[all->active].unsound_at + 120 * SECOND)
    return false;
  if (row >= SERVICE_DOWN)
    return !brake_is_set (sim);
  if (row == PROOF || row == HOLDER_STILL)
    return all->fence == TL_FENCE_RESERVATION;
  if (row == DISK_RETURNS)
    return all->fence == TL_FENCE_RESERVATION && all->pools[0].n > 2 &&
           all->arbiter_disks != 1 &&
           shelf_suffice (&all->pools[0],
                          all->of[all->active].imports[0].disks & ~1u);
  if (row == ARBITER_LEFT)
    return all->fence == TL_FENCE_RESERVATION && all->arbiter_disks;
  if (row == DISKS_NO_KEY_FILE) /* the standby rejoins through the arbiter */
    return !all->files && !all->arbiter_disks &&
           all->of[all->active].imports[0].keys & KEYED;
  if (row == MOVE_HALF)
    return all->pools[0].n == 2 && all->of[all->active].imports[0].disks == 3;
  if (row == ONE_ARBITER_DISK)
    return all->arbiter_disks == 3 &&
           shelf_suffice (&all->pools[0],
                          all->of[all->active].imports[0].disks & ~1u);
  return true;
}

static void
fail_service (struct machine *machine, enum row row, uint64_t until)
{
  machine->outage_until = until;
  machine->outage = (struct tl_service_seen){
      .state = row == SERVICE_STOPPED ? TL_SERVICE_STOPPED : TL_SERVICE_DOWN};
  if (row == SERVICE_DIES)
    machine->outage = (struct tl_service_seen){.state = TL_SERVICE_UP,
                                               .failures = TL_FAILURES};
}

static void
begin_move (struct sim *sim, enum row row, struct machine *active,
            uint64_t until)
{
  struct machine *standby = machine_peer (sim, active);
  bool slow = row == MOVE_SLOW || row == MOVE_BACK_EARLY;
  bool other = rng_percent (&sim->rng, slow ? 90 : 40);

  if (row == MOVE_NAMESAKE)
    standby->namesake_until = until;
  if (row == MOVE_NOT_READY)
    standby->zpool_fails_until = until;
  if (row == MOVE_FAILS)
    standby->imports_fail_until = until;
  if (row == MOVE_BUSY)
    active->exports_fail_until = until;
  if (slow)
    standby->imports_slow_until = sim->now + 55 * SECOND;
  for (unsigned m = 0; m < NODES && row == MOVE_HALF; m++)
    sim->machines.pools[0].disks[1].silent_until[m] = until;
  units_command (
      sim, active,
      (struct options){.program = PROGRAM_MOVE, .other = other ? "ssh" : NULL});
}

static uint64_t
count_connections (struct sim *sim)
{
  return sim->nodes[0].alive ? node_status (sim, &sim->nodes[0])->connections
                             : 0;
}

bool
row_begin (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct machine *active = &all->of[all->active];
  struct machine *standby = machine_peer (sim, active);
  enum row row = (enum row)rng_below (&sim->rng, ROWS);
  uint64_t until = sim->now + LASTS + DEADLINE;

  if (rng_percent (&sim->rng, 10)) /* these rows have the most races */
    row = rng_percent (&sim->rng, 60) ? AGENTS_STOP : MOVE_SLOW;
  if (all->fence == TL_FENCE_OFF || !applies (sim, row) ||
      (row == ARBITER_LEFT && !lose_log (sim, active, 0, LOG_REMOVED)))
    return false;
  TRACE (sim, "---- %s; %s is active ----", rows[row].name, active->name);
  all->row = row;
  all->moves = 0;
  all->connections = count_connections (sim);
  all->phase_until = sim->now + LASTS;
  all->hours += HOUR;
  /* A mistake in the file does not keep a running agent from its work. */
  if (rows[row].server == STANDBY && row < ACTIVE_DISKS &&
      rng_percent (&sim->rng, 30))
    standby->typo_until = until;
  if ((row == ACTIVE_DISKS_NO_STANDBY || row == SERVICE_NO_STANDBY) &&
      rng_percent (&sim->rng, 50))
    standby->inspection_hangs_until = until;
  standby->older_zfs =
      (row == ACTIVE_OFF || row == MOVE || row == ACTIVE_REBOOTS) &&
      zfs_release (sim, standby) != 0;
  switch (row) {
  case STOP_AND_EXPORT:
    stop_services (sim, active);
    /* fall through */
  case BARE_EXPORT:
    zfs_unload (sim, active, 0);
    break;
  case DISKS_NOT_READY:
    active->locked_until = until;
    systems[active->index].inspections++;
    break;
  case DISKS_NO_KEY_FILE:
    all->phase_until += LASTS;
    all->cue_since = active->key_lost_at = sim->now;
    active->key_away_until = until + LASTS;
    /* fall through */
  case ARBITER_LEFT:
    systems[active->index].inspections++;
    break;
  case DISK_RETURNS:
    all->pools[0].disks[0].silent_until[standby->index] = until;
    all->phase_until += LASTS;
    /* fall through */
  case ACTIVE_OFF:
  case STANDBY_OFF:
    machine_off (sim, row != STANDBY_OFF ? active : standby, "crashes");
    (row != STANDBY_OFF ? active : standby)->held_off = true;
    break;
  case ACTIVE_STILL:
    machine_stand_still (sim, active, until - sim->now);
    break;
  case HOLDER_STILL:
    for (unsigned d = 0; d < all->pools[0].n; d++)
      shelf_command (sim, &all->pools[0].disks[d], active->index,
                     RESERVATION_CLEAR, NULL);
    break;
  case EXPORT_BY_HAND:
    for (unsigned p = 0; p < all->n_pools; p++)
      zfs_unload (sim, active, p);
  /* fall through */
  case ACTIVE_NBDKIT:
    schedule_crash (sim, node_of (sim, active), "dies alone", false);
    /* With store=, a node that restarts in time may continue as Primary. */
    active->node_held = sim->ram_kept || rng_percent (&sim->rng, 50);
    break;
  case CABLE_AND_SLOW:
    sim->arbiter.cut_until[active->index] = sim->now + 4 * DEADLINE;
    /* fall through */
  case CABLE:
    network_down (sim, 3, until);
    break;
  case ACTIVE_NO_KEYS:
    active->no_keys_until = until;
    break;
  case ACTIVE_DISKS_NO_STANDBY:
    standby->zpool_fails_until = until;
    storm_silence (sim, active->index, until);
    break;
  case MOVE_NOT_READY ... MOVE_BACK_EARLY:
    begin_move (sim, row, active, until);
    break;
  case ACTIVE_REBOOTS:
    units_stop (sim, active, true);
    break;
  case AGENTS_STOP:
    active->enabled = standby->enabled = false;
    all->overlaps = rng_percent (&sim->rng, 50);
    units_stop (sim, &all->of[rng_below (&sim->rng, NODES)], false);
    break;
  case PROOF:
    all->pools[0].disks[0].fails_proof = rng_percent (&sim->rng, 30);
    units_prove (sim, active);
    break;
  case RESET_NO_AGENT:
    all->cue = 0;
    all->phase_until += LASTS;
    storm_silence (sim, active->index, until + LASTS);
    break;
  case ALL_DISKS:
    storm_silence (sim, standby->index, until);
    /* fall through */
  case ACTIVE_DISKS:
  case RESET_NO_STANDBY:
    storm_silence (sim, active->index, until);
    break;
  case SERVICE_NO_STANDBY:
    standby->zpool_fails_until = until;
    /* fall through */
  case BOTH_SERVICES:
    fail_service (standby, row, until);
    /* fall through */
  case SERVICE_DOWN:
  case SERVICE_DIES:
  case SERVICE_STOPPED:
    fail_service (active, row, until);
    break;
  case BOTH_CLIENTS:
    standby->links[0].down_until = standby->links[1].down_until = until;
    /* fall through */
  case ACTIVE_CLIENTS:
  case OWN_MOVE_KILLED:
    active->links[0].down_until = active->links[1].down_until = until;
    break;
  default:
    for (unsigned m = 0; m < NODES; m++)
      all->pools[0].disks[0].silent_until[m] = until;
    break;
  }
  return true;
}

/* What the command has said, and what a stop has left on the disks (F8). */
static bool
has_ended_well (struct sim *sim, const struct machine *active)
{
  const struct machines *all = &sim->machines;

  switch (all->row) {
  case ACTIVE_NBDKIT: /* T5 */
    return !sim->ram_kept || all->fence == TL_FENCE_COMMAND || all->resets == 0;
  case MOVE:
    return all->exit_status == TL_DONE &&
           reports_say_proven (sim, machine_peer (sim, active));
  case MOVE_SLOW:
    return all->exit_status == TL_DONE || all->exit_status == PARTLY;
  case STOP_AND_EXPORT:
    return active->reason == TL_BECAUSE_STOPPED;
  case DISK_RETURNS:
    return all->pools[0].disks[0].holder == !active->index;
  case ARBITER_LEFT:
    return node_primary (sim, node_of (sim, machine_peer (sim, active)));
  case MOVE_NAMESAKE:
    return !reports_say_ready (sim, active);
  case MOVE_FAILS:
    if (reports_say_proven (sim, active))
      return false;
    /* fall through */
  case MOVE_NOT_READY:
  case MOVE_BUSY:
    return all->exit_status == TL_FAILED || all->exit_status == TL_REFUSED;
  case AGENTS_STOP: /* a late part of a request can end the connection */
    return !machine_has_pool (sim, active) &&
           !machine_has_pool (sim, machine_peer (sim, active)) &&
           (all->pools[0].disks[0].holder == NO_HOLDER ||
            (all->overlaps && !shelf_is_releasable (sim, 0, 0)) ||
            count_connections (sim) != all->connections);
  case PROOF:
    return all->exit_status == TL_DONE &&
           reports_say_ready (sim, active) !=
               all->pools[0].disks[0].fails_proof;
  default:
    return true;
  }
}

void
row_check (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct machine *active = &all->of[all->active];
  struct machine *const servers[] = {active, machine_peer (sim, active), NULL};
  /* T5: nobody knows what the store= of a dead node holds. */
  bool kept = all->row == ACTIVE_NBDKIT && sim->ram_kept;
  /* T12: the standby cannot import until the other machine has returned. */
  bool handed_back = all->row == HOLDER_STILL && all->moves == 1;
  enum server server = handed_back ? ACTIVE : rows[all->row].server;
  char what[128];

  /* Z6: the other machine returns, or the operator upgrades this one. */
  if (all->row == ACTIVE_OFF && servers[STANDBY]->older_zfs) {
    server = NEITHER;
    servers[STANDBY]->older_zfs = rng_percent (&sim->rng, 70);
  }
  if (rounds_server (sim) == servers[server] &&
      (all->row < SERVICE_DOWN ||
       all->moves == (rows[all->row].server == STANDBY)) &&
      (all->resets >= rows[all->row].least || kept) &&
      all->resets <= rows[all->row].most && has_ended_well (sim, active)) {
    sim_count (sim, T_ROWS);
    if (all->row == DISKS_NOT_READY)
      machine_off (sim, active, "is reset by the operator, who has the key");
    if (all->pools[0].disks[0].fails_proof)
      units_prove (sim, active);
    all->pools[0].disks[0].fails_proof = false;
    return;
  }
  snprintf (what, sizeof what, "%s was active, %s, %u resets", active->name,
            rows[all->row].name, all->resets);
  rounds_violate (sim, what);
}
