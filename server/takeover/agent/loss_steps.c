/* The steps of an attempt that accepts the loss of the log. */
#include "agent/loss.h"
#include "lib/cleanup.h"

#include <string.h>

static void
describe (const struct agent *a, char *text, size_t size)
{
  char names[200] = "";

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    snprintf (names + strlen (names), sizeof names - strlen (names),
              "%s %.190s", p ? "," : " to pool", a->pools[p].is.name);
  snprintf (text, size, "the synchronous writes%s %s may be lost", names,
            a->facts.node.disk == TL_DISK_RESTORED
                ? "after the spool's last checkpoint"
                : "of the last seconds before the failure");
}

static bool
record (struct agent *a)
{
  char text[LOSS_SIZE];
  size_t used = (size_t)snprintf (text, sizeof text,
                                  "accepted at %s: ", loss_time ().text);

  describe (a, text + used, sizeof text - used);
  loss_read (RECORD_LOSS, a->loss.before);
  a->loss.recorded = loss_write (RECORD_LOSS, text);
  return a->loss.recorded;
}

/* An exit status; the node's text is in FAILURE. */
static int
ask_node (struct agent *a, bool fenced)
{
  struct tl_operation promote = {.command = TL_CMD_PROMOTE,
                                 .flags =
                                     TL_ACCEPT_LOSS | (fenced ? TL_FENCED : 0) |
                                     (a->facts.task.forced ? TL_FORCE : 0)};
  struct outcome end;

  for (unsigned p = 0; p < a->facts.n_pools && p < TL_MARK_POOLS; p++)
    promote.mark.pools[promote.mark.n_pools++] = a->pools[p].is.guid;
  end = machine_command (&promote, false);
  fail (a, end.status, "%s", end.text);
  return end.status;
}

/* The record comes first: nothing later shows that a spool has lacked writes.
 */
enum tl_result
loss_accept (struct agent *a, bool fenced)
{
  bool lossless = a->facts.node.restored_lossless;
  char text[LOSS_SIZE] = "the spool has every acknowledged write";
  int status;

  if (!lossless)
    describe (a, text, sizeof text);
  if (!announce_as (TL_WARNING, a, "promoting this node: %s", text))
    return TL_RESULT_DONE;
  /* Only an agent shows the record. */
  if (!lossless && a->facts.fence != TL_FENCE_OFF && !record (a))
    return fail (a, TL_FAILED,
                 "the loss is not accepted without a record of it; "
                 "correct that, and run this again");
  status = ask_node (a, fenced);
  a->loss.accepted = status == TL_DONE;
  if (a->loss.accepted)
    return TL_RESULT_DONE;
  if (status == TL_REFUSED && a->loss.recorded) {
    loss_write (RECORD_LOSS, a->loss.before);
    a->loss.recorded = false;
  }
  a->failure_status = status == TL_REFUSED ? TL_REFUSED : TL_FAILED;
  return TL_RESULT_FAILED;
}

static bool
is_listed (const struct listing *listing, uint64_t guid)
{
  for (unsigned i = 0; i < listing->n; i++)
    if (listing->leaves[i].guid == guid)
      return true;
  return false;
}

/* -m also passes over a missing log vdev that does not use the volume. */
static bool
has_other_logs (struct agent *a, const char *pool, const struct listing *all)
{
  for (unsigned i = 0; i < all->n; i++) {
    const struct listed_leaf *log = &all->leaves[i];
    bool missing = log->class == VDEV_LOG && !log->offline && !log->faulted &&
                   strcmp (log->pool, pool) == 0;

    for (unsigned k = 0; k < all->n && missing; k++)
      missing = all->leaves[k].vdev != log->vdev ||
                !(all->leaves[k].open || all->leaves[k].on_volume);
    if (missing) {
      fail (a, TL_FAILED, "its log %s is missing too: take that offline",
            log->path);
      return false;
    }
  }
  return true;
}

/* Would the next import -m drop the intent logs on the pool's disks too?  It
 * does if it misses a log that is neither offline nor faulted.
 */
static bool
misses_log (const char *pool, const struct listing *all)
{
  for (const struct listed_leaf *log = all->leaves; log < all->leaves + all->n;
       log++)
    if (log->class == VDEV_LOG && strcmp (log->pool, pool) == 0 && !log->open &&
        !log->offline && !log->faulted && log->on_volume)
      return true;
  return false;
}

bool
loss_allows_mount (struct agent *a, unsigned p)
{
  const char *name = a->pools[p].is.name;
  AUTO (listing_clear) struct listing listing = {};

  if (!tl_takeover_may_drop_log (&a->facts) ||
      (machine_list (false, &listing) && !misses_log (name, &listing)))
    return true;
  lack (a->missing,
        "the services stay stopped, since pool %s may still have its lost "
        "log: see zpool status",
        name);
  return false;
}

/* False with FAILURE. */
static bool
change (struct agent *a, enum dataset_verb verb, const struct dataset *one)
{
  struct outcome end = machine_change_dataset (verb, one, -1);

  if (end.status != 0)
    fail (a, TL_FAILED, "%s", end.text);
  return end.status == 0;
}

/* Z2.  Only the locked datasets that need a prompt are noted. */
static void
note_stale_headers (struct agent *a, unsigned p)
{
  AUTO (datasets_clear) struct datasets all = {};

  machine_load_keys (a->pools[p].is.name, a->missing);
  if (!machine_datasets (a->pools[p].is.name, &all))
    lack (a->missing, "zfs does not list the datasets of pool %s",
          a->pools[p].is.name);
  for (const struct dataset *one = all.at; one < all.at + all.n; one++)
    if (tl_replay_may_be_stale (&one->facts) && !one->facts.stale &&
        !change (a, DATASET_NOTE_STALE, one))
      lack (a->missing, "%s may keep the header of the lost log: %s", one->name,
            a->failure);
}

/* ZFS does not say which datasets it objects to.  True if any was reset. */
static bool
reset_headers (struct agent *a, unsigned p)
{
  AUTO (datasets_clear) struct datasets all = {};
  bool any = false;

  tl_log (TL_WARNING, "resetting the intent logs of pool %s",
          a->pools[p].is.name);
  machine_datasets (a->pools[p].is.name, &all);
  for (const struct dataset *one = all.at; one < all.at + all.n; one++) {
    if (!tl_replay_can_reset (&one->facts))
      continue;
    if (change (a, DATASET_RESET, one)) {
      any = true;
      continue;
    }
    tl_log (TL_ERROR, "cannot reset the intent log of %s: %s", one->name,
            a->failure);
    change (a, DATASET_NOTE_STALE, one);
  }
  return any;
}

/* After a refusal, logs_discard has tried to fault the log.  DROPS: the import
 * has just dropped it.  Any import resets, since the first may have been cut
 * short.
 */
static bool
discard (struct agent *a, unsigned p, bool drops)
{
  const char *name = a->pools[p].is.name;
  bool keeps = machine_keeps_headers (), faulted;
  char refusal[sizeof a->failure];
  AUTO (listing_clear) struct listing listing = {};

  if (drops && keeps)
    note_stale_headers (a, p);
  if (logs_discard (a, p))
    return true;
  memcpy (refusal, a->failure, sizeof refusal);
  faulted = machine_list (true, &listing) && !misses_log (name, &listing);
  if (faulted && keeps && reset_headers (a, p) && logs_discard (a, p))
    return true;
  if (faulted)
    tl_log (TL_ERROR, "%s; the log stays faulted, and the pool writes through",
            refusal);
  return faulted;
}

enum tl_result
loss_retire_log (struct agent *a, unsigned p)
{
  const struct labelled *pool = &a->pools[p].is;
  AUTO (listing_clear) struct listing listing = {};
  bool drops, done;

  if (!announce_as (TL_WARNING, a, "taking the lost log of pool %s offline",
                    pool->name))
    return TL_RESULT_DONE;
  if (!machine_list (true, &listing)) {
    lack (a->missing, "pool %s is not served: zpool status fails", pool->name);
    return TL_RESULT_FAILED;
  }
  drops = misses_log (pool->name, &listing);
  if (drops) {
    a->loss.dropped = true;
    if (!a->loss.recorded) /* the machine that has accepted may be dead */
      record (a);
  }
  done = discard (a, p, drops) && has_other_logs (a, pool->name, &listing);
  if (!done)
    lack (a->missing, "pool %s is not served: %s", pool->name, a->failure);
  /* With -m, OpenZFS 2.1 drops the spares and caches: spa_tryimport. */
  for (unsigned i = 0; i < pool->n && a->pool_facts[p].progress.log_dropped;
       i++)
    if (pool->leaves[i].found && !is_listed (&listing, pool->disks[i].guid))
      machine_add_auxiliary (pool->name, &pool->disks[i], a->missing);
  return done ? TL_RESULT_DONE : TL_RESULT_FAILED;
}

/* An export proves nothing: it keeps the log of a dataset without a replay. */
static bool
needed_no_log (const struct agent *a)
{
  AUTO (listing_clear) struct listing listing = {};
  bool unused = machine_list (false, &listing) && a->facts.n_pools > 0;

  for (unsigned p = 0; p < a->facts.n_pools && unused; p++) {
    struct log_count logs = listing_count_logs (&listing, a->pools[p].is.name);

    unused = a->pool_facts[p].progress.usable && logs.all > 0 &&
             logs.offline == logs.all;
  }
  return unused;
}

void
loss_conclude (struct agent *a)
{
  if (!a->loss.recorded || !a->facts.progress.served)
    return;
  /* ZFS uses a log before it records a zpool online, so the record stays. */
  if (a->loss.accepted && !a->loss.dropped && needed_no_log (a))
    inform ("each pool had its log offline, so nothing was lost, unless a "
            "zpool online was running at the crash");
  tl_log (TL_WARNING,
          "the loss stays in twinlog status until you run twinlog "
          "acknowledge-loss %s",
          a->options.volume);
  if (a->facts.node.mark.kind != TL_MARK_NONE)
    inform ("twinlog-pools renews the log when the volume has two copies");
}
