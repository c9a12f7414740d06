/* The operator runs twinlog setup, by the rules of setup/rules/setup.h, until
 * each pool has its log on the volume: at first, and after a pool has lost that
 * log.
 */
#include "files.h"
#include "setup/rules/setup.h"

static enum tl_fact
fact (bool holds)
{
  return holds ? TL_YES : TL_NO;
}

/* One machine has used the pools so far. */
void
adopt_reset (struct sim *sim)
{
  struct machines *all = &sim->machines;
  struct machine *first = &all->of[sim->schedule.creator];

  all->keeps_headers = rng_percent (&sim->rng, 50);
  for (unsigned p = 0; p < all->n_pools; p++) {
    struct pool *pool = &all->pools[p];
    uint64_t kind = rng_below (&sim->rng, 20);

    pool->dataset = (struct tl_dataset){.locked = kind == 0,
                                        .zvol = kind == 1 || kind == 5,
                                        .hidden = kind == 1,
                                        .readonly = kind == 2,
                                        .receiving = kind == 3,
                                        .unlogged = kind == 4,
                                        .mounted = kind > 9};
    first->imports[p] = (struct import){.place = TL_POOL_HERE,
                                        .serial = ++all->serial,
                                        .disks = (1u << pool->n) - 1,
                                        .txg = 1,
                                        .mounted = true,
                                        .keys = pool->shares & KEYED,
                                        .mounts = pool->shares,
                                        .exports = pool->shares};
    for (unsigned d = 0; d < pool->n; d++) {
      pool->disks[d].txg = pool->disks[d].label_txg = 1;
      pool->disks[d].host = first->index;
    }
  }
}

static void
add_log (struct sim *sim, struct machine *machine, unsigned p)
{
  struct pool *pool = &sim->machines.pools[p];

  TRACE (sim, "operator: zpool add %s log on %s", name_of (p), machine->name);
  if (sim->machines.files) {
    zpool_run (machine, BY_HAND,
               &(struct log_order){.verb = ZPOOL_ADD, .pool = name_of (p)});
  } else if (zfs_commit (sim, machine, p)) {
    pool->log = LOG_USED;
    pool->log_id = ++sim->machines.slogs;
    zfs_relabel (&machine->imports[p]);
    zfs_commit (sim, machine, p);
    zfs_label_log (sim, machine, p, TL_LABEL_ACTIVE);
  }
}

/* The primary's machine must have the pool first. */
static void
fetch (struct sim *sim, struct machine *machine, unsigned p)
{
  struct machine *peer = machine_peer (sim, machine);

  if (peer->imports[p].place == TL_POOL_AWAY && units_are_idle (peer))
    units_command (sim, machine,
                   (struct options){.program = PROGRAM_FAILOVER,
                                    .fence = sim->machines.fence == TL_FENCE_OFF
                                                 ? "power off"
                                                 : NULL,
                                    .pools = {name_of (p)},
                                    .n_pools = 1});
}

static void
set_up (struct sim *sim, struct machine *machine, unsigned p)
{
  const struct import *import = &machine->imports[p];
  struct tl_node_facts node;
  struct tl_setup_facts facts;

  facts_of_node (sim, machine, &node);
  facts = (struct tl_setup_facts){
      .imported = fact (import->place == TL_POOL_HERE),
      .logged = TL_NO,
      .other_log = TL_NO,
      .taken = TL_NO,
      .labelled = device_answers (sim, machine) ? TL_NO : TL_UNKNOWN,
      .created = fact (node.view != 0 || sim->schedule.created),
      .arbiter = TL_SETUP_ARBITER_EMPTY,
      .named = true,
      .file = true,
      .units = machine->enabled,
      .connected = node.connected,
      .primary = node.role == TL_PRIMARY,
      .peer_primary = node.peer_role == TL_PRIMARY,
      .two_copies = node.copies == 2};
  if (import->suspended && node.copies == 2) {
    machine_off (sim, machine, "is reset by the operator");
    return;
  }
  /* After the reset: a command may hang in the suspended pool. */
  if (!units_are_idle (machine))
    return;
  switch (tl_setup_next (&facts)) {
  case TL_SETUP_UNITS:
    machine->enabled = true;
    units_start_watcher (sim, machine);
    break;
  case TL_SETUP_CREATE:
    if (!operators_wait (sim))
      operators_submit (sim, node_of (sim, machine), TL_CMD_CREATE, 0, 0);
    break;
  case TL_SETUP_ADD:
    add_log (sim, machine, p);
    break;
  case TL_SETUP_NOT_PRIMARY:
    zfs_unload (sim, machine, p);
    machine->serving = false;
    break;
  default:
    if (facts.primary && facts.two_copies && facts.imported == TL_NO)
      fetch (sim, machine, p);
  }
}

/* A node runs only once its machine has the units, so the first waits. */
bool
adopt_tick (struct sim *sim)
{
  struct machines *all = &sim->machines;

  for (unsigned p = 0; p < all->n_pools; p++) {
    struct machine *machine;

    if (all->pools[p].log == LOG_USED)
      continue;
    machine = &all->of[rng_below (&sim->rng, NODES)];
    if (machine_runs (sim, machine) &&
        (!machine->enabled || machine_peer (sim, machine)->enabled))
      set_up (sim, machine, p);
    all->adopts = true;
    return false;
  }
  /* The setup ends with twinlog check. */
  for (unsigned m = 0; m < NODES && all->adopts; m++)
    systems[m].inspections++;
  all->adopts = false;
  return true;
}
