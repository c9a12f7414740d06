/* Hangs in the machines' reports. */
#include "agent/watcher.h"

#include <inttypes.h>

#define SLOW_TXG 4 /* hang-timeouts */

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
  if (h->uncounted && hang->moves && tl_hang_is_judged (&a->facts))
    inspect_found (report, TL_FINDING_UNWATCHED,
                   "a pool's work cannot be counted; its vdevs must be block "
                   "devices with 1 in queue/iostats");
  if (h->no_history)
    inspect_found (report, TL_FINDING_UNWATCHED,
                   "set the zfs module's zfs_txg_history to 100");
  if (tl_hang_is_long (hang, h->unreached_for))
    inspect_found (report, TL_FINDING_UNWATCHED,
                   "let nfsd answer TCP port %u of 127.0.0.1", h->port);
}

static json_int_t
seconds (uint64_t time)
{
  return (json_int_t)(time / TL_SECOND_MS);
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
  json_object_set_new (report, "reset",
                       json_pack ("{s:o, s:o}", "announced",
                                  tl_decimal_json (t->reset), "seen",
                                  tl_decimal_json (t->peer.report.reset)));
  json_object_set_new (report, "uptime-seconds",
                       json_real ((double)machine_uptime () / TL_SECOND_MS));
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
  const json_t *reset = json_object_get (theirs, "reset");

  peer->report.heeds_resets = reset != NULL;
  peer->report.reset = decimal_in (reset, "announced");
  peer->report.seen = decimal_in (reset, "seen");
  peer->report.uptime = tl_report_uptime (theirs);
  if (reads)
    peer->reads_disks = json_is_true (reads) ? TL_YES : TL_NO;
  peer->report.since_reset =
      (uint64_t)number_in (theirs, "reset-seconds") * TL_SECOND_MS;
}
