/* The shared disks. */
#include "machine/here.h"
#include "machine/disks/beside.h"
#include "machine/disks/leftover.h"

#include <sys/prctl.h>

void
machine_scan (bool reread, int64_t limit, struct scan *scan)
{
  scan_disks (here.options.search, reread, limit, scan);
}

void
machine_scan_beside (const char *partitions, struct scan *scan)
{
  scan_beside (partitions, scan);
}

void
machine_probe_disks (struct labelled *pool, int64_t limit)
{
  probe_disks (pool, limit);
}

/* ZFS opens its vdevs exclusively too: vdev_disk_open of OpenZFS. */
bool
machine_claim_disk (const struct disk *disk)
{
  prctl (PR_SET_PDEATHSIG, 0);
  jobs_close ();
  return open (disk->path, O_RDONLY | O_EXCL | O_CLOEXEC) != -1;
}

void
machine_reserve (enum reservation_command command, struct reservation_keys keys,
                 struct labelled *pool, const bool *use, bool hurry,
                 int64_t limit, enum tl_result *results)
{
  (hurry ? reservation_hurry : reservation_send) (command, keys, pool, use,
                                                  limit, results);
}

bool
machine_can_reserve (struct labelled *pool, int64_t limit, char why[DISK_WHY])
{
  return reservation_supported (pool, limit, why);
}

bool
machine_is_aborting (struct reservation_keys keys)
{
  return reservation_is_aborting (keys);
}

bool
machine_find_leftover (struct reservation_keys keys, struct labelled *pool,
                       int64_t limit, char line[DISK_PATH_SIZE])
{
  return leftover_find (keys, pool, limit, line);
}

struct trial_paths
machine_try_paths (enum trial_command command, const struct disk *disk,
                   uint64_t key, int64_t limit)
{
  return trial_send (command, disk, key, limit);
}

bool
machine_refresh_sizes (const struct labelled *pool, int64_t limit)
{
  AUTO_FREE const char *(*argv)[3] = allocate (pool->n, sizeof *argv);
  AUTO_FREE struct run *runs = allocate (pool->n, sizeof *runs);
  unsigned n = 0;

  for (unsigned i = 0; i < pool->n; i++)
    if (pool->leaves[i].found && pool->leaves[i].too_small) {
      argv[n][0] = "resize";
      argv[n][1] = pool->disks[i].whole;
      runs[n] = (struct run){
          .argv = argv[n], .function = refresh_size, .limit = limit};
      n++;
    }
  run_all (runs, n);
  for (unsigned i = 0; i < n; i++)
    run_clear (&runs[i]);
  return n > 0;
}

/* Linux does not look for a LUN that a SAN has mapped since the boot. */
bool
machine_find_luns (struct labelled *const *pools, unsigned n, int64_t limit)
{
  AUTO (run_clear)
  struct run run = {.function = refresh_adapters, .limit = limit};
  AUTO_FREE const char **argv = NULL;
  unsigned words = 0;

  *APPEND (argv, words) = "scan";
  for (unsigned p = 0; p < n; p++)
    for (unsigned i = 0; i < pools[p]->n; i++)
      *APPEND (argv, words) = pools[p]->disks[i].whole;
  *APPEND (argv, words) = NULL;
  run.argv = argv;
  return run_one (&run) == 0;
}

char *
machine_resolve (const char *path)
{
  return realpath (path, NULL);
}

uint64_t
machine_sectors (const char *path)
{
  struct block block;

  return block_find (path, &block) ? block_number (block, "size") : 0;
}
