/* The operations for the shared disks. */
#include "files.h"

#define LATE                                                                   \
  (30 * SECOND) /* a command without an answer may reach its disk              \
                 */

const char *
path_of_disk (unsigned p, unsigned d)
{
  static const char *const paths[POOLS][LEAVES] = {
      {"/0.0", "/0.1", "/0.2", "/0.3", "/0.4"},
      {"/1.0", "/1.1", "/1.2", "/1.3", "/1.4"}};

  assert (p < POOLS && d < LEAVES);
  return paths[p][d];
}

static struct shared_disk *
disk_at (const char *path)
{
  assert (path[0] == '/');
  return &self.sim->machines.pools[path[1] - '0'].disks[path[3] - '0'];
}

/* A target may hold reads behind an abort. */
static bool
is_readable (const struct shared_disk *disk)
{
  int m = self.machine->index;

  return shelf_answers (self.sim, disk, m) &&
         disk->aborts_until[m] <= self.sim->now;
}

/* A silent disk hangs, or fails at once. */
static void
wait_in_vain (int64_t limit)
{
  process_sleep (rng_percent (&self.sim->rng, 30) ? (uint64_t)limit * MS
                                                  : SECOND / 2);
}

/* ---- Labels ---- */

static struct labelled *
add_pool (struct scan *scan, unsigned p)
{
  struct labelled *found = APPEND (scan->pools, scan->n);

  *found = (struct labelled){.guid = p < POOLS ? guid_of (p) : 0};
  if (found->guid)
    snprintf (found->name, sizeof found->name, "%s", name_of (p));
  return found;
}

static void
add_disk (struct labelled *to, unsigned p, unsigned d)
{
  const struct shared_disk *shared = &self.sim->machines.pools[p].disks[d];
  unsigned n = to->n;
  struct disk *disk = APPEND (to->disks, n);

  *APPEND (to->leaves, to->n) =
      (struct tl_leaf){.vdev = shared->needed ? shared->vdev : UINT32_MAX,
                       .child = shared->child,
                       .needed = shared->needed,
                       .found = is_readable (shared)};
  *disk = (struct disk){.guid = FIRST_DISK + p * LEAVES + d};
  if (!is_readable (shared))
    return;
  memcpy (disk->path, path_of_disk (p, d), sizeof "/0.0");
  memcpy (disk->whole, disk->path, sizeof "/0.0");
}

/* A label names only the disks of its own vdev, and that of a spare no pool. */
static bool
scan_pool (struct scan *scan, unsigned p)
{
  const struct pool *pool = &self.sim->machines.pools[p];
  const struct shared_disk *newest;
  unsigned disks = 0, vdevs = 0, n = 0;
  struct labelled *found;

  for (unsigned d = 0; d < pool->n; d++) {
    if (!is_readable (&pool->disks[d]))
      continue;
    n++;
    if (pool->disks[d].needed == 0) {
      add_disk (add_pool (scan, POOLS), p, d);
      continue;
    }
    disks |= 1u << d;
    vdevs |= 1u << pool->disks[d].vdev;
  }
  newest = zfs_newest (pool, disks);
  if (!newest)
    return false;
  found = add_pool (scan, p);
  found->txg = found->layout.txg = newest->label_txg;
  found->label =
      newest->host == NO_HOLDER ? TL_LABEL_EXPORTED : TL_LABEL_ACTIVE;
  found->hostid = newest->host == NO_HOLDER ? 0 : (uint64_t)newest->host + 1;
  if (newest->hole)
    *APPEND (found->layout.entries, found->layout.n) =
        (struct tl_label_entry){newest->label_txg, newest->hole, 0};
  for (unsigned d = 0; d < pool->n; d++)
    if (vdevs >> pool->disks[d].vdev & 1)
      add_disk (found, p, d);
  return n == pool->n;
}

void
machine_scan (bool reread, int64_t limit, struct scan *scan)
{
  bool all = true;

  *scan = (struct scan){0};
  self.system->scanned = true;
  self.machine->condition.reads++;
  process_work (SECOND / 8);
  for (unsigned p = 0; p < self.sim->machines.n_pools; p++)
    all &= scan_pool (scan, p);
  if (!all)
    wait_in_vain (earlier (limit, SCAN_LIMIT));
  process_work (SECOND / 8);
}

void
machine_scan_beside (const char *partitions, struct scan *scan)
{
  self.machine->condition.reads++;
  process_work (SECOND / 8);
  scan_pool (scan, 0);
  for (struct labelled *l = scan->pools; l < scan->pools + scan->n; l++)
    for (unsigned i = 0; i < l->n; i++)
      l->leaves[i].found &=
          l->disks[i].guid < FIRST_DISK + self.sim->machines.arbiter_disks;
}

void
machine_probe_disks (struct labelled *pool, int64_t limit)
{
  for (unsigned i = 0; i < pool->n; i++) {
    struct tl_leaf *leaf = &pool->leaves[i];

    leaf->readable = !leaf->found || leaf->needed == 0              ? TL_UNKNOWN
                     : is_readable (disk_at (pool->disks[i].whole)) ? TL_YES
                                                                    : TL_NO;
  }
  self.machine->condition.reads++;
  process_work (SECOND / 4);
}

/* The disks keep their sizes, and their names. */
bool
machine_refresh_sizes (const struct labelled *pool, int64_t limit)
{
  return process_fails (2);
}

bool
machine_find_luns (struct labelled *const *pools, unsigned n, int64_t limit)
{
  return !process_fails (10);
}

char *
machine_resolve (const char *path)
{
  return path[0] ? strdup (path) : NULL;
}

uint64_t
machine_sectors (const char *path)
{
  return 1 << 21;
}

/* ---- Reservations ---- */

/* Nobody reopens a disk, so the claim lasts until the fence has taken it. */
bool
machine_claim_disk (const struct disk *disk)
{
  uint64_t at = disk->guid - FIRST_DISK;
  struct import *import = &self.machine->imports[at / LEAVES];

  self.process->kind = P_PROGRAM;
  errno = EBUSY;
  if ((import->disks >> at % LEAVES & 1) || process_fails (10))
    return false;
  import->claimed |= 1u << at % LEAVES;
  return true;
}

static int
register_late (void *disk)
{
  process_sleep (rng_below (&self.sim->rng, LATE));
  return shelf_command (self.sim, disk, self.machine->index,
                        RESERVATION_REGISTER, NULL);
}

/* A command that fails may have been carried out.  *END is when it returns. */
static enum tl_result
deliver (enum reservation_command command, const char *path,
         struct tl_leaf *leaf, uint64_t *end)
{
  struct sim *sim = self.sim;
  struct machine *machine = self.machine;
  struct shared_disk *disk = disk_at (path);
  bool lost = process_fails (2);
  enum tl_result result;

  *end = lost ? NEVER : sim->now;
  if (!shelf_answers (sim, disk, machine->index) ||
      machine->no_keys_until > sim->now)
    return TL_RESULT_FAILED;
  if (lost && rng_percent (&sim->rng, 50)) {
    if (command == RESERVATION_REGISTER &&
        self.process->decision.step == TL_STEP_HOLD)
      process_start (machine, P_PROGRAM, register_late, disk);
    return TL_RESULT_FAILED;
  }
  result = shelf_command (sim, disk, machine->index, command, &leaf->keys);
  if (command != RESERVATION_READ)
    TRACE (sim, "%s: command %d to disk %s: result %d%s; holder %d, keys %d %d",
           machine->name, command, path, result, lost ? ", no answer" : "",
           disk->holder, disk->keys[0], disk->keys[1]);
  if (command == RESERVATION_PREEMPT && result == TL_RESULT_DONE) {
    uint64_t takes = late_abort (sim, disk, machine->index);

    machine->imports[path[1] - '0'].claimed &= ~(1u << (path[3] - '0'));
    guard_preempted (sim, machine, self.process, (unsigned)(path[1] - '0'),
                     (unsigned)(path[3] - '0'));
    *end = lost ? NEVER : sim->now + takes;
  }
  return result;
}

/* The commands reach their disks one by one, with faults in between. */
void
machine_reserve (enum reservation_command command, struct reservation_keys keys,
                 struct labelled *pool, const bool *use, bool hurry,
                 int64_t limit, enum tl_result *results)
{
  struct sim *sim = self.sim;
  unsigned first = (unsigned)rng_below (&sim->rng, LEAVES);
  bool reads = command == RESERVATION_READ, all = true;
  uint64_t last = 0;

  if (reads)
    self.process->keys_read = sim->now;
  else
    process_act (command == RESERVATION_PREEMPT ||
                 command == RESERVATION_RESERVE);
  for (unsigned k = 0; k < pool->n; k++) {
    unsigned i = (first + k) % pool->n;
    uint64_t end;

    if (!use[i])
      continue;
    results[i] =
        deliver (command, pool->disks[i].whole, &pool->leaves[i], &end);
    pool->disks[i].no_abort = pool->disks[i].no_aptpl =
        sim->machines.weak_disks;
    if (end > sim->now + (uint64_t)limit * MS) {
      end = sim->now + (uint64_t)limit * MS;
      results[i] = TL_RESULT_FAILED;
    }
    last = end > last ? end : last;
    all = all && results[i] != TL_RESULT_FAILED;
    if (reads)
      pool->leaves[i].read = results[i] == TL_RESULT_DONE;
    if (!reads && process_fails (30))
      process_act (false);
    process_yield ();
  }
  if (last > sim->now)
    process_sleep (last - sim->now);
  else if (!all && (!hurry || in_storm (sim)))
    wait_in_vain (limit);
  else
    process_work (SECOND / 10);
}

bool
machine_can_reserve (struct labelled *pool, int64_t limit, char why[DISK_WHY])
{
  process_work (SECOND / 10);
  snprintf (why, DISK_WHY, "a disk has no reservations");
  return self.machine->no_keys_until <= self.sim->now && !process_fails (5);
}

bool
machine_is_aborting (struct reservation_keys keys)
{
  const struct machines *all = &self.sim->machines;

  process_yield ();
  for (unsigned p = 0; p < all->n_pools; p++)
    for (unsigned d = 0; d < all->pools[p].n; d++)
      if (all->pools[p].disks[d].aborts_until[self.machine->index] >
          self.sim->now)
        return true;
  return false;
}

bool
machine_find_leftover (struct reservation_keys keys, struct labelled *pool,
                       int64_t limit, char line[DISK_PATH_SIZE])
{
  snprintf (line, DISK_PATH_SIZE, "a disk is still reserved");
  for (unsigned i = 0; i < pool->n; i++)
    if (pool->leaves[i].found &&
        disk_at (pool->disks[i].whole)->holder != NO_HOLDER)
      return true;
  return false;
}

struct trial_paths
machine_try_paths (enum trial_command command, const struct disk *disk,
                   uint64_t key, int64_t limit)
{
  struct trial_paths paths = {allocate (1, sizeof *paths.at), 1};
  const struct shared_disk *shared = disk_at (disk->whole);

  process_act (false);
  paths.at->block.name[0] = process_fails (2) ? 'b' : 'a';
  if (!is_readable (shared) || process_fails (2))
    paths.at->result = TL_RESULT_FAILED;
  else if (!shared->keys[self.machine->index] &&
           (command == TRIAL_CHECK_KEY ||
            (shared->holder != NO_HOLDER && !shared->fails_proof)))
    paths.at->result = TL_RESULT_REFUSED;
  return paths;
}
