/* The operations for progress, the sentinel and the watchdog. */
#include "machines.h"

static enum ailment
ailment (void)
{
  return ailment_of (self.sim, self.machine);
}

static bool
pool_ails (void)
{
  return ailment () >= POOL_HANGS && ailment () <= SLOW_UNCOUNTED;
}

/* The last pool is the one that ails. */
enum tl_fact
machine_pending_txg (const char *pool, uint64_t *txg)
{
  *txg = ailment () == SLOW_ROOT && strcmp (pool, "rpool") == 0;
  if (!imported (pool))
    return *txg ? TL_YES : TL_UNKNOWN;
  if (ailment () == NO_HISTORY)
    return TL_NO;
  if (pool_ails () && pool_named (pool) == self.sim->machines.n_pools - 1)
    *txg = self.machine->condition.until;
  else if (self.sim->now / SECOND % 16 < 6)
    *txg = 1 + self.sim->now / SECOND / 16;
  return TL_YES;
}

/* A slow disk completes one request in half a minute. */
struct tl_pool_work
machine_pool_work (const struct pool_device *devices, unsigned n,
                   struct tl_awaited_disk awaited)
{
  uint64_t now = self.sim->now, trickle = now / (30 * SECOND);
  struct tl_pool_work work = {.known = n > 0 && ailment () != SLOW_UNCOUNTED,
                              .disks = n,
                              .reads = self.machine->condition.reads,
                              .cpu = ailment () == SLOW_CPU ? now : now / 100};

  work.writes = self.sim->machines.multihost ? work.disks * now / SECOND : 0;
  work.sectors = 8 * work.writes;
  if (ailment () == SLOW_READS)
    work.reads += trickle;
  if (ailment () == SLOW_WRITES) {
    work.awaited = (struct tl_awaited_disk){1, trickle};
    work.writes += trickle;
    work.sectors += 2048 * trickle;
  }
  if (ailment () == DISK_HANGS)
    work.awaited.number = 1;
  if (ailment () == WELL || ailment () == DISK_HANGS ||
      (ailment () > SLOW_UNCOUNTED && ailment () != ROLLS_BACK_IN_RAM))
    work.reads += now;
  return work;
}

/* A stop wakes the threads that hang. */
struct tl_nfs_seen
machine_call_nfs (unsigned port)
{
  bool serving = self.machine->serving;

  if (port == 0 || ailment () == NFS_FILTERED ||
      (!serving && ailment () != NFS_HANGS))
    return (struct tl_nfs_seen){.answers = TL_UNKNOWN};
  if (ailment () == WELL || ailment () > NFS_BUSY ||
      (pool_ails () && !imported (name_of (self.sim->machines.n_pools - 1))))
    return (struct tl_nfs_seen){.answers = TL_YES};
  return (struct tl_nfs_seen){
      .answers = TL_NO,
      .runs = ailment () == NFS_BUSY ? self.sim->now / (20 * SECOND) : serving};
}

void
machine_lock_memory (void)
{
  hang_during (SYSTEM_HANGS);
}

void
machine_keep_alive (int64_t limit)
{
  self.system->restart_at = limit ? self.sim->now + (uint64_t)limit * MS : 0;
  hang_during (AGENT_HANGS);
  hang_during (SYSTEM_HANGS);
}

void
machine_become_sentinel (void)
{
  if (self.process->locks)
    sim_violate (self.sim, "U6: the sentinel of %s has a lock",
                 self.machine->name);
  self.process->kind = P_SENTINEL;
}

enum parent_state
machine_parent (void)
{
  if (self.process->waiter)
    return PARENT_LIVES;
  return self.process->dismissed ? PARENT_ENDED : PARENT_FAILED;
}

void
machine_running_nodes (struct node_status *status, struct others *others)
{
  machine_node (status);
  machine_other_volumes (others);
}

enum watchdog_state
machine_watchdog (int device, int64_t limit)
{
  struct system *system = self.system;

  if (device == WATCHDOG_OFF)
    return process_fails (1) ? WATCHDOG_UNUSABLE : WATCHDOG_NONE;
  for (const struct process *p = system->processes;
       p < system->processes + PROCESSES && system->watchdog_at; p++)
    if (p->runs && p->id == system->feeder.id && p != self.process)
      return WATCHDOG_FOREIGN;
  system->feeder = *self.process;
  system->watchdog_at = limit ? self.sim->now + (uint64_t)limit * MS : 0;
  return limit ? WATCHDOG_ARMED : WATCHDOG_DISARMED;
}
