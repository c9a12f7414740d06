/* Inspects the machine in a job, so that a slow answer delays neither the
 * watcher nor its survey, and puts the findings into the report.
 */
#include "agent/watcher.h"

#include <string.h>
#include <xxhash.h>

/* Milliseconds. */
#define EVERY 60000
#define SOON 15000       /* ... after the findings have changed */
#define ALERT 600000     /* ... for this long, unless there is none */
#define MOST 120000      /* for one inspection */
#define FOR_SURVEY 10000 /* an inspection waits for a survey that runs */
#define QUIET 60000      /* after the peer was lost, when a takeover may run */

static bool
is_requested (struct watcher *w)
{
  struct inspector *in = &w->inspector;
  const json_t *peer = json_object_get (node_peer_report (w->a), "requests");
  int64_t own = in->requests, theirs = in->peer_requests;

  in->requests = machine_count_inspections (false);
  if (peer)
    in->peer_requests = json_integer_value (peer);
  return own != in->requests || theirs != in->peer_requests;
}

/* ---- The job ---- */

/* An inspection is valid for as long as this stays the same. */
static uint64_t
circumstances (const struct watcher *w)
{
  const struct agent *a = w->a;
  const struct tl_takeover *t = &a->facts;
  const uint64_t node[] = {t->node.presence,
                           t->node.view,
                           t->node.role,
                           t->node.connected,
                           t->fence,
                           t->busy,
                           w->turn.primary ? 0 : t->links.dead};
  uint64_t sum = XXH64 (node, sizeof node, w->a->required.digest);

  for (unsigned p = 0; p < t->n_pools; p++) {
    const struct pool *pool = &a->pools[p];
    const uint64_t facts[] = {
        pool->is.guid,
        pool->layout,
        pool->scanned_layout,
        t->pools[p].place,
        t->pools[p].suspended,
        t->pools[p].marked && t->pools[p].imported_txg == 0};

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

struct inspection_input {
  int64_t requests, peer_requests;
  bool changes_logs; /* a job of the watcher does */
  char *cache;
  unsigned cache_size;
};

struct inspection_text {
  char *text;
  unsigned size;
};

/* It fails if the node does not answer, since nothing was compared then. */
static bool
inspect (struct agent *a, const void *input, void *result)
{
  const struct inspection_input *in = input;
  struct inspection_text *out = result;
  json_t *into = json_pack ("{s:{}, s:{}, s:o, s:I, s:I}", "findings", "cache",
                            "checked", tl_decimal_json (a->required.digest),
                            "requests", (json_int_t)in->requests,
                            "peer-requests", (json_int_t)in->peer_requests);
  struct subject subject;

  if (!node_configure (a) && a->node.config)
    inspect_found (into, TL_FINDING_FILE_INVALID, "%s", "");
  subject = pools_as_subject (a);
  subject.required = a->required.list;
  subject.cache = in->cache_size ? json_loads (in->cache, 0, NULL) : NULL;
  machine_inspect (&subject, into);
  hang_inspect (&subject, into);
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (a->facts.fence != TL_FENCE_OFF &&
        a->pool_facts[p].place == TL_POOL_AWAY && a->pools[p].checked)
      inspect_found (into, TL_FINDING_NAME_TAKEN, "%s", a->pools[p].is.name);
  proof_inspect (a, into);
  /* A log is offline without a mark during each change of write-through. */
  if ((in->changes_logs || machine_is_locked (LOGS_LOCK)) &&
      json_object_del (json_object_get (into, "findings"),
                       tl_finding_word (TL_FINDING_LOG_UNUSED)) == 0)
    inspect_found (into, TL_FINDING_BUSY, "a change of the logs");
  out->text = json_dumps (into, 0);
  out->size = (unsigned)strlen (out->text) + 1;
  return a->node.answers;
}

static void
start (struct watcher *w)
{
  static const struct job_kind kind = {
      .name = "the inspection",
      .run = inspect,
      .input = {sizeof (struct inspection_input),
                {ARRAY (struct inspection_input, cache, cache_size)}},
      .result = {sizeof (struct inspection_text),
                 {ARRAY (struct inspection_text, text, size)}},
      .limit = MOST};
  struct inspector *in = &w->inspector;
  char *cache = json_dumps (in->cache, 0);
  const struct inspection_input input = {
      in->requests, in->peer_requests, w->changer.work.job.id != 0, cache,
      cache ? (unsigned)strlen (cache) + 1 : 0};

  in->due_at = w->now + SOON;
  in->job_requested = in->requested;
  in->requested = in->overtaken = false;
  work_start (w, &in->work, &kind, &input);
  free (cache);
}

/* A machine that cannot list its pools any more keeps its last requirements. */
static void
take_private_parts (struct inspector *in, json_t *result)
{
  if (json_object_get (result, "requirements"))
    require_set (&in->own, json_object_get (result, "requirements"));
  if (json_object_size (json_object_get (result, "cache")) > 0) {
    json_decref (in->cache);
    in->cache = json_incref (json_object_get (result, "cache"));
  }
  json_object_del (result, "requirements");
  json_object_del (result, "cache");
}

/* Without requirements, neither machine can repeat its findings about the
 * pools.  The last ones stay, and the node keeps them for a new agent too.
 */
static bool
keep_findings (const struct watcher *w, json_t *result)
{
  const struct inspector *in = &w->inspector;
  const json_t *peer = w->a->node.peer.json;
  const json_t *last =
      in->result ?: json_object_get (w->a->node.own.json, "inspection");
  const char *role = w->turn.primary ? "primary" : "standby", *word;
  bool knows = w->turn.primary ? json_object_get (result, "requirements")
                               : w->a->required.list;
  bool keeps = !knows && status_says (last, "required-as", role) &&
               (w->turn.primary || tl_report_has_pool (peer));
  json_t *detail;

  if (knows || keeps)
    json_object_set_new (result, "required-as", json_string (role));
  if (!keeps)
    return false;
  for (const char **key = WORDS ("multihost", "serves-some"); *key; key++)
    json_object_set (result, *key, json_object_get (last, *key));
  json_object_foreach (json_object_get (last, "findings"), word, detail)
    if (tl_finding_is (tl_finding_of_word (word), TL_IS_OF_POOLS))
      json_object_set (json_object_get (result, "findings"), word, detail);
  return true;
}

static bool
is_new (const struct inspector *in, const json_t *result,
        enum tl_finding finding)
{
  const char *word = tl_finding_word (finding);

  return json_object_get (json_object_get (result, "findings"), word) &&
         !json_object_get (json_object_get (in->result, "findings"), word);
}

/* A disk that has just left its pool looks lost, until this machine has scanned
 * again, and the serving one has listed its vdevs.  A request causes both.
 */
static bool
asks_again (struct watcher *w, const json_t *result)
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
  json_t *result, *findings;

  if (in->overtaken || in->work.overdue || w->hangs.hushed)
    machine_cancel_job (&in->work.job);
  if (!work_has_ended (w, &in->work))
    return;
  result = in->work.result
               ? json_loads (((struct inspection_text *)in->work.result)->text,
                             0, NULL)
               : NULL;
  if (!result || in->overtaken) {
    json_decref (result);
    return;
  }
  keep_findings (w, result);
  take_private_parts (in, result);
  findings = json_object_get (result, "findings");
  if (!json_equal (findings, json_object_get (in->result, "findings")))
    in->changed_at = w->now;
  in->valid = !asks_again (w, result);
  json_decref (in->result);
  in->result = result;
  in->began = in->work.began;
  if (in->valid && !in->requested &&
      (json_object_size (findings) == 0 || w->now > in->changed_at + ALERT))
    in->due_at = in->began + EVERY;
  report_soon (w);
}

/* Is a takeover, or the primary's own question to the arbiter, to be expected?
 */
static bool
must_be_quiet (const struct watcher *w)
{
  if (w->turn.primary)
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
  if (!w->turn.primary && w->now < in->peer_first &&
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
static const json_t *
listener (const struct agent *a)
{
  return tl_takeover_peer_has_agent (&a->facts) ? node_peer_report (a) : NULL;
}

static void
exchange_requirements (struct watcher *w)
{
  struct inspector *in = &w->inspector;
  const struct agent *a = w->a;
  const json_t *peer = node_peer_report (a);

  if (!w->turn.primary || a->facts.n_pools == 0)
    require_set (&in->own, NULL);
  if (require_is_owed (&in->own, listener (a)))
    report_soon (w);
  /* An agent that hangs, or has restarted in a hang, cannot send them again. */
  if (!w->turn.primary && tl_report_has_pool (a->node.peer.json) &&
      !require_is_offered (peer) && require_is_complete (&w->a->required))
    return;
  if (!require_receive (&w->a->required, w->turn.primary ? NULL : peer))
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
inspector_report (const struct watcher *w, json_t *report)
{
  const struct inspector *in = &w->inspector;
  json_t *inspection = json_copy (in->result);

  json_object_set_new (report, "requests", json_integer (in->requests));
  json_object_set_new (
      report, "requirements",
      require_report (&in->own, &w->a->required, listener (w->a)));
  mounts_report (report);
  json_object_set_new (report, "findings", json_object ());
  if (w->a->facts.fence != TL_FENCE_OFF)
    state_findings (w, report);
  if (!w->surveyed)
    inspect_found (report, TL_FINDING_NOT_INSPECTED, "%s", "");
  if (!inspection) {
    inspection = json_pack ("{s:{}}", "findings");
    if (!keep_findings (w, inspection)) {
      json_decref (inspection);
      return;
    }
  }
  json_object_set_new (inspection, "valid", json_boolean (in->valid));
  json_object_set_new (inspection, "seconds-old",
                       json_real ((double)(w->now - in->began) / 1000));
  json_object_set_new (report, "inspection", inspection);
}
