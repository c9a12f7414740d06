/* Do the pools and the NFS server make progress?  The facts for rules U1 to U4
 * of twinlog-agent(7).
 */
#include "agent/watcher.h"

#define EVERY (9 * TL_SECOND_MS / 10) /* each turn of an idle watcher */
#define HUSH_AFTER (3 * TL_SECOND_MS)
#define NFS_PORT 2049

/* ---- In the inspection ---- */

void
hang_inspect (const struct subject *subject, struct inspection *into)
{
  const json_t *disk;
  bool all = true;

  FOR_REQUIRED (subject->required, "disk", disk)
    if ((require_number (disk, LEAF_STATE) & (LEAF_OPEN | LEAF_NO_DISK)) ==
            LEAF_OPEN &&
        require_number (disk, LEAF_NEEDED) > 0)
      all = all && inspect_has_disk (subject, require_guid (disk));
  /* An agent that has started during the hang may have sent no list. */
  for (unsigned p = 0; p < subject->facts->n_pools && !subject->required; p++)
    for (unsigned i = 0; i < subject->pools[p]->n; i++) {
      const struct tl_leaf *leaf = &subject->pools[p]->leaves[i];

      all = all && (leaf->found || leaf->offline || leaf->distributed ||
                    leaf->needed == 0);
    }
  into->is.reads_disks = tl_fact_of (all);
}

/* ---- The facts ---- */

/* NULL unless the last survey has listed the pool NAME. */
static const struct range *
find_devices (const struct watcher *w, const char *name)
{
  const struct pool_devices *all = &w->hangs.devices;

  for (unsigned p = 0; p < all->n_pools; p++)
    if (strcmp (all->pools[p].name, name) == 0)
      return &all->pools[p].devices;
  return NULL;
}

static struct tl_pool_work
count_work (const struct watcher *w, const struct range *devices,
            struct tl_awaited_disk awaited)
{
  return devices ? machine_pool_work (w->hangs.devices.devices + devices->first,
                                      devices->n, awaited)
                 : machine_pool_work (NULL, 0, awaited);
}

/* False if NFS may be waiting for the pool.  Most groups end between two looks,
 * and their work is not counted.
 */
static bool
look_at_pool (struct watcher *w, unsigned p, bool judged, uint64_t step)
{
  const struct tl_pool_facts *facts = &w->a->pool_facts[p];
  struct tl_hang *hang = &w->a->facts.derived.hang;
  struct pool *pool = &w->a->pools[p];
  const struct range *devices = find_devices (w, pool->is.name);
  const struct inspection *inspected = w->inspector.result;
  struct tl_pool_work work = {0};
  enum tl_fact history = TL_YES;
  uint64_t txg = 0;

  if (judged && facts->place == TL_POOL_HERE && facts->identified)
    history = machine_pending_txg (pool->is.name, &txg);
  if (txg != 0 && txg == pool->progress.txg)
    work = count_work (w, devices, pool->progress.work.awaited);
  if (devices && history == TL_YES && w->hangs.counted_at == w->now)
    w->hangs.uncounted |= !count_work (w, devices, work.awaited).known;
  tl_progress_of_pool (&pool->progress, txg, work,
                       inspected && inspected->is.multihost == TL_YES, step);
  w->hangs.no_history |= history == TL_NO;
  if (pool->progress.still_for > hang->pool_for)
    hang->pool_for = pool->progress.still_for;
  if (tl_hang_is_long (hang, pool->progress.still_for))
    snprintf (w->hangs.text, sizeof w->hangs.text,
              "pool %.60s makes no progress", pool->is.name);
  return history == TL_YES && pool->progress.txg_for < hang->timeout / 4;
}

/* nfsd may also wait for a pool that is not the volume's, or that no survey has
 * listed yet. */
static bool
is_any_pool_slow (struct watcher *w, uint64_t step)
{
  struct tl_pool_progress *pool = w->hangs.all;
  bool slow = w->listing.stamp != w->kernel.stamp;

  for (unsigned p = 0; p < w->hangs.devices.n_pools; p++) {
    uint64_t txg;

    machine_pending_txg (w->hangs.devices.pools[p].name, &txg);
    tl_progress_of_pool (pool, txg, (struct tl_pool_work){0}, false, step);
    slow = slow || pool->txg_for >= w->a->facts.derived.hang.timeout / 4;
    pool += pool + 1 < w->hangs.all + POOLS_MAX;
  }
  return slow;
}

static uint64_t
count_reads (const struct watcher *w)
{
  uint64_t reads = 0;

  for (unsigned p = 0; p < w->a->facts.n_pools; p++)
    reads += count_work (w, find_devices (w, w->a->pools[p].is.name),
                         (struct tl_awaited_disk){0})
                 .reads;
  return reads;
}

static unsigned
nfs_port (const struct watcher *w)
{
  const json_t *setting;

  FOR_REQUIRED (w->inspector.own.list, "nfs", setting)
    if (strcmp (require_text (setting, 1), "nfsd port") == 0)
      return (uint16_t)strtoul (require_text (setting, 2), NULL, 10)
                 ?: NFS_PORT;
  return NFS_PORT;
}

/* A server that does not stop is still watched, whatever its unit says. */
static void
look_at_nfs (struct watcher *w, bool judged, bool slow_pool, uint64_t step)
{
  enum tl_service_state state = w->services[SERVICE_NFS].is.state;
  bool runs = state != TL_SERVICE_OFF && state != TL_SERVICE_STOPPED;
  struct tl_hang *hang = &w->a->facts.derived.hang;
  struct hangs *h = &w->hangs;
  bool calls = judged && (runs || h->nfs.seen.answers == TL_NO);
  struct tl_nfs_seen seen;

  h->port = calls ? nfs_port (w) : 0;
  seen = machine_call_nfs (h->port);

  if (seen.answers == TL_NO) {
    slow_pool |= is_any_pool_slow (w, step);
    seen.reads = count_reads (w);
  }
  tl_progress_of_nfs (&h->nfs, seen, slow_pool, hang->leaving, step);
  hang->nfs_for = h->nfs.silent_for ? h->nfs.still_for : 0;
  hang->nfs_idle_for = h->nfs.idle_for;
  h->unreached_for =
      calls && state == TL_SERVICE_UP && seen.answers == TL_UNKNOWN
          ? h->unreached_for + step
          : 0;
  if (!h->text[0] && tl_hang_of_nfs (hang))
    snprintf (h->text, sizeof h->text, "nfsd does not answer");
}

static void
read_counters (struct watcher *w, uint64_t now)
{
  struct tl_takeover *t = &w->a->facts;
  struct hangs *h = &w->hangs;
  uint64_t step = tl_progress_step (&h->looked_at, now);
  uint64_t before = tl_hang_lasts (&t->derived.hang),
           doubt = t->derived.hang.timeout / 4;
  bool judged = tl_hang_is_judged (t), hung = h->text[0], quick = true;

  /* A link that drops ends no hang, and the other machine must not think so. */
  judged |= hung && t->node.role == TL_PRIMARY && t->node.suspended;
  t->derived.hang.pool_for = 0;
  h->no_history = false;
  if (judged && w->now >= h->counted_at + PATIENCE) {
    h->counted_at = w->now;
    h->uncounted = false;
  }
  h->text[0] = '\0';
  for (unsigned p = 0; p < t->n_pools; p++)
    quick &= look_at_pool (w, p, judged, step);
  look_at_nfs (w, judged, !quick, step);
  if (h->text[0] && !hung)
    tl_log (TL_ERROR, "this machine hangs: %s", h->text);
  if (hung && !h->text[0] && judged)
    tl_log (TL_NOTICE, "the hang has ended");
  /* The pool may be waiting for a disk that it has only just got. */
  if (!h->hushed && t->derived.hang.pool_for >= HUSH_AFTER)
    survey_soon (w, SURVEY_POOLS);
  h->hushed = t->derived.hang.pool_for >= HUSH_AFTER;
  if (t->derived.hang.moves && before < doubt &&
      tl_hang_lasts (&t->derived.hang) >= doubt)
    machine_count_inspections (true);
}

void
hang_configure (struct agent *a)
{
  struct tl_hang *hang = &a->facts.derived.hang;

  if (!a->node.answers)
    return;
  hang->moves = a->node.moves_on_hang && a->node.fence != TL_FENCE_OFF;
  hang->timeout = (uint64_t)a->node.hang_timeout ?: TL_HANG_TIMEOUT;
}

void
hang_look (struct watcher *w, bool at_once)
{
  struct tl_takeover *t = &w->a->facts;
  uint64_t now = machine_now ();

  hang_configure (w->a);
  if (at_once || now >= w->hangs.looked_at + EVERY)
    read_counters (w, now);
  tl_hang_note (t, now);
}
