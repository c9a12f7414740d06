/* Sends commands to many disks at once.  A sender process has a thread for each
 * path.  A thread that waits for a dead disk keeps its process from exiting, so
 * the sender's parent keeps the time.  The sender dies with that parent: no
 * command may start after the caller has released its lock.  A sender of
 * aborts stays until it knows that they have ended.
 */
#include "disks/exchange.h"

#include "disks/aborts.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/run.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define STACK (512 << 10)

/* Milliseconds. */
#define SLACK 1000 /* that the parent may outlive the limit */
#define GRACE 500  /* for a silent path, when another path has answered */
#define SLOT_PAUSE 20
#define ROUND_PAUSE 100 /* before a path that has failed is tested again */

/* An exchange on one path.  The jobs of a disk are adjacent. */
struct job {
  struct exchange *of;
  struct exchange copy;
  bool alone;          /* the disk has no other path */
  atomic_bool engaged; /* the path has passed its test, and gets the change */
  atomic_bool needed;  /* the sender stays for it, if it aborts */
  atomic_bool ended;   /* COPY has the result */

  /* For SPREAD_ONE, in the first job of the disk. */
  struct job *first;
  pthread_mutex_t turn;
  atomic_bool settled;
};

/* The children inherit this, and share the jobs with the caller. */
static struct {
  struct job *jobs, *end;
  int64_t began;
  bool aborts;
  pid_t parent; /* of the sender */
  int bell[2];  /* a pipe with a byte for each job that has ended */
} batch;

/* ---- The sender ---- */

/* As open_unless_piled_up, on the next RUN_PILE bytes of FD, with a lock of
 * TYPE.  Unlike a command, this wait can be killed.
 */
static void
await_slot (int fd, short type)
{
  while (!take_pile_slot (fd, RUN_PILE, type))
    poll (NULL, 0, SLOT_PAUSE);
}

/* The open of a SCSI disk hangs too, while its adapter recovers from an error.
 * So its slots are on a file in sysfs that only root can open; nothing is
 * written there.  The result has the slot, or is -1 for other disks.
 */
static int
await_scsi_slot (const struct job *job)
{
  char file[DISK_PATH_SIZE];
  int fd;

  snprintf (file, sizeof file, "/sys/class/block/%s/device/rescan",
            job->copy.path.name);
  if ((fd = open (file, O_WRONLY)) >= 0)
    await_slot (fd, F_WRLCK);
  return fd;
}

/* A path that hangs in its turn holds up the next one only for GRACE. */
static enum outcome
take_turn (struct job *job)
{
  int64_t end = clock_milliseconds () + GRACE;
  struct timespec until = {end / 1000, end % 1000 * 1000000};
  bool has =
      pthread_mutex_clocklock (&job->first->turn, CLOCK_MONOTONIC, &until) == 0;
  enum outcome outcome =
      job->first->settled ? OUTCOME_FAILED : exchange_on_path (&job->copy);

  if (outcome == OUTCOME_GOOD)
    job->first->settled = true;
  if (has)
    pthread_mutex_unlock (&job->first->turn);
  return outcome;
}

/* One of several paths gets a change only after it has answered a question, so
 * a dead path holds no change that could take effect later.  A rescan needs a
 * path that is ready, also if it is the only one.
 */
static enum outcome
try_path (struct job *job)
{
  struct exchange *exchange = &job->copy;
  enum spread spread = exchange_spread (exchange);
  enum outcome outcome = OUTCOME_GOOD;

  if (spread == SPREAD_ASK)
    return exchange_on_path (exchange);
  exchange->tries.brief = !job->alone;
  if (exchange->command == COMMAND_RESCAN)
    outcome = scsi_test_ready (exchange);
  else if (!job->alone)
    outcome = exchange_protocol (exchange)->read (exchange);
  if (outcome != OUTCOME_GOOD)
    return outcome;
  job->engaged = job->needed = true;
  outcome =
      spread == SPREAD_ONE ? take_turn (job) : exchange_on_path (exchange);
  job->engaged = outcome != OUTCOME_FAILED;
  return outcome;
}

static enum outcome
persist (struct job *job)
{
  struct exchange *exchange = &job->copy;
  enum outcome outcome;

  exchange->tries = (struct tries){.until = batch.began + exchange->limit,
                                   .parent = batch.parent,
                                   .aborts = abort_runs (exchange->disk)};
  while ((outcome = try_path (job)) == OUTCOME_FAILED &&
         exchange->tries.passing && !job->first->settled) {
    exchange->hung =
        clock_milliseconds () + 2L * ROUND_PAUSE >= exchange->tries.until;
    if (exchange->hung)
      break;
    poll (NULL, 0, ROUND_PAUSE);
  }
  return outcome;
}

static void
end_job (struct job *job, enum outcome outcome)
{
  job->copy.outcome = outcome;
  job->ended = true;
  if (write (batch.bell[1], "", 1) != 1)
    _exit (EXIT_FAILURE);
}

/* Read-only, because udev reads the partition table again when a writer closes
 * a disk.
 */
static void
open_and_send (struct job *job)
{
  struct exchange *exchange = &job->copy;
  enum outcome outcome = OUTCOME_FAILED;
  int slot = await_scsi_slot (job);
  char node[DISK_PATH_SIZE];
  bool lingers;

  block_node (exchange->path, node, sizeof node);
  exchange->fd = open (exchange->path.name[0] ? node : exchange->disk,
                       O_RDONLY | O_NONBLOCK);
  exchange->absent = exchange->fd < 0;
  if (exchange->absent)
    snprintf (exchange->why, DISK_WHY, "it cannot be opened: %m");
  else {
    if (slot < 0)
      await_slot (exchange->fd, F_RDLCK);
    outcome = persist (job);
  }
  lingers = batch.aborts && job->needed &&
            abort_is_doubted_on (exchange->disk, exchange->path);
  if (lingers) {
    end_job (job, outcome);
    exchange_linger (*exchange);
  }
  if (!exchange->absent)
    close (exchange->fd);
  if (slot >= 0)
    close (slot);
  job->needed = false;
  if (!lingers)
    end_job (job, outcome);
}

/* With descriptors of its own, a thread that hangs keeps no other disk open. */
static void *
do_job (void *opaque)
{
  struct job *job = opaque;

  unshare (CLONE_FILES);
  if (job->copy.command != COMMAND_WRITE_BACK)
    open_and_send (job);
  else
    end_job (job, write_cache_assume (job->copy.path) ? OUTCOME_GOOD
                                                      : OUTCOME_FAILED);
  return NULL;
}

static int
last_signal (void)
{
  return batch.aborts ? SIGTERM : SIGKILL;
}

static _Noreturn void
be_sender (void)
{
  pthread_attr_t attributes;
  pthread_t thread;
  sigset_t signals;

  sigemptyset (&signals);
  sigaddset (&signals, SIGTERM);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  if ((batch.aborts && setpgid (0, 0) != 0) ||
      prctl (PR_SET_PDEATHSIG, last_signal ()) != 0 ||
      getppid () != batch.parent)
    _exit (EXIT_FAILURE);
  pthread_attr_init (&attributes);
  pthread_attr_setstacksize (&attributes, STACK);
  pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
  for (struct job *job = batch.jobs; job < batch.end; job++)
    while (getppid () == batch.parent &&
           pthread_create (&thread, &attributes, do_job, job) != 0)
      poll (NULL, 0, SLOT_PAUSE); /* until another thread has ended */
  sigwait (&signals, &(int){0});
  for (const struct job *job = batch.jobs; job < batch.end; job++)
    while (job->needed)
      poll (NULL, 0, SLOT_PAUSE);
  _exit (EXIT_SUCCESS);
}

/* ---- Its parent ---- */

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
  sender = pipe (batch.bell) == 0 ? fork () : -1;
  if (sender == 0)
    be_sender ();
  if (sender < 0)
    return EXIT_FAILURE;
  close (batch.bell[1]);
  for (int left; (left = time_left (heard)) > 0; poll (NULL, 0, 1))
    if (poll (&(struct pollfd){batch.bell[0], POLLIN, 0}, 1, left) > 0) {
      if (read (batch.bell[0], bytes, sizeof bytes) <= 0)
        return EXIT_FAILURE;
      heard = clock_milliseconds ();
    }
  kill (sender, last_signal ());
  for (const struct job *job = batch.jobs; job < batch.end; job++)
    all = all && job->ended && !(batch.aborts && job->needed);
  waitpid (sender, NULL, all ? 0 : WNOHANG);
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
