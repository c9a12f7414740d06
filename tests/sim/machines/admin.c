/* What operators and a UPS do about logs and write-through. */
#include "files.h"

#include <string.h>

static bool
advises (struct sim *sim, const struct machine *machine, const char *words)
{
  struct node *node = machine_node (sim, machine);

  return node_connected (sim, node) &&
         strstr (node->status.may_promote_reason, words);
}

/* The operator knows whether the spool's disk was replaced. */
static bool
has_unread_spool (struct sim *sim, const struct machine *machine)
{
  const struct spool *spool = &sim->spools.of[machine->index];

  return advises (sim, machine, "restart this node to read it") ||
         (advises (sim, machine, "repair it and restart") &&
          spool->copies[spool->durable].moment.id != 0);
}

static bool
needs_force (struct sim *sim, const struct machine *machine)
{
  return !in_storm (sim) && advises (sim, machine, "--force continues") &&
         !has_unread_spool (sim, machine) &&
         !has_unread_spool (sim, machine_peer (sim, machine));
}

/* twinlog-failover --accept-loss.  What --fenced asserts is true. */
void
admin_accept_loss (struct sim *sim, struct machine *machine, bool fenced)
{
  struct machine *peer = machine_peer (sim, machine);
  struct process *process = agent_attempt (sim, machine, TL_GOAL_FAILOVER);

  if (!process)
    return;
  TRACE (sim, "operator: --accept-loss on %s", machine->name);
  sim->machines.consent = process->facts.accepts_loss = true;
  process->facts.forced = needs_force (sim, machine);
  machine->accepts_until = sim->now + 10 * SECOND;
  if (fenced && !peer->on) {
    process->facts.power = TL_POWER_OFF;
    peer->held_off = true;
  }
}

/* Nobody brings a log online while the imports may still need the mark LOST. */
static void
type_zpool (struct sim *sim, struct machine *machine, unsigned p)
{
  for (unsigned i = 0; i < SLOGS && machine->imports[p].mounted; i++) {
    const struct slog *slog = &machine->imports[p].slogs.of[i];
    enum tl_logs_step verb = TL_LOGS_ONLINE;

    if (slog->state == TL_LOG_ONLINE) {
      verb = rng_percent (&sim->rng, 50) ? TL_LOGS_OFFLINE : TL_LOGS_ENLIST;
      sim->machines.pools[p].meddled = true;
    } else if (slog->id == 0 || sim->arbiter.view.mark.kind == TL_MARK_LOST) {
      continue;
    } else if (slog->noted && rng_percent (&sim->rng, 30)) {
      verb = TL_LOGS_ENLIST;
    }
    TRACE (sim, "operator: zpool %s%s of log %u on %s",
           verb == TL_LOGS_ONLINE ? "online" : "offline",
           verb == TL_LOGS_ENLIST ? " -t" : "", slog->id, machine->name);
    zpool_run (sim, machine, NULL, verb, p, slog->id);
  }
}

void
admin_meddle (struct sim *sim, struct machine *machine)
{
  unsigned p = (unsigned)rng_below (&sim->rng, sim->machines.n_pools);
  uint64_t draw = rng_below (&sim->rng, 100);

  if (!machine_runs (sim, machine))
    return;
  if (draw < 45) {
    machine->requested = !machine->requested;
    TRACE (sim, "operator: write-through %s on %s",
           machine->requested ? "on" : "off", machine->name);
  } else if (draw < 70) {
    type_zpool (sim, machine, p);
  } else if (draw < 77) {
    TRACE (sim, "fault: pool %u has a checkpoint", p);
    sim->machines.pools[p].refuses_until =
        sim->now + rng_below (&sim->rng, 20 * DEADLINE);
  } else if (draw < 87) {
    machine->stopping = true;
  } else {
    admin_accept_loss (sim, machine, rng_percent (&sim->rng, 50));
  }
}

/* A shutdown waits for the volume's lock.  The watcher runs meanwhile. */
void
admin_tick (struct sim *sim)
{
  for (unsigned m = 0; m < NODES; m++) {
    struct machine *machine = &sim->machines.of[m];
    struct process *process =
        machine->stopping ? agent_attempt (sim, machine, TL_GOAL_LEAVE) : NULL;

    if (process) {
      TRACE (sim, "operator: poweroff on %s", machine->name);
      process->then_off = true;
    }
  }
}

void
admin_repair (struct sim *sim)
{
  for (unsigned m = 0; m < NODES; m++)
    sim->machines.of[m].requested = false;
  for (unsigned p = 0; p < POOLS; p++)
    sim->machines.pools[p].refuses_until = 0;
}

/* The operator acts only if the status says that the log is lost.  A reboot
 * exports the pools, and reads the spool again.
 */
void
admin_recover (struct sim *sim)
{
  struct machine *machine = &sim->machines.of[rng_below (&sim->rng, NODES)];
  struct tl_node_facts node;

  if (!rng_percent (&sim->rng, 5))
    return;
  agent_node_facts (sim, machine, &node);
  if (!node.connected || !tl_takeover_lacks_writes (&node) ||
      node.restored_lossless || node.peer_reads_spool ||
      tl_takeover_advice (&node, sim->machines.fence).step != TL_STEP_REFUSE)
    return;
  if (machine_has_pool (sim, machine) ||
      (machine->reason == TL_BECAUSE_BETTER_COPY &&
       has_unread_spool (sim, machine)))
    machine->stopping = true;
  else if (!sim->machines.accepts_loss || needs_force (sim, machine))
    admin_accept_loss (sim, machine, false);
}

/* The volume may be blank by now, so the operator leaves it to the agent. */
bool
admin_unpark (struct sim *sim)
{
  struct machine *server = rounds_server (sim);
  bool any = false;

  for (unsigned p = 0; p < sim->machines.n_pools; p++) {
    sim->machines.pools[p].meddled = false;
    for (unsigned i = 0; i < SLOGS; i++) {
      struct slog *slog = &server->imports[p].slogs.of[i];

      if (slog->state != TL_LOG_OFFLINE)
        continue;
      TRACE (sim, "operator: log %u may return", slog->id);
      sim_count (sim, T_PARKED);
      slog->parked = false;
      slog->noted = any = true;
      zfs_commit (sim, server, p);
      tl_write_through_retry (&server->through);
    }
  }
  return any;
}
