/* When the watcher takes its next turn: after an event, or for its next report.
 */
#include "agent/watcher.h"

#include <stdcountof.h>

/* Milliseconds. */
#define GLANCE 200
#define SHORT_TURN 20 /* while a crash would not be taken over (F7) */

/* The urgent facts that come without an event.  They cost much less than a
 * turn.
 */
static bool
has_changed (const struct watcher *w)
{
  const struct agent *a = w->a;

  if (a->facts.host.busy && !machine_is_locked (VOLUME_LOCK))
    return true;
  for (unsigned p = 0; p < a->facts.n_pools; p++)
    if (a->pool_facts[p].place == TL_POOL_HERE) {
      struct pool_state state = machine_pool_state (a->pools[p].is.name);

      if (strcmp (state.health, a->pools[p].health) != 0)
        return true;
    }
  return false;
}

/* A worker's end is an event, and a standby has no such facts. */
static bool
must_glance (const struct watcher *w)
{
  const struct tl_takeover *t = &w->a->facts;

  return !w->worker.job.id &&
         (t->host.busy || tl_takeover_count (t, TL_POOL_HERE) > 0);
}

/* Does a rule act once a fault has lasted long enough? */
static bool
times_a_fault (const struct watcher *w)
{
  const struct tl_takeover *t = &w->a->facts;

  return w->lost_since || t->derived.served.faults ||
         tl_hang_is_long (&t->derived.hang, tl_hang_lasts (&t->derived.hang));
}

static int64_t
turn_at (const struct watcher *w, struct tl_decision decision)
{
  const struct tl_takeover *t = &w->a->facts;
  const int64_t timers[] = {w->keys_at, w->retry.at};
  int64_t now = machine_now (), at = w->report_at;

  if (t->memory.announced || decision.step == TL_STEP_GIVE_BACK ||
      decision.step == TL_STEP_ADMIT)
    return now + SHORT_TURN;
  /* What one part learns from an event, another may use in the next turn. */
  if (!tl_step_is_idle (decision.step) || t->derived.on_trial ||
      times_a_fault (w) || (w->woken && work_may_start (w)))
    return now + GLANCE;
  for (size_t i = 0; i < countof (timers); i++)
    if (timers[i] > w->now)
      at = earlier (at, timers[i]);
  return at > now + GLANCE ? at : now + GLANCE;
}

void
await_turn (struct watcher *w, struct tl_decision decision)
{
  int64_t at = turn_at (w, decision), left;
  int64_t most = must_glance (w) ? GLANCE : INT32_MAX;

  w->woken = false;
  while (!w->woken && (left = at - machine_now ()) > 0)
    w->woken = machine_await ((int)earlier (left, most)) ||
               (left > most && has_changed (w));
}
