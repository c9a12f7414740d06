/* The watcher's attempts, each in a process of its own. */
#include "agent/watcher.h"
#include "lib/task.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define RETRY_MOST 30000 /* milliseconds */

int
run_worker (struct machine *m, enum tl_goal goal)
{
  if (goal_begin (m) != TL_DONE)
    return TL_FAILED;
  if (goal == TL_GOAL_FOLLOW)
    return goal_serve (m);
  return goal_give (m, goal);
}

/* The worker tells the watcher of the pools that the log names, and of its
 * obstacle. */
static void
write_served (const struct watcher *w)
{
  json_t *list = json_array ();

  for (unsigned p = 0; p < w->m->facts.n_pools; p++) {
    json_t *entry = report_pool (w->m, p);

    json_object_set_new (entry, "usable",
                         json_boolean (w->m->pool_facts[p].usable));
    json_array_append_new (list, entry);
  }
  list = json_pack ("[o, i, b]", list, (int)w->m->obstacle, w->m->share_failed);
  json_dumpfd (list, w->worker_fd, 0);
  json_decref (list);
}

static void
read_served (struct watcher *w)
{
  json_t *list, *entry;
  size_t i;

  list = task_result (w->worker_fd);
  w->obstacle = (enum tl_reason)json_integer_value (json_array_get (list, 1));
  w->turn.start_failed = json_is_true (json_array_get (list, 2));
  json_array_foreach (json_array_get (list, 0), i, entry) {
    int p = report_take_pool (w->m, entry);

    if (p != -1 && json_is_true (json_object_get (entry, "usable")))
      w->m->pools[p].served = w->m->pools[p].listed =
          w->m->pool_facts[p].identified = true;
  }
  if (list && w->worker_goal == TL_GOAL_FOLLOW)
    report_keep_pools (w->m, json_array_get (list, 0));
  json_decref (list);
}

void
start_worker (struct watcher *w, enum tl_goal goal)
{
  struct machine *m = w->m;
  bool recent = w->now < w->scanned_at + PATIENCE &&
                m->facts.fence == TL_FENCE_RESERVATION;
  int status;

  w->worker_goal = goal;
  w->withdrawn = w->node_changed = false;
  w->survey_stale = true;
  w->retry_at = 0;
  w->worker = task_fork (&w->worker_fd, SIGTERM);
  for (unsigned p = 0; p < m->facts.n_pools; p++)
    m->pools[p].fresh = m->pools[p].fresh && recent && w->worker == 0;
  if (w->worker == 0) {
    m->beside_survey = w->surveyor != 0;
    status = run_worker (m, goal);
    write_served (w);
    _exit (status);
  }
  if (w->worker == -1) {
    inform ("cannot start a process: %m");
    w->worker = 0;
    w->retry_at = w->now + RETRY_FIRST;
  }
}

/* Without takeover= only a change of the node makes another attempt useful. */
void
reap_worker (struct watcher *w)
{
  int status;

  if (!w->worker || waitpid (w->worker, &status, WNOHANG) <= 0)
    return;
  w->worker = 0;
  read_served (w);
  w->survey_at = w->keys_at = 0;
  if (w->worker_goal != TL_GOAL_FOLLOW) {
    if (w->turn.unserved || !w->turn.tried) /* the role may have stayed here */
      w->retry_at = w->now + RETRY_FIRST;
    return;
  }
  w->turn.tried = w->turn.primary;
  w->incomplete = WIFEXITED (status) && WEXITSTATUS (status) == PARTLY;
  w->turn.unserved = status != 0 && !w->incomplete;
  if (!w->turn.unserved ||
      (w->m->facts.fence == TL_FENCE_OFF && !w->node_changed))
    return;
  w->scan_wanted = w->luns_wanted = true;
  w->retry_at = w->now + w->retry_pause;
  w->retry_pause =
      w->retry_pause * 2 > RETRY_MOST ? RETRY_MOST : w->retry_pause * 2;
}
