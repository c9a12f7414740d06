/* Do the pools and the NFS server make progress?  The facts for rules H1 to H4
 * of twinlog-takeover(7).
 */
#include "agent/watcher.h"

#include <inttypes.h>

#define EVERY (3 * TL_SECOND_US / 2)
#define HUSH_AFTER (3 * TL_SECOND_US)
#define SLOW_TXG 4 /* hang-timeouts */
#define NFS_PORT 2049

/* ---- In other jobs ---- */

/* By zpool and not by the labels, since a slow disk may miss a scan. */
json_t *
hang_devices (const struct listing *listing)
{
  json_t *devices = json_object ();

  for (unsigned i = 0; i < listing->n_pools; i++)
    json_object_set_new (devices, listing->pools[i], json_array ());
  for (unsigned i = 0; i < listing->n; i++) {
    const struct listed_leaf *leaf = &listing->leaves[i];

    if (!leaf->on_volume && leaf->path[0] == '/')
      json_array_append_new (json_object_get (devices, leaf->pool),
                             tl_json_string (leaf->path));
  }
  return devices;
}

void
hang_inspect (const struct subject *subject, json_t *into)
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
  json_object_set_new (into, "reads-disks", json_boolean (all));
}

/* ---- The facts ---- */

/* False if NFS may be waiting for the pool.  Most groups end between two looks,
 * and their work is not counted.
 */
static bool
look_at_pool (struct watcher *w, unsigned p, bool judged, uint64_t step)
{
  const struct tl_pool_facts *facts = &w->a->pool_facts[p];
  struct tl_hang *hang = &w->a->facts.hang;
  struct pool *pool = &w->a->pools[p];
  struct tl_pool_work work = {0};
  enum tl_fact history = TL_YES;
  uint64_t txg = 0;

  if (judged && facts->place == TL_POOL_HERE && facts->identified)
    history = machine_pending_txg (pool->is.name, &txg);
  if (txg != 0 && txg == pool->progress.txg)
    work =
        machine_pool_work (json_object_get (w->hangs.devices, pool->is.name));
  tl_progress_of_pool (&pool->progress, txg, work,
                       status_is_true (w->inspector.result, "multihost"), step);
  w->hangs.no_history |= history == TL_NO;
  if (pool->progress.still_for > hang->pool_for)
    hang->pool_for = pool->progress.still_for;
  if (tl_hang_is_long (hang, pool->progress.still_for))
    snprintf (w->hangs.text, sizeof w->hangs.text,
              "pool %.60s makes no progress", pool->is.name);
  return history == TL_YES && pool->progress.txg_for < hang->timeout / 4;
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
  struct tl_hang *hang = &w->a->facts.hang;
  struct hangs *h = &w->hangs;
  bool calls = judged && (runs || h->nfs.seen.answers == TL_NO);
  struct tl_nfs_seen seen = machine_call_nfs (calls ? nfs_port (w) : 0);

  tl_progress_of_nfs (&h->nfs, seen, slow_pool, hang->leaving, step);
  hang->nfs_for = h->nfs.still_for;
  h->unreached_for =
      calls && state == TL_SERVICE_UP && seen.answers == TL_UNKNOWN
          ? h->unreached_for + step
          : 0;
  if (!h->text[0] && tl_hang_is_long (hang, hang->nfs_for))
    snprintf (h->text, sizeof h->text, "nfsd does not answer");
}

static void
read_counters (struct watcher *w, uint64_t now)
{
  struct tl_takeover *t = &w->a->facts;
  struct hangs *h = &w->hangs;
  uint64_t step = tl_progress_step (&h->looked_at, now);
  uint64_t before = tl_hang_lasts (&t->hang), doubt = t->hang.timeout / 4;
  bool judged = tl_hang_is_judged (t), hung = h->text[0], quick = true;

  t->hang.pool_for = 0;
  h->no_history = false;
  h->text[0] = '\0';
  for (unsigned p = 0; p < t->n_pools; p++)
    quick &= look_at_pool (w, p, judged, step);
  look_at_nfs (w, judged, !quick, step);
  if (h->text[0] && !hung)
    inform ("this machine hangs: %s", h->text);
  if (hung && !h->text[0] && judged)
    inform ("the hang has ended");
  /* The pool may be waiting for a disk that it has only just got. */
  if (!h->hushed && t->hang.pool_for >= HUSH_AFTER)
    w->survey_at = 0;
  h->hushed = t->hang.pool_for >= HUSH_AFTER;
  if (t->hang.moves && before < doubt && tl_hang_lasts (&t->hang) >= doubt)
    machine_count_inspections (true);
}

void
hang_configure (struct agent *a)
{
  struct tl_hang *hang = &a->facts.hang;

  if (!a->node.answers)
    return;
  hang->moves = a->node.moves_on_hang && a->node.fence != TL_FENCE_OFF;
  hang->timeout = (uint64_t)a->node.hang_timeout * 1000 ?: TL_HANG_TIMEOUT;
}

void
hang_look (struct watcher *w, bool at_once)
{
  struct tl_takeover *t = &w->a->facts;
  uint64_t now = (uint64_t)machine_now () * 1000;

  hang_configure (w->a);
  if (at_once || now >= w->hangs.looked_at + EVERY)
    read_counters (w, now);
  tl_hang_note (t, &w->turn, now);
}

/* ---- The reports ---- */

static void
add_findings (const struct watcher *w, json_t *report)
{
  const struct agent *a = w->a;
  const struct tl_hang *hang = &a->facts.hang;
  const struct hangs *h = &w->hangs;

  if (h->text[0]) {
    inspect_found (report, TL_FINDING_HANGS, "%s", h->text);
    return;
  }
  for (const struct pool *pool = a->pools; pool < a->pools + a->facts.n_pools;
       pool++)
    if (tl_hang_is_long (hang, pool->progress.txg_for / SLOW_TXG))
      inspect_found (
          report, TL_FINDING_SLOW,
          "transaction group %" PRIu64 " of pool %s has not ended, and %s",
          pool->progress.txg, pool->is.name,
          pool->progress.work.known ? "its disks or threads are at work"
                                    : "its work cannot be counted");
  if (tl_hang_is_long (hang, h->nfs.silent_for))
    inspect_found (report, TL_FINDING_SLOW, "nfsd has no free thread");
  if (h->no_history)
    inspect_found (report, TL_FINDING_UNWATCHED,
                   "set the zfs module's zfs_txg_history to 100");
  if (tl_hang_is_long (hang, h->unreached_for))
    inspect_found (report, TL_FINDING_UNWATCHED,
                   "let nfsd answer TCP port %u of 127.0.0.1", nfs_port (w));
}

static json_int_t
seconds (uint64_t time)
{
  return (json_int_t)(time / TL_SECOND_US);
}

void
hang_report (const struct watcher *w, json_t *report)
{
  const struct tl_takeover *t = &w->a->facts;
  const struct hangs *h = &w->hangs;

  add_findings (w, report);
  json_object_set_new (report, "hang",
                       json_pack ("{s:b, s:I, s:I}", "active", h->text[0],
                                  "pool-seconds", seconds (t->hang.pool_for),
                                  "nfs-seconds", seconds (t->hang.nfs_for)));
  if (t->since_reset < TL_RESET_EVERY)
    json_object_set_new (report, "reset-seconds",
                         json_integer (seconds (t->since_reset) + 1));
  if (h->text[0] && h->nfs.seen.answers != TL_UNKNOWN) {
    json_object_set_new (report, "nfs",
                         json_string (health_word (TL_SERVICE_DOWN)));
    json_object_set_new (report, "nfs-text", tl_json_string (h->text));
  }
}

void
hang_of_report (const json_t *theirs, struct tl_peer_seen *peer)
{
  const json_t *reads =
      json_object_get (json_object_get (theirs, "inspection"), "reads-disks");

  if (reads)
    peer->reads_disks = json_is_true (reads) ? TL_YES : TL_NO;
  peer->report.since_reset =
      (uint64_t)json_integer_value (json_object_get (theirs, "reset-seconds")) *
      TL_SECOND_US;
}
