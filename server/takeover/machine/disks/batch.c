/* Sends commands to many disks at once, from a sender process.  A thread that
 * waits for a dead disk keeps its process from exiting, so the sender's parent
 * keeps the time.
 */
#include "machine/disks/batch.h"

#include "machine/disks/aborts.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/run.h"

#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define SLACK 1000 /* milliseconds that the parent may outlive the limit */

struct batch batch;

/* ---- The sender's parent ---- */

/* Which path's result is that of the disk: the highest. */
static int
rank (const struct exchange *path)
{
  static const int ranks[] = {[OUTCOME_FAILED] = 1,
                              [OUTCOME_ILLEGAL] = 2,
                              [OUTCOME_CONFLICT] = 3,
                              [OUTCOME_GOOD] = 4};

  return path->absent ? 0 : ranks[path->outcome];
}

struct verdict {
  const struct exchange *result; /* NULL: there is none yet */
  bool final;                    /* otherwise the remaining paths get GRACE */
  bool engaged; /* ... or all of the limit, for a change in flight */
};

/* Pass the jobs of one disk.  A failure counts once all paths have failed. */
static struct verdict
pass_disk (const struct job **job)
{
  const struct exchange *of = (*job)->of, *best = NULL;
  bool waits = false, engaged = false;

  for (; *job < batch.end && (*job)->of == of; ++*job)
    if (!(*job)->ended) {
      waits = true;
      engaged |= (*job)->engaged;
    } else if (!best || rank (&(*job)->copy) > rank (best))
      best = &(*job)->copy;
  if (!waits || (best && best->outcome == OUTCOME_GOOD))
    return (struct verdict){
        best, !waits || exchange_spread (of) != SPREAD_EVERY, engaged};
  if (best && best->outcome == OUTCOME_CONFLICT && !engaged)
    return (struct verdict){.result = best};
  return (struct verdict){0};
}

/* GRACE begins at HEARD, when any job has last ended: on a busy machine, a path
 * may be late only because hundreds of others came first.
 */
static int
time_left (int64_t heard)
{
  int64_t last = 0;

  for (const struct job *job = batch.jobs; job < batch.end;) {
    int64_t end = batch.began + job->of->limit;
    struct verdict verdict = pass_disk (&job);

    if (verdict.result && !verdict.engaged)
      end = earlier (end, heard + GRACE);
    if (!verdict.final && end > last)
      last = end;
  }
  return (int)earlier (last ? last - clock_milliseconds () : 0, INT32_MAX);
}

static int
keep_time (const char *const *argv)
{
  int64_t heard = batch.began;
  bool all = true;
  char bytes[1024];
  pid_t sender;

  (void)argv;
  batch.parent = getpid ();
  sender = pipe (batch.bell) == 0 ? child_fork (CHILD_OUTLIVES) : -1;
  if (sender == 0)
    batch_be_sender (); /* it ties itself to this process */
  if (sender < 0)
    return EXIT_FAILURE;
  close (batch.bell[1]);
  for (int left; (left = time_left (heard)) > 0; poll (NULL, 0, 1))
    if (poll (&(struct pollfd){batch.bell[0], POLLIN, 0}, 1, left) > 0) {
      if (read (batch.bell[0], bytes, sizeof bytes) <= 0)
        return EXIT_FAILURE;
      heard = clock_milliseconds ();
    }
  kill (sender, batch_last_signal ());
  for (const struct job *job = batch.jobs; job < batch.end; job++)
    all = all && job->ended && !(batch.aborts && job->needed);
  (all ? child_wait : child_poll) (sender);
  return EXIT_SUCCESS;
}

/* ---- The caller ---- */

/* A multipath device would pass an ioctl to one path, and may wait there. */
static void
add_jobs (struct exchange *exchange, struct job **jobs, unsigned *n)
{
  struct blocks paths = block_paths (exchange->disk);

  for (unsigned i = 0; i < paths.n; i++) {
    struct job *job = APPEND (*jobs, *n);

    *job = (struct job){.of = exchange,
                        .copy = *exchange,
                        .alone = paths.n == 1,
                        .turn = PTHREAD_MUTEX_INITIALIZER};
    job->copy.path = paths.at[i];
  }
  free (paths.at);
}

/* What the single paths add to the result of their disk. */
static void
gather (struct exchange *exchange, const struct job *job, const struct job *end)
{
  for (; job < end; job++)
    if (job->ended && job->copy.outcome == OUTCOME_GOOD) {
      exchange->cached |= job->copy.cached;
      exchange->no_aptpl |= job->copy.no_aptpl;
    } else if (exchange->command == RESERVATION_REGISTER)
      *APPEND (exchange->left_out.at, exchange->left_out.n) = job->copy.path;
}

void
batch_run (struct exchange *const *exchanges, unsigned n)
{
  struct run run = {.argv = (const char *[]){"commands", NULL},
                    .function = keep_time};
  struct job *jobs = NULL;
  unsigned n_jobs = 0;
  void *shared;

  for (unsigned i = 0; i < n; i++) {
    add_jobs (exchanges[i], &jobs, &n_jobs);
    if (run.limit < exchanges[i]->limit + SLACK)
      run.limit = exchanges[i]->limit + SLACK;
  }
  if (n_jobs == 0)
    return;
  shared = mmap (NULL, n_jobs * sizeof *jobs, PROT_READ | PROT_WRITE,
                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  batch.jobs = memcpy (allocated (shared == MAP_FAILED ? NULL : shared), jobs,
                       n_jobs * sizeof *jobs);
  batch.end = batch.jobs + n_jobs;
  for (struct job *job = batch.jobs; job < batch.end; job++)
    job->first =
        job > batch.jobs && job[-1].of == job->of ? job[-1].first : job;
  batch.aborts = exchanges[0]->command == RESERVATION_PREEMPT;
  batch.began = clock_milliseconds ();
  run_one (&run);
  for (const struct job *job = batch.jobs; job < batch.end;) {
    struct exchange *exchange = job->of;
    const struct job *first = job;
    const struct exchange *result = pass_disk (&job).result;

    if (result)
      *exchange = *result;
    else if (abort_runs (exchange->disk))
      exchange_fail (exchange, ABORT_RUNS);
    else {
      exchange->hung = run.status == 0;
      exchange_fail (exchange, exchange->hung
                                   ? "it does not answer"
                                   : "the process for its command has failed");
    }
    if (exchange->outcome == OUTCOME_GOOD)
      gather (exchange, first, job);
  }
  run_clear (&run);
  munmap (shared, n_jobs * sizeof *jobs);
  free (jobs);
}
