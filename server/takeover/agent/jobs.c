/* The watcher's jobs, and their time limits. */
#include "agent/watcher.h"

static bool
has_silent_disk (const struct tl_takeover *t)
{
  for (unsigned p = 0; p < t->n_pools; p++)
    for (unsigned i = 0; i < t->pools[p].n_leaves; i++)
      if (t->pools[p].leaves[i].found && !t->pools[p].leaves[i].read)
        return t->fence == TL_FENCE_RESERVATION;
  return false;
}

/* A change with many datasets takes minutes, and may hang.  Neither the status
 * nor an administrator's check waits for that.
 */
bool
work_may_start (const struct watcher *w)
{
  const struct work *change = &w->changer.work;

  return !w->a->facts.busy &&
         (!change->job.id || w->inspector.requested ||
          has_silent_disk (&w->a->facts) || w->now >= change->began + PATIENCE);
}

bool
work_start (struct watcher *w, struct work *work, const struct job_kind *kind)
{
  *work = (struct work){.kind = kind, .began = w->now};
  if (machine_start_job (&work->job, kind->function, w, kind->outwaits))
    return true;
  tl_log (TL_ERROR, "cannot start a process: %m");
  return false;
}

bool
work_has_ended (struct watcher *w, struct work *work, json_t **result)
{
  if (!work->job.id)
    return false;
  if (machine_job_has_ended (&work->job, result))
    return true;
  if (!work->overdue && w->now > work->began + work->kind->limit) {
    work->overdue = true;
    tl_log (TL_ERROR, "%s has not finished after %d s: see the kernel's log",
            work->kind->name, (int)(work->kind->limit / 1000));
  }
  return false;
}
