/* The pool, its logs, and its disks. */
#include "setup/setup.h"
#include "machine/pools_file.h"
#include "machine/zfs/listing.h"
#include "serve/serve.h"

#include "file/file.h"

/* ---- The pool ---- */

/* The volume that PATH names, or empty. */
static void
volume_of (const char *path, char volume[TL_NAME_SIZE])
{
  char *part;

  volume[0] = '\0';
  sscanf (basename (path), "twinlog-%63s", volume);
  part = strrchr (volume, '-');
  if (part && strncmp (part, "-part", 5) == 0 && part[5] &&
      !part[5 + strspn (part + 5, "0123456789")])
    *part = '\0';
}

bool
setup_is_on_volume (const struct setup_job *job, const char *path)
{
  char volume[TL_NAME_SIZE];

  volume_of (path, volume);
  return (volume[0] && strcmp (volume, job->volume) == 0) ||
         tl_file_same (path, host_path (SETUP_DEVICE, job->volume));
}

static void
look_at_leaf (struct setup_job *job, const struct listed_leaf *leaf)
{
  bool own_log = leaf->class == VDEV_LOG && strcmp (leaf->pool, job->pool) == 0;

  if (own_log && !job->volume[0])
    volume_of (leaf->path, job->volume);
  if (setup_is_on_volume (job, leaf->path))
    *(own_log ? &job->facts.logged : &job->facts.taken) = TL_YES;
  else if (own_log) {
    job->facts.other_log = TL_YES;
    snprintf (job->other_log, sizeof job->other_log, "%s", leaf->path);
  }
}

void
setup_look_at_pool (struct setup_job *job)
{
  struct tl_setup_facts *f = &job->facts;
  AUTO (listing_clear) struct listing listing = {};
  bool told = listing_with_guids (SETUP_LIMIT, &listing);

  f->imported = f->logged = f->other_log = f->taken = told ? TL_NO : TL_UNKNOWN;
  for (unsigned i = 0; i < listing.n_pools; i++)
    if (strcmp (listing.pools[i], job->pool) == 0)
      f->imported = TL_YES;
  for (unsigned i = 0; i < listing.n; i++)
    look_at_leaf (job, &listing.leaves[i]);
}

static void
identify_imported (struct setup_job *job)
{
  struct run run = {
      .argv = WORDS ("zpool", "list", "-H", "-o", "guid,health", job->pool),
      .limit = SETUP_LIMIT,
      .stderr_apart = true};
  char *health;
  uint64_t guid;

  run_one (&run);
  guid = strtoull (run.output, &health, 10);
  if (run.status != 0 || !guid ||
      (!strstr (health, "ONLINE") && !strstr (health, "DEGRADED")))
    GIVE_UP (TL_FAILED, "the pool %s is not usable; see zpool status",
             job->pool);
  if (job->guid && job->guid != guid)
    GIVE_UP (TL_REFUSED,
             "this machine has another pool named %s; export it, and import it "
             "under a new name",
             job->pool);
  job->guid = guid;
  run_clear (&run);
}

/* The first line is the version of zpool itself. */
static bool
compares_sectors (void)
{
  AUTO (run_clear)
  struct run run = {.argv = WORDS ("zpool", "version"),
                    .limit = SETUP_LIMIT,
                    .stderr_apart = true};

  return run_one (&run) == 0 && strverscmp (run.output, "zfs-2.2.4") >= 0;
}

/* By the head of a file of setup, or else by the agent's record.  0: none. */
static uint64_t
pool_of_volume (const char *volume)
{
  uint64_t guid = lines_pool (volume_file (NULL, volume))
                      ?: lines_pool (host_path (SETUP_UNDO, volume))
                      ?: lines_pool (host_path (SERVE_PENDING, volume));
  AUTO (pools_file_clear) struct pools_file known = {};

  if (guid)
    return guid;
  pools_file_read (volume, TL_FILE_ANY, &known);
  if (known.n > 1)
    GIVE_UP (TL_USAGE, "the volume %s has several pools; name one of them",
             volume);
  return known.n ? known.pools[0].guid : 0;
}

/* For a POOL that is on no disk. */
static bool
take_for_volume (struct setup_job *job)
{
  uint64_t guid = tl_name_valid (job->pool) ? pool_of_volume (job->pool) : 0;

  if (!guid || (job->guid && job->guid != guid) ||
      (job->volume[0] && strcmp (job->volume, job->pool) != 0))
    return false;
  for (unsigned i = 0; i < job->scan.n; i++)
    if (job->scan.pools[i].guid == guid) {
      snprintf (job->volume, sizeof job->volume, "%s", job->pool);
      job->pool = allocated (strdup (job->scan.pools[i].name));
      job->guid = guid;
      return true;
    }
  return false;
}

static void
find_disks (struct setup_job *job, const char *search)
{
  bool imported;

  setup_look_at_pool (job);
  if (job->facts.imported == TL_UNKNOWN)
    GIVE_UP (TL_FAILED,
             "zpool status fails; install OpenZFS, and run modprobe zfs");
  imported = job->facts.imported == TL_YES;
  if (imported)
    identify_imported (job);
  job->compares_sectors = imported && compares_sectors ();
  scan_clear (&job->scan);
  job->disks = NULL;
  job->sought_spares = false;
  /* The other machine may have partitioned the disks since this one booted. */
  scan_disks (search, !imported, SETUP_LIMIT, &job->scan);
  if (access (host_path ("/run/udev/control"), F_OK) == 0)
    run_succeeds (SETUP_LIMIT, WORDS ("udevadm", "settle"));
  for (unsigned i = 0; i < job->scan.n; i++) {
    struct labelled *pool = &job->scan.pools[i];

    if (strcmp (pool->name, job->pool) != 0 ||
        (job->guid && pool->guid != job->guid))
      continue;
    if (job->disks)
      GIVE_UP (TL_FAILED,
               "several pools are named %s; give --guid, which zpool get guid "
               "prints on the serving machine",
               job->pool);
    job->disks = pool;
  }
}

void
setup_find_pool (struct setup_job *job)
{
  const char *search = job->search ?: "/dev/disk/by-id";

  find_disks (job, search);
  if (!job->disks && job->facts.imported != TL_YES && take_for_volume (job))
    find_disks (job, search);
  if (!job->disks)
    GIVE_UP (TL_FAILED,
             "no disk in %s has the pool %s; check the name, and that both "
             "machines reach the disks",
             search, job->pool);
  job->guid = job->disks->guid;
}

/* ---- The fence ---- */

const struct disk *
setup_read_keys (struct labelled *pool, struct reservation_keys keys)
{
  AUTO_FREE enum tl_result *results = allocate (pool->n, sizeof *results);
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);
  const struct disk *silent = NULL;

  for (unsigned i = 0; i < pool->n; i++)
    use[i] = pool->leaves[i].found;
  reservation_send (RESERVATION_READ, keys, pool, use, SETUP_LIMIT, results);
  for (unsigned i = 0; i < pool->n; i++)
    if (use[i] && !pool->leaves[i].offline && !pool->leaves[i].read)
      silent = &pool->disks[i];
  return silent;
}

bool
setup_has_key (const struct tl_leaf *leaf)
{
  return leaf->read && (leaf->keys.own || leaf->keys.peer);
}

void
setup_require_reservations (struct setup_job *job)
{
  struct labelled *pool = job->disks;
  const struct disk *silent;
  char why[DISK_WHY];

  if (!reservation_supported (pool, SETUP_LIMIT, why))
    GIVE_UP (TL_FAILED,
             "a disk cannot be fenced by a reservation (%s); correct that, or "
             "add takeover@NODE=COMMAND for each node, to power its peer off; "
             "see twinlog-guide(7)",
             why);
  silent = setup_read_keys (pool, (struct reservation_keys){0, 0});
  if (silent)
    GIVE_UP (TL_FAILED,
             "it is not known whether %s has reservations (%s); check the disk",
             silent->whole, silent->why);
}

/* ---- Spares and caches: their labels name no pool ---- */

static void
add_once (struct labelled *pool, const struct labelled *loose, unsigned i)
{
  unsigned n = pool->n;

  for (unsigned k = 0; k < n; k++)
    if (strcmp (pool->disks[k].path, loose->disks[i].path) == 0)
      return;
  *APPEND (pool->disks, n) = loose->disks[i];
  *APPEND (pool->leaves, pool->n) = loose->leaves[i];
}

static bool
is_listed (const struct listing *all, const char *pool, uint64_t guid)
{
  for (unsigned i = 0; i < all->n; i++)
    if (all->leaves[i].guid == guid && strcmp (all->leaves[i].pool, pool) == 0)
      return true;
  return false;
}

/* An import would fault a spare that is still reserved from before a boot.
 * Other pools' disks may hang, so they are asked only once, and only without
 * the pool.
 */
void
setup_add_spares (struct setup_job *job, struct reservation_keys keys)
{
  AUTO (listing_clear) struct listing all = {};

  listing_with_guids (SETUP_LIMIT, &all);
  for (unsigned p = 0; p < job->scan.n; p++) {
    struct labelled *loose = &job->scan.pools[p];

    if (loose->guid)
      continue;
    if (job->facts.imported != TL_YES && !job->sought_spares)
      setup_read_keys (loose, keys);
    for (unsigned i = 0; i < loose->n; i++)
      if ((setup_has_key (&loose->leaves[i]) &&
           !loose->leaves[i].keys.stranger) ||
          is_listed (&all, job->pool, loose->disks[i].guid))
        add_once (job->disks, loose, i);
  }
  job->sought_spares = true;
}
