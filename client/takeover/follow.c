/* twinlog-pools --follow: rules T2 to T6 and F5 of twinlog-takeover(7). */
#include "takeover/watcher.h"
#include "clock.h"

#include "node/manager.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Milliseconds. */
#define TURN 200
#define READY_AFTER 60000 /* a start waits this long for a Primary */
#define KEYS_QUIET                                                             \
  10000 /* between two looks at the disks of a healthy pair                    \
         */
#define KEYS_ALERT 1000
#define RETRY_FIRST 1000
#define RETRY_MOST 30000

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

/* ---- Workers ---- */

static int
work (struct machine *m, enum tl_goal goal)
{
  if (goal_begin (m) != TL_DONE)
    return TL_FAILED;
  if (goal == TL_GOAL_FOLLOW)
    return goal_serve (m);
  inform ("%s: moving the pools", tl_reason_text (TL_BECAUSE_LINK_DOWN));
  return goal_give (m, goal);
}

/* The worker tells the watcher of the pools that the log names. */
static void
write_served (const struct watcher *w)
{
  json_t *list = json_array ();

  for (unsigned p = 0; p < w->m->facts.n_pools; p++)
    json_array_append_new (list,
                           json_pack ("[o, b]", report_pool (&w->m->pools[p]),
                                      w->m->pool_facts[p].usable));
  json_dumpfd (list, w->worker_fd, 0);
  json_decref (list);
}

static void
read_served (struct watcher *w)
{
  json_t *list, *entry;
  size_t i;

  lseek (w->worker_fd, 0, SEEK_SET);
  list = json_loadfd (w->worker_fd, 0, NULL);
  close (w->worker_fd);
  json_array_foreach (list, i, entry) {
    int p = report_take_pool (w->m, json_array_get (entry, 0));

    if (p != -1 && json_is_true (json_array_get (entry, 1)))
      w->m->pools[p].served = w->m->pools[p].listed = true;
  }
  json_decref (list);
}

static void
start_worker (struct watcher *w, enum tl_goal goal)
{
  struct machine *m = w->m;
  bool recent = w->now < w->scanned_at + PATIENCE &&
                m->facts.fence == TL_FENCE_RESERVATION;
  int status;

  w->worker_goal = goal;
  w->withdrawn = false;
  w->retry_at = 0;
  w->worker_fd = memfd_create ("worker", MFD_CLOEXEC);
  w->worker = w->worker_fd == -1 ? -1 : fork ();
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    m->pools[p].fresh = m->pools[p].fresh && recent && w->worker == 0;
  if (w->worker == 0) {
    prctl (PR_SET_PDEATHSIG, SIGTERM);
    status = work (m, goal);
    write_served (w);
    _exit (status);
  }
  if (w->worker == -1) {
    inform ("cannot start a process: %m");
    close (w->worker_fd);
    w->worker = 0;
    w->retry_at = w->now + RETRY_FIRST;
  }
}

/* Without takeover= only a change of the node makes another attempt useful. */
static void
reap_worker (struct watcher *w)
{
  int status;

  if (!w->worker || waitpid (w->worker, &status, WNOHANG) <= 0)
    return;
  w->worker = 0;
  read_served (w);
  w->survey_at = w->keys_at = 0;
  if (w->worker_goal != TL_GOAL_FOLLOW)
    return;
  w->tried = true;
  w->incomplete = WIFEXITED (status) && WEXITSTATUS (status) == PARTLY;
  w->unserved = status != 0 && !w->incomplete;
  if (!w->unserved || w->m->facts.fence == TL_FENCE_OFF)
    return;
  w->retry_at = w->now + w->retry_pause;
  w->retry_pause =
      w->retry_pause * 2 > RETRY_MOST ? RETRY_MOST : w->retry_pause * 2;
}

/* ---- Facts ---- */

static void
look_at_node (struct watcher *w)
{
  struct machine *m = w->m;
  const struct tl_node_facts was = m->facts.node, *is = &m->facts.node;
  enum tl_fence fence = m->facts.fence;

  node_look (m);
  if (m->facts.fence != fence && !node_configure (m))
    inform ("%s", m->failure);
  if (!w->stored && m->keys.own)
    claims_load (w);
  if (is->presence == TL_NODE_SILENT)
    return;
  if (is->role == was.role && is->view == was.view &&
      is->suspended == was.suspended && is->connected == was.connected)
    return;
  w->keys_at = 0;
  if (is->role == TL_PRIMARY && (!w->primary || w->unserved)) {
    w->retry_at = w->now;
    w->retry_pause = RETRY_FIRST;
  }
  w->primary = is->role == TL_PRIMARY;
  w->tried = w->tried && w->primary;
  /* Scan the disks now, while the node waits for its turn to ask the arbiter.
   */
  if (is->connected)
    w->primary_lost_at = 0;
  else if (was.peer_role == TL_PRIMARY) {
    w->primary_lost_at = w->now;
    w->scan_wanted = true;
    w->survey_at = 0;
  }
}

static void
forget_keys (struct tl_pool_facts *pool)
{
  for (unsigned i = 0; i < pool->n_leaves; i++)
    pool->leaves[i].read = false;
}

/* Keys that were read while the pool was elsewhere say nothing about now. */
static void
look_at_pools (struct watcher *w)
{
  struct machine *m = w->m;
  bool here = false, suspended = false;

  for (unsigned p = 0; p < m->facts.n_pools; p++) {
    struct tl_pool_facts *pool = &m->pool_facts[p];
    enum tl_pool_place place = pool->place;

    pool_look (m, p, true);
    if (pool->place != place) {
      forget_keys (pool);
      w->keys_at = 0;
    }
    /* A pool that got its log on the volume, or was imported by hand. */
    if (pool->place != TL_POOL_HERE)
      m->pools[p].served = false;
    else if (m->pools[p].listed && !m->pools[p].served && !m->facts.busy) {
      m->pools[p].served = true;
      w->retry_at = w->now;
    }
    here = here || pool->place == TL_POOL_HERE;
    suspended = suspended || pool->suspended;
  }
  track (w, &w->suspended_since, suspended);
  m->facts.serving = here && !w->withdrawn;
}

/* A worker's fence changes the keys, and is not to be slowed down. */
static void
look_at_disks (struct watcher *w)
{
  struct machine *m = w->m;
  const struct tl_node_facts *node = &m->facts.node;
  bool silent = false, alert = !node->connected && node->role != TL_PRIMARY;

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
      alert = alert || (leaf->read && leaf->keys.holder != TL_HOLDER_NONE &&
                        node->connected);
    }
    silent = silent || (!away && !answers);
    alert = alert || (!away && (node->role != TL_PRIMARY || node->suspended));
  }
  w->now = clock_milliseconds ();
  track (w, &w->silent_since, silent);
  w->keys_at = w->now + (alert || silent ? KEYS_ALERT : KEYS_QUIET);
  look_at_pools (w);
}

/* T6.  The link must have been up while this machine served. */
static void
look_at_link (struct watcher *w)
{
  const struct machine *m = w->m;
  char carrier[8];

  w->link_down = false;
  if (m->config && m->config->watch_link) {
    host_line (host_path ("/sys/class/net/%s/carrier", m->config->watch_link),
               carrier, sizeof carrier);
    w->link_down = carrier[0] != '1';
  }
  w->link_was_up = m->facts.serving && (w->link_was_up || !w->link_down);
  track (w, &w->link_down_since, w->link_was_up && w->link_down);
}

static void
look (struct watcher *w)
{
  struct tl_takeover *t = &w->m->facts;
  uint64_t silent, suspended;
  int64_t since_reset;

  w->now = clock_milliseconds ();
  reap_worker (w);
  look_at_node (w);
  /* After the node and before the pools: see "idle" in report.c. */
  t->busy = w->worker || host_is_locked (w->m->options.volume, "lock");
  report_read (w);
  survey_turn (w);
  look_at_pools (w);
  t->due = w->retry_at != 0 && w->now >= w->retry_at;
  if (!t->due || t->node.role != TL_PRIMARY || t->serving || t->node.suspended)
    look_at_disks (w);
  look_at_link (w);
  silent = microseconds_since (w, w->silent_since);
  suspended = microseconds_since (w, w->suspended_since);
  t->lost_for = silent > suspended ? silent : suspended;
  t->link_down_for = microseconds_since (w, w->link_down_since);
  /* A clock that was set back by more than an hour does not block T4. */
  since_reset = time (NULL) - w->reset_at;
  t->since_reset =
      (uint64_t)(since_reset < 0 ? -since_reset : since_reset) * TL_SECOND_US;
  claims_store (w);
}

/* ---- Steps ---- */

/* The line goes to the kernel's log too: the journal may not reach its disk. */
static void
reset (struct watcher *w, enum tl_reason reason)
{
  int fd;

  if (reason == TL_BECAUSE_DISKS_LOST) {
    int64_t before = w->reset_at;

    w->reset_at = time (NULL);
    if (!claims_store (w)) {
      inform ("not resetting this machine: without that file the resets could "
              "repeat for ever; the last one was at %jd",
              (intmax_t)before);
      return;
    }
  }
  inform ("resetting this machine: %s", tl_reason_text (reason));
  fd = open (host_path ("/dev/kmsg"), O_WRONLY | O_CLOEXEC);
  if (fd != -1) {
    dprintf (fd, "<2>twinlog-pools: resetting this machine: %s\n",
             tl_reason_text (reason));
    close (fd);
  }
  if (host_has_systemd ()) {
    struct run run = {.argv = (const char *[]){"journalctl", "--sync", NULL},
                      .limit = 1000};

    run_one (&run);
    run_clear (&run);
  }
  /* That took time, and T5 must hold now. */
  node_look (w->m);
  node_look_at_others (w->m);
  if (tl_takeover_next (&w->m->facts).step == TL_STEP_RESET)
    host_reset ();
  else
    inform ("not resetting this machine: the state of a node has changed");
}

/* F5, under the lock: no import may begin between the look and the command. */
static void
free_disks (struct watcher *w, struct tl_decision decision)
{
  struct machine *m = w->m;
  int lock = host_lock (m->options.volume, "lock", 0);
  struct tl_decision again;

  if (lock == -1)
    return;
  look_at_pools (w);
  w->keys_at = 0;
  look_at_disks (w);
  again = tl_takeover_next (&m->facts);
  if (again.step == decision.step && again.pool == decision.pool)
    fence_disks (m, decision);
  close (lock);
  forget_keys (&m->pool_facts[decision.pool]);
  w->keys_at = clock_milliseconds () + KEYS_ALERT;
}

static void
act (struct watcher *w, struct tl_decision decision)
{
  switch (decision.step) {
  case TL_STEP_NOTHING:
  case TL_STEP_WAIT:
    return;
  case TL_STEP_TAKE_OVER:
    start_worker (w, TL_GOAL_FOLLOW);
    return;
  case TL_STEP_MOVE:
    w->link_was_up = false;
    start_worker (w, TL_GOAL_LEAVE);
    return;
  case TL_STEP_WITHDRAW:
    inform ("%s", tl_reason_text (decision.reason));
    services_stop (w->m, false);
    w->withdrawn = true;
    w->retry_at = w->now;
    return;
  case TL_STEP_GIVE_BACK:
  case TL_STEP_RELEASE:
    free_disks (w, decision);
    return;
  case TL_STEP_RESET:
    reset (w, decision.reason);
    break;
  default:
    role_step (w->m, decision.step);
  }
  poll (NULL, 0, RETRY_FIRST); /* in case it has failed */
}

/* The state for `systemctl status`.  The unit is ready once a machine serves.
 */
static void
tell_manager (struct watcher *w, struct tl_decision decision, int64_t began)
{
  static char told[512];
  const char *text = tl_reason_text (decision.reason);
  bool ready = decision.step == TL_STEP_NOTHING || w->now > began + READY_AFTER;
  char line[sizeof told];

  if (decision.reason == TL_BECAUSE_SERVES)
    text = w->unserved || w->incomplete
               ? "this machine serves, but not everything: see the log"
               : "this machine serves";
  else if (decision.reason == TL_BECAUSE_PEER_SERVES)
    text = "the other machine serves";
  else if (w->worker && w->worker_goal == TL_GOAL_FOLLOW)
    text = "this machine is taking over";
  snprintf (line, sizeof line, "%sSTATUS=%s",
            ready || w->tried ? TL_MANAGER_READY "\n" : "", text);
  if (text[0] && strcmp (line, told) != 0 && tl_manager_tell (line))
    memcpy (told, line, sizeof told);
}

static struct tl_decision
decide (struct watcher *w)
{
  struct machine *m = w->m;
  struct tl_decision decision;

  m->facts.n_others = 0;
  decision = tl_takeover_next (&m->facts);
  /* The other nodes are asked only when they matter (T5). */
  if (decision.step == TL_STEP_RESET) {
    node_look_at_others (m);
    decision = tl_takeover_next (&m->facts);
  }
  return decision;
}

static int
dry_run (struct watcher *w)
{
  struct machine *m = w->m;
  struct tl_decision next = tl_takeover_advice (&m->facts.node, m->facts.fence);

  claims_load (w);
  if (next.step == TL_STEP_DEGRADE)
    role_step (m, next.step);
  if (m->facts.node.role == TL_PRIMARY)
    return work (m, TL_GOAL_FOLLOW) == TL_DONE ? TL_DONE : TL_FAILED;
  return stop (TL_DONE, "nothing to do: %s", tl_reason_text (next.reason));
}

int
goal_follow (struct machine *m)
{
  struct watcher w = {.m = m, .retry_pause = RETRY_FIRST};
  struct tl_decision last = {TL_STEP_NOTHING, TL_BECAUSE_NONE, 0};
  int64_t began = clock_milliseconds ();

  if (!node_configure (m))
    return stop (TL_FAILED, "%s", m->failure);
  if (m->options.dry_run)
    return dry_run (&w);
  m->facts.node = (struct tl_node_facts){0};
  for (;; poll (NULL, 0, TURN)) {
    struct tl_decision next;
    bool changed;

    look (&w);
    next = decide (&w);
    changed = next.step != last.step || next.reason != last.reason;
    if (changed && next.step == TL_STEP_WAIT && next.reason > TL_BECAUSE_BUSY)
      inform ("waiting: %s", tl_reason_text (next.reason));
    if (changed || w.now >= w.report_at) {
      report_send (&w, next);
      w.report_at = w.now + 1000;
    }
    tell_manager (&w, next, began);
    act (&w, next);
    last = next;
  }
}
