/* What operators and a UPS do about logs and write-through. */
#include "files.h"

#include <string.h>

static bool
advises (struct sim *sim, const struct machine *machine, const char *words)
{
  struct node *node = node_of (sim, machine);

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
  struct options options = {.program = PROGRAM_FAILOVER,
                            .accept_loss = true,
                            .fenced = fenced && !peer->on && !peer->held_off,
                            .force = needs_force (sim, machine)};

  if (!units_are_idle (machine) || !units_command (sim, machine, options))
    return;
  sim->machines.consent = true;
  peer->held_off |= options.fenced;
}

void
admin_acknowledge (struct sim *sim, struct machine *machine)
{
  sim->machines.acknowledges = true;
  sim->machines.unacknowledged = false;
  units_command (
      sim, machine,
      (struct options){.program = PROGRAM_FAILOVER, .acknowledge_loss = true});
}

bool
admin_sees_loss (const struct sim *sim)
{
  return reports_own (&sim->machines.of[0], "log-loss") ||
         reports_own (&sim->machines.of[1], "log-loss");
}

/* Nobody brings a log online while the imports may still need the mark LOST. */
void
admin_toggle_logs (struct sim *sim, struct machine *machine, unsigned p)
{
  for (unsigned i = 0; i < SLOGS && machine->imports[p].mounted; i++) {
    const struct slog *slog = &machine->imports[p].slogs.of[i];
    enum log_verb verb = ZPOOL_ONLINE;

    if (slog->state == TL_LOG_ONLINE) {
      verb =
          rng_percent (&sim->rng, 50) ? ZPOOL_OFFLINE : ZPOOL_OFFLINE_TEMPORARY;
      sim->machines.pools[p].meddled = true;
    } else if (slog->id == 0 || slog->faulted ||
               sim->arbiter.view.mark.kind == TL_MARK_LOST) {
      continue;
    } else if (slog->noted && rng_percent (&sim->rng, 30)) {
      verb = ZPOOL_OFFLINE_TEMPORARY;
    }
    TRACE (sim, "operator: zpool %s%s of log %u on %s",
           verb == ZPOOL_ONLINE ? "online" : "offline",
           verb == ZPOOL_OFFLINE_TEMPORARY ? " -t" : "", slog->id,
           machine->name);
    zpool_run (machine, BY_HAND,
               &(struct log_order){.verb = verb,
                                   .pool = name_of (p),
                                   .guid = FIRST_SLOG + slog->id});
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
    machine->requested = machine->requested ? 0 : sim->now;
    TRACE (sim, "operator: write-through %s on %s",
           machine->requested ? "on" : "off", machine->name);
  } else if (draw < 70) {
    admin_toggle_logs (sim, machine, p);
  } else if (draw < 77) {
    TRACE (sim, "fault: pool %u has a checkpoint", p);
    sim->machines.pools[p].refuses_until =
        sim->now + rng_below (&sim->rng, 20 * DEADLINE);
  } else if (draw < 87) {
    machine->resized = draw < 80;
    units_stop (sim, machine, draw > 78);
  } else if (draw < 92) {
    admin_acknowledge (sim, machine);
  } else {
    admin_accept_loss (sim, machine, rng_percent (&sim->rng, 50));
  }
}

void
admin_repair (struct sim *sim)
{
  for (unsigned m = 0; m < NODES; m++)
    sim->machines.of[m].requested = 0;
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
  facts_of_node (sim, machine, &node);
  if (!node.connected || !tl_takeover_lacks_writes (&node) ||
      node.restored_lossless || node.peer_reads_spool ||
      tl_takeover_advice (&node, sim->machines.fence).step != TL_STEP_REFUSE)
    return;
  if (machine_has_pool (sim, machine) ||
      (machine->reason == TL_BECAUSE_BETTER_COPY &&
       has_unread_spool (sim, machine)))
    units_stop (sim, machine, true);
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
    }
  }
  return any;
}

/* A spare that has missed a scan is reserved after the next one, which may be
 * ten minutes later.  An attempt may wait as long for a zpool that hangs.
 */
bool
admin_waits_longer (struct sim *sim)
{
  const struct machine *server = rounds_server (sim);

  return systems[0].leaves || systems[1].leaves || sim->machines.hung ||
         (server && shelf_held (sim, server->index, false) &&
          !shelf_held (sim, server->index, true));
}
