/* The part of an inspection that concerns the pools and their disks. */
#include "takeover/inspect.h"
#include "disks/block.h"
#include "takeover/watcher.h"

#include <mntent.h>
#include <string.h>

/* ---- Disks ---- */

/* Read the labels again, but only on the disks that the survey has found: other
 * disks of the machine may want to sleep.
 */
static void
scan_known_disks (const struct machine *m, struct scan *scan)
{
  char *search = NULL;
  size_t size;
  FILE *list = allocated (open_memstream (&search, &size));

  for (unsigned p = 0; p < m->facts.n_pools; p++)
    for (unsigned i = 0; i < m->pools[p].is.n; i++)
      if (m->pools[p].is.leaves[i].found)
        fprintf (list, "%s ", m->pools[p].is.disks[i].path);
  fclose (list);
  if (size > 0)
    scan_disks (search, false, SCAN_LIMIT, scan);
  free (search);
}

static bool
has_disk (const struct scan *scan, uint64_t guid)
{
  for (const struct labelled *l = scan->pools; l < scan->pools + scan->n; l++)
    for (unsigned i = 0; i < l->n; i++)
      if (l->disks[i].guid == guid && l->leaves[i].found)
        return true;
  return false;
}

/* A disk whose keys cannot be read would leave the fence. */
static void
read_keys (const struct machine *m, struct labelled *pool, json_t *into)
{
  enum tl_result *results = allocate (pool->n, sizeof *results);
  bool *use = allocate (pool->n, sizeof *use);
  char why[DISK_WHY];

  if (!reservation_supported (pool, DISK_LIMIT, why))
    inspect_found (into, TL_FINDING_NO_RESERVATIONS, "%s", why);
  for (unsigned i = 0; i < pool->n; i++)
    use[i] = pool->leaves[i].found;
  reservation_send (RESERVATION_READ, m->keys, pool, use, DISK_LIMIT, results);
  for (unsigned i = 0; i < pool->n; i++)
    pool->leaves[i].found = use[i] && pool->leaves[i].read;
  free (results);
  free (use);
}

static void
judge_disks (const struct machine *m, unsigned p, json_t *into)
{
  const struct labelled *pool = &m->pools[p].is;
  uint64_t found = tl_readiness_of_disks (m->facts.fence, &m->pool_facts[p]);
  unsigned answering = 0;

  for (unsigned i = 0; i < pool->n; i++) {
    const struct tl_pool_facts one = {.leaves = &pool->leaves[i],
                                      .n_leaves = 1};

    answering += pool->leaves[i].found;
    if (tl_readiness_of_disks (m->facts.fence, &one) &
        TL_FOUND (TL_FINDING_STRANGER_KEY))
      inspect_found (into, TL_FINDING_STRANGER_KEY, "%s", pool->disks[i].whole);
  }
  if (found & TL_FOUND (TL_FINDING_TOO_FEW_DISKS))
    inspect_found (into, TL_FINDING_TOO_FEW_DISKS, "%u of pool %s", answering,
                   pool->name);
  else if (found & TL_FOUND (TL_FINDING_DISK_MISSING))
    inspect_found (into, TL_FINDING_DISK_MISSING, "%u of %u answer in pool %s",
                   answering, pool->n, pool->name);
}

static void
inspect_disks (struct machine *m, json_t *into)
{
  struct scan scan = {0};
  uint64_t digest = 0;
  int count = 0;

  scan_known_disks (m, &scan);
  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    struct labelled *pool = &m->pools[p].is;

    for (unsigned i = 0; i < pool->n; i++) {
      pool->leaves[i].found =
          pool->leaves[i].found && has_disk (&scan, pool->disks[i].guid);
      pool->leaves[i].read = false;
    }
    if (m->facts.fence == TL_FENCE_RESERVATION)
      read_keys (m, pool, into);
    judge_disks (m, p, into);
    for (unsigned i = 0; i < pool->n; i++) {
      count += pool->leaves[i].found;
      digest += pool->leaves[i].found ? pool->disks[i].guid : 0;
    }
  }
  scan_clear (&scan);
  json_object_set_new (into, "disks", json_integer (count));
  json_object_set_new (into, "disks-digest", report_number (digest));
}

/* ---- Properties ---- */

/* Is PROPERTY of the imported pool NAME known, and other than VALUE? */
static bool
differs (const char *name, const char *property, const char *value)
{
  struct run run = {.argv = (const char *[]){"zpool", "list", "-H", "-o",
                                             property, name, NULL},
                    .limit = INSPECT_LIMIT,
                    .stderr_apart = true};
  bool other = run_one (&run) == 0;

  run.output[strcspn (run.output, "\n")] = '\0';
  other = other && strcmp (run.output, value) != 0;
  run_clear (&run);
  return other;
}

static void
inspect_properties (const struct machine *m, const char *name, json_t *into)
{
  bool multihost = differs (name, "multihost", "off");

  if (differs (name, "failmode", "wait"))
    inspect_found (into, TL_FINDING_FAILMODE, "%s", name);
  if (multihost)
    json_object_set_new (into, "multihost", json_true ());
  if (multihost && m->facts.fence == TL_FENCE_RESERVATION)
    inspect_found (into, TL_FINDING_MULTIHOST_ON, "%s", name);
  if (!multihost && m->facts.fence == TL_FENCE_COMMAND)
    inspect_found (into, TL_FINDING_MULTIHOST_OFF, "%s", name);
}

/* The file is a packed nvlist, which has each pool's GUID as 8 bytes.  It may
 * list a pool that is not imported here, so zpool cannot tell.
 */
static bool
is_cached (uint64_t guid)
{
  FILE *file = fopen (host_path ("/etc/zfs/zpool.cache"), "re");
  uint64_t last = 0;
  bool cached = false;

  if (!file)
    return false;
  for (int c; !cached && (c = getc (file)) != EOF;) {
    last = last << 8 | (unsigned)c;
    cached = last == guid || __builtin_bswap64 (last) == guid;
  }
  fclose (file);
  return cached;
}

/* ---- serve-nfs= ---- */

static bool
is_dataset_of_pools (const struct machine *m, const struct mntent *mount)
{
  size_t length = strcspn (mount->mnt_fsname, "/");

  for (unsigned p = 0; p < m->facts.n_pools; p++)
    if (strlen (m->pools[p].is.name) == length &&
        strncmp (m->pools[p].is.name, mount->mnt_fsname, length) == 0)
      return strcmp (mount->mnt_type, "zfs") == 0;
  return false;
}

/* The deepest mount above the directory has it; of equal ones, the last. */
static bool
is_on_pools (const struct machine *m, const char *directory)
{
  FILE *mounts = setmntent (host_path ("/proc/self/mounts"), "re");
  char real[PATH_MAX];
  const char *path = realpath (directory, real) ? real : directory;
  size_t deepest = 0;
  bool on = false;

  for (const struct mntent *mount; mounts && (mount = getmntent (mounts));) {
    size_t length = strlen (mount->mnt_dir);

    if (length >= deepest && strncmp (path, mount->mnt_dir, length) == 0 &&
        (path[length] == '/' || !path[length])) {
      deepest = length;
      on = is_dataset_of_pools (m, mount);
    }
  }
  if (mounts)
    endmntent (mounts);
  return on;
}

void
inspect_pools (struct machine *m, json_t *into)
{
  bool serves = m->facts.n_pools > 0, suspended = false;

  if (m->facts.fence == TL_FENCE_OFF)
    return;
  /* Beside a suspended pool, each zpool may hang where it cannot be killed. */
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    suspended = suspended || m->pool_facts[p].suspended;
  if (!suspended)
    inspect_zfs (into);
  inspect_disks (m, into);
  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    const struct labelled *pool = &m->pools[p].is;

    if (pool->guid && is_cached (pool->guid))
      inspect_found (into, TL_FINDING_CACHEFILE, "%s", pool->name);
    if (m->pool_facts[p].place == TL_POOL_HERE && !suspended)
      inspect_properties (m, pool->name, into);
    else
      serves = false;
  }
  if (serves && m->config && m->config->serve_nfs &&
      !is_on_pools (m, m->config->serve_nfs))
    inspect_found (into, TL_FINDING_NFS_OFF_POOL, "%s", m->config->serve_nfs);
}

/* ---- A1 ---- */

/* The labels on the other partitions of the disk that has the partition PATH.
 */
static void
scan_neighbours (const char *path, struct scan *scan)
{
  char *search = NULL, node[DISK_PATH_SIZE];
  struct blocks partitions;
  struct block block;
  size_t size;
  FILE *list;

  if (!block_find (path, &block))
    return;
  partitions = block_partitions (block_whole (block));
  list = allocated (open_memstream (&search, &size));
  for (unsigned i = 0; i < partitions.n; i++) {
    block_node (partitions.at[i], node, sizeof node);
    fprintf (list, "%s ", node);
  }
  fclose (list);
  if (size > 0)
    scan_disks (search, false, SCAN_LIMIT, scan);
  free (partitions.at);
  free (search);
}

void
inspect_arbiter_place (const struct machine *m, const json_t *pools,
                       json_t *into)
{
  char *disks = allocated (strdup (m->config->arbiter_disks)), *rest = disks;

  for (const char *path; (path = strsep (&rest, " "));) {
    struct scan scan = {0};
    const json_t *pool;
    size_t i;

    scan_neighbours (path, &scan);
    for (unsigned k = 0; k < scan.n; k++)
      json_array_foreach (pools, i, pool)
        if (report_number_of (json_object_get (pool, "guid")) ==
            scan.pools[k].guid)
          inspect_found (into, TL_FINDING_ARBITER_PLACE,
                         "%s is on a disk of pool %s", path,
                         scan.pools[k].name);
    scan_clear (&scan);
  }
  free (disks);
}
