/* The watcher has the datasets replayed that a takeover has not mounted: rules
 * Z1 and Z2 of twinlog-agent(7).  A job does that in passes, until no
 * dataset is left.
 */
#include "agent/loss.h"
#include "lib/cleanup.h"

#include <string.h>

/* Milliseconds between two passes. */
#define PAUSE 5000
#define AFTER_FAILURE 60000
#define IDLE_PART 20     /* times as long as the listing ... */
#define IDLE_MOST 120000 /* ... which may only have waited for a disk */

#define NAMED 8 /* datasets in a finding */

/* ---- A pass ---- */

/* The datasets that a pass could not finish. */
struct unreplayed {
  struct left_dataset {
    char guid[24];
    char name[POOL_NAME_SIZE];
    char why[24]; /* empty: there is nothing to report */
    bool stale;
  } *at;
  unsigned n;
};

struct replay_input {
  bool first;               /* since the import */
  struct unreplayed before; /* by the last pass */
  bool insists;             /* as in struct replayer */
};

struct replay_result {
  struct unreplayed left;
  bool trusts;   /* as in struct replayer */
  int64_t pause; /* until the next pass */
};

struct pass {
  struct agent *a;
  const struct replay_input *in;
  struct replay_result *out;
  json_t *before; /* the index in that of IN, by the GUID */
  int lock;
  unsigned mounted;
  bool failed;
  int64_t listing; /* the time that zfs took for that */
};

/* What the last pass has left of DATASET, or NULL. */
static const struct left_dataset *
find (const struct pass *pass, const struct dataset *dataset)
{
  const json_t *index = json_object_get (pass->before, dataset->guid);

  return index ? &pass->in->before.at[json_integer_value (index)] : NULL;
}

/* A read-only dataset gets no synchronous writes; it may be a locked backup. */
static void
leave (struct pass *pass, const struct dataset *dataset, const char *why)
{
  const struct tl_dataset *facts = &dataset->facts;
  struct left_dataset *left = APPEND (pass->out->left.at, pass->out->left.n);

  *left = (struct left_dataset){0};
  snprintf (left->guid, sizeof left->guid, "%s", dataset->guid);
  if (!why || (facts->readonly && !facts->stale))
    return;
  snprintf (left->name, sizeof left->name, "%s", dataset->name);
  snprintf (left->why, sizeof left->why, "%s", why);
  left->stale = facts->stale;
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
  const struct left_dataset *before = find (pass, dataset);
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
  if (!before || !before->why[0])
    tl_log (TL_WARNING, "cannot replay the intent log of %s: %s", dataset->name,
            end.text);
  leave (pass, dataset, "cannot be mounted");
  pass->failed = true;
}

static const char *
obstacle (const struct tl_dataset *facts)
{
  if (facts->locked)
    return facts->stale && facts->unlogged ? "locked, sync=disabled" : "locked";
  if (facts->zvol)
    return facts->hidden ? "volmode=none" : "a zvol";
  if (facts->mounted)
    return "mounted";
  if (facts->receiving)
    return "partly received";
  return facts->unlogged ? "sync=disabled" : "read-only";
}

/* A repair may reset and mount a dataset while this job waits for the lock. */
static bool
list (struct pass *pass, const char *pool, struct datasets *all)
{
  int64_t began = machine_now ();
  bool listed = machine_datasets (pool, all), resets = false;

  pass->listing += machine_now () - began;
  for (unsigned i = 0; listed && i < all->n; i++)
    resets |= tl_replay_next (&all->at[i].facts) == TL_REPLAY_RESET;
  if (!resets || pass->lock != -1 || !may_mount (pass))
    return listed;
  datasets_clear (all);
  return machine_datasets (pool, all);
}

static bool
pass_pool (struct pass *pass, unsigned p)
{
  AUTO (datasets_clear) struct datasets all = {};
  bool listed = list (pass, pass->a->pools[p].is.name, &all);
  AUTO (served_clear) struct served_record record = served_load (pass->a);
  bool exported = !pass->in->insists && record.pools[p].exported;

  for (struct dataset *one = all.at; listed && one < all.at + all.n; one++) {
    enum tl_replay next, otherwise;

    one->facts.replayed = !pass->in->first && !find (pass, one);
    otherwise = tl_replay_next (&one->facts);
    one->facts.exported = exported;
    next = tl_replay_next (&one->facts);
    pass->out->trusts |= next != otherwise;
    if (next == TL_REPLAY_MOUNT || next == TL_REPLAY_RESET)
      mount (pass, one, next == TL_REPLAY_RESET);
    else if (next != TL_REPLAY_DONE)
      leave (pass, one, obstacle (&one->facts));
  }
  return listed;
}

static bool
is_usable (const struct tl_pool_facts *pool)
{
  return pool->place == TL_POOL_HERE && pool->identified && !pool->suspended;
}

/* It fails if ZFS does not list a pool. */
static bool
run_pass (struct agent *a, const void *input, void *result)
{
  json_auto_t *before = allocated (json_object ());
  struct pass pass = {a, input, result, before, .lock = -1};

  /* A dataset that was not found would count as replayed. */
  for (unsigned i = 0; i < pass.in->before.n; i++)
    if (json_object_set_new_nocheck (before, pass.in->before.at[i].guid,
                                     json_integer (i)) == -1)
      return false;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (is_usable (&a->pool_facts[p]) && !pass_pool (&pass, p))
      return false;
  if (pass.mounted > 0)
    inform ("replayed the intent log of %u unmounted dataset%s", pass.mounted,
            pass.mounted == 1 ? "" : "s");
  loss_look_at_replays (a);
  pass.out->pause = (pass.failed ? AFTER_FAILURE : PAUSE) +
                    earlier (IDLE_PART * pass.listing, IDLE_MOST);
  return true;
}

static const struct job_kind replay_job = {
    .name = "the replay of unmounted datasets",
    .run = run_pass,
    .input = {sizeof (struct replay_input),
              {ARRAY (struct replay_input, before.at, before.n)}},
    .result = {sizeof (struct replay_result),
               {ARRAY (struct replay_result, left.at, left.n)}},
    .limit = LOGS_LIMIT,
    .outwaits = true};

/* ---- The watcher ---- */

static bool
is_same (const struct unreplayed *a, const struct unreplayed *b)
{
  for (unsigned i = 0; i < a->n && i < b->n; i++)
    if (strcmp (a->at[i].guid, b->at[i].guid) != 0 ||
        a->at[i].stale != b->at[i].stale ||
        strcmp (a->at[i].why, b->at[i].why) != 0)
      return false;
  return a->n == b->n;
}

static void
reap (struct watcher *w)
{
  struct replayer *r = &w->replayer;
  const struct replay_result *result;

  if (!work_has_ended (w, &r->work) || r->outdated)
    return;
  result = r->work.result;
  r->due_at = w->now + (result ? result->pause : AFTER_FAILURE);
  if (!result)
    return;
  /* ZFS may have refused the offline because of these datasets. */
  if (w->changer.rules.obstacle == TL_OBSTACLE_REFUSED &&
      !(r->last && is_same (&result->left, &r->last->left)))
    tl_write_through_retry (&w->changer.rules);
  r->trusts |= result->trusts;
  r->last = work_keep_result (&r->work, r->last);
  report_soon (w);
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
  free (r->last);
  r->last = NULL;
  r->pools = pools;
  r->outdated = true;
  r->due_at = 0;
}

void
replay_turn (struct watcher *w, bool idle)
{
  const struct tl_takeover *t = &w->a->facts;
  struct replayer *r = &w->replayer;
  struct replay_input input = {0};

  look_at_imports (w);
  reap (w);
  if (r->work.job.id || r->pools == 0 || w->now < r->due_at ||
      (r->last && r->last->left.n == 0))
    return;
  if (!idle || t->fence == TL_FENCE_OFF || t->node.role != TL_PRIMARY ||
      t->node.suspended || !work_may_start (w) || t->host.importing ||
      !t->memory.turn.tried)
    return;
  r->outdated = false;
  r->due_at = w->now + PAUSE;
  input.first = !r->last;
  input.insists = r->insists;
  if (r->last)
    input.before = r->last->left;
  work_start (w, &r->work, &replay_job, &input);
}

static void
add_finding (const struct unreplayed *left, bool stale,
             struct report_draft *draft, enum tl_finding finding)
{
  char names[360] = "", more[32] = "";
  unsigned n = 0;

  for (const struct left_dataset *one = left->at; one < left->at + left->n;
       one++)
    if (one->why[0] && one->stale == stale && n++ < NAMED)
      snprintf (names + strlen (names), sizeof names - strlen (names),
                "%s%s (%s)", n > 1 ? ", " : "", one->name, one->why);
  if (n > NAMED)
    snprintf (more, sizeof more, " and %u more", n - NAMED);
  if (n > 0)
    report_found (draft, finding, "%s%s", names, more);
}

/* In a marked view, no intent log is on the volume. */
void
replay_report (const struct watcher *w, struct report_draft *draft)
{
  if (!w->replayer.last)
    return;
  if (w->a->facts.node.mark.kind == TL_MARK_NONE)
    add_finding (&w->replayer.last->left, false, draft, TL_FINDING_UNREPLAYED);
  add_finding (&w->replayer.last->left, true, draft, TL_FINDING_STALE_LOG);
}
