/* Keeps zfs-import-scan and zfs-import-cache away from the pools that an agent
 * imports.  zpool import -a cannot leave a pool out, so the other pools are
 * imported here, one by one, and the unit is skipped.
 */
#include "unit/unit.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"
#include "lib/say.h"
#include "machine/pools_file.h"

#include <glob.h>
#include <inttypes.h>
#include <string.h>

#define AGENTS "/etc/systemd/system/*/twinlog-pools@*.service"

/* Of an ExecCondition=. */
enum { UNIT_RUNS, UNIT_IS_SKIPPED, UNIT_FAILS = 255 };

struct candidates {
  struct candidate {
    uint64_t guid;
    bool shared; /* an agent imports it */
    bool has_log;
    char unknown[TL_NAME_SIZE]; /* a volume whose file cannot tell, or "" */
  } *at;
  unsigned n;
};

/* With the unit's own options.  Without GUID, zpool only lists the pools. */
static struct run
zpool_import (const char *cache, const char *guid)
{
  struct run run = {
      .argv =
          WORDS ("sh", "-c", "exec zpool import \"$@\" $ZPOOL_IMPORT_OPTS $0",
                 guid, "-N", cache ? "-c" : "-o", cache ?: "cachefile=none")};

  run_one (&run);
  run.argv = NULL;
  return run;
}

/* Does LINE of a pool's configuration name VOLUME, or a partition of it? */
static bool
names_volume (const char *line, const char *volume)
{
  char device[256] = "", name[TL_NAME_SIZE + 16];
  size_t length = (size_t)snprintf (name, sizeof name, "twinlog-%s", volume);
  const char *base;

  sscanf (line, "%255s", device);
  base = basename (device);
  return line[0] == '\t' && strncmp (base, name, length) == 0 &&
         (!base[length] || strncmp (base + length, "-part", 5) == 0);
}

/* The agent's file is missing on a new machine, or while /var is unmounted. */
static void
look_up (struct candidate *pool, const char volume[TL_NAME_SIZE])
{
  AUTO (pools_file_clear) struct pools_file file = {};

  pools_file_read (volume, TL_FILE_ANY, &file);
  if (file.unknown)
    memcpy (pool->unknown, volume, sizeof pool->unknown);
  for (unsigned i = 0; i < file.n; i++)
    pool->shared |= file.pools[i].guid == pool->guid;
}

static void
read_line (const char *line, const glob_t *agents, struct candidates *pools)
{
  const char *id = line + strspn (line, " ");
  bool begins = strncmp (id, "id: ", 4) == 0;
  struct candidate *pool;

  if (begins)
    *APPEND (pools->at, pools->n) =
        (struct candidate){.guid = strtoull (id + 4, NULL, 10)};
  if (pools->n == 0)
    return;
  pool = &pools->at[pools->n - 1];
  pool->has_log |= strncmp (line, "\tlogs", 5) == 0;
  for (size_t i = 0; i < agents->gl_pathc; i++) {
    const char *instance = strrchr (agents->gl_pathv[i], '@') + 1;
    char volume[TL_NAME_SIZE];

    snprintf (volume, sizeof volume, "%.*s",
              (int)(strrchr (instance, '.') - instance), instance);
    if (begins)
      look_up (pool, volume);
    else
      pool->shared |= names_volume (line, volume);
  }
}

static bool
is_doubtful (const struct candidate *pool)
{
  return pool->unknown[0] && pool->has_log;
}

static bool
import_unless_shared (const char *cache, const struct candidate *pool)
{
  char guid[24];
  AUTO (run_clear) struct run run = {};

  snprintf (guid, sizeof guid, "%" PRIu64, pool->guid);
  if (pool->shared) {
    printf ("pool %s is left to twinlog-pools\n", guid);
    return true;
  }
  if (is_doubtful (pool)) {
    command_complain (
        TL_FAILED,
        "cannot read " POOLS_FILE
        "; if pool %s does not use that volume, run zpool import %s",
        pool->unknown, guid, guid);
    return false;
  }
  run = zpool_import (cache, guid);
  fputs (run.output, stdout);
  return run.status == 0;
}

/* A scan never runs beside an agent, since a shared disk may appear late. */
int
unit_import (const char *cache)
{
  struct candidates pools = {0};
  int status = cache ? UNIT_RUNS : UNIT_IS_SKIPPED;
  AUTO (globfree) glob_t agents = {0};
  AUTO (run_clear) struct run list = {};

  if (glob (host_path (AGENTS), 0, NULL, &agents) != 0)
    return UNIT_RUNS;
  list = zpool_import (cache, "");
  if (list.status != 0)
    fputs (list.output, stdout);
  for (char *rest = list.output, *line; (line = strsep (&rest, "\n"));)
    read_line (line, &agents, &pools);
  for (unsigned i = 0; i < pools.n; i++)
    if (pools.at[i].shared || is_doubtful (&pools.at[i]))
      status = UNIT_IS_SKIPPED;
  for (unsigned i = 0; i < pools.n && status != UNIT_RUNS; i++)
    if (!import_unless_shared (cache, &pools.at[i]))
      status = UNIT_FAILS;
  free (pools.at);
  return status;
}
