/* The watcher's attempts, each in a job. */
#include "agent/watcher.h"

/* Milliseconds. */
#define RETRY_MOST 30000
#define ATTEMPT_LIMIT 900000

struct attempt_input {
  enum tl_goal goal;
  bool flees; /* a move away from a hang must reach the export (U4) */
};

struct attempt_result {
  bool done;    /* nothing is left for another attempt */
  bool in_vain; /* a move has stopped the services, and has failed */
  /* As in struct agent. */
  enum tl_reason obstacle;
  bool waits, share_failed;
  char holder[256];

  /* The attempt may have learnt new pools from the log. */
  struct attempted_pool {
    struct pool_entry entry;
    bool usable;
  } *pools;
  unsigned n_pools;
};

int
run_worker (struct agent *a, enum tl_goal goal)
{
  if (goal_begin (a) != TL_DONE)
    return TL_FAILED;
  if (goal != TL_GOAL_FOLLOW)
    return goal_give (a, goal);
  services_note (a, RECORD_DISTURBED, false);
  services_expect_stop (a);
  return goal_serve (a);
}

static bool
run_attempt (struct agent *a, const void *input, void *result)
{
  const struct attempt_input *in = input;
  struct attempt_result *out = result;
  int status;
  bool stays;

  a->options.force = in->flees;
  status = run_worker (a, in->goal);
  /* If the peer fails after the export, the next attempt serves again. */
  stays = a->facts.progress.withdrawn && !a->facts.progress.given;
  *out = (struct attempt_result){.done = status != TL_FAILED,
                                 .in_vain = a->serves_again || stays,
                                 .obstacle = a->obstacle,
                                 .waits = a->waits,
                                 .share_failed = a->share_failed};
  memcpy (out->holder, a->holder, sizeof out->holder);
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    *APPEND (out->pools, out->n_pools) = (struct attempted_pool){
        pool_entry_of (a, p), a->pool_facts[p].progress.usable};
  return true;
}

static const struct job_kind attempt_job = {
    .name = "the attempt",
    .run = run_attempt,
    .input = {sizeof (struct attempt_input)},
    .result = {sizeof (struct attempt_result),
               {ARRAY (struct attempt_result, pools, n_pools)}},
    .limit = ATTEMPT_LIMIT};

static void
take_pools (struct watcher *w, const struct attempt_result *result)
{
  uint64_t guids[POOLS_MAX];

  for (unsigned i = 0; i < result->n_pools; i++) {
    int p = pools_add_entry (w->a, &result->pools[i].entry);

    guids[i] = result->pools[i].entry.guid;
    if (p != -1 && result->pools[i].usable)
      w->a->pools[p].served = w->a->pools[p].listed =
          w->a->pool_facts[p].identified = true;
  }
  /* Only an attempt to serve has read the log, which names all pools. */
  if (w->worker_goal == TL_GOAL_FOLLOW)
    pools_keep (w->a, guids, result->n_pools);
}

/* It got its log on the volume, or was imported by another process. */
static bool
is_new (const struct agent *a, unsigned p)
{
  return a->pool_facts[p].place == TL_POOL_HERE && a->pools[p].listed &&
         !a->pools[p].served;
}

static bool
has_stopped_service (const struct watcher *w)
{
  return w->services[SERVICE_NFS].is.state == TL_SERVICE_STOPPED ||
         w->services[SERVICE_ADDRESS].is.state == TL_SERVICE_STOPPED;
}

/* Without takeover=, a refused import waits for an operator or for the node. */
void
look_at_duty (struct watcher *w)
{
  struct tl_takeover *t = &w->a->facts;
  bool hopeful =
      t->fence != TL_FENCE_OFF || w->node_changed || w->turn->share_failed;
  struct tl_duty_seen seen = {.retries = w->withdrawn ||
                                         (w->turn->unserved && hopeful),
                              .pauses = w->now < w->retry.at,
                              .service_stopped = has_stopped_service (w)};

  for (unsigned p = 0; p < t->n_pools; p++)
    seen.new_pool |= is_new (w->a, p);
  t->host.disturbed = machine_has_record (RECORD_DISTURBED, 0);
  tl_takeover_note_duty (t, seen, w->now);
}

void
start_worker (struct watcher *w, enum tl_goal goal)
{
  const struct attempt_input input = {goal, w->turn->flees};
  struct agent *a = w->a;
  bool recent = w->now < w->scanned_at + PATIENCE &&
                a->facts.fence == TL_FENCE_RESERVATION;

  w->worker_goal = goal;
  w->survey_stale = true;
  w->retry.at = w->now + RETRY_FIRST;
  w->turn->lapsed_since = 0;
  a->beside_survey = w->surveyor.job.id != 0;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    a->pools[p].fresh = a->pools[p].fresh && recent;
  if (!work_start (w, &w->worker, &attempt_job, &input))
    return;
  w->withdrawn = w->node_changed = false;
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    a->pools[p].fresh = false; /* a scan serves one attempt */
    a->pools[p].served |= goal == TL_GOAL_FOLLOW && is_new (a, p);
  }
}

static void
note_attempt (struct watcher *w, const struct attempt_result *result)
{
  /* The file may no longer have that service, without a reload. */
  if (has_stopped_service (w))
    node_configure (w->a);
  w->obstacle = result->obstacle;
  w->turn->share_failed = result->share_failed;
  w->turn->waits = result->waits;
  if (!tl_takeover_note_attempt (w->turn, result->done, result->obstacle))
    return;
  if (!w->turn->unserved) {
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
  /* A worker that was killed may have stopped the services. */
  static const struct attempt_result killed = {.in_vain = true};
  const struct attempt_result *result;

  if (!work_has_ended (w, &w->worker))
    return;
  result = w->worker.result ?: &killed;
  if (result != &killed)
    take_pools (w, result);
  survey_soon (w, SURVEY_POOLS);
  look_at_disks_soon (w, 0);
  if (w->worker_goal == TL_GOAL_FOLLOW) {
    note_attempt (w, result);
    return;
  }
  if (result->holder[0])
    memcpy (w->held_by, result->holder, sizeof w->held_by);
  tl_served_note_moved (&w->a->facts.memory.way, result->in_vain,
                        result->holder[0], w->now);
}

void
worker_soon (struct watcher *w, bool afresh)
{
  w->retry = (struct timer){.pause = afresh ? 0 : w->retry.pause};
}
