/* Whatever may wait for a pool or a disk runs in a job, which is a fork of the
 * watcher.  It gets a constant input and a private copy of the agent, and only
 * its result returns to the watcher.
 */
#ifndef TWINLOG_AGENT_JOBS_H
#define TWINLOG_AGENT_JOBS_H

#include "agent/agent.h"

#include <stddef.h>

#define SHAPE_ARRAYS 6

/* A struct that passes between processes.  Each of its pointers is one of the
 * ARRAYS, or points to machine_shared_memory.
 */
struct shape {
  size_t size;
  struct array_member {
    size_t pointer, count; /* offsets; the count is an unsigned */
    size_t element;        /* its size */
  } arrays[SHAPE_ARRAYS];
};

#define ARRAY(type, pointer, count)                                            \
  {offsetof (type, pointer), offsetof (type, count),                           \
   sizeof *((type *)NULL)->pointer}

struct job_kind {
  const char *name;
  /* RESULT is zeroed, and its arrays are freed later.  False: there is none. */
  bool (*run) (struct agent *a, const void *input, void *result);
  struct shape input, result;
  int64_t limit; /* until it is overdue; 0: never */
  bool outwaits; /* see machine_start_job */
};

/* A job that is overdue may still take effect, so it counts as running until it
 * has ended.
 */
struct work {
  const struct job_kind *kind;
  struct job job;
  int64_t began;
  bool overdue;
  /* Of the job that has ended, in one allocation; NULL after a failure.  The
   * next start frees it, unless work_keep_result has taken it.
   */
  void *result;
};

/* All that a new process reads. */
struct job_start {
  const struct job_kind *kind;
  struct agent *a;
  struct bytes input;
};

struct watcher;

/* False while an attempt or a change of the logs needs the CPU and the pools.
 */
bool work_may_start (const struct watcher *w);

/* False if there is no process for it.  Only the second logs that. */
bool work_try (struct watcher *w, struct work *work,
               const struct job_kind *kind, const void *input);
bool work_start (struct watcher *w, struct work *work,
                 const struct job_kind *kind, const void *input);

/* True once for each job. */
bool work_has_ended (struct watcher *w, struct work *work);

/* Free the result that was KEPT before, and return the new one in its place. */
void *work_keep_result (struct work *work, void *kept);

#endif
