/* The steps of an attempt that accepts the loss of the log. */
#include "agent/loss.h"
#include "machine/datasets.h"
#include "lib/control.h"
#include "machine/disks/label_reads.h"

#include <string.h>
#include <time.h>

/* What this process has found before it wrote the record. */
static struct {
  bool recorded;
  bool accepted; /* by this process, so no earlier one has dropped a log */
  bool dropped;  /* a log that ZFS had in use */
  char before[LOSS_SIZE];
} loss;

static void
describe (const struct machine *m, char *text, size_t size)
{
  char names[200] = "";

  for (unsigned p = 0; p < m->facts.n_pools; p++)
    snprintf (names + strlen (names), sizeof names - strlen (names),
              "%s %.190s", p ? "," : " to pool", m->pools[p].is.name);
  snprintf (text, size, "the synchronous writes%s %s may be lost", names,
            m->facts.node.disk == TL_DISK_RESTORED
                ? "after the spool's last checkpoint"
                : "of the last seconds before the failure");
}

static bool
record (const struct machine *m)
{
  char text[LOSS_SIZE];
  time_t now = time (NULL);
  struct tm tm;
  size_t used = strftime (text, sizeof text,
                          "accepted at %FT%TZ: ", gmtime_r (&now, &tm));

  describe (m, text + used, sizeof text - used);
  loss_read (m, LOSS_OWN, loss.before);
  loss.recorded = loss_write (m, LOSS_OWN, text);
  return loss.recorded;
}

static void
withdraw (const struct machine *m)
{
  if (loss.recorded)
    loss_write (m, LOSS_OWN, loss.before);
  loss.recorded = false;
}

/* An exit status; the node's text is in FAILURE. */
static int
ask_node (struct machine *m, bool fenced)
{
  json_t *pools = json_array (), *request, *answer = NULL;
  int status;

  for (unsigned p = 0; p < m->facts.n_pools && p < TL_MARK_POOLS; p++)
    json_array_append_new (pools, tl_decimal_json (m->pools[p].is.guid));
  request = json_pack ("{s:s, s:b, s:b, s:b, s:o}", "command", "promote",
                       "accept-loss", true, "fenced", fenced, "force",
                       m->facts.forced, "pools", pools);
  status = control_ask (m->settings.config.control, request, PATIENCE, &answer,
                        m->failure, sizeof m->failure);
  if (status == TL_DONE) {
    status = (int)json_integer_value (json_object_get (answer, "status"));
    fail (m, status, "%s%s", command_word (answer, "text"),
          status == TL_TIMED_OUT
              ? ", and the loss takes effect when it succeeds, even if the "
                "other machine is back by then"
              : "");
  }
  json_decref (request);
  json_decref (answer);
  return status;
}

/* The record comes first: nothing later shows that a spool has lacked writes.
 */
enum tl_result
loss_accept (struct machine *m, bool fenced)
{
  bool lossless = m->facts.node.restored_lossless;
  char text[LOSS_SIZE] = "the spool has every acknowledged write";
  int status;

  if (!lossless)
    describe (m, text, sizeof text);
  if (!announce (m, "promoting this node: %s", text))
    return TL_RESULT_DONE;
  if (!lossless && !record (m))
    return fail (m, TL_FAILED,
                 "the loss is not accepted without a record of it; "
                 "correct that, and run this again");
  status = ask_node (m, fenced);
  loss.accepted = status == TL_DONE;
  if (loss.accepted)
    return TL_RESULT_DONE;
  if (status == TL_REFUSED)
    withdraw (m);
  m->failure_status = status == TL_REFUSED ? TL_REFUSED : TL_FAILED;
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

/* With -m, OpenZFS 2.1 drops the spares and caches: spa_tryimport. */
static void
add_again (struct machine *m, const char *pool, const struct disk *disk)
{
  struct label_read read = {.path = disk->path};
  const char *argv[] = {"zpool", "add", pool, "spare", disk->path, NULL};
  struct run run = {.argv = argv, .limit = m->options.timeout, .patient = true};

  labels_read (&read, 1, SCAN_LIMIT, true);
  if (read.result == LABEL_FOUND && label_is_auxiliary (&read.label) &&
      read.label.guid == disk->guid) {
    if (read.label.state == LABEL_CACHE)
      argv[3] = "cache";
    inform ("adding the %s %s to pool %s again", argv[3], disk->path, pool);
    if (run_aloud (&run) != 0)
      lack (m, "pool %s has lost a %s: run zpool add %s %s %s", pool, argv[3],
            pool, argv[3], disk->path);
    run_clear (&run);
  }
  label_clear (&read.label);
}

/* -m also passes over a missing log vdev that does not use the volume. */
static bool
has_other_logs (struct machine *m, const char *pool, const struct listing *all)
{
  for (unsigned i = 0; i < all->n; i++) {
    const struct listed_leaf *log = &all->leaves[i];
    bool missing = log->class == VDEV_LOG && !log->offline && !log->faulted &&
                   strcmp (log->pool, pool) == 0;

    for (unsigned k = 0; k < all->n && missing; k++)
      missing = all->leaves[k].vdev != log->vdev ||
                !(all->leaves[k].open || pools_is_log (m, all->leaves[k].path));
    if (missing) {
      fail (m, TL_FAILED, "its log %s is missing too: take that offline",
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
misses_log (const struct machine *m, const char *pool,
            const struct listing *all)
{
  for (const struct listed_leaf *log = all->leaves; log < all->leaves + all->n;
       log++)
    if (log->class == VDEV_LOG && strcmp (log->pool, pool) == 0 && !log->open &&
        !log->offline && !log->faulted && pools_is_log (m, log->path))
      return true;
  return false;
}

/* Z2.  Only the locked datasets that need a prompt are noted. */
static void
note_stale_headers (struct machine *m, unsigned p)
{
  struct datasets all;

  zfs_load_keys (m, p);
  if (!datasets_list (m, p, &all))
    lack (m, "zfs does not list the datasets of pool %s", m->pools[p].is.name);
  for (const struct dataset *one = all.at; one < all.at + all.n; one++)
    if (tl_replay_may_be_stale (&one->facts) && !one->facts.stale &&
        !dataset_note_stale (m, one))
      lack (m, "%s may keep the header of the lost log: %s", one->name,
            m->failure);
  datasets_clear (&all);
}

/* ZFS does not say which datasets it objects to.  True if any was reset. */
static bool
reset_headers (struct machine *m, unsigned p)
{
  struct datasets all;
  bool any = false;

  inform ("resetting the intent logs of pool %s", m->pools[p].is.name);
  datasets_list (m, p, &all);
  for (const struct dataset *one = all.at; one < all.at + all.n; one++) {
    if (!tl_replay_can_reset (&one->facts))
      continue;
    if (dataset_reset (m, one, -1)) {
      any = true;
      continue;
    }
    inform ("cannot reset the intent log of %s: %s", one->name, m->failure);
    dataset_note_stale (m, one);
  }
  datasets_clear (&all);
  return any;
}

/* After a refusal, logs_discard has tried to fault the log.  DROPS: the import
 * has just dropped it.  Any import resets, since the first may have been cut
 * short.
 */
static bool
discard (struct machine *m, unsigned p, bool drops)
{
  const char *name = m->pools[p].is.name;
  bool keeps = zfs_keeps_headers (), faulted;
  char refusal[sizeof m->failure];
  struct listing listing;

  if (drops && keeps)
    note_stale_headers (m, p);
  if (logs_discard (m, p))
    return true;
  memcpy (refusal, m->failure, sizeof refusal);
  faulted = listing_with_guids (m->options.timeout, &listing) &&
            !misses_log (m, name, &listing);
  listing_clear (&listing);
  if (faulted && keeps && reset_headers (m, p) && logs_discard (m, p))
    return true;
  if (faulted)
    inform ("%s; the log stays faulted, and the pool writes through", refusal);
  return faulted;
}

enum tl_result
loss_retire_log (struct machine *m, unsigned p)
{
  const struct labelled *pool = &m->pools[p].is;
  struct listing listing;
  bool drops, done;

  if (!announce (m, "taking the lost log of pool %s offline", pool->name))
    return TL_RESULT_DONE;
  if (!listing_with_guids (m->options.timeout, &listing)) {
    lack (m, "pool %s is not served: zpool status fails", pool->name);
    return TL_RESULT_FAILED;
  }
  drops = misses_log (m, pool->name, &listing);
  if (drops) {
    loss.dropped = true;
    if (!loss.recorded) /* the machine that has accepted may be dead */
      record (m);
  }
  done = discard (m, p, drops) && has_other_logs (m, pool->name, &listing);
  if (!done)
    lack (m, "pool %s is not served: %s", pool->name, m->failure);
  for (unsigned i = 0; i < pool->n && m->pool_facts[p].log_dropped; i++)
    if (pool->leaves[i].found && !is_listed (&listing, pool->disks[i].guid))
      add_again (m, pool->name, &pool->disks[i]);
  listing_clear (&listing);
  return done ? TL_RESULT_DONE : TL_RESULT_FAILED;
}

/* An export proves nothing: it keeps the log of a dataset without a replay. */
static bool
needed_no_log (const struct machine *m)
{
  struct listing listing;
  bool unused =
      listing_read (m->options.timeout, &listing) && m->facts.n_pools > 0;

  for (unsigned p = 0; p < m->facts.n_pools && unused; p++) {
    struct log_count logs = pool_count_logs (m, p, &listing);

    unused =
        m->pool_facts[p].usable && logs.all > 0 && logs.offline == logs.all;
  }
  listing_clear (&listing);
  return unused;
}

void
loss_conclude (struct machine *m)
{
  if (!loss.recorded || !m->facts.progress.served)
    return;
  if (loss.accepted && !loss.dropped && needed_no_log (m)) {
    withdraw (m);
    inform ("nothing was lost: each pool had its log offline");
  } else
    inform (
        "the loss stays in twinlog status until you run twinlog failover %s "
        "--acknowledge-loss",
        m->options.volume);
  if (m->facts.node.mark.kind != TL_MARK_NONE)
    inform ("twinlog-pools renews the log when the volume has two copies");
}
