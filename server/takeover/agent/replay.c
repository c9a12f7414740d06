/* The watcher has the datasets replayed that a takeover has not mounted: rules
 * Z1 and Z2 of twinlog-agent(7).  A job does that in passes, until no
 * dataset is left.
 */
#include "agent/loss.h"

#include <string.h>

/* Milliseconds between two passes. */
#define PAUSE 5000
#define AFTER_FAILURE 60000
#define IDLE_PART 20     /* times as long as the listing ... */
#define IDLE_MOST 120000 /* ... which may only have waited for a disk */

#define NAMED 8 /* datasets in a finding */

/* ---- A pass ---- */

/* LEFT maps the GUID of each dataset that is not done to its obstacle: an
 * object with NAME, WHY and STALE, or null if there is nothing to report.
 */
struct pass {
  struct agent *a;
  const json_t *before; /* LEFT of the last pass; NULL: this is the first */
  json_t *left;
  int lock;
  unsigned mounted;
  bool failed;
  bool insists, trusts; /* as in struct replayer */
  int64_t listing;      /* milliseconds */
};

/* A read-only dataset gets no synchronous writes; it may be a locked backup. */
static void
leave (struct pass *pass, const struct dataset *dataset, const char *why)
{
  const struct tl_dataset *facts = &dataset->facts;

  json_object_set_new (pass->left, dataset->guid,
                       !why || (facts->readonly && !facts->stale)
                           ? json_null ()
                           : json_pack ("{s:s, s:s, s:b}", "name",
                                        dataset->name, "why", why, "stale",
                                        facts->stale));
}

/* A move takes the two locks in the other order, so one of the two sees the
 * other, and no export finds a dataset busy.
 */
static bool
may_mount (struct pass *pass)
{
  if (pass->lock == -1 && !machine_is_locked (VOLUME_LOCK))
    pass->lock = machine_lock (LOGS_LOCK, LOGS_LIMIT);
  return pass->lock != -1 && !machine_is_locked (VOLUME_LOCK);
}

static void
mount (struct pass *pass, const struct dataset *dataset, bool resets)
{
  struct outcome end;

  if (!may_mount (pass)) {
    leave (pass, dataset, NULL);
    return;
  }
  end = machine_change_dataset (resets ? DATASET_RESET : DATASET_REPLAY,
                                dataset, pass->lock);
  if (end.status == 0) {
    pass->mounted++;
    return;
  }
  if (!json_is_object (json_object_get (pass->before, dataset->guid)))
    tl_log (TL_WARNING, "cannot replay the intent log of %s: %s", dataset->name,
            end.text);
  leave (pass, dataset, "cannot be mounted");
  pass->failed = true;
}

static const char *
obstacle (const struct tl_dataset *facts)
{
  if (facts->locked)
    return "locked";
  if (facts->zvol)
    return facts->hidden ? "volmode=none" : "a zvol";
  if (facts->mounted)
    return "mounted";
  if (facts->receiving)
    return "partly received";
  return facts->unlogged ? "sync=disabled" : "read-only";
}

static bool
pass_pool (struct pass *pass, unsigned p)
{
  int64_t began = machine_now ();
  struct datasets all;
  bool listed = machine_datasets (pass->a->pools[p].is.name, &all);
  json_t *record = served_load ();
  bool exported =
      !pass->insists &&
      status_is_true (served_entry (record, &pass->a->pools[p]), "exported");

  json_decref (record);
  pass->listing += machine_now () - began;
  for (struct dataset *one = all.at; listed && one < all.at + all.n; one++) {
    enum tl_replay next, otherwise;

    one->facts.replayed =
        pass->before && !json_object_get (pass->before, one->guid);
    otherwise = tl_replay_next (&one->facts);
    one->facts.exported = exported;
    next = tl_replay_next (&one->facts);
    pass->trusts |= next != otherwise;
    if (next == TL_REPLAY_MOUNT || next == TL_REPLAY_RESET)
      mount (pass, one, next == TL_REPLAY_RESET);
    else if (next != TL_REPLAY_DONE)
      leave (pass, one, obstacle (&one->facts));
  }
  datasets_clear (&all);
  return listed;
}

static bool
is_usable (const struct tl_pool_facts *pool)
{
  return pool->place == TL_POOL_HERE && pool->identified && !pool->suspended;
}

/* NULL if ZFS does not list a pool. */
static json_t *
run_pass (void *state)
{
  struct watcher *w = state;
  struct agent *a = w->a;
  struct pass pass = {a, w->replayer.left, json_object (), .lock = -1,
                      .insists = w->replayer.insists};
  int64_t pause;

  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (is_usable (&a->pool_facts[p]) && !pass_pool (&pass, p))
      return NULL;
  if (pass.mounted > 0)
    inform ("replayed the intent log of %u unmounted dataset%s", pass.mounted,
            pass.mounted == 1 ? "" : "s");
  loss_look_at_replays (a);
  pause = (pass.failed ? AFTER_FAILURE : PAUSE) +
          earlier (IDLE_PART * pass.listing, IDLE_MOST);
  return json_pack ("{s:o, s:I, s:b}", "left", pass.left, "pause",
                    (json_int_t)pause, "trusts", pass.trusts);
}

/* ---- The watcher ---- */

static void
reap (struct watcher *w)
{
  struct replayer *r = &w->replayer;
  json_t *result, *left;

  if (!work_has_ended (w, &r->work, &result))
    return;
  left = json_object_get (result, "left");
  if (!r->outdated && !left) {
    r->due_at = w->now + AFTER_FAILURE;
  } else if (!r->outdated) {
    /* ZFS may have refused the offline because of these datasets. */
    if (w->changer.rules.obstacle == TL_OBSTACLE_REFUSED &&
        !json_equal (left, r->left))
      tl_write_through_retry (&w->changer.rules);
    json_decref (r->left);
    r->left = json_incref (left);
    r->trusts |= status_is_true (result, "trusts");
    r->due_at = w->now + number_in (result, "pause");
    report_soon (w);
  }
  json_decref (result);
}

/* Each import begins again with all datasets.  So does a refused offline after
 * an export, which can keep a log too.
 */
static void
look_at_imports (struct watcher *w)
{
  const struct tl_takeover *t = &w->a->facts;
  struct replayer *r = &w->replayer;
  uint64_t pools = 0;

  for (unsigned p = 0; p < t->n_pools; p++)
    if (is_usable (&t->pools[p]))
      pools += t->pools[p].guid + w->a->pools[p].serial;
  if (pools == r->pools &&
      !(r->trusts && w->changer.rules.obstacle == TL_OBSTACLE_REFUSED))
    return;
  r->insists = pools == r->pools;
  r->trusts = false;
  json_decref (r->left);
  r->left = NULL;
  r->pools = pools;
  r->outdated = true;
  r->due_at = 0;
}

void
replay_turn (struct watcher *w, bool idle)
{
  static const struct job_kind kind = {"the replay of unmounted datasets",
                                       run_pass, LOGS_LIMIT, true};
  const struct tl_takeover *t = &w->a->facts;
  struct replayer *r = &w->replayer;

  look_at_imports (w);
  reap (w);
  if (r->work.job.id || r->pools == 0 || w->now < r->due_at ||
      (r->left && json_object_size (r->left) == 0))
    return;
  if (!idle || t->fence == TL_FENCE_OFF || t->node.role != TL_PRIMARY ||
      t->node.suspended || !work_may_start (w) || t->importing || !t->tried)
    return;
  r->outdated = false;
  r->due_at = w->now + PAUSE;
  work_start (w, &r->work, &kind);
}

static void
add_finding (json_t *left, bool stale, json_t *report, enum tl_finding finding)
{
  char names[360] = "", more[32] = "";
  const json_t *entry;
  const char *guid;
  unsigned n = 0;

  json_object_foreach (left, guid, entry)
    if (json_is_object (entry) && status_is_true (entry, "stale") == stale &&
        n++ < NAMED)
      snprintf (names + strlen (names), sizeof names - strlen (names),
                "%s%s (%s)", n > 1 ? ", " : "", string_in (entry, "name"),
                string_in (entry, "why"));
  if (n > NAMED)
    snprintf (more, sizeof more, " and %u more", n - NAMED);
  if (n > 0)
    inspect_found (report, finding, "%s%s", names, more);
}

/* In a marked view, no intent log is on the volume. */
void
replay_report (const struct watcher *w, json_t *report)
{
  if (w->a->facts.node.mark.kind == TL_MARK_NONE)
    add_finding (w->replayer.left, false, report, TL_FINDING_UNREPLAYED);
  add_finding (w->replayer.left, true, report, TL_FINDING_STALE_LOG);
}
