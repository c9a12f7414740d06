/* The counters in /proc and /sys that show whether a pool is at work. */
#include "machine/here.h"
#include "machine/disks/block.h"

#include <inttypes.h>
#include <unistd.h>

/* Fields of a block device's stat; see the kernel's block/stat.rst. */
enum { READS = 0, WRITES = 4, WRITTEN = 6, DISCARDS = 11, FIELDS };

/* The states are Born, Open, Quiescing, Waiting, Syncing and Committed.  A
 * group before a committed one is left over from the import.
 */
enum tl_fact
machine_pending_txg (const char *pool, uint64_t *txg)
{
  FILE *history = fopen (host_path ("/proc/spl/kstat/zfs/%s/txgs", pool), "re");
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
  fclose (history);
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
  FILE *children = fopen (host_path ("/proc/2/task/2/children"), "re");
  uint64_t sum = 0;
  char pid[16];

  if (!children)
    return 0;
  while (fscanf (children, "%15s", pid) == 1)
    sum += time_of_thread (pid, prefixes);
  fclose (children);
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

/* False if the device is not counted: ZFS has at least read its labels. */
static bool
count_device (const char *path, struct tl_pool_work *work)
{
  uint64_t fields[FIELDS];
  char line[512], *rest = line;
  struct block block;

  if (!block_find (path, &block))
    snprintf (block.name, sizeof block.name, "file-%s", basename (path));
  host_line (host_path ("/sys/class/block/%s/stat", block.name), line,
             sizeof line);
  for (unsigned i = 0; i < FIELDS; i++)
    fields[i] = strtoull (rest, &rest, 10);
  work->disks++;
  work->reads += fields[READS] + fields[DISCARDS];
  work->writes += fields[WRITES];
  work->sectors += fields[WRITTEN];
  return fields[READS] > 0 && !is_uncounted (block);
}

/* A device that is gone does no work.  Only tests have counters for a file. */
struct tl_pool_work
machine_pool_work (const json_t *devices)
{
  uint64_t cpu =
      kernel_threads_time (WORDS ("txg_sync", "dp_sync_taskq", "z_wr_iss",
                                  "z_fr_iss", "z_metaslab", "metaslab_group"));
  struct tl_pool_work work = {.known = cpu > 0, .cpu = cpu / 1000};
  const json_t *path;
  size_t i;

  json_array_foreach (devices, i, path)
    if (access (json_string_value (path), F_OK) == 0)
      work.known &= count_device (json_string_value (path), &work);
  work.known &= work.disks > 0;
  return work;
}
