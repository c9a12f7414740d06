#include "rules/progress.h"
#include "rules/takeover.h"

#define STEP_MOST (8 * TL_SECOND_MS)
#define UBERBLOCK_MOST 16 /* sectors */
#define READING 6 /* times as long: a rollback may be reading its inodes */

uint64_t
tl_progress_step (uint64_t *last, uint64_t now)
{
  uint64_t step = now - *last;

  *last = now;
  return step < STEP_MOST ? step : STEP_MOST;
}

/* With multihost=on, ZFS writes an uberblock to each disk every second, even if
 * the pool hangs.
 */
static bool
has_written (struct tl_pool_work was, struct tl_pool_work is, bool multihost,
             uint64_t step)
{
  uint64_t writes = is.writes - was.writes;

  if (!multihost)
    return writes > 0;
  return writes > 2 + is.disks * (step + step / 4) / TL_SECOND_MS ||
         is.sectors - was.sectors > writes * UBERBLOCK_MOST;
}

/* Other pools share the count of CPU time, which falls when a thread exits. */
void
tl_progress_of_pool (struct tl_pool_progress *pool, uint64_t txg,
                     struct tl_pool_work work, bool multihost, uint64_t step)
{
  const struct tl_pool_progress was = *pool;
  uint64_t cpu =
      was.cpu + (work.cpu > was.work.cpu ? work.cpu - was.work.cpu : 0);

  *pool = (struct tl_pool_progress){.txg = txg, .work = work};
  if (txg == 0 || txg != was.txg)
    return;
  pool->txg_for = was.txg_for + step;
  if (!work.known || !was.work.known)
    return;
  if (work.reads == was.work.reads &&
      !has_written (was.work, work, multihost, step) &&
      cpu < 1000 * TL_SECOND_MS + 1000 * was.idle_for / 40) {
    pool->idle_for = was.idle_for + step;
    pool->cpu = cpu;
  }
  if (work.awaited.number != 0 &&
      work.awaited.number == was.work.awaited.number &&
      work.awaited.completed == was.work.awaited.completed)
    pool->awaited_for = was.awaited_for + step;
  pool->still_for =
      pool->idle_for > pool->awaited_for ? pool->idle_for : pool->awaited_for;
}

void
tl_progress_of_nfs (struct tl_nfs_progress *nfs, struct tl_nfs_seen seen,
                    bool slow_pool, bool stopped, uint64_t step)
{
  bool silent = seen.answers == TL_NO && nfs->seen.answers == TL_NO;
  bool still =
      silent && (stopped || (!slow_pool && seen.runs == nfs->seen.runs));
  uint64_t idle = seen.reads == nfs->seen.reads ? step : step / READING;
  bool works = seen.answers == TL_YES || (silent && !still);

  *nfs = (struct tl_nfs_progress){
      .seen = seen,
      .silent_for = silent ? nfs->silent_for + step : 0,
      .still_for = works ? 0 : nfs->still_for + (still ? step : 0),
      .idle_for = works ? 0 : nfs->idle_for + (still ? idle : 0)};
}
