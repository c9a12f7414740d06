/* The commands that operators type, with random options. */
#include "machines.h"

void
typed_move (struct sim *sim, struct machine *machine)
{
  struct options options = {.program = PROGRAM_MOVE};

  options.force = rng_percent (&sim->rng, 40);
  options.dry_run = rng_percent (&sim->rng, 5);
  options.other = rng_percent (&sim->rng, 25) ? "ssh" : NULL;
  options.share = rng_percent (&sim->rng, 20) ? "exportfs -r" : NULL;
  units_command (sim, machine, options);
}

void
typed_take (struct sim *sim, struct machine *machine)
{
  units_command (sim, machine,
                 (struct options){.program = PROGRAM_MOVE, .take = true});
}

void
typed_rehearse (struct sim *sim, struct machine *machine)
{
  static const struct options all[] = {
      {.program = PROGRAM_POOLS, .follow = true},
      {.program = PROGRAM_POOLS, .leave = true},
      {.program = PROGRAM_POOLS, .prepare = true},
      {.program = PROGRAM_POOLS, .drain = true},
      {.program = PROGRAM_MOVE, .pools = {"tank"}, .n_pools = 1},
      {.program = PROGRAM_MOVE, .take = true, .share = ""},
      {.program = PROGRAM_FAILOVER, .config = "/root/slog0.conf"},
      {.program = PROGRAM_FAILOVER, .fence = "power off"},
      {.program = PROGRAM_FAILOVER, .accept_loss = true},
      {.program = PROGRAM_FAILOVER,
       .accept_loss = true,
       .pools = {"/tank data"},
       .n_pools = 1},
      {.program = PROGRAM_FAILOVER, .acknowledge_loss = true},
      {.program = PROGRAM_FAILOVER, .forget_pool = "data"},
  };
  struct options options = all[rng_below (&sim->rng, sizeof all / sizeof *all)];

  options.dry_run = true;
  units_command (sim, machine, options);
}

static bool
fails_over (const struct machine *machine)
{
  const struct process *all = systems[machine->index].processes;

  for (unsigned i = 0; i < PROCESSES; i++)
    if (all[i].runs && all[i].options.volume &&
        all[i].options.program == PROGRAM_FAILOVER)
      return true;
  return false;
}

/* One operator runs one failover at a time.  What --fenced asserts is true: the
 * other machine stays off until the command has ended.
 */
void
typed_failover_with (struct sim *sim, struct machine *machine,
                     enum tl_power power)
{
  struct machine *peer = machine_peer (sim, machine);
  struct options options = {.program = PROGRAM_FAILOVER,
                            .fenced = power == TL_POWER_OFF,
                            .fence =
                                power == TL_POWER_COMMAND ? "power off" : NULL,
                            .grace = rng_percent (&sim->rng, 20) ? 6000 : 0};

  if (fails_over (machine) || fails_over (peer))
    return;
  if (power == TL_POWER_OFF && peer->on &&
      !guard_has_copy (sim, node_of (sim, machine)))
    return;
  if (units_command (sim, machine, options) && options.fenced) {
    sim_count (sim, T_FENCED);
    machine_off (sim, peer, "is switched off by the operator");
    peer->held_off = true;
  }
}

/* F10: would client/takeover/command.c ask for --fenced or --fence? */
bool
typed_needs_fence (struct sim *sim, const struct machine *machine)
{
  struct tl_node_facts node;

  facts_of_node (sim, machine, &node);
  return sim->machines.fence == TL_FENCE_OFF &&
         (!node.connected || node.peer_role == TL_PRIMARY);
}

void
typed_failover (struct sim *sim, struct machine *machine)
{
  bool plain = !typed_needs_fence (sim, machine) && rng_percent (&sim->rng, 70);

  typed_failover_with (sim, machine,
                       plain ? TL_POWER_UNTOLD
                             : (enum tl_power)rng_between (
                                   &sim->rng, TL_POWER_OFF, TL_POWER_COMMAND));
}

/* The role moves by hand, and the pools stay where they are. */
void
typed_switch_over (struct sim *sim, struct machine *machine)
{
  struct node *node = node_of (sim, machine);

  if (!node->alive)
    return;
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    if (machine->imports[p].place != TL_POOL_HERE ||
        machine->imports[p].disks != (1u << sim->machines.pools[p].n) - 1)
      sim->machines.switched = true;
  operators_send (sim, node, TL_CMD_SWITCHOVER, TL_DISCONNECT, 0);
}
