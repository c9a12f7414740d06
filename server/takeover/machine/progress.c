/* The counters in /proc and /sys that show whether a pool is at work. */
#include "machine/here.h"
#include "lib/block.h"

#include <glob.h>
#include <unistd.h>

/* Fields of a block device's stat; see the kernel's block/stat.rst. */
enum { READS = 0, WRITES = 4, WRITTEN = 6, DISCARDS = 11, FIELDS };

struct counts {
  uint64_t of[FIELDS];
  bool writing;
};

/* The states are Born, Open, Quiescing, Waiting, Syncing and Committed.  A
 * group before a committed one is left over from the import.
 */
enum tl_fact
machine_pending_txg (const char *pool, uint64_t *txg)
{
  AUTO_FCLOSE FILE *history =
      fopen (host_path ("/proc/spl/kstat/zfs/%s/txgs", pool), "re");
  enum tl_fact kept = TL_NO;
  char line[512], state;

  *txg = 0;
  if (!history)
    return TL_UNKNOWN;
  while (fgets (line, sizeof line, history)) {
    uint64_t number = strtoull (line, NULL, 10);

    if (number == 0 || sscanf (line, "%*s %*s %c", &state) != 1)
      continue;
    kept = TL_YES;
    if (state == 'C')
      *txg = 0;
    else if (*txg == 0 && strchr ("QWS", state))
      *txg = number;
  }
  return kept;
}

static uint64_t
time_of_thread (const char *pid, const char *const *prefixes)
{
  char line[128], *rest;
  uint64_t ran;

  host_line (host_path ("/proc/%s/comm", pid), line, sizeof line);
  while (*prefixes && strncmp (line, *prefixes, strlen (*prefixes)) != 0)
    prefixes++;
  if (!*prefixes)
    return 0;
  host_line (host_path ("/proc/%s/schedstat", pid), line, sizeof line);
  ran = strtoull (line, &rest, 10);
  return ran + strtoull (rest, NULL, 10);
}

/* They are the children of kthreadd. */
uint64_t
kernel_threads_time (const char *const *prefixes)
{
  AUTO_FCLOSE FILE *children =
      fopen (host_path ("/proc/2/task/2/children"), "re");
  uint64_t sum = 0;
  char pid[16];

  while (children && fscanf (children, "%15s", pid) == 1)
    sum += time_of_thread (pid, prefixes);
  return sum;
}

/* The device mapper counts whatever its iostats says. */
static bool
is_uncounted (struct block block)
{
  char text[8];

  return strncmp (block.name, "dm-", 3) != 0 &&
         block_text (block_whole (block), "queue/iostats", text, sizeof text) &&
         is (text, "0");
}

/* DIRECTORY is that of a block device. */
static void
add_counts (const char *directory, struct counts *counts)
{
  char path[PATH_MAX], line[512], *rest = line;

  snprintf (path, sizeof path, "%s/stat", directory);
  host_line (path, line, sizeof line);
  for (unsigned i = 0; i < FIELDS; i++)
    counts->of[i] += strtoull (rest, &rest, 10);
  snprintf (path, sizeof path, "%s/inflight", directory);
  host_line (path, line, sizeof line);
  counts->writing |= strtoul (strrchr (line, ' ') ?: "", NULL, 10) > 0;
}

/* With native multipath, the requests of nvme0n1p1 are counted only for the
 * namespace's paths, such as nvme0c2n1.
 */
static void
add_nvme_paths (struct block block, struct counts *counts)
{
  char subsystem[8], namespace[8];
  AUTO (globfree) glob_t paths = {0};

  if (sscanf (block.name, "nvme%7[0-9]n%7[0-9]", subsystem, namespace) != 2)
    return;
  glob (host_path ("/sys/class/block/nvme%sc*n%s", subsystem, namespace), 0,
        NULL, &paths);
  for (size_t i = 0; i < paths.gl_pathc; i++)
    add_counts (paths.gl_pathv[i], counts);
}

/* No READS if the device is not counted: ZFS has at least read its labels. Only
 * tests have counters for a file.
 */
static struct counts
count_device (const char *path)
{
  struct counts counts = {0};
  struct block block;

  if (!block_find (path, &block))
    snprintf (block.name, sizeof block.name, "%s-file", basename (path));
  add_nvme_paths (block, &counts);
  if (counts.of[READS] == 0 && !is_uncounted (block))
    add_counts (host_path ("/sys/class/block/%s", block.name), &counts);
  return counts;
}

/* The lowest is awaited next: the same disk, or else each in its turn. */
static unsigned
rank (struct tl_awaited_disk disk, struct tl_awaited_disk last)
{
  if (disk.number == last.number)
    return disk.completed == last.completed ? 0 : UINT_MAX;
  return disk.number - last.number;
}

/* A device that is gone does no work. */
struct tl_pool_work
machine_pool_work (const struct pool_device *devices, unsigned n,
                   struct tl_awaited_disk awaited)
{
  uint64_t cpu =
      kernel_threads_time (WORDS ("txg_sync", "dp_sync_taskq", "z_wr_iss",
                                  "z_fr_iss", "z_metaslab", "metaslab_group"));
  struct tl_pool_work work = {.known = cpu > 0, .cpu = cpu / 1000};

  for (unsigned i = 0; i < n; i++) {
    const char *path = devices[i].path;
    struct tl_awaited_disk disk;
    struct counts counts;

    if (access (path, F_OK) == -1)
      continue;
    counts = count_device (path);
    work.known &= counts.of[READS] > 0;
    work.reads += counts.of[READS] + counts.of[DISCARDS];
    work.writes += counts.of[WRITES];
    work.sectors += counts.of[WRITTEN];
    disk = (struct tl_awaited_disk){++work.disks, counts.of[READS] +
                                                      counts.of[WRITES] +
                                                      counts.of[DISCARDS]};
    if (counts.writing && devices[i].needed &&
        (!work.awaited.number ||
         rank (disk, awaited) < rank (work.awaited, awaited)))
      work.awaited = disk;
  }
  work.known &= work.disks > 0;
  return work;
}
