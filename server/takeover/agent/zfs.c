/* Import, mount and export.  What fails with one pool is named in the last
 * line, and keeps no other pool from being served.
 */
#include "agent/loss.h"
#include "lib/cleanup.h"

#define ENDING 100000 /* milliseconds for programs that are being stopped */

static void
mount_rest (struct agent *a, unsigned p)
{
  struct pool *pool = &a->pools[p];
  struct mount_order order = {
      .pool = pool->is.name,
      .before = pool->mounted,
      .loads_keys = !a->serves_again,
      .follows_notes = a->facts.fence != TL_FENCE_OFF,
  };
  struct mount_result result = machine_mount (&order, a->missing);

  free (pool->unmounted);
  pool->unmounted = result.unmounted;
  pool->shared_by_mount = result.shared;
  loss_look_at_replays (a);
}

/* T2.  Whatever else has gone since then is not the agent's to restore. */
static bool
recall (struct agent *a, unsigned p)
{
  struct pool *pool = &a->pools[p];
  AUTO (served_clear) struct served_record record = served_load (a);
  const struct served_pool *entry = &record.pools[p];

  pool->recalled = entry->unmounted && a->options.follow && !a->serves_again &&
                   !a->pool_facts[p].progress.log_dropped;
  if (pool->recalled) {
    pool->unmounted = allocated (strdup (entry->unmounted));
    pool->exported = entry->exported;
    pool->shared = entry->shared;
    pool->started = entry->started;
    if (pool->unmounted[0])
      lack (a->missing, "a dataset of pool %s is still not mounted",
            pool->is.name);
  }
  return pool->recalled;
}

enum tl_result
zfs_mount (struct agent *a, unsigned p)
{
  if (!a->pool_facts[p].progress.log_dropped)
    inform ("pool %s is imported already", a->pools[p].is.name);
  if (!a->options.dry_run && !recall (a, p))
    mount_rest (a, p);
  return TL_RESULT_DONE;
}

/* After an export with a dead log, the log's label still says "active".  zpool
 * takes the pool's state from the first top-level vdev that it finds, and would
 * demand -f.  If it is given only the disks, it opens the log by the path in
 * the pool's configuration.
 */
static bool
hides_log (const struct agent *a, struct tl_decision decision)
{
  const struct labelled *pool = &a->pools[decision.pool].is;

  return decision.step == TL_STEP_IMPORT && pool->n > 0 &&
         pool->log_label == TL_LABEL_ACTIVE &&
         a->pool_facts[decision.pool].label == TL_LABEL_EXPORTED;
}

/* -m drops the writes that are only in the log, so it needs the mark of W10.
 * After a fence by reservations, only from the disks of that fence (F4).
 */
static struct outcome
run_import (struct agent *a, struct tl_decision decision, int lock)
{
  const struct labelled *pool = &a->pools[decision.pool].is;
  bool fenced = a->facts.fence == TL_FENCE_RESERVATION;
  AUTO_FREE bool *use = allocate (pool->n, sizeof *use);
  struct import_order order = {
      .pool = pool,
      .use = fenced || hides_log (a, decision) ? use : NULL,
      .with_volumes = fenced,
      .forced = decision.step == TL_STEP_IMPORT_FORCED,
      .without_log = decision.reason == TL_BECAUSE_LOG_LOST,
      .blank_log =
          tl_takeover_labels_log (&a->facts, &a->pool_facts[decision.pool]),
      .lock = lock};

  for (unsigned i = 0; i < pool->n; i++)
    use[i] = tl_takeover_uses (&a->facts, decision, &pool->leaves[i]);
  return machine_import (&order);
}

/* W6: names for the partitions that a blank volume lacks.
 *
 * After a manual zpool online or offline -t, the pool records its log as
 * needed.  An import refuses a log that it cannot open, and with -m it also
 * drops the intent log on the pool's disks.  But it passes a log that opens and
 * refuses writes, unless a dataset needs a block of that log:
 * spa_check_for_missing_logs and zil_check_log_chain of OpenZFS.  Only the pool
 * knows its partition, so every name leads to the whole volume meanwhile.
 */
static bool
offer_partitions (struct agent *a, unsigned p)
{
  if (!a->node.sealed)
    return false;
  pool_look (a, p, false);
  if (a->pool_facts[p].place == TL_POOL_HERE)
    return false;
  inform ("trying again, in case pool %s expects a partition of the volume",
          a->pools[p].is.name);
  return machine_link_partitions ();
}

/* The look at a pool waits while ZFS loads it, so an import that has timed out
 * may be about to exit.
 */
static bool
import_ends (const struct agent *a, unsigned p)
{
  int lock = machine_lock (pool_import_lock (a, p).name, 2000);

  machine_unlock (lock);
  return lock != -1;
}

/* The exit status of zpool says little: the pool may be here after a failure.
 */
enum tl_result
zfs_import (struct agent *a, struct tl_decision decision)
{
  unsigned p = decision.pool;
  const char *name = a->pools[p].is.name;
  const struct tl_pool_facts *facts = &a->pool_facts[p];
  enum tl_result result = TL_RESULT_FAILED;
  bool drops = decision.reason == TL_BECAUSE_LOG_LOST;
  bool exported = tl_takeover_follows_export (&a->facts, decision);
  uint64_t txg = facts->memory.imported_txg;
  struct outcome run;
  int lock;

  if (!announce (a, "importing pool %s%s", name,
                 drops ? " without its log" : ""))
    return TL_RESULT_DONE;
  /* zpool inherits the lock, since it may outlive this process. */
  lock = machine_lock (pool_import_lock (a, p).name, 1000);
  if (lock == -1) {
    lack (a->missing, "pool %s is not imported: cannot lock its import: %m",
          name);
    return result;
  }
  if (!pool_record_import (a, p)) {
    machine_unlock (lock);
    return result;
  }
  run = run_import (a, decision, lock);
  if (run.status != 0 && run.status != RUN_HUNG && offer_partitions (a, p)) {
    run = run_import (a, decision, lock);
    machine_unlink_partitions ();
  }
  machine_unlock (lock);
  pool_look (a, p, false);
  if (facts->place == TL_POOL_HERE)
    pool_record_serial (&a->pools[p]);
  if (facts->place == TL_POOL_AWAY && facts->memory.imported_txg != txg)
    pool_store_txg (a, p, txg); /* the export is still the last */
  if (facts->place != TL_POOL_HERE) {
    if (!drops)
      tl_log (
          TL_WARNING,
          "do not import it with -m: that drops acknowledged writes that are "
          "only in its log");
    lack (a->missing, "pool %s is not imported: %s", name,
          run.status == RUN_HUNG ? "zpool import has not finished" : run.text);
  } else if (facts->suspended)
    lack (a->missing, "pool %s is %s: see zpool status", name,
          a->pools[p].health);
  else {
    result = TL_RESULT_DONE;
    a->pools[p].exported = exported && !drops;
    if (run.status == RUN_HUNG && !import_ends (a, p))
      lack (a->missing,
            "pool %s is imported, but zpool import has not finished", name);
    else if (!drops)
      mount_rest (a, p);
  }
  return result;
}

/* An export first unshares all datasets, then unmounts them, and undoes neither
 * if it fails.
 */
enum tl_result
zfs_export (struct agent *a, unsigned p)
{
  const char *name = a->pools[p].is.name;
  int64_t until = machine_now () + ENDING;
  bool again = a->facts.task.goal == TL_GOAL_LEAVE;

  if (!announce (a, "exporting pool %s", name))
    return TL_RESULT_DONE;
  free (a->pools[p].mounted);
  a->pools[p].mounted = machine_mounted (name);
  for (bool first = true;; first = false) {
    /* The watcher must not serve a pool whose export outlives this process. */
    int lock = machine_lock (EXPORT_LOCK, 1000);
    struct outcome run = machine_export (name, first, lock);

    machine_unlock (lock);
    fail (a, TL_FAILED, "pool %s stays here: %.*s", name,
          (int)strcspn (run.text, "\n"),
          run.status == RUN_HUNG ? "" : run.text);
    if (run.status != 0)
      pool_look (a, p, false);
    if (run.status == 0 || a->pool_facts[p].place == TL_POOL_AWAY)
      return TL_RESULT_DONE;
    if (run.status == RUN_HUNG) {
      lack (a->missing,
            "pool %s may be exported later: see zpool list, and run this "
            "again",
            name);
      a->pools[p].export_hangs = true;
      return fail (a, TL_FAILED, "the export of pool %s has not finished",
                   name);
    }
    if (!again)
      return TL_RESULT_FAILED;
    again = machine_now () < until && machine_units_are_ending ();
    machine_sleep (again ? 500 : 0);
  }
}
