/* Write-through in the watcher: rules W1 and W7 of twinlog-takeover(7). */
#include "agent/watcher.h"
#include "lib/task.h"
#include "lib/facts.h"

#include "control/status_json.h"

#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

uint64_t
write_through_request (const char *volume)
{
  struct stat st;

  if (stat (host_path (WRITE_THROUGH_REQUEST, volume), &st) == -1)
    return 0;
  return (uint64_t)st.st_mtim.tv_sec * 1000000000 +
         (uint64_t)st.st_mtim.tv_nsec;
}

static uint64_t
peer_request (const struct machine *m)
{
  return report_number_of (json_object_get (
      json_object_get (node_peer_report (m), "write-through"), "request"));
}

void
write_through_facts (const struct machine *m, struct tl_write_through *through)
{
  const json_t *parameters = json_object_get (m->status, "parameters");
  const json_t *spool = json_object_get (m->status, "spool");

  for (enum tl_write_through_mode mode = 0; mode <= TL_WRITE_THROUGH_OFF;
       mode++)
    if (status_says (parameters, "write-through", tl_write_through_word (mode)))
      through->mode = mode;
  through->earlier_node = !json_object_get (m->status, "mark");
  through->spool_protects = status_says (spool, "state", "follows") &&
                            !status_is_true (spool, "ram-only");
  through->requested = write_through_request (m->options.volume) != 0;
  through->peer_requested = peer_request (m) != 0;
}

static bool
is_lasting (enum tl_obstacle obstacle)
{
  return obstacle != TL_OBSTACLE_NONE && obstacle != TL_OBSTACLE_NODE &&
         obstacle != TL_OBSTACLE_BUSY;
}

static void
ended (struct watcher *w, enum tl_obstacle obstacle)
{
  struct changer *c = &w->changer;
  bool restores = c->rules.running == TL_LOGS_RESTORE;
  const char *text = logs_obstacle_text (obstacle, c->news);

  c->child = 0;
  c->unrestored = (c->unrestored || c->news->changes) &&
                  !(restores && obstacle == TL_OBSTACLE_NONE);
  if (c->news->changes && obstacle == TL_OBSTACLE_NONE)
    inform (restores ? "write-through has ended" : WRITE_THROUGH_IS_ON);
  if (is_lasting (obstacle) && (c->unrestored || !restores) &&
      strcmp (text, c->obstacle) != 0)
    inform ("write-through cannot %s yet: %s", restores ? "end" : "begin",
            text);
  snprintf (c->obstacle, sizeof c->obstacle, "%s", text);
  /* The readiness depends on the state of the logs. */
  if (c->news->doing[0])
    w->survey_at = w->inspector.due_at = 0;
  *c->news = (struct logs_news){0};
  tl_write_through_ended (&c->rules, obstacle, (uint64_t)w->now * 1000);
  w->report_at = 0;
}

static void
start (struct watcher *w, enum tl_logs_goal goal)
{
  struct changer *c = &w->changer;
  int fd;

  c->child = task_fork (&fd, SIGKILL);
  if (c->child == 0) {
    /* Or each change would leave a zpool that hangs. */
    w->m->options.timeout = 0;
    _exit ((int)logs_change (&(struct change){
        .m = w->m,
        .news = c->news,
        .yields = true,
        .facts = {.goal = goal, .repeats = c->rules.repeats}}));
  }
  if (c->child == -1)
    ended (w, TL_OBSTACLE_BUSY);
  else
    close (fd);
}

static enum tl_obstacle
obstacle_of (const struct watcher *w)
{
  const struct tl_write_through *rules = &w->changer.rules;
  const struct tl_node_facts *node = &w->m->facts.node;

  if (w->turn.primary && node->mark.kind == TL_MARK_DRAINED && !node->drained)
    return TL_OBSTACLE_NODE; /* its own status says why */
  if (rules->cause != TL_CAUSE_NONE)
    return rules->goal == TL_LOGS_DRAIN ? rules->obstacle
                                        : TL_OBSTACLE_EARLIER_RELEASE;
  return w->changer.unrestored ? rules->obstacle : TL_OBSTACLE_NONE;
}

static const char *
state_of (const struct watcher *w)
{
  const struct changer *c = &w->changer;

  if (w->m->facts.node.drained)
    return "on";
  if (c->rules.cause != TL_CAUSE_NONE)
    return is_lasting (obstacle_of (w)) ? "refused" : "starting";
  if (c->unrestored)
    return "stopping";
  return c->surveyed ? "off" : "unknown";
}

enum tl_fact
write_through_survey (const struct watcher *w, const struct listing *listing)
{
  if (w->m->facts.fence == TL_FENCE_OFF || w->changer.unrestored)
    return TL_NO;
  for (unsigned p = 0; p < w->m->facts.n_pools; p++) {
    struct log_count count = pool_count_logs (w->m, p, listing);

    if (count.open + count.offline < count.all)
      return TL_YES;
  }
  for (unsigned i = 0; i < listing->n; i++)
    if (listing->leaves[i].class == VDEV_LOG && listing->leaves[i].offline)
      return logs_are_noted (w->m);
  return TL_NO;
}

void
write_through_take_survey (struct watcher *w, enum tl_fact found)
{
  struct changer *c = &w->changer;

  c->surveyed = found != TL_UNKNOWN;
  if (found != TL_YES || c->unrestored)
    return;
  c->unrestored = true;
  /* The log may have returned since the survey, so another change must look. */
  tl_write_through_retry (&c->rules);
}

static void
look_at_requests (struct watcher *w)
{
  struct changer *c = &w->changer;
  uint64_t own = write_through_request (w->m->options.volume),
           peer = peer_request (w->m);

  if (own == 0)
    own = resize_is_requested (w);
  if (own != c->request || peer != c->peer_request) {
    tl_write_through_retry (&c->rules);
    w->report_at = 0;
  }
  c->request = own;
  c->peer_request = peer;
  c->rules.requested = own != 0;
}

void
write_through_turn (struct watcher *w, bool idle)
{
  struct changer *c = &w->changer;
  struct tl_takeover facts = w->m->facts;
  enum tl_cause cause = c->rules.cause;
  enum tl_logs_goal goal;
  int status;

  if (!c->news) {
    void *shared = mmap (NULL, sizeof *c->news, PROT_READ | PROT_WRITE,
                         MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    c->news = allocated (shared == MAP_FAILED ? NULL : shared);
  }
  c->unrestored = w->turn.primary && (c->unrestored || c->news->changes ||
                                      facts.node.mark.kind != TL_MARK_NONE);
  if (c->child && waitpid (c->child, &status, WNOHANG) > 0)
    ended (w, WIFEXITED (status) && WEXITSTATUS (status) < TL_OBSTACLES
                  ? (enum tl_obstacle)WEXITSTATUS (status)
                  : TL_OBSTACLE_BUSY);
  write_through_facts (w->m, &c->rules);
  look_at_requests (w);
  facts.busy = facts.busy || !idle;
  goal = tl_write_through_watch (&c->rules, &facts, (uint64_t)w->now * 1000);
  if (c->rules.cause != TL_CAUSE_NONE && cause == TL_CAUSE_NONE &&
      !facts.node.drained)
    inform ("changing to write-through: %s", tl_cause_text (c->rules.cause));
  if (goal != TL_LOGS_KEEP)
    start (w, goal);
  if (c->state != state_of (w)) {
    c->state = state_of (w);
    c->state_since = w->now;
    w->report_at = 0;
  }
}

void
write_through_report (const struct watcher *w, json_t *report)
{
  const struct changer *c = &w->changer;
  enum tl_obstacle obstacle = obstacle_of (w);
  const struct logs_news news = *c->news; /* the child may be writing */
  const char *text = news.doing;

  if (w->m->facts.fence == TL_FENCE_OFF)
    return;
  if (obstacle != TL_OBSTACLE_NONE && (is_lasting (obstacle) || !text[0]))
    text = obstacle == c->rules.obstacle ? c->obstacle
                                         : tl_obstacle_text (obstacle);
  json_object_set_new (
      report, "write-through",
      json_pack ("{s:s, s:s, s:s, s:o, s:I, s:b, s:o, s:o}", "state", c->state,
                 "cause", tl_cause_word (c->rules.cause), "obstacle",
                 tl_obstacle_word (obstacle), "text", tl_json_string (text),
                 "seconds", (json_int_t)(w->now - c->state_since) / 1000,
                 "requested", c->request != 0, "request",
                 tl_decimal_json (c->request), "peer-request",
                 tl_decimal_json (c->peer_request)));
}
