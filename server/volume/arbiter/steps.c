/* Gives the steps of a command to the disks, and their replies to the rules. */
#include "arbiter.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#define PAUSE_MS 20
#define LONGEST_PAUSE_MS 640

static enum tl_ballot_next
take (struct disk_run *run, unsigned disk, const struct reply *reply)
{
  run->errors[disk] = reply->error;
  run->unchecked[disk] = reply->unchecked;
  /* The rules forget a failed bid when they look again. */
  if (run->ballot.step.kind != TL_BALLOT_LOOK &&
      reply->sight.state != TL_DISK_GOOD) {
    run->ballot.sights[disk] = reply->sight;
    report_disks (run, run->unwritable);
  }
  return tl_ballot_answer (&run->ballot, disk, &reply->sight);
}

static enum tl_ballot_next
give_up (struct disk_run *run, unsigned disk, int error)
{
  const struct reply reply = {.error = error, .sight.state = TL_DISK_FAILED};

  return take (run, disk, &reply);
}

static enum tl_ballot_next
receive (struct disk_run *run, unsigned disk)
{
  struct reply reply;
  ssize_t n;

  if (run->sockets[disk] == -1)
    return give_up (run, disk, 0);
  while ((n = recv (run->sockets[disk], &reply, sizeof reply, MSG_DONTWAIT)) ==
         sizeof reply)
    if (reply.number == run->number)
      return take (run, disk, &reply);
  if (clock_since_boot () >= run->setup->until)
    return give_up (run, disk, ETIME);
  return n == -1 && errno == EAGAIN ? TL_BALLOT_WAIT
                                    : give_up (run, disk, ESRCH);
}

static enum tl_ballot_next
make_step (struct disk_run *run)
{
  struct order order = {.number = ++run->number,
                        .until = run->setup->until,
                        .step = run->ballot.step};

  memcpy (order.since, run->ballot.value.since, sizeof order.since);
  /* A disk that is too far behind to take the order stays silent. */
  for (unsigned i = 0; i < run->setup->count; i++)
    if (run->sockets[i] != -1)
      send (run->sockets[i], &order, sizeof order, MSG_DONTWAIT | MSG_NOSIGNAL);
  for (;;) {
    struct pollfd silent[TL_BALLOT_DISKS];
    int64_t left;
    unsigned n = 0;

    for (unsigned i = 0; i < run->setup->count; i++) {
      enum tl_ballot_next next;

      if (run->ballot.sights[i].state != TL_DISK_SILENT)
        continue;
      next = receive (run, i);
      if (next != TL_BALLOT_WAIT)
        return next;
      if (run->ballot.sights[i].state == TL_DISK_SILENT)
        silent[n++] = (struct pollfd){.fd = run->sockets[i], .events = POLLIN};
    }
    left = run->setup->until - clock_since_boot ();
    poll (silent, n, left > 0 ? (int)left : 0);
  }
}

enum tl_ballot_next
run_task (struct disk_run *run, const struct setup *setup,
          struct tl_ballot_task task, const char *spared)
{
  enum tl_ballot_next next =
      task.verb == TL_BALLOT_CAS || spared ? TL_BALLOT_LOCK : TL_BALLOT_AGAIN;
  unsigned pause = PAUSE_MS;

  memset (run, 0, sizeof *run);
  run->setup = setup;
  lock_open (&run->lock, setup);
  for (unsigned i = 0; i < setup->count; i++)
    run->sockets[i] =
        setup->disks[i] == spared
            ? -1
            : worker_start (&run->lock, setup->volume, setup->disks[i]);
  task.count = setup->count;
  task.ring = TL_BALLOT_RING;
  task.volume = setup->volume;
  task.node = setup->node;
  task.writer = run->lock.writer;
  for (;;) {
    if (next == TL_BALLOT_LOCK) {
      lock_take (&run->lock, setup);
      task.locked = true;
    }
    tl_ballot_begin (&run->ballot, &task);
    do
      next = make_step (run);
    while (next == TL_BALLOT_STEP);
    if (next == TL_BALLOT_AGAIN) {
      poll (NULL, 0, (int)(arbiter_random () % pause));
      pause = pause < LONGEST_PAUSE_MS ? 2 * pause : pause;
      if (clock_since_boot () >= setup->until)
        return TL_BALLOT_OUTBID;
    } else if (next != TL_BALLOT_LOCK)
      return next;
  }
}
