/* What the two machines tell each other, through their nodes. */
#include "takeover/watcher.h"
#include "control.h"

#include "control/status_json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

json_t *
report_number (uint64_t number)
{
  return json_sprintf ("%" PRIu64, number);
}

uint64_t
report_number_of (const json_t *text)
{
  return strtoull (json_string_value (text) ?: "", NULL, 10);
}

json_t *
report_pool (const struct pool *pool)
{
  json_t *spares = json_array ();

  for (unsigned i = 0; i < pool->n_spares; i++)
    json_array_append_new (spares, report_number (pool->spares[i]));
  return json_pack ("{s:o, s:o, s:o, s:o}", "guid",
                    report_number (pool->is.guid), "name",
                    tl_json_string (pool->is.name), "layout",
                    report_number (pool->layout), "spares", spares);
}

int
report_take_pool (struct machine *m, const json_t *entry)
{
  const char *name = json_string_value (json_object_get (entry, "name"));
  uint64_t guid = report_number_of (json_object_get (entry, "guid"));
  const json_t *spares = json_object_get (entry, "spares");
  struct pool *pool;
  int p;

  if (!guid || !name || !name[0] || strchr ("-.", name[0]) ||
      strchr (name, '/'))
    return -1;
  p = pools_add (m, guid, name);
  if (p == -1)
    return -1;
  pool = &m->pools[p];
  pool->layout = report_number_of (json_object_get (entry, "layout"));
  for (pool->n_spares = 0;
       pool->n_spares < SPARES_MAX && pool->n_spares < json_array_size (spares);
       pool->n_spares++)
    pool->spares[pool->n_spares] =
        report_number_of (json_array_get (spares, pool->n_spares));
  return p;
}

void
report_keep_pools (struct machine *m, const json_t *list)
{
  for (unsigned p = m->facts.n_pools; p-- > 0;) {
    bool keep = m->pool_facts[p].place != TL_POOL_AWAY;
    const json_t *entry;
    size_t i;

    json_array_foreach (list, i, entry)
      keep = keep || report_number_of (json_object_get (entry, "guid")) ==
                         m->pools[p].is.guid;
    if (!keep)
      pools_remove (m, p);
  }
}

void
report_read (struct watcher *w)
{
  struct machine *m = w->m;
  const json_t *list = json_object_get (node_peer_report (m), "pools"), *entry;
  size_t i;

  if (m->facts.node.peer_role != TL_PRIMARY || !json_is_array (list))
    return;
  json_array_foreach (list, i, entry)
    report_take_pool (m, entry);
  report_keep_pools (m, list);
}

static json_t *
pools_json (const struct machine *m)
{
  static const char *const places[] = {[TL_POOL_AWAY] = "away",
                                       [TL_POOL_IMPORTING] = "importing",
                                       [TL_POOL_HERE] = "here"};
  json_t *list = json_array ();

  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    const struct tl_pool_facts *facts = &m->pool_facts[p];
    json_t *entry = report_pool (&m->pools[p]);
    unsigned found = 0;

    for (unsigned i = 0; i < facts->n_leaves; i++)
      found += facts->leaves[i].found;
    json_object_set_new (entry, "place", json_string (places[facts->place]));
    json_object_set_new (entry, "disks", json_integer (found));
    json_array_append_new (list, entry);
  }
  return list;
}

/* The peer imports without powering this machine off if it reads this (F6). */
static bool
is_idle (const struct watcher *w)
{
  const struct tl_takeover *t = &w->m->facts;

  for (unsigned p = 0; p < t->n_pools; p++)
    if (t->pools[p].place != TL_POOL_AWAY)
      return false;
  return w->surveyed && !t->busy && t->node.role != TL_PRIMARY;
}

void
report_send (struct watcher *w, struct tl_decision next)
{
  const struct machine *m = w->m;
  char path[CONTROL_PATH_SIZE], error[1024];
  json_t *request, *report, *answer = NULL;
  const char *text;

  if (!json_object_get (m->status, "machine"))
    return; /* the node is away, or of an earlier release */
  if (next.step == TL_STEP_WAIT && next.reason == TL_BECAUSE_NO_PRIMARY)
    next = tl_takeover_advice (&m->facts.node, m->facts.fence);
  text = tl_reason_text (next.reason);
  if (next.reason == TL_BECAUSE_SERVES && (w->unserved || w->incomplete)) {
    next = (struct tl_decision){TL_STEP_WAIT,
                                w->obstacle ?: TL_BECAUSE_NOT_SERVED, 0};
    text = tl_reason_text (next.reason);
  }
  request =
      json_pack ("{s:s, s:{s:s, s:s, s:s, s:I, s:b, s:b, s:o}}", "command",
                 "report", "report", "next", tl_step_word (next.step), "reason",
                 tl_reason_word (next.reason), "text", text, "view",
                 (json_int_t)m->facts.node.view, "idle", is_idle (w),
                 "link-down", w->link_down, "pools", pools_json (m));
  inspector_report (w, json_object_get (request, "report"));
  report = json_object_get (request, "report");
  json_object_set_new (report, "tried", json_boolean (w->tried));
  json_object_set_new (
      report, "served",
      json_boolean (w->tried && !w->unserved && !w->incomplete));
  if (control_find (CONTROL_DIRECTORY, m->options.control, m->options.volume,
                    path, error, sizeof error) == TL_DONE)
    control_ask (path, request, CONTROL_ASK_TIMEOUT, &answer, error,
                 sizeof error);
  json_decref (answer);
  json_decref (request);
}
