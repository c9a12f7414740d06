/* What the watcher keeps for F7 and F8: the counterpart of keys.c and release.c
 * in server/agent.
 */
#include "machines.h"

void
keys_observe (struct sim *sim, struct machine *machine,
              struct tl_takeover *facts)
{
  machine->admitted = machine->admitted && tl_takeover_stays_admitted (facts);
  if (!machine->admitted)
    machine->admits = 0;
  if (!tl_takeover_would_hold (facts))
    machine->announced = 0;
  facts->announced = machine->announced;
  facts->admits = machine->admits;
  facts->may_announce = true;
  if (facts->node.connected || facts->node.mark.renewals != machine->renewals)
    machine->renewed_at = sim->now;
  machine->renewals = facts->node.mark.renewals;
  facts->unrenewed_for = sim->now - machine->renewed_at; /* the nodes' clock */
  for (unsigned p = 0; p < facts->n_pools; p++) {
    struct tl_pool_facts *pool = &facts->pools[p];

    pool->peer_lacked_in = machine->peer_lacked_in[p];
    pool->peer_lacked_in = machine->peer_lacked_in[p] =
        tl_takeover_peer_lacked_in (facts, pool);
    for (unsigned d = 0; d < pool->n_leaves && !facts->busy; d++)
      if (tl_takeover_fences_nobody (facts, pool, &pool->leaves[d]))
        machine->releasable[p] |= 1u << d;
  }
}

/* F8, as when a pool leaves the volume, or takeover=on ends. */
void
keys_release (struct sim *sim, struct machine *machine, unsigned p,
              unsigned disks)
{
  struct pool *pool = &sim->machines.pools[p];

  for (unsigned d = 0; d < pool->n; d++) {
    struct shared_disk *disk = &pool->disks[d];

    if (!((disks & machine->releasable[p]) >> d & 1) ||
        disk->holder != machine->index ||
        !shelf_answers (sim, disk, machine->index))
      continue;
    TRACE (sim, "%s: releases disk %u.%u", machine->name, p, d);
    shelf_command (sim, disk, machine->index, TL_STEP_RELEASE, NULL);
    disk->lands_at[machine->index] = 0;
  }
}

/* The registration of TL_STEP_HOLD has ended.  True: its reservation follows.
 */
bool
keys_continue (struct sim *sim, struct machine *machine,
               struct process *process)
{
  if (process->decision.step != TL_STEP_HOLD)
    return false;
  sim_count (sim, T_HOLDS);
  machine->announced = 0;
  process->decision.step = TL_STEP_RESERVE;
  return step_send (sim, machine, process, process->decision.pool);
}
