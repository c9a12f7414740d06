/* Can the disks of a pool be read?  The read takes the same way as the reads of
 * ZFS, which a reservation command does not.
 */
#include "machine/disks/disks.h"

#include "lib/allocate.h"
#include "lib/block.h"
#include "lib/cleanup.h"
#include "lib/run.h"

#include <unistd.h>

struct probe {
  const char *argv[3];
  char subject[DISK_PATH_SIZE + 8]; /* apart from the commands that hang */
};

/* A name that is missing says nothing about the disk. */
static struct run
begin (struct probe *probe, const char *path, int64_t limit)
{
  *probe = (struct probe){.argv = {"peek", path}};
  snprintf (probe->subject, sizeof probe->subject, "read %s", path);
  return (struct run){.argv = access (path, F_OK) == 0 ? probe->argv : NULL,
                      .function = peek_readable,
                      .limit = limit,
                      .subject = probe->subject};
}

static enum tl_fact
outcome (const struct run *run)
{
  if (!run->argv)
    return TL_UNKNOWN;
  if (run->status == RUN_HUNG || run->status == PEEK_FAILED)
    return TL_NO;
  return run->status == 0 ? TL_YES : TL_UNKNOWN;
}

enum tl_fact
probe_device (const char *path, int64_t limit)
{
  struct probe probe;
  AUTO (run_clear) struct run run = begin (&probe, path, limit);

  run_one (&run);
  return outcome (&run);
}

void
probe_disks (struct labelled *pool, int64_t limit)
{
  AUTO_FREE struct probe *probes = allocate (pool->n, sizeof *probes);
  AUTO_FREE struct run *runs = allocate (pool->n, sizeof *runs);

  for (unsigned i = 0; i < pool->n; i++)
    if (pool->leaves[i].found && pool->leaves[i].needed > 0)
      runs[i] = begin (&probes[i], pool->disks[i].path, limit);
  run_all (runs, pool->n);
  for (unsigned i = 0; i < pool->n; i++) {
    pool->leaves[i].readable = outcome (&runs[i]);
    run_clear (&runs[i]);
  }
}
