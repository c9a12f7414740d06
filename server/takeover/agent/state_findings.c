/* The findings that the watcher has without an inspection. */
#include "agent/watcher.h"

/* The pool has no log on the volume, and the primary has left it alone. */
static bool
is_independent (const struct agent *a, unsigned p)
{
  return !report_find_pool (&a->facts.peer.report, a->pool_facts[p].guid) &&
         !a->pools[p].listed && tl_takeover_peer_reports (&a->facts);
}

static void
add_pool_state (const struct watcher *w, struct report_draft *draft)
{
  const struct agent *a = w->a;
  bool primary = a->facts.node.role == TL_PRIMARY;

  if (primary && a->facts.n_pools == 0)
    report_found (draft, TL_FINDING_NO_POOL, "%s", "");
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    const struct tl_pool_facts *pool = &a->pool_facts[p];
    const char *name = a->pools[p].is.name;

    if (primary && (pool->place != TL_POOL_HERE || pool->suspended))
      report_found (draft, TL_FINDING_POOL_AWAY, "%s", name);
    else if (primary && (w->turn->unserved || served_lacks_dataset (w)[0]))
      report_found (draft, TL_FINDING_NOT_SERVED, "%s",
                    served_lacks_dataset (w));
    else if (!primary && pool->place != TL_POOL_AWAY && !is_independent (a, p))
      report_found (draft, TL_FINDING_POOL_ON_STANDBY, "%s", name);
  }
}

void
state_findings (const struct watcher *w, struct report_draft *draft)
{
  const struct agent *a = w->a;

  if (a->facts.host.busy)
    report_found (draft, TL_FINDING_BUSY, "%s", "");
  else if (w->survey)
    add_pool_state (w, draft);
  if (a->facts.node.role != TL_PRIMARY && machine_has_record (RECORD_FAILED, 0))
    report_found (draft, TL_FINDING_FAILED_BEFORE, "%s", "");
  if (peer_serves (&a->facts.node) &&
      tl_takeover_cannot_replay (machine_zfs ().release,
                                 a->facts.memory.peer_zfs))
    report_found (draft, TL_FINDING_OLDER_ZFS, "%s", "");
  if (a->facts.node.role == TL_PRIMARY && a->facts.node.suspended)
    report_found (draft, TL_FINDING_SUSPENDED, "%s", "");
  if (a->facts.node.arbiter_fails &&
      !(w->inspector.valid &&
        inspect_detail (w->inspector.result, TL_FINDING_NO_RECORD)))
    report_found (draft, TL_FINDING_ARBITER_LOST, "%s",
                  command_word (a->node.json, "arbiter-reason"));
  /* The inspection finds the links of single addresses. */
  if (a->facts.host.links.watched == TL_NO && a->node.config &&
      (!a->facts.host.links.watched_has_address ||
       tl_links_reach (&a->facts.host.links) == TL_REACH_NONE))
    report_found (draft, TL_FINDING_LINK_DOWN, "%s",
                  a->node.config->watch_link);
}
