/* The watcher's attempts, each in a job. */
#include "agent/watcher.h"

/* Milliseconds. */
#define RETRY_MOST 30000
#define ATTEMPT_LIMIT 900000

int
run_worker (struct agent *a, enum tl_goal goal)
{
  if (goal_begin (a) != TL_DONE)
    return TL_FAILED;
  if (goal != TL_GOAL_FOLLOW)
    return goal_give (a, goal);
  services_note (a, RECORD_DISTURBED, false);
  return goal_serve (a);
}

/* The worker tells the watcher of the pools that the log names, and of its
 * obstacle.  A move away from a hang must reach the export (U4).
 */
static json_t *
work (void *state)
{
  struct watcher *w = state;
  struct agent *a = w->a;
  json_t *list = json_array ();
  int status;

  a->options.force = w->turn.flees;
  status = run_worker (a, w->worker_goal);
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    json_t *entry = report_pool (a, p);

    json_object_set_new (entry, "usable",
                         json_boolean (a->pool_facts[p].usable));
    json_array_append_new (list, entry);
  }
  return json_pack ("{s:o, s:b, s:i, s:b, s:b, s:b, s:b, s:o}", "pools", list,
                    "done", status != TL_FAILED, "obstacle", (int)a->obstacle,
                    "waits", a->waits, "start-failed", a->start_failed,
                    "share-failed", a->share_failed, "withdrew",
                    a->serves_again || status == TL_DONE, "holder",
                    tl_json_string (a->holder));
}

static void
read_served (struct watcher *w, const json_t *result)
{
  json_t *list = json_object_get (result, "pools"), *entry;
  size_t i;

  json_array_foreach (list, i, entry) {
    int p = report_take_pool (w->a, entry);

    if (p != -1 && status_is_true (entry, "usable"))
      w->a->pools[p].served = w->a->pools[p].listed =
          w->a->pool_facts[p].identified = true;
  }
  if (list && w->worker_goal == TL_GOAL_FOLLOW)
    report_keep_pools (w->a, list);
}

/* It got its log on the volume, or was imported by another process. */
static bool
is_new (const struct agent *a, unsigned p)
{
  return a->pool_facts[p].place == TL_POOL_HERE && a->pools[p].listed &&
         !a->pools[p].served;
}

/* Without takeover=, a refused import waits for an operator or for the node. */
void
look_at_duty (struct watcher *w)
{
  struct tl_takeover *t = &w->a->facts;
  bool hopeful =
      t->fence != TL_FENCE_OFF || w->node_changed || w->turn.share_failed;
  struct tl_duty_seen seen = {.retries =
                                  w->withdrawn || (w->turn.unserved && hopeful),
                              .pauses = w->now < w->retry.at};

  for (unsigned p = 0; p < t->n_pools; p++)
    seen.new_pool |= is_new (w->a, p);
  t->disturbed = machine_has_record (RECORD_DISTURBED, 0);
  tl_takeover_note_duty (t, &w->turn, seen, w->now);
}

void
start_worker (struct watcher *w, enum tl_goal goal)
{
  static const struct job_kind kind = {"the attempt", work, ATTEMPT_LIMIT,
                                       false};
  struct agent *a = w->a;
  bool recent = w->now < w->scanned_at + PATIENCE &&
                a->facts.fence == TL_FENCE_RESERVATION;

  w->worker_goal = goal;
  w->survey_stale = true;
  w->retry.at = w->now + RETRY_FIRST;
  w->turn.lapsed_since = 0;
  a->beside_survey = w->surveyor.job.id != 0;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    a->pools[p].fresh = a->pools[p].fresh && recent;
  if (!work_start (w, &w->worker, &kind))
    return;
  w->withdrawn = w->node_changed = false;
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    a->pools[p].fresh = false; /* a scan serves one attempt */
    a->pools[p].served |= goal == TL_GOAL_FOLLOW && is_new (a, p);
  }
}

static void
note_attempt (struct watcher *w, const json_t *result)
{
  w->obstacle = (enum tl_reason)number_in (result, "obstacle");
  w->turn.start_failed = status_is_true (result, "start-failed");
  w->turn.share_failed = status_is_true (result, "share-failed");
  w->turn.waits = status_is_true (result, "waits");
  w->turn.tried = w->turn.primary;
  w->turn.unserved = !status_is_true (result, "done");
  if (!w->turn.unserved) {
    w->served_at = w->now;
    w->retry.pause = 0;
    return;
  }
  survey_soon (w, SURVEY_LUNS);
  timer_back_off (&w->retry, w->now, RETRY_FIRST, RETRY_MOST);
}

void
reap_worker (struct watcher *w)
{
  json_t *result;

  if (!work_has_ended (w, &w->worker, &result))
    return;
  read_served (w, result);
  survey_soon (w, SURVEY_POOLS);
  look_at_disks_soon (w, 0);
  if (w->worker_goal == TL_GOAL_FOLLOW)
    note_attempt (w, result);
  else {
    const char *holder = text_in (result, "holder");

    if (holder[0])
      snprintf (w->held_by, sizeof w->held_by, "%s", holder);
    tl_served_note_moved (&w->a->facts.way,
                          !result || status_is_true (result, "withdrew"),
                          holder[0], w->now);
  }
  json_decref (result);
}

void
worker_soon (struct watcher *w, bool afresh)
{
  w->retry = (struct timer){.pause = afresh ? 0 : w->retry.pause};
}
