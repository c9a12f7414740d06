/* Sends commands to many disks at once.  A sender process has a thread for each
 * path.  A thread that waits for a dead disk keeps its process from exiting, so
 * the sender's parent keeps the time.  The sender dies with that parent: no
 * command may start after the caller has released its lock.
 */
#include "disks/exchange.h"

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
#define SLACK 1000    /* milliseconds that the parent may outlive the limit */
#define SLOT_PAUSE 20 /* milliseconds */

/* An exchange on one path.  The jobs of a disk are adjacent. */
struct job {
  struct exchange *of;
  struct block path; /* empty: the disk itself */
  struct exchange copy;
  atomic_bool ended; /* COPY has the result */
};

/* The children inherit this, and share the jobs with the caller. */
static struct {
  struct job *jobs, *end;
  int64_t began;
  int bell[2]; /* a pipe with a byte for each job that has ended */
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
  struct block block = job->path;
  char file[DISK_PATH_SIZE];
  int fd;

  if (!block.name[0] && !block_find (job->copy.disk, &block))
    return -1;
  snprintf (file, sizeof file, "/sys/class/block/%s/device/rescan", block.name);
  if ((fd = open (file, O_WRONLY)) >= 0)
    await_slot (fd, F_WRLCK);
  return fd;
}

/* Read-only, because udev reads the partition table again when a writer closes
 * a disk.  With descriptors of its own, a thread that hangs keeps no other disk
 * open.
 */
static void *
do_job (void *opaque)
{
  struct job *job = opaque;
  struct exchange *exchange = &job->copy;
  char node[DISK_PATH_SIZE];
  int fd, slot;

  unshare (CLONE_FILES);
  slot = await_scsi_slot (job);
  block_node (job->path, node, sizeof node);
  fd = open (job->path.name[0] ? node : exchange->disk, O_RDONLY | O_NONBLOCK);
  exchange->absent = fd < 0;
  if (fd < 0) {
    exchange->outcome = OUTCOME_FAILED;
    snprintf (exchange->why, DISK_WHY, "it cannot be opened: %m");
  } else {
    if (slot < 0)
      await_slot (fd, F_RDLCK);
    exchange->outcome = exchange->kind == BLOCK_NVME
                            ? nvme_exchange (fd, exchange)
                            : scsi_exchange (fd, exchange);
    close (fd);
  }
  if (slot >= 0)
    close (slot);
  job->ended = true;
  if (write (batch.bell[1], "", 1) != 1)
    _exit (EXIT_FAILURE);
  return NULL;
}

static _Noreturn void
be_sender (pid_t parent)
{
  pthread_attr_t attributes;
  pthread_t thread;

  if (prctl (PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid () != parent)
    _exit (EXIT_FAILURE);
  pthread_attr_init (&attributes);
  pthread_attr_setstacksize (&attributes, STACK);
  pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
  for (struct job *job = batch.jobs; job < batch.end; job++)
    while (pthread_create (&thread, &attributes, do_job, job) != 0)
      poll (NULL, 0, SLOT_PAUSE); /* until another thread has ended */
  for (;;)
    pause ();
}

/* ---- Its parent ---- */

/* Pass the jobs of one disk.  The result is that of a path that has succeeded,
 * or a failure once all have failed; NULL until then.
 */
static const struct exchange *
pass_disk (const struct job **job)
{
  const struct exchange *of = (*job)->of, *good = NULL, *bad = NULL;
  bool waits = false;

  for (; *job < batch.end && (*job)->of == of; ++*job)
    if (!(*job)->ended)
      waits = true;
    else if ((*job)->copy.outcome == OUTCOME_GOOD)
      good = &(*job)->copy;
    else if (!bad || bad->absent || (*job)->copy.outcome == OUTCOME_ILLEGAL)
      bad = &(*job)->copy;
  return good || waits ? good : bad;
}

static int
time_left (void)
{
  int64_t passed = clock_milliseconds () - batch.began, most = 0;

  for (const struct job *job = batch.jobs; job < batch.end;) {
    int64_t left = job->of->limit - passed;

    if (!pass_disk (&job) && left > most)
      most = left;
  }
  return (int)earlier (most, INT32_MAX);
}

static int
keep_time (const char *const *argv)
{
  pid_t self = getpid (), sender = pipe (batch.bell) == 0 ? fork () : -1;
  struct pollfd bell = {batch.bell[0], POLLIN, 0};
  bool all = true;
  char bytes[1024];

  (void)argv;
  if (sender == 0)
    be_sender (self);
  if (sender < 0)
    return EXIT_FAILURE;
  close (batch.bell[1]);
  for (int left; (left = time_left ()) > 0; poll (NULL, 0, 1))
    if (poll (&bell, 1, left) > 0 && read (bell.fd, bytes, sizeof bytes) <= 0)
      return EXIT_FAILURE;
  kill (sender, SIGKILL);
  for (const struct job *job = batch.jobs; job < batch.end; job++)
    all = all && job->ended;
  waitpid (sender, NULL, all ? 0 : WNOHANG);
  return EXIT_SUCCESS;
}

/* ---- The caller ---- */

/* A multipath device passes an ioctl to one path, and may wait there.  So a
 * question goes to all paths, and the first answer counts.
 */
static void
add_jobs (struct exchange *exchange, struct job **jobs, unsigned *n)
{
  struct blocks paths = {0};
  struct block block;

  if (!exchange_changes (exchange) && block_find (exchange->disk, &block))
    paths = block_list (block, "slaves");
  for (unsigned i = 0; i == 0 || i < paths.n; i++)
    *APPEND (*jobs, *n) =
        (struct job){.of = exchange,
                     .path = paths.n ? paths.at[i] : (struct block){""},
                     .copy = *exchange};
  free (paths.at);
}

void
batch_run (struct exchange *const *exchanges, unsigned n)
{
  struct run run = {.argv = (const char *[]){"commands", NULL},
                    .function = keep_time};
  struct job *jobs = NULL;
  unsigned n_jobs = 0;
  void *shared;

  if (n == 0)
    return;
  for (unsigned i = 0; i < n; i++) {
    add_jobs (exchanges[i], &jobs, &n_jobs);
    if (run.limit < exchanges[i]->limit + SLACK)
      run.limit = exchanges[i]->limit + SLACK;
  }
  shared = mmap (NULL, n_jobs * sizeof *jobs, PROT_READ | PROT_WRITE,
                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  batch.jobs = memcpy (allocated (shared == MAP_FAILED ? NULL : shared), jobs,
                       n_jobs * sizeof *jobs);
  batch.end = batch.jobs + n_jobs;
  batch.began = clock_milliseconds ();
  run_one (&run);
  for (const struct job *job = batch.jobs; job < batch.end;) {
    struct exchange *exchange = job->of;
    const struct exchange *result = pass_disk (&job);

    if (result)
      *exchange = *result;
    else {
      exchange->hung = run.status == 0;
      exchange_fail (exchange, exchange->hung
                                   ? "it does not answer"
                                   : "the process for its command has failed");
    }
  }
  run_clear (&run);
  munmap (shared, n_jobs * sizeof *jobs);
  free (jobs);
}
