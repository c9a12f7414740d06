/* A disk that has missed the takeover: rule F9 of twinlog-agent(7). */
#include "agent/watcher.h"
#include "lib/line.h"

#include <inttypes.h>

#define CONFIRM_EVERY 10000
#define JOB_LIMIT 600000

/* Afterwards, this job knows only those disks. */
static bool
claim_missed (struct agent *a)
{
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    struct labelled *pool = &a->pools[p].is;

    for (unsigned i = 0; i < pool->n; i++) {
      pool->leaves[i].found = tl_takeover_was_missed (&pool->leaves[i]);
      if (pool->leaves[i].found && !machine_claim_disk (&pool->disks[i])) {
        tl_log (TL_WARNING,
                "cannot fence %s: %m; if pool %s has it open, run zpool "
                "offline on it",
                pool->disks[i].path, pool->name);
        return false;
      }
    }
  }
  return true;
}

/* True if the fence has taken every disk. */
static bool
name_taken (const struct agent *a)
{
  bool all = true;

  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    const struct labelled *pool = &a->pools[p].is;

    for (unsigned i = 0; i < pool->n; i++)
      if (pool->leaves[i].in_fence &&
          a->pool_facts[p].progress.stage == TL_FENCE_VERIFIED)
        tl_log (
            TL_WARNING, "%s is writable again: run zpool online %s %" PRIu64,
            pool->disks[i].whole, SHELL_WORD (pool->name), pool->disks[i].guid);
      else if (pool->leaves[i].found)
        all = false;
  }
  return all;
}

static bool
has_pool (struct agent *a)
{
  for (unsigned p = 0; p < a->facts.n_pools; p++) {
    pool_look (a, p, true);
    if (a->pool_facts[p].place == TL_POOL_HERE)
      return true;
  }
  return false;
}

/* A registration may have come after the peer's fence, or may yet arrive. */
static void
keep_claims (struct agent *a)
{
  for (int64_t at = machine_now () + IN_FLIGHT; has_pool (a);
       machine_sleep (KEYS_ALERT)) {
    if (machine_now () < at || machine_is_aborting (a->keys))
      continue;
    if (fence_confirm (a) == TL_RESULT_DONE)
      return;
    at = machine_now () + CONFIRM_EVERY;
  }
}

static bool
run_refence (struct agent *a, const void *input, void *result)
{
  a->lock = claim_missed (a) ? machine_lock (VOLUME_LOCK, KEYS_ALERT) : -1;
  if (a->lock == -1)
    return true;
  attempt (a, TL_GOAL_REFENCE);
  machine_unlock (a->lock);
  if (!name_taken (a))
    keep_claims (a);
  return true;
}

const struct job_kind refence_job = {.name = "the fence of a returned disk",
                                     .run = run_refence,
                                     .limit = JOB_LIMIT};
