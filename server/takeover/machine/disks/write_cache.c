/* A disk that is reserved may refuse MODE SENSE.  Linux then assumes that it
 * has no write cache, and drops every flush.  A device-mapper device copies
 * that assumption when its table is loaded.  A rescan would correct a path, but
 * only an active one: any other loses its size, or holds the rescan for 100
 * seconds.  A "temporary" cache type sends no command (cache_type_store in
 * sd.c).
 */
#include "machine/disks/exchange.h"

#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/run.h"

#include <limits.h>
#include <string.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#define WRITE_BACK "write back"
#define PER_CPU 4 /* reloads at a time */

/* ---- Paths ---- */

/* Unlike queue/write_cache, this file can be read while the queue is frozen.
 * Only a SCSI disk has it.
 */
static bool
find_cache_type (struct block path, char file[NAME_MAX])
{
  struct blocks unit = block_list (path, "device/scsi_disk");

  if (unit.n > 0)
    snprintf (file, NAME_MAX, "device/scsi_disk/%s/cache_type",
              unit.at[0].name);
  free (unit.at);
  return unit.n > 0;
}

static enum tl_fact
path_flushes (struct block path)
{
  char file[NAME_MAX], text[64];

  if (!find_cache_type (path, file) ||
      !block_text (path, file, text, sizeof text))
    return TL_UNKNOWN;
  return strncmp (text, WRITE_BACK, strlen (WRITE_BACK)) == 0 ? TL_YES : TL_NO;
}

static bool
any_path (const char *disk, enum tl_fact flushes)
{
  struct blocks paths = block_paths (disk);
  bool found = false;

  for (unsigned i = 0; i < paths.n && !found; i++)
    found = path_flushes (paths.at[i]) == flushes;
  free (paths.at);
  return found;
}

bool
write_cache_denied (struct block path)
{
  return path_flushes (path) == TL_NO;
}

bool
write_cache_in_doubt (const char *disk)
{
  return any_path (disk, TL_NO);
}

bool
write_cache_assume (struct block path)
{
  char file[NAME_MAX];

  return !write_cache_denied (path) ||
         (find_cache_type (path, file) &&
          block_put (path, file, "temporary " WRITE_BACK));
}

/* ---- Maps ---- */

static bool
flushes (struct block block)
{
  char text[32];

  block_text (block, "queue/write_cache", text, sizeof text);
  return strcmp (text, WRITE_BACK) == 0;
}

/* The table that is loaded again is the present one.  A flush would fail the
 * requests that wait for a path.
 */
static bool
reload (struct block block)
{
  static const char script[] =
      "table=$(dmsetup table \"$1\") && printf '%s\\n' \"$table\" | "
      "dmsetup reload \"$1\" && dmsetup resume --noflush \"$1\"";
  char name[256];
  struct run run = {.argv = WORDS ("sh", "-c", script, "sh", name)};

  block_text (block, "dm/name", name, sizeof name);
  run_one (&run);
  if (!flushes (block))
    dprintf (STDERR_FILENO, "%s ignores flushes, also after a reload: %s\n",
             name, run.output);
  run_clear (&run);
  return flushes (block);
}

/* Does the map DISK pass flushes, and each of its partitions?  MEND may be
 * called for one that does not.
 */
static bool
map_flushes (const char *disk, bool (*mend) (struct block))
{
  struct blocks parts;
  struct block map;
  bool ok;

  if (!block_find (disk, &map) || !block_is_multipath (map))
    return true;
  ok = flushes (map) || (mend && mend (map));
  parts = block_partitions (map);
  for (unsigned i = 0; i < parts.n && ok; i++)
    ok = flushes (parts.at[i]) || (mend && mend (parts.at[i]));
  free (parts.at);
  return ok;
}

/* The administrator may have turned the flushes off in the paths' queues. */
static int
reload_map (const char *const *argv)
{
  struct blocks paths = block_paths (argv[1]);
  bool wanted = false;

  for (unsigned i = 0; i < paths.n && !wanted; i++)
    wanted = flushes (paths.at[i]);
  free (paths.at);
  return wanted && !map_flushes (argv[1], reload);
}

static void
reload_maps (struct exchange *const *exchanges, unsigned n)
{
  const char *(*words)[3] = allocate (n, sizeof *words);
  AUTO_FREE struct run *runs = allocate (n, sizeof *runs);

  for (unsigned i = 0; i < n; i++)
    if (exchanges[i]->outcome == OUTCOME_GOOD && exchanges[i]->cached &&
        !map_flushes (exchanges[i]->disk, NULL)) {
      words[i][0] = "reload";
      words[i][1] = exchanges[i]->disk;
      runs[i] = (struct run){.argv = words[i],
                             .function = reload_map,
                             .limit = exchanges[i]->limit,
                             .subject = exchanges[i]->disk};
    }
  run_some (runs, n, PER_CPU * (unsigned)get_nprocs ());
  for (unsigned i = 0; i < n; i++) {
    const char *said = runs[i].output;

    if (runs[i].argv && runs[i].status != 0) {
      exchanges[i]->outcome = OUTCOME_FAILED;
      snprintf (exchanges[i]->why, DISK_WHY, "%.*s",
                said[0] ? (int)strcspn (said, "\n") : DISK_WHY,
                said[0] ? said : "the reload of its table does not end");
    }
    run_clear (&runs[i]);
  }
  free (words);
}

void
write_cache_mend (struct exchange *const *exchanges, unsigned n)
{
  AUTO_FREE struct exchange *all = allocate (n, sizeof *all);
  AUTO_FREE struct exchange **some = allocate (n, sizeof (struct exchange *));
  unsigned n_some = 0;

  for (unsigned i = 0; i < n; i++) {
    struct exchange *disk = exchanges[i];

    if (disk->outcome != OUTCOME_GOOD)
      continue;
    disk->cached = disk->cached || any_path (disk->disk, TL_YES);
    if (disk->cached && write_cache_in_doubt (disk->disk)) {
      all[i] = (struct exchange){.disk = disk->disk,
                                 .command = COMMAND_WRITE_BACK,
                                 .limit = disk->limit};
      some[n_some++] = &all[i];
    }
  }
  batch_run (some, n_some);
  for (unsigned i = 0; i < n; i++)
    if (all[i].outcome != OUTCOME_GOOD)
      exchange_fail (exchanges[i], "the kernel ignores its write cache");
  reload_maps (exchanges, n);
}
