#include "core/takeover/progress.h"
#include "core/takeover/takeover.h"

#define STEP_MOST (8 * TL_SECOND_US)
#define UBERBLOCK_MOST 16 /* sectors */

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
  return writes > 2 + is.disks * (step + step / 4) / TL_SECOND_US ||
         is.sectors - was.sectors > writes * UBERBLOCK_MOST;
}

/* An idle pool beside this one needs far less than a twentieth of a CPU. */
static bool
stands_still (struct tl_pool_work was, struct tl_pool_work is, bool multihost,
              uint64_t step)
{
  return was.known && is.known && is.reads == was.reads &&
         !has_written (was, is, multihost, step) &&
         is.cpu <= was.cpu + step / 20;
}

void
tl_progress_of_pool (struct tl_pool_progress *pool, uint64_t txg,
                     struct tl_pool_work work, bool multihost, uint64_t step)
{
  bool same = txg != 0 && txg == pool->txg;
  bool still = same && stands_still (pool->work, work, multihost, step);

  *pool = (struct tl_pool_progress){.txg = txg,
                                    .txg_for = same ? pool->txg_for + step : 0,
                                    .work = work,
                                    .still_for =
                                        still ? pool->still_for + step : 0};
}

void
tl_progress_of_nfs (struct tl_nfs_progress *nfs, struct tl_nfs_seen seen,
                    bool slow_pool, bool stopped, uint64_t step)
{
  bool silent = seen.answers == TL_NO && nfs->seen.answers == TL_NO;
  bool still =
      silent && (stopped || (!slow_pool && seen.runs == nfs->seen.runs));

  *nfs = (struct tl_nfs_progress){
      .seen = seen,
      .silent_for = silent ? nfs->silent_for + step : 0,
      .still_for = still ? nfs->still_for + step : 0};
}
