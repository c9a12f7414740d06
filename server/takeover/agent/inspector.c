/* Inspects the machine in a job, so that a slow answer delays neither the
 * watcher nor its survey, and puts the findings into the report.
 */
#include "agent/inspection.h"
#include "lib/cleanup.h"

#include <string.h>
#include <xxhash.h>

/* Milliseconds. */
#define EVERY 60000
#define SOON 15000       /* ... after the findings have changed */
#define ALERT 600000     /* ... for this long, unless there is none */
#define FOR_SURVEY 10000 /* an inspection waits for a survey that runs */
#define QUIET 60000      /* after the peer was lost, when a takeover may run */

static bool
is_requested (struct watcher *w)
{
  struct inspector *in = &w->inspector;
  const struct tl_agent_report *peer = report_of_peer (w->a);
  int64_t own = in->requests, theirs = in->peer_requests;

  in->requests = machine_count_inspections (false);
  if (peer->has_step)
    in->peer_requests = peer->requests;
  return own != in->requests || theirs != in->peer_requests;
}

/* ---- The job ---- */

/* An inspection is valid for as long as this stays the same. */
static uint64_t
circumstances (const struct watcher *w)
{
  const struct agent *a = w->a;
  const struct tl_takeover *t = &a->facts;
  const uint64_t node[] = {
      t->node.presence, t->node.view,
      t->node.role,     t->node.connected,
      t->fence,         t->host.busy,
      t->host.stopped,  w->turn->primary ? 0 : t->host.links.dead};
  uint64_t sum = XXH64 (node, sizeof node, w->a->required.digest);

  for (unsigned p = 0; p < t->n_pools; p++) {
    const struct pool *pool = &a->pools[p];
    const uint64_t facts[] = {pool->is.guid,
                              pool->layout,
                              pool->scanned_layout,
                              t->pools[p].place,
                              t->pools[p].suspended,
                              t->pools[p].memory.marked &&
                                  t->pools[p].memory.imported_txg == 0};

    sum = XXH64 (facts, sizeof facts, sum);
    sum = XXH64 (pool->health, strlen (pool->health), sum);
    for (unsigned i = 0; i < pool->is.n; i++)
      sum += pool->is.leaves[i].found ? pool->is.disks[i].guid : 0;
  }
  return sum;
}

/* What the watcher's own look at the keys says of the disks. */
static uint64_t
symptoms (const struct agent *a)
{
  uint64_t sum = 0;

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    for (unsigned i = 0; i < a->pool_facts[p].n_leaves; i++) {
      const struct tl_leaf *leaf = &a->pool_facts[p].leaves[i];

      sum += leaf->read + ((uint64_t)(leaf->read && leaf->keys.stranger) << 32);
    }
  return sum;
}

static void
start (struct watcher *w)
{
  struct inspector *in = &w->inspector;
  const struct inspection_input input = {.requests = in->requests,
                                         .peer_requests = in->peer_requests,
                                         .changes_logs =
                                             w->changer.work.job.id != 0,
                                         .cache = in->cache};

  in->due_at = w->now + SOON;
  in->job_requested = in->requested;
  in->requested = in->overtaken = false;
  work_start (w, &in->work, &inspection_job, &input);
}

/* A machine that cannot list its pools any more keeps what it has had, also in
 * a new agent: a standby that has rebooted needs the requirements again.
 */
static void
take_requirements (struct inspector *in, const struct inspection *result)
{
  AUTO_FREE char *kept = machine_load (RECORD_REQUIRED, 0);

  if (result->requirements_size > 0) {
    require_set (&in->own, result->requirements);
    /* No record is better than an outdated one. */
    if (strcmp (kept ?: "", result->requirements) != 0 &&
        !machine_store (RECORD_REQUIRED, 0, result->requirements))
      (void)machine_store (RECORD_REQUIRED, 0, NULL);
  } else if (!in->own.list) {
    require_set (&in->own, kept);
  }
}

static void
take_cache (struct inspector *in, const struct inspection *result)
{
  if (result->cache.n == 0)
    return;
  in->cache.n = 0;
  for (unsigned i = 0; i < result->cache.n; i++)
    *APPEND (in->cache.at, in->cache.n) = result->cache.at[i];
}

static bool
has_changed (const struct inspection *was, const struct inspection *is)
{
  for (enum tl_finding finding = 0; was && finding < TL_FINDINGS; finding++) {
    const char *before = inspect_detail (was, finding),
               *now = inspect_detail (is, finding);

    if (before && now ? strcmp (before, now) != 0 : before != now)
      return true;
  }
  return !was;
}

static bool
is_new (const struct inspector *in, const struct inspection *result,
        enum tl_finding finding)
{
  return inspect_detail (result, finding) &&
         !(in->result && inspect_detail (in->result, finding));
}

/* A disk that has just left its pool looks lost, until this machine has scanned
 * again, and the serving one has listed its vdevs.  A request causes both.
 */
static bool
asks_again (struct watcher *w, const struct inspection *result)
{
  struct inspector *in = &w->inspector;
  bool doubtful =
      is_new (in, result, TL_FINDING_VDEV_MISSING) ||
      (!in->job_requested && (is_new (in, result, TL_FINDING_TOO_FEW_DISKS) ||
                              is_new (in, result, TL_FINDING_DISK_MISSING) ||
                              is_new (in, result, TL_FINDING_LOCAL_DISK)));

  if (!doubtful || !in->result || !w->a->facts.node.connected ||
      machine_count_inspections (true) == -1)
    return false;
  in->scan_after = w->now + 1;
  in->peer_first = w->now + SOON;
  in->due_at = w->now; /* the next turn sees the request first */
  return true;
}

static void
reap (struct watcher *w)
{
  struct inspector *in = &w->inspector;
  struct inspection *result;
  bool clean;

  if (in->overtaken || in->work.overdue || w->hangs.hushed)
    machine_cancel_job (&in->work.job);
  if (!work_has_ended (w, &in->work) || !in->work.result || in->overtaken)
    return;
  result = in->work.result;
  inspection_complete (w, result);
  if (result->is.required_as == TL_AS_PRIMARY)
    take_requirements (in, result);
  take_cache (in, result);
  clean = tl_findings_next (&result->is.found.set, 0) == TL_FINDINGS;
  if (has_changed (in->result, result))
    in->changed_at = w->now;
  in->valid = !asks_again (w, result);
  in->result = work_keep_result (&in->work, in->result);
  in->began = in->work.began;
  if (in->valid && !in->requested && (clean || w->now > in->changed_at + ALERT))
    in->due_at = in->began + EVERY;
  report_soon (w);
}

/* Is a takeover, or the primary's own question to the arbiter, to be expected?
 */
static bool
must_be_quiet (const struct watcher *w)
{
  if (w->turn->primary)
    return w->a->facts.node.suspended;
  return w->primary_lost_at && w->now < w->primary_lost_at + QUIET;
}

static bool
may_start (const struct watcher *w, bool notes_change)
{
  const struct inspector *in = &w->inspector;
  const struct agent *a = w->a;

  if (in->work.job.id || !work_may_start (w) || !a->node.answers ||
      w->now <= in->due_at)
    return false;
  /* The clients and the added services need the CPU, and no peer the result. */
  if (!a->facts.node.connected && !in->requested && w->served_at &&
      w->now < w->served_at + SOON)
    return false;
  if ((w->surveyor.job.id || notes_change) && w->now < in->due_at + FOR_SURVEY)
    return false;
  if (w->hangs.hushed || (!in->requested && must_be_quiet (w)))
    return false;
  if (a->facts.fence == TL_FENCE_OFF)
    return a->node.config && a->node.config->arbiter_disks;
  if (!w->turn->primary && w->now < in->peer_first &&
      inspect_peer_owes (&a->node, in->requests))
    return false;
  if (!require_is_complete (&w->a->required) ||
      (a->facts.n_pools > 0 && w->scan_began < in->scan_after))
    return false;
  /* Before the survey's scan, a pool would seem to have no disks. */
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (a->pools[p].layout != a->pools[p].scanned_layout)
      return false;
  return true;
}

/* An agent that has stopped reporting gets no more pieces. */
static const struct tl_reported_requirements *
listener (const struct agent *a)
{
  return tl_takeover_peer_has_agent (&a->facts) ? &a->node.peer.requirements
                                                : &a->no_report.requirements;
}

static void
exchange_requirements (struct watcher *w)
{
  struct inspector *in = &w->inspector;
  const struct agent *a = w->a;
  const struct tl_reported_requirements *peer =
      &report_of_peer (a)->requirements;

  if (!w->turn->primary || a->facts.n_pools == 0)
    require_set (&in->own, NULL);
  if (require_is_owed (&in->own, listener (a)))
    report_soon (w);
  /* An agent that hangs, or has restarted in a hang, cannot send them again. */
  if (!w->turn->primary && report_has_pool (&a->node.peer) &&
      peer->offered == 0 && require_is_complete (&w->a->required))
    return;
  if (!require_receive (&w->a->required,
                        w->turn->primary ? &a->no_report.requirements : peer))
    return;
  report_soon (w);
  if (require_is_complete (&w->a->required) &&
      pools_lack_required_disk (w->a)) {
    in->scan_after = w->now + 1;
    survey_soon (w, SURVEY_LUNS);
  }
}

void
inspector_soon (struct watcher *w)
{
  w->inspector.due_at = earlier (w->inspector.due_at, w->now);
}

void
inspector_turn (struct watcher *w)
{
  struct inspector *in = &w->inspector;
  uint64_t now, seen = symptoms (w->a);

  exchange_requirements (w);
  now = circumstances (w);
  if (now != in->circumstances) {
    in->circumstances = now;
    in->valid = false;
    in->overtaken = true;
    in->due_at = w->now;
    report_soon (w);
  }
  if (w->a->facts.fence != TL_FENCE_OFF && is_requested (w)) {
    in->requested = w->noter.requested = true;
    in->due_at = w->now;
    survey_soon (w, SURVEY_LUNS);
    report_soon (w);
  }
  reap (w);
  if (!in->work.job.id && seen != in->symptoms) {
    in->symptoms = seen;
    inspector_soon (w);
  }
  if (may_start (w, mounts_turn (w)))
    start (w);
}

/* ---- The report ---- */

void
inspector_report (const struct watcher *w, struct report_draft *draft)
{
  const struct inspector *in = &w->inspector;
  struct tl_agent_report *report = &draft->is;

  report->follows_notes = report->notes_known = true;
  report->requests = in->requests;
  report->requirements =
      require_report (&in->own, &w->a->required, listener (w->a));
  if (w->a->facts.fence != TL_FENCE_OFF)
    state_findings (w, draft);
  if (!w->survey)
    report_found (draft, TL_FINDING_NOT_INSPECTED, "%s", "");
  report->inspection =
      in->result ? inspection_as_reported (in->result) : inspection_kept (w);
  report->inspection.valid = in->valid;
  report->inspection.age = w->now - in->began;
}
