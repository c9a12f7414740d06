/* The facts of the watcher, gathered at each turn. */
#include "agent/watcher.h"

/* Milliseconds. */
#define KEYS_QUIET 10000 /* between two looks at a healthy pair's disks */

void
look_at_node (struct watcher *w)
{
  struct agent *a = w->a;
  const struct tl_node_facts was = w->node, *is = &a->facts.node;
  enum tl_fence fence = a->facts.fence;

  node_look (a);
  if (a->facts.fence != fence && !node_configure (a))
    tl_log (TL_WARNING, "%s", a->failure);
  w->node = *is;
  a->facts.task.accepts_loss = a->node.accepts_loss;
  if (!w->stored && a->keys.own)
    claims_load (w);
  if (is->presence == TL_NODE_SILENT)
    return;
  if (is->role == was.role && is->view == was.view &&
      is->suspended == was.suspended && is->connected == was.connected)
    return;
  w->keys_at = w->refuse_at = 0;
  w->node_changed = true;
  if (is->role == TL_PRIMARY && (!w->turn->primary || w->turn->unserved))
    worker_soon (w, true);
  tl_takeover_note_role (w->turn, is, was.presence);
  /* Scan the disks while the node waits for its turn to ask the arbiter.  A
   * primary that returns may add a disk, and may be lost again between two
   * looks.
   */
  if (is->connected || is->view > was.view + 1) {
    w->primary_lost_at = 0;
    for (unsigned p = 0; p < a->facts.n_pools; p++)
      a->pools[p].fresh = false;
  } else if (was.peer_role == TL_PRIMARY) {
    w->primary_lost_at = w->now;
    survey_soon (w, SURVEY_DISKS);
  }
}

bool
may_be_promoted (const struct watcher *w)
{
  return w->primary_lost_at && !w->turn->primary &&
         w->now < w->primary_lost_at + w->a->node.deadline / 4;
}

void
forget_keys (struct tl_pool_facts *pool)
{
  for (unsigned i = 0; i < pool->n_leaves; i++) {
    pool->leaves[i].read = pool->leaves[i].in_fence = false;
    pool->leaves[i].readable = TL_UNKNOWN;
  }
}

/* Keys that were read while the pool was elsewhere say nothing about now. */
void
look_at_pools (struct watcher *w)
{
  struct agent *a = w->a;
  bool here = false;

  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct tl_pool_facts *pool = &a->pool_facts[p];
    enum tl_pool_place place = pool->place;

    pool_look (a, p, true);
    pool->old_key = a->pools[p].registered_at == 0 ||
                    w->now >= a->pools[p].registered_at + KEY_TRUSTED;
    if (pool->place != place) {
      forget_keys (pool);
      w->keys_at = 0;
      /* F4 needs the labels after an import by hand. */
      w->scan_wanted |= !a->facts.host.busy && a->facts.fence != TL_FENCE_OFF;
    }
    a->pools[p].served &= pool->place == TL_POOL_HERE;
    here = here || pool->place == TL_POOL_HERE;
  }
  a->facts.derived.serving = here && !w->withdrawn;
}

/* A machine that resumes after a pause may have been fenced.  Its node needs a
 * whole deadline to notice.
 */
static bool
peer_is_late (const struct agent *a)
{
  return a->facts.node.connected && 2 * a->node.since_peer > a->node.deadline;
}

void
look_at_disks_soon (struct watcher *w, int64_t pause)
{
  w->keys_at = pause ? machine_now () + pause : 0;
}

/* A worker's fence changes the keys, and is not to be slowed down. */
void
look_at_disks (struct watcher *w)
{
  struct agent *a = w->a;
  const struct tl_node_facts *node = &a->facts.node;
  bool silent = false, alert = !node->connected && node->role != TL_PRIMARY;

  if ((w->lost_since || peer_is_late (a)) &&
      w->keys_at > w->keys_read_at + KEYS_ALERT)
    w->keys_at = w->keys_read_at + KEYS_ALERT;
  if (a->facts.fence != TL_FENCE_RESERVATION || !a->keys.own ||
      w->now < w->keys_at)
    return;
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct tl_pool_facts *pool = &a->pool_facts[p];
    bool away = pool->place == TL_POOL_AWAY, answers = pool->n_leaves == 0;

    forget_keys (pool);
    if (a->facts.host.busy && (away || node->role == TL_PRIMARY) &&
        !node->suspended)
      continue;
    fence_disks (a,
                 (struct tl_decision){TL_STEP_READ_KEYS, TL_BECAUSE_NONE, p});
    sentinel_beat (w);
    for (unsigned i = 0; i < pool->n_leaves; i++) {
      const struct tl_leaf *leaf = &pool->leaves[i];

      answers = answers || leaf->read;
      /* The old primary awaits the end of the peer's fence. */
      alert = alert ||
              (away && leaf->keys.holder == TL_HOLDER_SELF && node->connected);
    }
    if (!away && !answers) {
      silent = true;
      if (!pool->suspended)
        machine_probe_disks (&a->pools[p].is, DISK_LIMIT);
      sentinel_beat (w);
    }
    alert = alert || (!away && (node->role != TL_PRIMARY || node->suspended));
  }
  w->keys_read_at = w->now = machine_now ();
  w->keys_are_new = true;
  a->disks_silent = silent;
  w->keys_at = w->now + (alert ? KEYS_ALERT : KEYS_QUIET);
  look_at_pools (w);
}

/* T4 needs an inspection of the other machine from after the loss. */
static void
look_for_loss (struct watcher *w)
{
  struct tl_takeover *t = &w->a->facts;
  bool lost = tl_takeover_lost (t) != TL_NO;

  if (lost && !w->lost_since && t->fence != TL_FENCE_OFF)
    machine_count_inspections (true);
  w->lost_since = lost ? w->lost_since ?: w->now : 0;
  t->derived.lost_for = lost ? w->now - w->lost_since : 0;
  t->host.shuts_down =
      lost && t->host.leaving && (t->host.shuts_down || machine_is_stopping ());
}

void
look_all (struct watcher *w)
{
  struct tl_takeover *t = &w->a->facts;
  int64_t since_reset;

  w->now = machine_now ();
  reap_worker (w);
  requests_look (w);
  look_at_node (w);
  maintenance_look (w);
  if (machine_probe_peer (&w->a->node, &t->host.silence))
    report_soon (w);
  /* After the node and before the pools, so that the report misses no import.
   */
  t->host.busy = w->worker.job.id || machine_is_locked (VOLUME_LOCK);
  t->host.exporting = !t->host.busy && machine_is_locked (EXPORT_LOCK);
  t->host.busy |= t->host.exporting;
  t->host.importing = machine_is_importing ();
  report_read (w->a);
  survey_turn (w);
  look_at_mark (w);
  w->kernel = machine_kernel_pools ();
  tl_takeover_imports (t, &w->listing, w->kernel);
  look_at_pools (w);
  look_at_txgs (w);
  stop_look (w);
  look_at_duty (w);
  /* After a handover, F5 precedes the worker. */
  if (!t->derived.due || t->node.role != TL_PRIMARY || t->derived.serving ||
      t->node.suspended || t->node.members > 1)
    look_at_disks (w);
  keys_look (w);
  look_for_loss (w);
  tl_takeover_note_failure (t);
  services_look (w);
  hang_look (w, false);
  served_look (w);
  inspector_turn (w);
  /* A clock that was set back by more than an hour does not block T4. */
  since_reset = machine_calendar () - w->reset_at;
  t->derived.since_reset =
      (uint64_t)(since_reset < 0 ? -since_reset : since_reset) * TL_SECOND_MS;
  if (w->now >= w->store_at)
    claims_store (w);
}
