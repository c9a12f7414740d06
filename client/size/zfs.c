/* What ZFS says of its logs: parameters, counters, and zpool list. */
#include "size/size.h"
#include "lib/cleanup.h"
#include "lib/say.h"
#include "lib/run.h"
#include "lib/host.h"

#include "lib/exit.h"
#include "store/limit.h"

#include <dirent.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#define ZPOOL_TIME 30000 /* milliseconds for an answer of zpool */
#define KSTAT "proc/spl/kstat/zfs"

/* ---- Files ---- */

static void
read_line (const char *root, const char *name, char *text, size_t size)
{
  char path[PATH_MAX];

  snprintf (path, sizeof path, "%s/%s", root, name);
  host_line (path, text, size);
}

/* MemTotal, in kB there. */
static uint64_t
read_memory (const char *root)
{
  AUTO_FCLOSE FILE *file = tl_limit_open (root, "proc/meminfo");
  char line[128];
  uint64_t total = 0;

  if (!file)
    return 0;
  while (total == 0 && fgets (line, sizeof line, file))
    if (strncmp (line, "MemTotal:", 9) == 0)
      total = strtoull (line + 9, NULL, 10) << 10;
  return total;
}

/* Add the counters of a file, whose lines have a name, a type and a value.
 * False if it has none.
 */
static bool
add_counters (const char *directory, const char *file_name,
              struct size_zfs *zfs)
{
  const struct {
    const char *name;
    uint64_t *sum;
  } counters[] = {
      {"zil_itx_copied_bytes", &zfs->data},
      {"zil_itx_needcopy_bytes", &zfs->data},
      {"zil_itx_metaslab_slog_count", &zfs->blocks},
      {"zil_itx_metaslab_normal_count", &zfs->blocks},
      {"zil_itx_metaslab_normal_count", &zfs->beside_logs},
      {"zil_itx_metaslab_slog_alloc", &zfs->allocated},
      {"zil_itx_metaslab_normal_alloc", &zfs->allocated},
  };
  AUTO_FCLOSE FILE *file = tl_limit_open (directory, file_name);
  char line[512];
  bool any = false;

  if (!file)
    return false;
  while (fgets (line, sizeof line, file)) {
    char *save = NULL;
    const char *name = strtok_r (line, " \n", &save);
    const char *type = strtok_r (NULL, " \n", &save);
    const char *value = strtok_r (NULL, " \n", &save);

    for (size_t i = 0; i < countof (counters); i++)
      if (type && value && strcmp (name, counters[i].name) == 0) {
        *counters[i].sum += strtoull (value, NULL, 10);
        any = true;
      }
  }
  return any;
}

/* Each mounted dataset and each zvol has a file (dataset_kstats_create). */
static bool
add_datasets (const char *root, const char *pool, struct size_zfs *zfs)
{
  char path[PATH_MAX];
  bool any = false;

  snprintf (path, sizeof path, "%s/" KSTAT "/%s", root, pool);
  AUTO_CLOSEDIR DIR *directory = opendir (path);
  if (!directory)
    return false;
  for (const struct dirent *entry; (entry = readdir (directory));)
    if (strncmp (entry->d_name, "objset-", 7) == 0)
      any |= add_counters (path, entry->d_name, zfs);
  return any;
}

/* Each imported pool has a directory. */
static bool
has_other_pools (const char *root, const char *pool)
{
  char path[PATH_MAX];
  bool found = false;

  snprintf (path, sizeof path, "%s/" KSTAT, root);
  AUTO_CLOSEDIR DIR *directory = opendir (path);
  if (!directory)
    return false;
  for (const struct dirent *entry; (entry = readdir (directory));)
    found |= entry->d_type == DT_DIR && entry->d_name[0] != '.' &&
             strcmp (entry->d_name, pool) != 0;
  return found;
}

void
size_read_zfs (const char *root, const char *pool, struct size_zfs *zfs)
{
  char limit[64];

  *zfs = (struct size_zfs){.memory = read_memory (root)};
  read_line (root, "sys/module/zfs/version", zfs->version, sizeof zfs->version);
  read_line (root, "sys/module/zfs/parameters/zfs_wrlog_data_max", limit,
             sizeof limit);
  zfs->unwritten = strtoull (limit, NULL, 10);
  zfs->unlimited = zfs->version[0] && !limit[0];
  if (pool[0] && add_datasets (root, pool, zfs)) {
    zfs->scope = SIZE_POOL;
    return;
  }
  add_counters (root, KSTAT "/zil", zfs);
  if (pool[0] && has_other_pools (root, pool))
    zfs->scope = SIZE_MIXED;
}

/* ---- zpool ---- */

/* Behind the line "logs" each log device has one that begins with a tab, as
 * its parts have, whose figures are dashes.  Another heading ends them.
 */
static void
parse_list (char *text, struct size_log *log)
{
  char *save = NULL;
  bool logs = false;

  *log = (struct size_log){0};
  for (const char *line = strtok_r (text, "\n", &save); line;
       line = strtok_r (NULL, "\n", &save)) {
    uint64_t used, left;

    if (line[0] != '\t')
      logs = strncmp (line, "logs ", 5) == 0;
    else if (logs &&
             sscanf (line, "%*s %*s %" SCNu64 " %" SCNu64, &used, &left) == 2) {
      log->used += used;
      log->room += used + left;
      log->idle |= fnmatch ("*[ \t]@(OFFLINE|FAULTED|UNAVAIL|REMOVED)*", line,
                            FNM_EXTMATCH) == 0;
    }
  }
}

int
size_read_log (const char *pool, struct size_log *log, char *error,
               size_t error_size)
{
  struct run run = {.argv =
                        (const char *[]){"zpool", "list", "-Hpv", pool, NULL},
                    .limit = ZPOOL_TIME};
  int status = run_one (&run), line = (int)strcspn (run.output, "\n");

  if (status == 0)
    parse_list (run.output, log);
  else if (status == RUN_HUNG)
    status = command_explain (TL_TIMED_OUT, error, error_size,
                              "zpool does not answer: see the kernel's log");
  else if (status == RUN_MISSING)
    status = command_explain (TL_FAILED, error, error_size,
                              "cannot read the pool %s: %.*s", pool, line,
                              run.output);
  else
    status = command_explain (TL_FAILED, error, error_size, "zpool: %.*s", line,
                              run.output);
  run_clear (&run);
  return status;
}
