/* The failures that a healthy pair survives without an operator: the table in
 * twinlog-takeover(7).  One of them begins and lasts; at the end of that time
 * the right machine must serve.
 */
#include "machines.h"

#include <stdio.h>

#define LASTS (20 * DEADLINE)

enum row {
  ACTIVE_OFF,
  ACTIVE_STILL,
  ACTIVE_NBDKIT,
  STANDBY_OFF,
  CABLE,
  CABLE_AND_SLOW,
  ACTIVE_DISKS,
  ACTIVE_CLIENTS,
  BOTH_CLIENTS,
  ALL_DISKS,
  ACTIVE_NO_KEYS,
  ACTIVE_DISKS_NO_STANDBY,
  MOVE_NOT_READY,
  MOVE_FAILS,
  MOVE_HALF,
  ONE_ARBITER_DISK,
  SERVICE_DOWN,
  SERVICE_DIES,
  BOTH_SERVICES,
  SERVICE_NO_STANDBY,
  SERVICE_STOPPED,
  ROWS
};

enum server { ACTIVE, STANDBY, NEITHER };

static const struct {
  const char *name;
  enum server server;
  unsigned least, most; /* resets and power-offs */
} rows[ROWS] = {
    [ACTIVE_OFF] = {"the active machine fails", STANDBY, 0, 0},
    [ACTIVE_STILL] = {"the active machine stands still", STANDBY, 0, 1},
    [ACTIVE_NBDKIT] = {"the active nbdkit dies", STANDBY, 1, 1},
    [STANDBY_OFF] = {"the other machine fails", ACTIVE, 0, 0},
    [CABLE] = {"the cable is cut", ACTIVE, 0, 0},
    [CABLE_AND_SLOW] = {"the cable is cut, the primary slow", STANDBY, 0, 1},
    [ACTIVE_DISKS] = {"the active machine loses the disks", STANDBY, 1, 2},
    [ACTIVE_CLIENTS] = {"the active machine loses the clients", STANDBY, 0, 0},
    [BOTH_CLIENTS] = {"both machines lose the clients", ACTIVE, 0, 0},
    [ALL_DISKS] = {"both machines lose the disks", NEITHER, 0, 0},
    [ACTIVE_NO_KEYS] = {"the active machine reads no keys", ACTIVE, 0, 0},
    [ACTIVE_DISKS_NO_STANDBY] = {"the disks are lost, the standby has no ZFS",
                                 NEITHER, 0, 0},
    [MOVE_NOT_READY] = {"a move to a standby that is not ready", ACTIVE, 0, 0},
    [MOVE_FAILS] = {"a move to a standby that fails to import", ACTIVE, 0, 0},
    [MOVE_HALF] = {"a move with half of the only mirror", STANDBY, 0, 0},
    [ONE_ARBITER_DISK] = {"one of three arbiter disks fails", ACTIVE, 0, 0},
    [SERVICE_DOWN] = {"NFS cannot be restored", STANDBY, 0, 0},
    [SERVICE_DIES] = {"NFS keeps dying", STANDBY, 0, 0},
    [BOTH_SERVICES] = {"NFS fails on both machines", STANDBY, 0, 0},
    [SERVICE_NO_STANDBY] = {"NFS fails, the standby has no ZFS", ACTIVE, 0, 0},
    [SERVICE_STOPPED] = {"an administrator stops NFS", ACTIVE, 0, 0},
};

static bool
applies (const struct sim *sim, enum row row)
{
  const struct machines *all = &sim->machines;

  if (row == ACTIVE_CLIENTS || row == BOTH_CLIENTS)
    return all->watch_link;
  if (row >= SERVICE_DOWN)
    return !reports_own (&all->of[0], "gave-up") &&
           !reports_own (&all->of[1], "gave-up");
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
    machine->outage = (struct tl_service_seen){TL_SERVICE_UP, TL_FAILURES};
}

bool
row_begin (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct machine *active = &all->of[all->active];
  struct machine *standby = machine_peer (sim, active);
  enum row row = (enum row)rng_below (&sim->rng, ROWS);
  uint64_t until = sim->now + LASTS + DEADLINE;

  if (all->fence == TL_FENCE_OFF || !applies (sim, row))
    return false;
  TRACE (sim, "---- %s; %s is active ----", rows[row].name, active->name);
  all->row = row;
  all->moves = 0;
  all->phase_until = sim->now + LASTS;
  all->hours += HOUR;
  switch (row) {
  case ACTIVE_OFF:
  case STANDBY_OFF:
    machine_off (sim, row == ACTIVE_OFF ? active : standby, "crashes");
    (row == ACTIVE_OFF ? active : standby)->held_off = true;
    break;
  case ACTIVE_STILL:
    machine_stand_still (sim, active, until - sim->now);
    break;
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
  case MOVE_NOT_READY:
  case MOVE_FAILS:
    *(row == MOVE_FAILS ? &standby->imports_fail_until
                        : &standby->zpool_fails_until) = until;
    units_command (sim, active, (struct options){.program = PROGRAM_MOVE});
    break;
  case MOVE_HALF:
    for (unsigned m = 0; m < NODES; m++)
      all->pools[0].disks[1].silent_until[m] = until;
    units_command (sim, active, (struct options){.program = PROGRAM_MOVE});
    break;
  case ALL_DISKS:
    storm_silence (sim, standby->index, until);
    /* fall through */
  case ACTIVE_DISKS:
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
    standby->link_down_until = until;
    /* fall through */
  case ACTIVE_CLIENTS:
    active->link_down_until = until;
    break;
  default:
    for (unsigned m = 0; m < NODES; m++)
      all->pools[0].disks[0].silent_until[m] = until;
    break;
  }
  return true;
}

void
row_check (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct machine *active = &all->of[all->active];
  struct machine *const servers[] = {active, machine_peer (sim, active), NULL};
  /* T5: nobody knows what the store= of a dead node holds. */
  bool kept = all->row == ACTIVE_NBDKIT && sim->ram_kept;
  char what[128];

  if (rounds_server (sim) == servers[rows[all->row].server] &&
      (all->row < SERVICE_DOWN ||
       all->moves == (rows[all->row].server == STANDBY)) &&
      (all->resets >= rows[all->row].least || kept) &&
      all->resets <= rows[all->row].most) {
    sim_count (sim, T_ROWS);
    return;
  }
  snprintf (what, sizeof what, "%s was active, %s, %u resets", active->name,
            rows[all->row].name, all->resets);
  rounds_violate (sim, what);
}
