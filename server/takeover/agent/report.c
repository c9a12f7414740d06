/* What the two machines tell each other, through their nodes. */
#include "agent/loss.h"

#include "rules/readiness.h"

#include <stdlib.h>
#include <string.h>

#define EVERY 1000 /* milliseconds */

static const char *const reaches[] = {
    [TL_REACH_ALL] = "all", [TL_REACH_SOME] = "some", [TL_REACH_NONE] = "none"};

static json_t *
report_pool (const struct agent *a, unsigned p)
{
  const struct pool *pool = &a->pools[p];
  json_t *spares = json_array ();

  for (unsigned i = 0; i < pool->n_spares; i++)
    json_array_append_new (spares, tl_decimal_json (pool->spares[i]));
  return json_pack ("{s:o, s:o, s:o, s:o, s:o*}", "guid",
                    tl_decimal_json (pool->is.guid), "name",
                    tl_json_string (pool->is.name), "layout",
                    tl_decimal_json (pool->layout), "spares", spares, "marked",
                    a->pool_facts[p].marked ? json_true () : NULL);
}

static int
report_take_pool (struct agent *a, const json_t *entry)
{
  const char *name = string_in (entry, "name");
  uint64_t guid = decimal_in (entry, "guid");
  const json_t *spares = json_object_get (entry, "spares");
  struct pool *pool;
  int p;

  if (!guid || !name || !name[0] || strchr ("-.", name[0]) ||
      strchr (name, '/'))
    return -1;
  p = pools_add (a, guid, name);
  if (p == -1)
    return -1;
  a->pool_facts[p].marked = status_is_true (entry, "marked");
  pool = &a->pools[p];
  pool->layout = decimal_in (entry, "layout");
  for (pool->n_spares = 0;
       pool->n_spares < SPARES_MAX && pool->n_spares < json_array_size (spares);
       pool->n_spares++)
    pool->spares[pool->n_spares] =
        report_number_of (json_array_get (spares, pool->n_spares));
  return p;
}

static void
report_keep_pools (struct agent *a, const json_t *list)
{
  for (unsigned p = a->facts.n_pools; p-- > 0;) {
    bool keep = a->pool_facts[p].place != TL_POOL_AWAY;
    const json_t *entry;
    size_t i;

    json_array_foreach (list, i, entry)
      keep = keep || decimal_in (entry, "guid") == a->pools[p].is.guid;
    if (!keep)
      pools_remove (a, p);
  }
}

bool
report_move_only (const struct agent *a)
{
  return a->node.peer_findings.has[TL_FINDING_MOVE_ONLY];
}

const char *
report_obstacle_to_move (const struct agent *a)
{
  struct tl_findings findings = a->node.peer_findings;

  TL_FOR_FINDINGS (finding, &a->node.own_findings)
    findings.has[finding] |= tl_finding_is (finding, TL_IS_PARTIAL);
  TL_FOR_FINDINGS (finding, &findings) {
    struct tl_findings one = tl_findings_only (finding);

    one.has[TL_FINDING_MOVE_ONLY] = report_move_only (a);
    if (tl_readiness_for_move (one) == TL_NO)
      return a->node.finding_texts[finding];
  }
  return "see twinlog check";
}

const json_t *
report_of_own_agent (const struct agent *a)
{
  return a->node.own.age < TL_REPORT_VALID ? a->node.own.json : NULL;
}

/* What only this machine has, such as a typed key, counts against the peer. */
static void
look_at_readiness (struct agent *a, const json_t *theirs)
{
  struct tl_peer_seen *peer = &a->facts.peer;
  const json_t *inspection = json_object_get (theirs, "inspection");
  const json_t *some = json_object_get (inspection, "serves-some");
  struct tl_findings standby = a->node.peer_findings;
  struct tl_findings rest = tl_readiness_of_serving (
      a->node.own_findings,
      tl_report_findings (json_object_get (a->node.own.json, "inspection")));

  peer->takes_over = a->node.peer_fence != TL_FENCE_OFF;
  peer->other_fence = a->node.has_peer_parameters && a->facts.node.connected &&
                      a->node.peer_fence != TL_FENCE_RESERVATION;
  peer->partial = tl_readiness_take_partial (&standby);
  peer->partial |= tl_readiness_take_partial (&rest);
  if (some)
    peer->serves_some = json_is_true (some) ? TL_YES : TL_NO;
  peer->unlocks = status_is_true (inspection, "unlocks");
  peer->ready_for_crash = tl_readiness_for_reset (standby, rest);
  peer->ready_for_move = tl_readiness_for_move (standby);
  peer->inspection_age = peer->age + tl_json_age (inspection);
}

/* An earlier release has only "link-down". */
static enum tl_reach
reach_of (const json_t *theirs)
{
  for (enum tl_reach reach = 0; reach <= TL_REACH_NONE; reach++)
    if (status_says (theirs, "links", reaches[reach]))
      return reach;
  return status_is_true (theirs, "link-down") ? TL_REACH_NONE : TL_REACH_ALL;
}

void
report_look (struct agent *a)
{
  const json_t *theirs = a->node.peer.json, *entry;
  const json_t *imports = json_object_get (theirs, "imports");
  struct tl_agent_report *report = &a->facts.peer.report;
  size_t i;

  a->facts.peer = (struct tl_peer_seen){.earlier = !imports,
                                        .current = node_peer_report (a) != NULL,
                                        .age = a->node.peer.age};
  report->view = (uint64_t)number_in (theirs, "view");
  report->quiet = status_is_true (theirs, imports ? "quiet" : "idle");
  report->link_down = status_is_true (theirs, "link-down");
  report->reach = reach_of (theirs);
  report->stops = status_is_true (theirs, "leaving");
  report->gave_up = status_is_true (theirs, "gave-up");
  report->accepts_loss = status_is_true (theirs, LOSS_ACCEPTS);
  keys_of_report (theirs, report);
  report->tried = status_is_true (theirs, "tried");
  report->failed = imports
                       ? status_is_true (theirs, "failed")
                       : report->tried && !status_is_true (theirs, "served");
  imports_of_json (imports, &report->imports);
  json_array_foreach (json_object_get (theirs, "pools"), i, entry)
    if (report->n_pools < TL_POOLS_MAX)
      report->pools[report->n_pools++] = (struct tl_reported_pool){
          .guid = decimal_in (entry, "guid"),
          .imported_txg = decimal_in (entry, "imported-txg"),
          .away = status_says (entry, "place", "away"),
          .suspended = status_says (entry, "health", "SUSPENDED"),
          .importing = status_says (entry, "place", "importing"),
          .vdevs = (unsigned)number_in (entry, "vdevs")};
  look_at_readiness (a, theirs);
  hang_of_report (theirs, &a->facts.peer);
}

void
report_borrow_pools (struct agent *a)
{
  const struct tl_takeover *t = &a->facts;
  /* A pool may have got its log while this machine was away. */
  bool served_last =
      t->node.named_primary && t->node.view >= t->peer.report.view;
  const json_t *entry;
  size_t i;

  if (!tl_takeover_lacks_writes (&t->node) || (t->n_pools > 0 && served_last))
    return;
  json_array_foreach (json_object_get (node_peer_report (a), "pools"), i, entry)
    if (pools_find (a, decimal_in (entry, "guid")) == -1)
      report_take_pool (a, entry);
}

void
report_read (struct watcher *w)
{
  struct agent *a = w->a;
  const json_t *list = json_object_get (node_peer_report (a), "pools"), *entry;
  size_t i;

  report_borrow_pools (a);
  if (a->facts.node.peer_role != TL_PRIMARY || !json_is_array (list))
    return;
  json_array_foreach (list, i, entry) {
    int p = pools_find (a, decimal_in (entry, "guid"));

    /* A pool that is here keeps the name by which the kernel knows it. */
    if (p == -1 || a->pool_facts[p].place == TL_POOL_AWAY)
      report_take_pool (a, entry);
  }
  report_keep_pools (a, list);
}

static json_t *
pools_json (const struct agent *a, const struct tl_agent_report *report)
{
  static const char *const places[] = {[TL_POOL_AWAY] = "away",
                                       [TL_POOL_IMPORTING] = "importing",
                                       [TL_POOL_HERE] = "here"};
  json_t *list = json_array ();

  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    const struct tl_pool_facts *facts = &a->pool_facts[p];
    json_t *entry = report_pool (a, p);
    unsigned found = 0;

    for (unsigned i = 0; i < facts->n_leaves; i++)
      found += facts->leaves[i].found;
    json_object_set_new (entry, "place", json_string (places[facts->place]));
    if (facts->place == TL_POOL_HERE && a->pools[p].health[0])
      json_object_set_new (entry, "health",
                           tl_json_string (a->pools[p].health));
    json_object_set_new (entry, "disks", json_integer (found));
    json_object_set_new (entry, "vdevs", json_integer (report->pools[p].vdevs));
    json_object_set_new (entry, "imported-txg",
                         tl_decimal_json (report->pools[p].imported_txg));
    json_array_append_new (list, entry);
  }
  return list;
}

/* An earlier release imports any pool without a fence if it reads "idle". */
static void
add_facts (const struct agent *a, json_t *into)
{
  struct tl_agent_report report;

  tl_takeover_report (&a->facts, &report);
  if (report.gave_up)
    json_object_set_new (into, "gave-up", json_true ());
  if (report.stops)
    json_object_set_new (into, "leaving", json_true ());
  json_object_set_new (into, "links", json_string (reaches[report.reach]));
  json_object_update_new (
      into, json_pack ("{s:I, s:b, s:b, s:b, s:b, s:b, s:o, s:o}", "view",
                       (json_int_t)report.view, "idle",
                       report.quiet && report.imports.complete &&
                           report.imports.n == 0,
                       "quiet", report.quiet, "link-down", report.link_down,
                       "tried", report.tried, "failed", report.failed,
                       "imports", imports_json (&report.imports), "pools",
                       pools_json (a, &report)));
}

/* See TL_IS_ADVISORY.  The findings of OBJECT may be shared. */
static void
set_advisories_apart (json_t *object)
{
  json_t *findings = json_object (), *advisories = json_object (), *detail;
  const char *word;

  json_object_foreach (json_object_get (object, "findings"), word, detail)
    json_object_set (tl_finding_is (tl_finding_of_word (word), TL_IS_ADVISORY)
                         ? advisories
                         : findings,
                     word, detail);
  json_object_set_new (object, "findings", findings);
  json_object_set_new (object, "advisories", advisories);
}

void
report_soon (struct watcher *w)
{
  w->report_at = 0;
}

void
report_send (struct watcher *w, struct tl_decision next)
{
  const struct agent *a = w->a;
  json_t *report;
  char busy[MISSING_SIZE];
  const char *text;

  w->report_at = w->now + EVERY;
  if (!a->node.takes_reports)
    return; /* the node is away, or of an earlier release */
  if (next.step == TL_STEP_WAIT && next.reason == TL_BECAUSE_NO_PRIMARY)
    next = tl_takeover_advice (&a->facts.node, a->facts.fence);
  text = tl_reason_text (next.reason);
  /* Scripts know a lost log by the node's words. */
  if (next.reason == TL_BECAUSE_POOL_LIVES)
    next = tl_takeover_advice (&a->facts.node, a->facts.fence);
  if (next.reason == TL_BECAUSE_SERVES && (w->turn.unserved || w->lacking[0])) {
    next = (struct tl_decision){TL_STEP_WAIT,
                                w->obstacle ?: TL_BECAUSE_NOT_SERVED, 0};
    text = tl_reason_text (next.reason);
  }
  if (next.reason == TL_BECAUSE_POOL_BUSY) {
    snprintf (busy, sizeof busy, "%s: %s", text, w->held_by);
    text = busy;
  }
  report =
      json_pack ("{s:s, s:s, s:o}", "next", tl_step_word (next.step), "reason",
                 tl_reason_word (next.reason), "text", tl_json_string (text));
  add_facts (a, report);
  inspector_report (w, report);
  services_report (w, report);
  served_report (w, report);
  maintenance_report (a, report);
  hang_report (w, report);
  sentinel_report (w, report);
  replay_report (w, report);
  proof_report (w, report);
  keys_report (w, report);
  write_through_report (w, report);
  loss_report (a, report);
  set_advisories_apart (report);
  set_advisories_apart (json_object_get (report, "inspection"));
  json_object_set_new (
      report, "served",
      json_boolean (w->turn.tried && !w->turn.unserved && !w->lacking[0]));
  machine_report (report);
}
