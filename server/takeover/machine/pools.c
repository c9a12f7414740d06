/* The imported pools, by the kernel's statistics and by zpool. */
#include "machine/here.h"
#include "machine/disks/label_reads.h"
#include "lib/line.h"

#include <dirent.h>
#include <sys/stat.h>
#include <xxhash.h>

#define KSTAT "/proc/spl/kstat/zfs"

/* /proc reuses inode numbers, so add the time at which ZFS created the pool's
 * statistics: the sixth field of their header.
 */
static uint64_t
serial_of (const char *pool, ino_t inode)
{
  char header[128];
  int at = 0;

  host_line (host_path (KSTAT "/%s/iostats", pool), header, sizeof header);
  sscanf (header, "%*s %*s %*s %*s %*s %n", &at);
  return inode + strtoull (header + at, NULL, 10);
}

/* The directory exists while the zfs module is loaded. */
struct tl_kernel_pools
machine_kernel_pools (void)
{
  AUTO_CLOSEDIR DIR *directory = opendir (host_path (KSTAT));
  struct tl_kernel_pools pools = {.read = directory || errno == ENOENT};

  if (!directory)
    return pools;
  errno = 0;
  for (const struct dirent *e; (e = readdir (directory));)
    if (e->d_type == DT_DIR && e->d_name[0] != '.') {
      pools.stamp += XXH64 (e->d_name, strlen (e->d_name),
                            serial_of (e->d_name, e->d_ino));
      pools.n++;
      errno = 0;
    }
  pools.read = errno == 0;
  return pools;
}

struct pool_state
machine_pool_state (const char *pool)
{
  struct pool_state state = {.statistics =
                                 access (host_path (KSTAT), F_OK) == 0};
  struct stat st;

  if (stat (host_path (KSTAT "/%s", pool), &st) == -1) {
    state.named = errno == ENOENT && state.statistics ? TL_NO : TL_UNKNOWN;
    return state;
  }
  state.named = TL_YES;
  state.serial = serial_of (pool, st.st_ino);
  host_line (host_path (KSTAT "/%s/state", pool), state.health,
             sizeof state.health);
  return state;
}

int
machine_pool_property (const char *pool, const char *property,
                       char value[PROPERTY_SIZE])
{
  struct run run =
      patient (WORDS ("zpool", "list", "-H", "-o", property, pool));

  run.stderr_apart = true;
  run_one (&run);
  snprintf (value, PROPERTY_SIZE, "%.*s",
            run.status == 0 ? (int)strcspn (run.output, "\n") : 0, run.output);
  run_clear (&run);
  return run.status;
}

bool
machine_list (bool guids, struct listing *listing)
{
  bool told = (guids ? listing_with_guids : listing_read) (here.options.timeout,
                                                           listing);

  listing_find_volume (listing, here.options.volume, here.log_device);
  return told;
}

bool
machine_list_again (struct listing *listing)
{
  bool same = listing_update (here.options.timeout, listing);

  listing_find_volume (listing, here.options.volume, here.log_device);
  return same;
}

struct outcome
machine_export (const char *pool, bool aloud, int lock)
{
  struct run run = patient (WORDS ("zpool", "export", pool));
  int lowered = scan_time_lower ();

  run.keep_fd = lock;
  run.without_dns = services_export_later ();
  (aloud ? run_aloud : run_one) (&run);
  /* udev opens a zvol that a service has just closed.  From OpenZFS 2.4.4 an
   * export does not wait for that, but fails: see zvol_first_open.
   */
  if (run.status == 1 && access (host_path ("/dev/zvol/%s", pool), F_OK) == 0) {
    run_succeeds (0, WORDS ("udevadm", "settle", "--timeout=5"));
    run_clear (&run);
    (aloud ? run_aloud : run_one) (&run);
  }
  scan_time_restore (lowered);
  return outcome_of (&run);
}

void
machine_keep_out_of_cache (const char *pool)
{
  struct run run = {.argv =
                        WORDS ("zpool", "list", "-H", "-o", "cachefile", pool),
                    .limit = PATIENCE};
  bool cached = run_one (&run) == 0 && strcmp (run.output, "none\n") != 0;

  run_clear (&run);
  if (!cached)
    return;
  inform ("setting cachefile=none on pool %s, so that no boot imports it",
          pool);
  run.argv = WORDS ("zpool", "set", "cachefile=none", pool);
  run_aloud (&run);
  run_clear (&run);
}

void
machine_add_auxiliary (const char *pool, const struct disk *disk,
                       char missing[MISSING_SIZE])
{
  struct label_read read = {.path = disk->path};
  const char *argv[] = {"zpool", "add", pool, "spare", disk->path, NULL};
  struct run run = patient (argv);

  labels_read (&read, 1, SCAN_LIMIT, true);
  if (read.result == LABEL_FOUND && label_is_auxiliary (&read.label) &&
      read.label.guid == disk->guid) {
    if (read.label.state == LABEL_CACHE)
      argv[3] = "cache";
    inform ("adding the %s %s to pool %s again", argv[3], disk->path, pool);
    if (run_aloud (&run) != 0)
      lack (missing, "pool %s has lost a %s: run zpool add %s %s %s", pool,
            argv[3], SHELL_WORD (pool), argv[3], SHELL_WORD (disk->path));
    run_clear (&run);
  }
  label_clear (&read.label);
}
