/* The operations for pools and their logs. */
#include "files.h"

static bool
has_namesake (void)
{
  return self.machine->namesake_until > self.sim->now;
}

struct import *
imported (const char *name)
{
  unsigned p = pool_named (name);

  return p < POOLS && self.machine->imports[p].place == TL_POOL_HERE
             ? &self.machine->imports[p]
             : NULL;
}

/* The kernel has a pool before its import ends, even if the import fails. */
static bool
is_loading (unsigned p)
{
  return p < POOLS && self.machine->imports[p].place == TL_POOL_IMPORTING &&
         self.machine->imports[p].txg != 0;
}

struct tl_kernel_pools
machine_kernel_pools (void)
{
  struct tl_kernel_pools kernel = {.read = true};

  process_yield ();
  kernel.stamp = has_namesake ();
  kernel.n = self.sim->machines.root_pools + has_namesake ();
  for (unsigned p = 0; p < POOLS; p++)
    if (self.machine->imports[p].place == TL_POOL_HERE || is_loading (p)) {
      kernel.n++;
      kernel.stamp += self.machine->imports[p].serial * 0x9e3779b97f4a7c15u;
    }
  return kernel;
}

static struct pool_state
state_of (const char *name)
{
  const struct import *import = imported (name);

  if (is_loading (pool_named (name)))
    return (struct pool_state){true, TL_YES,
                               self.machine->imports[pool_named (name)].serial,
                               "TRANSITIONING"};
  for (unsigned i = 0; i < SLOGS && import && !import->suspended; i++)
    if (import->slogs.of[i].id && import->slogs.of[i].state != TL_LOG_ONLINE)
      return (struct pool_state){true, TL_YES, import->serial, "DEGRADED"};
  if (import && !import->suspended)
    return (struct pool_state){true, TL_YES, import->serial, "ONLINE"};
  if (import || (pool_named (name) == 0 && has_namesake ()))
    return (struct pool_state){true, TL_YES, import ? import->serial : NEVER,
                               "SUSPENDED"};
  if (strcmp (name, "rpool") == 0 && self.sim->machines.root_pools)
    return (struct pool_state){true, TL_YES, 1, "ONLINE"};
  return (struct pool_state){true, TL_NO, 0, ""};
}

struct pool_state
machine_pool_state (const char *pool)
{
  process_yield ();
  return state_of (pool);
}

/* It waits while ZFS opens a pool or a log.  A broken zpool hangs, or fails. */
int
zfs_asked (void)
{
  struct sim *sim = self.sim;
  const struct machine *machine = self.machine;
  int64_t limit = self.process->options.timeout, began = machine_now ();
  bool hangs = process_fails (30);

  process_work (SECOND / 10);
  while (zpool_opens (machine, 0) || zpool_opens (machine, 1) ||
         is_loading (0) || is_loading (1) ||
         (hangs && machine->zpool_fails_until > sim->now)) {
    if (limit && machine_now () >= began + limit)
      return RUN_HUNG;
    process_sleep (SECOND);
  }
  return machine->zpool_fails_until > sim->now || process_fails (1);
}

int
machine_pool_property (const char *pool, const char *property,
                       char value[PROPERTY_SIZE])
{
  int status = zfs_asked ();
  struct pool_state state;

  value[0] = '\0';
  for (unsigned p = 0; p < POOLS && !pool; p++)
    if (imported (name_of (p)))
      pool = name_of (p);
  if (status != 0 || !pool)
    return status;
  state = state_of (pool);
  if (state.named == TL_NO)
    return 1;
  if (strcmp (property, "guid") == 0)
    snprintf (value, PROPERTY_SIZE, "%d",
              imported (pool)          ? (int)guid_of (pool_named (pool))
              : pool_named (pool) == 0 ? NAMESAKE
                                       : ROOT_POOL);
  else
    snprintf (value, PROPERTY_SIZE, "%s",
              strcmp (property, "name") == 0 ? pool : state.health);
  process_yield ();
  return 0;
}

/* ---- The listing ---- */

static void
list_log (struct listing *listing, unsigned p, struct slog slog)
{
  *APPEND (listing->leaves, listing->n) = (struct listed_leaf){
      .pool = listing->pools[listing->n_pools - 1],
      .path = VOLUME_PATH,
      .guid = FIRST_SLOG + slog.id,
      .class = VDEV_LOG,
      .vdev = FIRST_SLOG + slog.id,
      .needed = 1,
      .open = slog.state == TL_LOG_ONLINE && !slog.faulted,
      .offline = slog.state == TL_LOG_OFFLINE && !slog.faulted,
      .faulted = slog.faulted || (slog.state == TL_LOG_FAILED && slog.refused),
      .on_volume = true,
      .by_id = true,
      .partition = self.sim->machines.n_pools > 1 ? 1 + (int)p : 0};
}

static void
list_pool (struct listing *listing, unsigned p)
{
  const struct pool *pool = &self.sim->machines.pools[p];
  const struct import *import = &self.machine->imports[p];
  const char *name = *APPEND (listing->pools, listing->n_pools) = name_of (p);

  for (unsigned d = 0; d < pool->n; d++) {
    const struct shared_disk *disk = &pool->disks[d];

    *APPEND (listing->leaves, listing->n) =
        (struct listed_leaf){.pool = name,
                             .path = path_of_disk (p, d),
                             .guid = FIRST_DISK + p * LEAVES + d,
                             .class = disk->needed ? VDEV_DATA : VDEV_SPARE,
                             .vdev = p * LEAVES + disk->vdev,
                             .child = disk->child,
                             .needed = disk->needed,
                             .open = import->disks >> d & 1,
                             .partition = -1};
  }
  for (unsigned i = 0; i < SLOGS; i++)
    if (import->slogs.of[i].id != 0)
      list_log (listing, p, import->slogs.of[i]);
  if (!self.sim->machines.files && pool->log == LOG_USED)
    list_log (listing, p,
              (struct slog){.id = pool->log_id, .state = TL_LOG_ONLINE});
}

bool
machine_list (bool guids, struct listing *listing)
{
  *listing = (struct listing){0};
  if (zfs_asked () != 0)
    return false;
  if (self.sim->machines.root_pools)
    *APPEND (listing->pools, listing->n_pools) = "rpool";
  if (has_namesake ())
    *APPEND (listing->pools, listing->n_pools) = name_of (0);
  for (unsigned p = 0; p < POOLS; p++)
    if (self.machine->imports[p].place == TL_POOL_HERE)
      list_pool (listing, p);
  for (unsigned i = 0; i < listing->n && !guids; i++)
    listing->leaves[i].guid = 0;
  process_work (SECOND / 10);
  return true;
}

bool
machine_list_again (struct listing *listing)
{
  struct listing old = *listing;
  bool told = machine_list (true, listing);

  listing_clear (&old);
  return told;
}

/* ---- Import and export ---- */

static int
import_pool (void *argument)
{
  struct import *import = argument;

  return !zfs_load (self.sim, self.machine,
                    (unsigned)(import - self.machine->imports));
}

/* ZFS also opens a disk that was not named, by the path in the labels.  That
 * matters only if this machine has its key there, during an abort.
 */
static unsigned
disks_of (const struct import_order *order, unsigned p)
{
  const struct pool *pool = &self.sim->machines.pools[p];
  unsigned disks = order->use ? 0 : ~0u;

  for (unsigned i = 0; order->use && i < order->pool->n; i++)
    disks |= (unsigned)order->use[i] << order->pool->disks[i].guid % LEAVES;
  for (unsigned d = 0; d < pool->n; d++)
    if (pool->disks[d].aborts_until[self.machine->index] > self.sim->now)
      disks |= 1u << d;
  return disks;
}

struct outcome
machine_import (const struct import_order *order)
{
  struct sim *sim = self.sim;
  uint64_t guid = order->pool->guid;
  unsigned p = guid ? (unsigned)guid - 1 : pool_named (order->pool->name);
  struct import *import = &self.machine->imports[p % POOLS];
  struct process *zpool;

  process_act (order->forced);
  if (p >= sim->machines.n_pools || (p == 0 && has_namesake ()))
    return (struct outcome){1, "no such pool"};
  if (import->place != TL_POOL_AWAY) {
    sim_violate (sim, "%s imports pool %u twice", self.machine->name, p);
    return (struct outcome){1, "a pool with that name exists"};
  }
  if (order->forced &&
      machine_peer (sim, self.machine)->power == POWER_STAYED &&
      machine_peer (sim, self.machine)->imports[p].place != TL_POOL_AWAY)
    rounds_end (sim, T_UNFENCED);
  zpool = process_start (self.machine, P_PROGRAM, import_pool, import);
  process_hold (zpool, order->lock);
  if (zpool)
    *import = (struct import){
        .place = TL_POOL_IMPORTING,
        .serial = ++sim->machines.serial,
        .disks = disks_of (order, p),
        .view = self.process->view.number,
        .forced = order->forced,
        .trusting = !order->forced && (sim->machines.fence == TL_FENCE_OFF ||
                                       sim->machines.switched),
        .without_log = order->without_log};
  return (struct outcome){process_await (zpool, self.process->options.timeout),
                          ""};
}

/* It unmounts first, and does not undo that if it fails. */
static int
export_pool (void *argument)
{
  struct import *import = argument;
  uint64_t serial = import->serial;

  import->mounted = false;
  import->mounts = import->exports = import->removed = 0;
  zfs_forget_unnoted (
      &self.sim->machines.pools[import - self.machine->imports]);
  hang_during (POOL_HANGS);
  process_work (SECOND);
  if (process_fails (5))
    process_sleep (rng_below (&self.sim->rng, 60 * SECOND));
  if (self.sim->machines.kills.at && !self.process->waiter)
    process_sleep (rng_below (&self.sim->rng, 20 * SECOND));
  return import->serial != serial ||
         !zfs_unload (self.sim, self.machine,
                      (unsigned)(import - self.machine->imports));
}

struct outcome
machine_export (const char *pool, bool aloud, int lock)
{
  struct process *zpool;

  process_act (false);
  while (self.machine->condition.unmount_hangs)
    process_sleep (SECOND);
  if (!imported (pool))
    return (struct outcome){1, "no such pool"};
  zpool = process_start (self.machine, P_PROGRAM, export_pool, imported (pool));
  process_hold (zpool, lock);
  return (struct outcome){process_await (zpool, self.process->options.timeout),
                          "the pool is busy"};
}

/* Only some of what keeps a pool busy can be found. */
bool
machine_pool_holder (const char *pool, char who[256])
{
  bool held;

  process_work (SECOND / 10);
  held = pool_named (pool) == 0 && self.machine->held_until > self.sim->now;
  snprintf (who, 256, "%s", held ? "a shell uses the pool" : "");
  return held;
}

/* No boot imports a pool, and no import drops a spare. */
void
machine_keep_out_of_cache (const char *pool)
{
}

void
machine_add_auxiliary (const char *pool, const struct disk *disk,
                       char missing[MISSING_SIZE])
{
}

/* ---- Logs ---- */

struct outcome
machine_change_log (const struct log_order *order)
{
  struct process *zpool;

  process_act (false);
  if (!imported (order->pool) || process_fails (2))
    return (struct outcome){1, "zpool fails"};
  zpool = zpool_run (self.machine, BY_AGENT, order);
  process_hold (zpool, order->lock);
  return (struct outcome){process_await (zpool, order->limit), "ZFS refuses"};
}

int
machine_noted_logs (const char *pool, uint64_t guids[LOGS_MAX])
{
  const struct import *import = zfs_asked () == 0 ? imported (pool) : NULL;
  int n = 0;

  for (unsigned i = 0; i < SLOGS && import; i++)
    if (import->slogs.of[i].noted)
      guids[n++] = FIRST_SLOG + import->slogs.of[i].id;
  if (import && import->slogs.removed_noted)
    guids[n++] = FIRST_SLOG + import->slogs.removed;
  return import ? n : -1;
}

/* A log fails only when it is opened, so it has no blocks then. */
struct space
machine_log_space (const char *pool, uint64_t guid)
{
  return (struct space){0, zfs_asked () == 0 ? UINT64_C (1) << 28 : 0};
}
