/* The process that sends the commands of a batch, with a thread for each path.
 * It dies with its parent: no change may start after the caller has released
 * its lock.  A sender of aborts stays until it knows that they have ended.
 */
#include "machine/disks/batch.h"

#include "machine/disks/aborts.h"
#include "lib/clock.h"
#include "lib/run.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#define STACK (512 << 10)

/* Milliseconds. */
#define SLOT_PAUSE 20
#define ROUND_PAUSE 100 /* before a path that has failed is tested again */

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

_Noreturn void
batch_be_sender (void)
{
  pthread_attr_t attributes;
  pthread_t thread;
  sigset_t signals;

  sigemptyset (&signals);
  sigaddset (&signals, SIGTERM);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  if ((batch.aborts && setpgid (0, 0) != 0) ||
      prctl (PR_SET_PDEATHSIG, batch_last_signal ()) != 0 ||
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
