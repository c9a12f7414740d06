/* The shared disks: the layout of the pools, and persistent reservations of
 * type 5, "write exclusive, registrants only".  Each machine has one path to
 * each disk, and a disk forgets nothing.
 */
#include "machines.h"

static const struct {
  unsigned n;
  uint32_t leaves[LEAVES][3]; /* vdev, child, needed */
} layouts[] = {
    {1, {{0, 0, 1}}},                                  /* one disk */
    {2, {{0, 0, 2}, {0, 1, 2}}},                       /* a mirror */
    {3, {{0, 0, 3}, {0, 1, 3}, {0, 2, 3}}},            /* ... of three */
    {3, {{0, 0, 2}, {0, 1, 2}, {0, 2, 2}}},            /* raidz1 */
    {4, {{0, 0, 3}, {0, 1, 3}, {0, 2, 3}, {0, 3, 3}}}, /* raidz2 */
    /* raidz1 while a disk is replaced */
    {4, {{0, 0, 2}, {0, 1, 2}, {0, 2, 2}, {0, 2, 2}}},
    /* two mirrors and a spare */
    {5, {{0, 0, 2}, {0, 1, 2}, {1, 0, 2}, {1, 1, 2}, {2, 0, 0}}},
};

void
shelf_reset (struct sim *sim)
{
  struct machines *all = &sim->machines;

  all->weak_disks = rng_percent (&sim->rng, 5);
  all->n_pools = rng_percent (&sim->rng, 30) ? 2 : 1;
  for (unsigned p = 0; p < all->n_pools; p++) {
    uint64_t pick = rng_below (&sim->rng, sizeof layouts / sizeof *layouts);
    struct pool *pool = &all->pools[p];

    pool->n = layouts[pick].n;
    for (unsigned d = 0; d < pool->n; d++)
      pool->disks[d] = (struct shared_disk){
          .vdev = layouts[pick].leaves[d][0],
          .child = layouts[pick].leaves[d][1],
          .needed = layouts[pick].leaves[d][2],
          .holder = NO_HOLDER,
          .host = NO_HOLDER,
      };
  }
  if (rng_percent (&sim->rng, 65))
    all->arbiter_disks = all->pools[0].n >= 3 ? 3 : 1;
}

bool
shelf_answers (const struct sim *sim, const struct shared_disk *disk,
               int machine)
{
  return disk->silent_until[machine] <= sim->now;
}

unsigned
shelf_answering (const struct sim *sim, const struct pool *pool, int machine)
{
  unsigned disks = 0;

  for (unsigned d = 0; d < pool->n; d++)
    disks |= (unsigned)shelf_answers (sim, &pool->disks[d], machine) << d;
  return disks;
}

/* The disks whose reservation lets MACHINE write, whether they answer or not.
 */
unsigned
shelf_accepting (const struct pool *pool, int machine)
{
  unsigned disks = 0;

  for (unsigned d = 0; d < pool->n; d++)
    if (pool->disks[d].holder == NO_HOLDER || pool->disks[d].keys[machine])
      disks |= 1u << d;
  return disks;
}

/* Is every top-level vdev usable with DISKS alone? */
bool
shelf_suffice (const struct pool *pool, unsigned disks)
{
  unsigned children[LEAVES] = {0}, usable[LEAVES] = {0};

  for (unsigned d = 0; d < pool->n; d++) {
    const struct shared_disk *disk = &pool->disks[d];

    children[disk->vdev] |= 1u << disk->child;
    usable[disk->vdev] |= (disks >> d & 1) << disk->child;
  }
  for (unsigned d = 0; d < pool->n; d++) {
    const struct shared_disk *disk = &pool->disks[d];
    int lost = __builtin_popcount (children[disk->vdev] & ~usable[disk->vdev]);

    if (disk->needed > 0 && (unsigned)lost >= disk->needed)
      return false;
  }
  return true;
}

static void
read_keys (const struct shared_disk *disk, int machine,
           struct tl_keys_facts *keys)
{
  keys->own = disk->keys[machine];
  keys->peer = disk->keys[!machine];
  keys->stranger = disk->keys[STRANGER];
  if (disk->holder == NO_HOLDER)
    keys->holder = TL_HOLDER_NONE;
  else if (disk->holder == STRANGER)
    keys->holder = TL_HOLDER_STRANGER;
  else
    keys->holder = disk->holder == machine ? TL_HOLDER_SELF : TL_HOLDER_PEER;
}

/* COMMAND reaches DISK. */
enum tl_result
shelf_command (struct sim *sim, struct shared_disk *disk, int machine,
               enum reservation_command command, struct tl_keys_facts *keys)
{
  if (command == RESERVATION_READ) {
    read_keys (disk, machine, keys);
    return TL_RESULT_DONE;
  }
  if (command == RESERVATION_REGISTER) {
    disk->keys[machine] = true;
    return TL_RESULT_DONE;
  }
  if (command == RESERVATION_EVICT && !disk->keys[!machine])
    return TL_RESULT_DONE;
  if (!disk->keys[machine] ||
      (command == RESERVATION_EVICT && disk->holder == !machine) ||
      (command == RESERVATION_PREEMPT && !disk->keys[!machine]) ||
      (command == RESERVATION_RESERVE && disk->holder != NO_HOLDER &&
       disk->holder != machine)) {
    sim_count (sim, T_CONFLICTS);
    return TL_RESULT_REFUSED;
  }
  if (command == RESERVATION_PREEMPT || command == RESERVATION_EVICT) {
    sim_count (sim, command == RESERVATION_EVICT ? T_EVICTIONS : T_PREEMPTIONS);
    disk->keys[!machine] = false;
    if (disk->holder == !machine)
      disk->holder = machine;
  } else if (command == RESERVATION_RESERVE) {
    disk->holder = machine;
  } else {
    sim_count (sim, T_RELEASES);
    disk->lands_at[machine] = 0;
    disk->keys[0] = disk->keys[1] = disk->keys[STRANGER] = false;
    disk->holder = NO_HOLDER;
  }
  return TL_RESULT_DONE;
}

bool
shelf_held (const struct sim *sim, int machine, bool spares)
{
  for (unsigned p = 0; p < sim->machines.n_pools; p++)
    for (unsigned d = 0; d < sim->machines.pools[p].n; d++) {
      const struct shared_disk *disk = &sim->machines.pools[p].disks[d];

      if (disk->needed == 0 && !spares)
        continue;
      if (sim->machines.fence == TL_FENCE_RESERVATION
              ? disk->holder != machine || disk->keys[!machine]
              : disk->holder != NO_HOLDER)
        return false;
    }
  return true;
}

/* An arbiter on the shared disks needs a majority of them.  A machine that is
 * fenced can still read it (A5).
 */
bool
machines_reach_arbiter (const struct sim *sim, int machine, bool writes)
{
  const struct pool *pool = &sim->machines.pools[0];
  unsigned n = sim->machines.arbiter_disks, disks = (1u << n) - 1;

  if (n == 0)
    return true;
  disks &= shelf_answering (sim, pool, machine);
  if (writes)
    disks &= shelf_accepting (pool, machine);
  return (unsigned)__builtin_popcount (disks) > n / 2;
}

bool
shelf_is_releasable (const struct sim *sim, unsigned p, unsigned d)
{
  int holder = sim->machines.pools[p].disks[d].holder;
  const json_t *note =
      json_loads (systems[holder].records[RECORD_HELD][0], 0, NULL);

  return status_is_true (json_object_get (note, path_of_disk (p, d)),
                         "releasable");
}
