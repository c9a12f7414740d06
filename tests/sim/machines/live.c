/* Live: a client that one machine could safely have served for two minutes is
 * served, although no fault has been repaired.
 */
#include "service.h"

#include <stdio.h>

#define LIVE_WITHIN (120 * SECOND)
#define INSPECTS_IN (120 * SECOND) /* an earlier result may still stand */
#define RECOVERED (30 * SECOND)    /* a shorter service does not end the wait */

/* A hang has waits of its own (U4), which hangs.c checks. */
static bool
runs_well (struct sim *sim, const struct machine *machine)
{
  const struct system *system = &systems[machine->index];
  const struct node *node = node_of (sim, machine);
  const uint64_t faults[] = {
      machine->zpool_fails_until,      machine->imports_fail_until,
      machine->no_keys_until,          machine->namesake_until,
      machine->records_fail_until,     machine->imports_slow_until,
      machine->inspection_hangs_until, machine->locked_until,
      machine->condition.until,        node->frozen_until,
      machine->inspection_stalls_until};

  for (size_t i = 0; i < sizeof faults / sizeof *faults; i++)
    if (faults[i] > sim->now)
      return false;
  for (unsigned p = 0; p < POOLS; p++)
    if (machine->imports[p].stormy)
      return false;
  return machine_runs (sim, machine) && system->watcher && !system->leaves &&
         !machine->condition.unmount_hangs && node->alive && !node->halted;
}

static bool
has_all_disks (const struct sim *sim, const struct machine *machine)
{
  for (unsigned p = 0; p < sim->machines.n_pools; p++) {
    const struct pool *pool = &sim->machines.pools[p];

    if (shelf_answering (sim, pool, machine->index) != (1u << pool->n) - 1)
      return false;
  }
  return true;
}

static bool
has_all_pools (const struct sim *sim, const struct machine *machine)
{
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (machine->imports[p].place != TL_POOL_HERE)
      return false;
  return !guard_is_ailing (sim, machine);
}

/* F3: nothing is imported or handed over while a disk aborts a write. */
static bool
aborts (const struct sim *sim, const struct machine *machine)
{
  for (unsigned i = 0; i < POOLS * LEAVES; i++)
    if (sim->machines.pools[i / LEAVES]
            .disks[i % LEAVES]
            .aborts_until[machine->index] > sim->now)
      return true;
  return false;
}

static bool
is_whole (struct sim *sim, const struct machine *server)
{
  const struct machine *standby = machine_peer (sim, server);

  return runs_well (sim, standby) && !aborts (sim, server) &&
         has_all_disks (sim, standby) && !machine_has_pool (sim, standby) &&
         arbiter_answers (sim, standby) &&
         node_status (sim, node_of (sim, server))->copies == 2 &&
         node_status (sim, node_of (sim, standby))->copies == 2;
}

static unsigned
could_serve (const struct sim *sim, const struct machine *machine)
{
  return nfs_fails (sim, machine)
             ? 0
             : clients_in_reach (sim, machine, key_is_there (sim, machine));
}

/* ---- The waits that the manual states ---- */

static bool
is_long_ago (const struct sim *sim, uint64_t then)
{
  return then == NEVER || sim->now + sim->machines.hours > then + HOUR + SECOND;
}

/* T4 and T15: once an hour, and only if no other volume would suffer.  A crash
 * right after the record of a reset looks like that reset.
 */
static bool
may_restart (const struct sim *sim, const struct machine *server)
{
  return second_is_well (sim) && is_long_ago (sim, server->reset_at) &&
         is_long_ago (sim, server->reset_on_disk);
}

/* The brake against loops.  It does not hold for a link, which both machines
 * can see.
 */
static bool
is_braked (const struct sim *sim, const struct machine *server)
{
  return sim->machines.of[!server->index].brake.gave_up &&
         links_up (sim, server) == (1u << sim->machines.n_links) - 1;
}

bool
live_has_uncompared_key (const struct sim *sim, const struct machine *server)
{
  if (guard_is_ailing (sim, server) && server->key_missed_at &&
      server->key_missed_at + INSPECTS_IN > server->listed_at)
    return true;
  return !key_is_there (sim, server) &&
         ((server->imports[0].keys | server->imports[1].keys) & KEYED);
}

/* Those whom the standby has to get.  Two parts of the clients are not
 * compared, so a machine that serves any yields only to one that serves all.
 */
static unsigned
owed_by_a_move (struct sim *sim, const struct machine *server, unsigned served)
{
  unsigned offered = could_serve (sim, machine_peer (sim, server));

  if (sim->now < server->maintained_until)
    return 0;
  if (served && (offered != clients_expected (sim) ||
                 live_has_uncompared_key (sim, server)))
    return 0;
  if (served && !guard_is_ailing (sim, server) &&
      brake_spares_clients (sim, server))
    return 0;
  if (guard_is_ailing (sim, server))
    return may_restart (sim, server) ? offered : 0;
  if (server->held_until > sim->now || server->exports_fail_until > sim->now)
    offered =
        !served && sim->machines.moves_on_hang && may_restart (sim, server)
            ? offered
            : 0;
  return is_braked (sim, server) ? 0 : offered;
}

/* ---- The check ---- */

/* The clients that each machine could serve, if SERVER is the Primary. */
static void
find_owed (struct sim *sim, const struct machine *server, unsigned served,
           unsigned owed[NODES])
{
  struct node *node = node_of (sim, server);
  bool whole;

  if (!runs_well (sim, server) || !node_primary (sim, node) ||
      node_status (sim, node)->suspended || server->stopped)
    return;
  whole = is_whole (sim, server);
  if (has_all_pools (sim, server) ||
      (whole && has_all_disks (sim, server) && !guard_is_ailing (sim, server)))
    owed[server->index] = could_serve (sim, server);
  if (whole)
    owed[!server->index] = owed_by_a_move (sim, server, served);
  for (unsigned m = 0; m < NODES; m++)
    owed[m] &= ~clients_removed (sim, server);
}

/* True once the client has waited too long. */
static bool
is_overdue (struct waiting *client, unsigned m, bool owed, bool served)
{
  if (client->served_for >= RECOVERED || !(owed || served))
    client->time[m] = 0;
  return owed && !served && (client->time[m] += TICK) > LIVE_WITHIN;
}

/* In a storm any operation may fail, so no machine could safely serve. */
void
live_restart (struct sim *sim)
{
  memset (sim->machines.waiting, 0, sizeof sim->machines.waiting);
}

void
live_tick (struct sim *sim)
{
  struct machines *all = &sim->machines;
  bool judged = all->fence != TL_FENCE_OFF && all->phase != PHASE_SETUP &&
                !in_storm (sim);
  unsigned served = 0, owed[NODES] = {0};
  char what[96];

  for (unsigned m = 0; m < NODES; m++)
    served |= clients_served (sim, &all->of[m]);
  for (unsigned m = 0; m < NODES && judged; m++)
    find_owed (sim, &all->of[m], served, owed);
  for (unsigned c = 0; c < SITE_CLIENTS; c++) {
    struct waiting *client = &all->waiting[c];

    client->served_for = served >> c & 1 ? client->served_for + TICK : 0;
    for (unsigned m = 0; m < NODES; m++)
      if (is_overdue (client, m, owed[m] >> c & 1, served >> c & 1)) {
        snprintf (what, sizeof what,
                  "Live: %s could serve share %u of pool %u through link %u",
                  all->of[m].name, c % SHARES, c / SHARES / LINKS,
                  c / SHARES % LINKS);
        rounds_violate (sim, what);
        return;
      }
  }
}
