/* The facts of the watcher, gathered at each turn. */
#include "agent/watcher.h"
#include "lib/clock.h"
#include "lib/facts.h"
#include "machine/inspect/inspect.h"

#include <string.h>
#include <time.h>

/* Milliseconds. */
#define KEYS_QUIET                                                             \
  10000 /* between two looks at the disks of a healthy pair                    \
         */
#define RETRY_AFTER_MOVE 5000
#define KEY_TRUSTED 60000 /* an iSCSI session may have been replaced since */

static uint64_t
microseconds_since (const struct watcher *w, int64_t since)
{
  return since ? (uint64_t)(w->now - since) * 1000 : 0;
}

/* *SINCE is when the condition began to hold, or 0. */
static void
track (const struct watcher *w, int64_t *since, bool holds)
{
  if (!holds || !*since)
    *since = holds ? w->now : 0;
}

void
look_at_node (struct watcher *w)
{
  struct machine *m = w->m;
  const struct tl_node_facts was = m->facts.node, *is = &m->facts.node;
  enum tl_fence fence = m->facts.fence;

  node_look (m);
  if (m->facts.fence != fence && !node_configure (m))
    inform ("%s", m->failure);
  m->facts.accepts_loss = status_says (
      json_object_get (m->status, "parameters"), "on-log-loss", "accept");
  if (!w->stored && m->keys.own)
    claims_load (w);
  if (is->presence == TL_NODE_SILENT)
    return;
  if (is->role == was.role && is->view == was.view &&
      is->suspended == was.suspended && is->connected == was.connected)
    return;
  w->keys_at = w->refuse_at = 0;
  w->node_changed = true;
  if (is->role == TL_PRIMARY && (!w->turn.primary || w->turn.unserved)) {
    w->retry_at = w->now;
    w->retry_pause = RETRY_FIRST;
  }
  tl_takeover_note_role (&w->turn, is, was.presence);
  /* Scan the disks while the node waits for its turn to ask the arbiter.  A
   * primary that returns may add a disk, and may be lost again between two
   * looks.
   */
  if (is->connected || is->view > was.view + 1) {
    w->primary_lost_at = 0;
    for (unsigned p = 0; p < m->facts.n_pools; p++)
      m->pools[p].fresh = false;
  } else if (was.peer_role == TL_PRIMARY) {
    w->primary_lost_at = w->now;
    w->scan_wanted = true;
    w->survey_at = 0;
  }
}

bool
may_be_promoted (const struct watcher *w)
{
  double deadline =
      json_number_value (json_object_get (w->m->status, "deadline-seconds"));

  return w->primary_lost_at && !w->turn.primary &&
         w->now < w->primary_lost_at + (int64_t)(deadline * 1000 / 4);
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
  struct machine *m = w->m;
  bool here = false;

  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    struct tl_pool_facts *pool = &m->pool_facts[p];
    enum tl_pool_place place = pool->place;

    pool_look (m, p, true);
    pool->old_key = m->pools[p].registered_at == 0 ||
                    w->now >= m->pools[p].registered_at + KEY_TRUSTED;
    if (pool->place != place) {
      forget_keys (pool);
      w->keys_at = 0;
      /* F4 needs the labels after an import by hand. */
      w->scan_wanted |= !m->facts.busy && m->facts.fence != TL_FENCE_OFF;
    }
    if (place == TL_POOL_HERE && pool->place == TL_POOL_AWAY && m->facts.busy &&
        m->facts.fence != TL_FENCE_OFF)
      w->exported = true;
    /* A pool that got its log on the volume, or was imported by hand. */
    if (pool->place != TL_POOL_HERE)
      m->pools[p].served = false;
    else if (m->pools[p].listed && !m->pools[p].served && !m->facts.busy) {
      m->pools[p].served = true;
      w->retry_at = w->now;
    }
    here = here || pool->place == TL_POOL_HERE;
  }
  m->facts.serving = here && !w->withdrawn;
}

/* A machine that resumes after a pause may have been fenced.  Its node needs a
 * whole deadline to notice.
 */
static bool
peer_is_late (const struct machine *m)
{
  return m->facts.node.connected && 2 * json_number_value (json_object_get (
                                            m->status, "seconds-since-peer")) >
                                        json_number_value (json_object_get (
                                            m->status, "deadline-seconds"));
}

/* A worker's fence changes the keys, and is not to be slowed down. */
void
look_at_disks (struct watcher *w)
{
  struct machine *m = w->m;
  const struct tl_node_facts *node = &m->facts.node;
  bool silent = false, alert = !node->connected && node->role != TL_PRIMARY;

  if ((w->lost_since || peer_is_late (m)) &&
      w->keys_at > w->keys_read_at + KEYS_ALERT)
    w->keys_at = w->keys_read_at + KEYS_ALERT;
  if (m->facts.fence != TL_FENCE_RESERVATION || !m->keys.own ||
      w->now < w->keys_at)
    return;
  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    struct tl_pool_facts *pool = &m->pool_facts[p];
    bool away = pool->place == TL_POOL_AWAY, answers = pool->n_leaves == 0;

    forget_keys (pool);
    if (m->facts.busy && (away || node->role == TL_PRIMARY) && !node->suspended)
      continue;
    fence_disks (m,
                 (struct tl_decision){TL_STEP_READ_KEYS, TL_BECAUSE_NONE, p});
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
        probe_disks (&m->pools[p].is, DISK_LIMIT);
    }
    alert = alert || (!away && (node->role != TL_PRIMARY || node->suspended));
  }
  w->keys_read_at = w->now = clock_milliseconds ();
  w->keys_are_new = true;
  m->disks_silent = silent;
  w->keys_at = w->now + (alert ? KEYS_ALERT : KEYS_QUIET);
  look_at_pools (w);
}

/* T4 needs an inspection of the other machine from after the loss. */
static void
look_for_loss (struct watcher *w)
{
  bool lost = tl_takeover_lost (&w->m->facts) != TL_NO;

  if (lost && !w->lost_since && w->m->facts.fence != TL_FENCE_OFF)
    inspect_request (w->m->options.volume);
  track (w, &w->lost_since, lost);
  w->m->facts.lost_for = microseconds_since (w, w->lost_since);
}

/* T6.  The link must have been up while this machine served. */
static void
look_at_link (struct watcher *w)
{
  struct machine *m = w->m;
  char carrier[8];

  m->facts.link_down = false;
  if (m->config && m->config->watch_link) {
    host_line (host_path ("/sys/class/net/%s/carrier", m->config->watch_link),
               carrier, sizeof carrier);
    m->facts.link_down = carrier[0] != '1';
  }
  w->link_was_up = m->facts.serving && (w->link_was_up || !m->facts.link_down);
  track (w, &w->link_down_since, w->link_was_up && m->facts.link_down);
}

/* Serve again after an attempt has released the lock.  An operator may have
 * added what was missing; or a move ended after its export, and this node stays
 * Primary.  A unit that stops has ended before the retry.
 */
static void
look_after_attempt (struct watcher *w)
{
  if (w->m->facts.busy) {
    w->by_hand = !w->worker;
    return;
  }
  if (w->exported || (w->by_hand && w->m->facts.serving &&
                      (w->incomplete || w->turn.unserved)))
    w->retry_at = w->now + RETRY_AFTER_MOVE;
  w->exported = w->by_hand = false;
}

void
look_all (struct watcher *w)
{
  struct tl_takeover *t = &w->m->facts;
  int64_t since_reset;

  w->now = clock_milliseconds ();
  reap_worker (w);
  look_at_node (w);
  /* After the node and before the pools, so that the report misses no import.
   */
  t->busy = w->worker || host_is_locked (w->m->options.volume, "lock");
  t->importing = host_is_importing (w->m->options.volume);
  report_read (w);
  survey_turn (w);
  look_at_mark (w);
  tl_takeover_imports (t, &w->listing, imports_of_kernel ());
  look_at_pools (w);
  look_at_txgs (w);
  look_after_attempt (w);
  t->due = w->retry_at != 0 && w->now >= w->retry_at;
  /* After a handover, F5 precedes the worker. */
  if (!t->due || t->node.role != TL_PRIMARY || t->serving ||
      t->node.suspended || t->node.members > 1)
    look_at_disks (w);
  keys_look (w);
  look_for_loss (w);
  tl_takeover_note_failure (t, &w->turn, (uint64_t)w->now * 1000);
  look_at_link (w);
  services_look (w);
  inspector_turn (w);
  t->link_down_for = microseconds_since (w, w->link_down_since);
  /* A clock that was set back by more than an hour does not block T4. */
  since_reset = time (NULL) - w->reset_at;
  t->since_reset =
      (uint64_t)(since_reset < 0 ? -since_reset : since_reset) * TL_SECOND_US;
  claims_store (w);
}
