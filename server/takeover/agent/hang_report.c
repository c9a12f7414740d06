/* Hangs in the machines' reports. */
#include "agent/watcher.h"

#include <inttypes.h>

#define SLOW_TXG 4 /* hang-timeouts */

static void
add_findings (const struct watcher *w, struct report_draft *draft)
{
  const struct agent *a = w->a;
  const struct tl_hang *hang = &a->facts.derived.hang;
  const struct hangs *h = &w->hangs;

  if (h->text[0]) {
    report_found (draft, TL_FINDING_HANGS, "%s", h->text);
    return;
  }
  for (const struct pool *pool = a->pools; pool < a->pools + a->facts.n_pools;
       pool++)
    if (tl_hang_is_long (hang, pool->progress.txg_for / SLOW_TXG))
      report_found (
          draft, TL_FINDING_SLOW,
          "transaction group %" PRIu64 " of pool %s has not ended, and %s",
          pool->progress.txg, pool->is.name,
          pool->progress.work.known ? "its disks or threads are at work"
                                    : "its work cannot be counted");
  if (tl_hang_is_long (hang, h->nfs.silent_for))
    report_found (draft, TL_FINDING_SLOW, "nfsd has no free thread");
  if (h->uncounted && hang->moves && tl_hang_is_judged (&a->facts))
    report_found (draft, TL_FINDING_UNWATCHED,
                  "a pool's work cannot be counted; its vdevs must be block "
                  "devices with 1 in queue/iostats");
  if (h->no_history)
    report_found (draft, TL_FINDING_UNWATCHED,
                  "set the zfs module's zfs_txg_history to 100");
  if (tl_hang_is_long (hang, h->unreached_for))
    report_found (draft, TL_FINDING_UNWATCHED,
                  "let nfsd answer TCP port %u of 127.0.0.1", h->port);
}

void
hang_report (const struct watcher *w, struct report_draft *draft)
{
  const struct tl_takeover *t = &w->a->facts;
  const struct hangs *h = &w->hangs;
  struct tl_agent_report *report = &draft->is;

  add_findings (w, draft);
  report->hang.active = tl_fact_of (h->text[0]);
  report->hang.pool_for = t->derived.hang.pool_for;
  report->hang.nfs_for = t->derived.hang.nfs_for;
  report->uptime = machine_uptime ();
  /* Rounded up, since 0 seconds mean that there was none. */
  if (t->derived.since_reset < TL_RESET_EVERY)
    report->since_reset = t->derived.since_reset + TL_SECOND_MS;
  if (h->text[0] && h->nfs.seen.answers != TL_UNKNOWN) {
    report->services.nfs = health_word (TL_SERVICE_DOWN);
    report->services.nfs_text = h->text;
  }
}
