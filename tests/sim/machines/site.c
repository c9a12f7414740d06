/* Each seed draws the kind of site that it simulates. */
#include "files.h"

/* Called by schedule_reset.  Whatever gives a guarantee up is left out. */
void
machines_configure (struct sim *sim)
{
  struct machines *all = &sim->machines;
  bool files = all->files;
  uint64_t draw = rng_below (&sim->rng, files ? 80 : 100);

  memset (all, 0, sizeof *all);
  processes_reset (sim);
  all->wanted = true;
  all->mode = TL_WRITE_THROUGH_OFF;
  all->drowsiness = rng_percent (&sim->rng, 3) ? 1 : 5;
  all->phase_until = SETTLES_IN;
  all->files = files;
  all->fence = draw < 55   ? TL_FENCE_RESERVATION
               : draw < 80 ? TL_FENCE_COMMAND
                           : TL_FENCE_OFF;
  sim->takeover = all->fence != TL_FENCE_OFF;
  if (sim->takeover)
    sim->with_arbiter = sim->auto_promote = true;
  sim->policy = sim->with_arbiter ? TL_POLICY_ARBITER : TL_POLICY_FREEZE;
  sim->deadline = DEADLINE;
  sim->forceful = sim->forks = sim->reads_local = false;
  sim->forgetful = sim->network.strange = sim->network.corrupt = 0;
  sim->schedule.aim = 0;
  sim->schedule.alone = false;
  sim_count (sim, all->fence == TL_FENCE_RESERVATION ? T_WITH_RESERVATIONS
                  : all->fence == TL_FENCE_COMMAND   ? T_WITH_COMMAND
                                                     : T_WITH_FAILOVER);
  all->watch_link = rng_percent (&sim->rng, 50);
  all->addresses = rng_percent (&sim->rng, 70);
  all->sees_links = all->watch_link || all->addresses;
  all->n_links = all->addresses && rng_percent (&sim->rng, 40) ? 2 : 1;
  all->moves_on_hang = rng_percent (&sim->rng, 70);
  all->watchdog = rng_percent (&sim->rng, 50);
  all->multihost = rng_percent (&sim->rng, 30);
  all->root_pools = rng_percent (&sim->rng, 50);
  all->rounds = (unsigned)rng_between (&sim->rng, 1, 4);
  shelf_reset (sim);
  for (unsigned p = 0; p < all->n_pools; p++)
    all->pools[p].shares =
        UNENCRYPTED | (rng_percent (&sim->rng, 60) ? KEYED : 0);
  sim->arbiter_timeout =
      sim->with_arbiter && all->arbiter_disks > 0 ? 2 * DEADLINE : 0;
  second_reset (sim);
  storm_reset (sim);
  for (int m = 0; m < NODES; m++) {
    all->of[m].index = m;
    all->of[m].name = sim->nodes[m].name;
    rng_percent (&sim->rng, 15); /* recorded seeds count on this draw */
    all->of[m].reset_at = all->of[m].reset_on_disk = NEVER;
    machine_at (sim, &all->of[m], 0, H_BOOT, 0, 0);
  }
  adopt_reset (sim);
  if (files)
    files_reset (sim);
}
