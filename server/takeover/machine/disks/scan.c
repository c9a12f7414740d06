/* Finds the devices that may have a ZFS label, and the pools on them. */
#include "machine/disks/disks.h"

#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/host.h"
#include "lib/allocate.h"
#include "lib/block.h"
#include "machine/disks/silence.h"
#include "machine/disks/label_reads.h"
#include "machine/disks/twins.h"
#include "lib/run.h"

#include <glob.h>
#include <poll.h>
#include <stdcountof.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#define BUCKETS 1024
#define LEAST_SECTORS (63 << 11) /* ZFS rejects devices below 64 MiB */
#define UDEV "/run/udev/control" /* exists while udev runs */
#define UDEV_TIME 2000           /* milliseconds for the links of partitions */
#define UDEV_INTERVAL 50

struct name {
  char path[DISK_PATH_SIZE];
  struct block block; /* empty for a regular file */
  dev_t device;       /* with INODE, the identity of a regular file */
  ino_t inode;
  unsigned rank; /* the lowest is the best name of its device */
  unsigned next; /* 1 + the index of the previous name in its bucket, or 0 */
};

#define UNLINKED                                                               \
  UINT32_MAX /* the rank of a node that the search path lacks                  \
              */

struct names {
  struct name *at;
  unsigned n;
  unsigned buckets[BUCKETS]; /* by device; like NEXT */
};

/* One program for one device. */
struct job {
  const struct name *name;
  const char *argv[4];
};

/* Names that follow a disk wherever it is plugged in come first.  The last
 * three are the forms of an NVMe WWID. udev's nvme-MODEL_SERIAL moves among all
 * namespaces of a controller.
 */
static const char *const stable[] = {"/dm-uuid-", "/wwn-", "/nvme-eui.",
                                     "/nvme-uuid.", "/nvme-nvme."};
#define STABLE countof (stable)

static unsigned
rank_in_directory (const char *path)
{
  unsigned rank = 0;

  while (rank < STABLE && strstr (path, stable[rank]) == NULL)
    rank++;
  return rank;
}

static unsigned
bucket (const struct name *name)
{
  return XXH64 (name->block.name, strlen (name->block.name), name->inode) %
         BUCKETS;
}

static void
add_name (struct names *names, const char *path, unsigned rank)
{
  struct name name = {.rank = rank};
  struct stat st;

  if (strlen (path) >= sizeof name.path)
    return;
  memcpy (name.path, path, strlen (path));
  if (!block_find (path, &name.block)) {
    if (stat (path, &st) != 0 || !S_ISREG (st.st_mode))
      return;
    name.device = st.st_dev;
    name.inode = st.st_ino;
  }
  name.next = names->buckets[bucket (&name)];
  *APPEND (names->at, names->n) = name;
  names->buckets[bucket (&name)] = names->n;
}

/* Add each path that is PREFIX, then STAR, then anything. */
static void
add_matches (struct names *names, const char *prefix, const char *star,
             unsigned rank)
{
  AUTO_FREE char *pattern =
      allocate (2 * strlen (prefix) + strlen (star) + 1, 1);
  char *end = pattern;
  AUTO (globfree) glob_t matches = {};

  for (; *prefix; *end++ = *prefix++)
    if (strchr ("*?[\\", *prefix))
      *end++ = '\\';
  memcpy (end, star, strlen (star) + 1);
  if (glob (pattern, 0, NULL, &matches) == 0)
    for (size_t i = 0; i < matches.gl_pathc; i++)
      add_name (names, matches.gl_pathv[i],
                rank + rank_in_directory (matches.gl_pathv[i]));
}

static bool
same_device (const struct name *a, const struct name *b)
{
  return block_same (a->block, b->block) && a->device == b->device &&
         a->inode == b->inode;
}

/* The best name of DEVICE, or PREFERRED if that is one; NULL if it has none. */
static const struct name *
best_name (const struct names *names, const struct name *device,
           const char *preferred)
{
  const struct name *best = NULL, *at;

  for (unsigned i = names->buckets[bucket (device)]; i > 0; i = at->next) {
    at = &names->at[i - 1];
    if (!same_device (at, device))
      continue;
    if (strcmp (at->path, preferred) == 0)
      return at;
    if (best == NULL || at->rank <= best->rank)
      best = at;
  }
  return best;
}

static bool
is_best (const struct names *names, const struct name *name)
{
  return best_name (names, name, "") == name;
}

static bool
is_file (const struct name *name)
{
  return name->block.name[0] == '\0';
}

/* Add the partitions that udev has not linked yet; the result is how many. */
static unsigned
add_unlinked (struct names *names)
{
  unsigned linked = names->n;

  for (unsigned i = 0; i < linked; i++) {
    struct blocks parts = {0};
    char path[DISK_PATH_SIZE];

    if (!is_file (&names->at[i]) && is_best (names, &names->at[i]))
      parts = block_partitions (names->at[i].block);
    for (unsigned j = 0; j < parts.n; j++)
      if (!best_name (names, &(struct name){.block = parts.at[j]}, "")) {
        block_node (parts.at[j], path, sizeof path);
        add_name (names, path, UNLINKED);
      }
    free (parts.at);
  }
  return names->n - linked;
}

/* The result is the number of partitions without a name in SEARCH. */
static unsigned
list (const char *search, struct names *names)
{
  char *words = allocated (strdup (search)), *rest = words, *word;
  unsigned rank = 0;
  struct stat st;

  *names = (struct names){.at = names->at};
  while ((word = strsep (&rest, " \t\n")) != NULL) {
    size_t length = strlen (word);

    if (stat (word, &st) == 0 && S_ISDIR (st.st_mode))
      add_matches (names, word, word[length - 1] == '/' ? "*" : "/*", rank);
    else
      add_name (names, word, rank);
    rank += STABLE + 1;
  }
  free (words);
  return add_unlinked (names);
}

/* One job for each device that may hold a leaf. */
static unsigned
choose (const struct names *names, struct job *jobs)
{
  unsigned n = 0;

  for (const struct name *at = names->at; at < names->at + names->n; at++)
    if (is_best (names, at) &&
        (is_file (at) ||
         (block_number (at->block, "size") >= LEAST_SECTORS &&
          !block_is_unsafe (at->block) && !block_is_claimed (at->block))))
      jobs[n++].name = at;
  return n;
}

/* Run FUNCTION for each job.  The caller
 * clears each result, and frees the array.
 */
static struct run *
run_jobs (struct job *jobs, unsigned n, int (*function) (const char *const *),
          int64_t limit)
{
  struct run *runs = allocate (n, sizeof *runs);

  for (unsigned i = 0; i < n; i++) {
    const struct name *name = jobs[i].name;

    jobs[i] = (struct job){name, {"peek", name->path}};
    runs[i] = (struct run){.argv = jobs[i].argv,
                           .function = function,
                           .limit = silence_read_limit (name->path, limit + 1),
                           .stderr_apart = true,
                           .subject = name->path};
  }
  run_all (runs, n);
  return runs;
}

static void
reread_tables (const char *search, struct names *names, unsigned unlinked,
               int64_t limit)
{
  AUTO_FREE struct job *jobs = allocate (names->n, sizeof *jobs);
  unsigned all = choose (names, jobs), n = 0;
  int64_t end = clock_milliseconds () + limit, now;
  bool changed = false;
  AUTO_FREE struct run *runs = NULL;

  for (unsigned i = 0; i < all; i++)
    if (!is_file (jobs[i].name) && /* and it can have partitions */
        (block_number (jobs[i].name->block, "ext_range") > 1 ||
         block_is_multipath (jobs[i].name->block)))
      jobs[n++] = jobs[i];
  runs = run_jobs (jobs, n, refresh_partitions, limit);
  for (unsigned i = 0; i < n; i++) {
    changed |= runs[i].status == 0;
    run_clear (&runs[i]);
  }
  now = clock_milliseconds ();
  end = end < now + UDEV_TIME ? end : now + UDEV_TIME;
  while (changed && list (search, names) > unlinked &&
         access (UDEV, F_OK) == 0 && clock_milliseconds () < end)
    poll (NULL, 0, UDEV_INTERVAL);
}

/* Such as a slot's name in /dev/disk/by-vdev, outside of the search path.  A
 * name like /dev/sdb could pass to another disk before the import.
 */
static bool
is_link_to (const char *path, const struct name *device)
{
  struct block block;

  return (host_is_below (path, "/dev/disk") ||
          host_is_below (path, "/dev/mapper")) &&
         strlen (path) < DISK_PATH_SIZE && !strpbrk (path, " \t\n") &&
         block_find (path, &block) && block_same (block, device->block);
}

/* The name that ZFS used last keeps the names in `zpool status` as they were.
 */
static void
name_disk (const struct names *names, const struct name *device,
           struct sighting *seen)
{
  const struct name *best = best_name (names, device, seen->label.path);
  struct name whole = *device;

  memcpy (seen->disk.path, (best ? best : device)->path, sizeof best->path);
  if (is_link_to (seen->label.path, device))
    memcpy (seen->disk.path, seen->label.path, strlen (seen->label.path) + 1);
  if (!is_file (device))
    whole.block = block_whole (device->block);
  if ((best = best_name (names, &whole, "")) != NULL)
    memcpy (seen->disk.whole, best->path, sizeof best->path);
  else
    block_node (whole.block, seen->disk.whole, sizeof seen->disk.whole);
}

static void
find_twins (struct sighting *seen, unsigned n)
{
  struct block a, b;

  for (struct sighting *at = seen; at < seen + n; at++)
    for (const struct sighting *other = seen; other < seen + n; other++)
      if (other != at && other->label.guid == at->label.guid &&
          block_find (at->disk.whole, &a) &&
          block_find (other->disk.whole, &b) && twins_are (a, b))
        snprintf (at->disk.twin, sizeof at->disk.twin, "%.31s", b.name);
}

void
scan_disks (const char *search, bool reread, int64_t limit, struct scan *scan)
{
  int64_t end = clock_milliseconds () + limit;
  struct names names = {0};
  unsigned unlinked = list (search, &names), n, found = 0;
  AUTO_FREE struct sighting *seen = NULL;
  AUTO_FREE struct job *jobs = NULL;
  AUTO_FREE struct label_read *reads = NULL;

  if (reread)
    reread_tables (search, &names, unlinked, limit / 4);
  jobs = allocate (names.n, sizeof *jobs);
  n = choose (&names, jobs);
  reads = allocate (n, sizeof *reads);
  for (unsigned i = 0; i < n; i++)
    reads[i].path = jobs[i].name->path;
  labels_read (reads, n, end - clock_milliseconds (), true);
  seen = allocate (n, sizeof *seen);
  for (unsigned i = 0; i < n; i++)
    if (reads[i].result == LABEL_FOUND) {
      seen[found].label = reads[i].label;
      seen[found].size = reads[i].size;
      name_disk (&names, jobs[i].name, &seen[found++]);
    }
  find_twins (seen, found);
  labels_assemble (seen, found, scan);
  for (unsigned i = 0; i < n; i++)
    label_clear (&reads[i].label);
  free (names.at);
}

static void
add_log (const struct label *label, struct scan *scan)
{
  struct labelled *pool = scan->pools;

  if (label_is_auxiliary (label) || label->txg == 0 ||
      label->state == LABEL_DESTROYED)
    return;
  while (pool < scan->pools + scan->n && pool->guid != label->pool_guid)
    pool++;
  if (pool == scan->pools + scan->n)
    pool = APPEND (scan->pools, scan->n);
  else if (pool->txg >= label->txg)
    return;
  label_describe (label, pool);
  pool->log_label = label_says (label);
  if (label->n_leaves > 0)
    pool->log = (struct tl_label_entry){label->txg, label->vdev, label->guid};
}

static bool
read_log (const struct label_read *read, struct scan *scan, char why[DISK_WHY])
{
  if (read->result == LABEL_FOUND)
    add_log (&read->label, scan);
  else if (read->result == LABEL_MALFORMED)
    snprintf (why, DISK_WHY, "%.150s has an incomplete label", read->path);
  else if (read->result == LABEL_HUNG)
    snprintf (why, DISK_WHY, "%.150s did not answer", read->path);
  else if (read->result == LABEL_UNREADABLE)
    snprintf (why, DISK_WHY, "the label of %.150s cannot be read", read->path);
  return read->result == LABEL_FOUND || read->result == LABEL_NONE;
}

bool
scan_log (const char *device, int64_t limit, struct scan *scan,
          char why[DISK_WHY])
{
  struct names names = {0};
  AUTO_FREE struct label_read *reads = NULL;
  unsigned n = 0;
  bool ok = true;

  add_name (&names, device, 0);
  add_matches (&names, device, "-part*", 1);
  add_unlinked (&names);
  reads = allocate (names.n, sizeof *reads);
  for (const struct name *at = names.at; at < names.at + names.n; at++)
    if (is_best (&names, at) &&
        (at->rank == 0 || is_file (at) ||
         block_number (at->block, "size") >= LEAST_SECTORS))
      reads[n++].path = at->path;
  labels_read (reads, n, limit, false);
  *scan = (struct scan){0};
  for (unsigned i = 0; i < n; i++) {
    ok = ok && read_log (&reads[i], scan, why);
    label_clear (&reads[i].label);
  }
  if (!ok)
    scan_clear (scan);
  free (names.at);
  return ok;
}
