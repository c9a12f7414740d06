/* The watcher's jobs, and their time limits. */
#include "agent/watcher.h"

#define ALIGNED(size) (((size) + 15) & ~(size_t)15)

#define FOR_ARRAYS(array, shape)                                               \
  for (const struct array_member *(array) = (shape)->arrays;                   \
       (array) < (shape)->arrays + SHAPE_ARRAYS && (array)->element;           \
       (array)++)

/* ---- Between processes ---- */

static size_t
array_size (const char *whole, const struct array_member *array)
{
  unsigned n;

  memcpy (&n, whole + array->count, sizeof n);
  return n * array->element;
}

static void *
array_of (const char *whole, const struct array_member *array)
{
  void *pointer;

  memcpy (&pointer, whole + array->pointer, sizeof pointer);
  return pointer;
}

/* The struct WHOLE, followed by its arrays. */
static struct bytes
pack (const struct shape *shape, const void *whole)
{
  size_t at = ALIGNED (shape->size), size = at;
  char *data;

  FOR_ARRAYS (array, shape)
    size += ALIGNED (array_size (whole, array));
  data = allocate (size, 1);
  if (shape->size > 0)
    memcpy (data, whole, shape->size);
  FOR_ARRAYS (array, shape) {
    size_t length = array_size (whole, array);

    if (length > 0)
      memcpy (data + at, array_of (whole, array), length);
    at += ALIGNED (length);
  }
  return (struct bytes){data, size};
}

/* Let the struct at DATA point to the arrays that follow it. */
static void
unpack (const struct shape *shape, char *data)
{
  char *at = data + ALIGNED (shape->size);

  FOR_ARRAYS (array, shape) {
    memcpy (data + array->pointer, &at, sizeof at);
    at += ALIGNED (array_size (data, array));
  }
}

static struct bytes
run_job (void *state)
{
  const struct job_start *start = state;
  const struct job_kind *kind = start->kind;
  void *result = allocate (1, kind->result.size ?: 1);
  struct bytes packed = {0};

  unpack (&kind->input, start->input.data);
  if (kind->run (start->a, start->input.data, result))
    packed = pack (&kind->result, result);
  FOR_ARRAYS (array, &kind->result)
    free (array_of (result, array));
  free (result);
  return packed;
}

/* ---- In the watcher ---- */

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

  return !w->a->facts.host.busy &&
         (!change->job.id || w->inspector.requested ||
          has_silent_disk (&w->a->facts) || w->now >= change->began + PATIENCE);
}

bool
work_try (struct watcher *w, struct work *work, const struct job_kind *kind,
          const void *input)
{
  struct job_start start = {kind, w->a, pack (&kind->input, input)};
  bool started;

  free (work->result);
  *work = (struct work){.kind = kind, .began = w->now};
  started = machine_start_job (&work->job, run_job, &start, kind->outwaits);
  free (start.input.data);
  return started;
}

bool
work_start (struct watcher *w, struct work *work, const struct job_kind *kind,
            const void *input)
{
  if (work_try (w, work, kind, input))
    return true;
  tl_log (TL_ERROR, "cannot start a process: %m");
  return false;
}

bool
work_has_ended (struct watcher *w, struct work *work)
{
  if (!work->job.id)
    return false;
  if (machine_job_has_ended (&work->job, &work->result)) {
    if (work->result)
      unpack (&work->kind->result, work->result);
    return true;
  }
  if (work->kind->limit && !work->overdue &&
      w->now > work->began + work->kind->limit) {
    work->overdue = true;
    tl_log (TL_ERROR, "%s has not finished after %d s: see the kernel's log",
            work->kind->name, (int)(work->kind->limit / 1000));
  }
  return false;
}

void *
work_keep_result (struct work *work, void *kept)
{
  void *result = work->result;

  free (kept);
  work->result = NULL;
  return result;
}
