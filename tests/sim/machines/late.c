/* Writes that a disk has admitted, and that land later.  A disk checks the
 * reservation only at the admission, so only PREEMPT AND ABORT stops them.
 */
#include "machines.h"

#define AFTER_ABORT (15 * SECOND)

/* G8 covers a write only if its machine holds the disk, which can abort. */
void
late_begin (struct sim *sim, const struct machine *machine)
{
  /* A reset has already taken a part of the time that a row allows. */
  uint64_t most = (sim->machines.resets ? 8 : 13) * DEADLINE;

  for (unsigned p = 0; p < sim->machines.n_pools; p++) {
    struct pool *pool = &sim->machines.pools[p];
    const struct import *import = &machine->imports[p];
    unsigned d = (unsigned)rng_below (&sim->rng, pool->n);
    struct shared_disk *disk = &pool->disks[d];

    if (sim->machines.weak_disks || import->place != TL_POOL_HERE ||
        !(import->disks >> d & 1) || disk->holder != machine->index ||
        disk->lands_at[machine->index] != 0 || !rng_percent (&sim->rng, 50))
      continue;
    TRACE (sim, "fault: a write of %s is stuck in disk %u.%u", machine->name, p,
           d);
    sim_count (sim, T_LATE_WRITES);
    disk->lands_at[machine->index] = sim->now + 1 + rng_below (&sim->rng, most);
  }
}

/* The command returns when the write has ended, at once or after its landing.
 */
uint64_t
late_abort (struct sim *sim, struct shared_disk *disk, int machine)
{
  uint64_t *lands_at = &disk->lands_at[!machine];

  if (*lands_at == 0)
    return 0;
  sim_count (sim, T_ABORTS);
  if (rng_percent (&sim->rng, 25))
    *lands_at = 0;
  disk->aborts_until[machine] = *lands_at;
  /* F3: a row's takeover cannot begin before the abort has ended. */
  if (sim->machines.phase == PHASE_ROW &&
      sim->machines.phase_until < *lands_at + AFTER_ABORT)
    sim->machines.phase_until = *lands_at + AFTER_ABORT;
  return *lands_at ? *lands_at - sim->now : 0;
}

/* An export waits for its writes, and a new login ends those of the last boot.
 * An abort whose machine has lost its power is a limit of G8.
 */
void
late_end (struct sim *sim, const struct machine *machine, unsigned p)
{
  struct pool *pool = &sim->machines.pools[p];

  for (struct shared_disk *disk = pool->disks; disk < pool->disks + pool->n;
       disk++) {
    disk->lands_at[machine->index] = 0;
    if (disk->aborts_until[machine->index] > sim->now)
      disk->lands_at[!machine->index] = 0;
    disk->aborts_until[machine->index] = 0;
  }
}

void
late_check (struct sim *sim, unsigned p)
{
  struct pool *pool = &sim->machines.pools[p];

  for (unsigned d = 0; d < pool->n; d++)
    for (int m = 0; m < NODES; m++) {
      const struct import *rival = &sim->machines.of[!m].imports[p];
      uint64_t *lands_at = &pool->disks[d].lands_at[m];

      if (*lands_at <= sim->now)
        *lands_at = 0;
      else if (rival->txg != 0 && (rival->disks >> d & 1) &&
               pool->disks[d].keys[!m])
        sim_violate (sim,
                     "G8: a write of %s will land on disk %u.%u, from which "
                     "the other machine has imported the pool",
                     sim->machines.of[m].name, p, d);
    }
}
