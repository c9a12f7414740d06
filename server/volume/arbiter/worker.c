/* The process that serves one disk for one command: rule A4.  It has its own
 * session, and none of the command's files or locks, so it holds up nothing if
 * its disk hangs.  It finishes its orders even after the command has exited,
 * so that the slowest disk also gets the value.
 */
#include "arbiter.h"
#include "lib/child.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SOCKET_FD 3
#define LOCK_FD 4

struct worker {
  const char *volume, *disk;
  int fd;
  bool writable, unchecked;
  struct tl_visit visit;
};

static int
read_ring (struct worker *w, enum tl_ballot_kind kind)
{
  unsigned first = tl_ballot_ring (kind);
  const unsigned char *block = device_read (w->fd, first, TL_BALLOT_RING);
  struct tl_ballot_entry entry;

  if (!block)
    return -1;
  for (unsigned i = 0; i < TL_BALLOT_RING; i++, block += TL_BALLOT_BLOCK)
    if (tl_ballot_decode_entry (&entry, first + i, block))
      tl_visit_entry (&w->visit, &entry);
  tl_visit_next (&w->visit);
  return 0;
}

/* A10. */
static bool
is_in_place (struct worker *w)
{
  errno = table_check (w->fd, w->volume);
  w->unchecked = errno == TABLE_UNCHECKED;
  return errno == 0 || w->unchecked;
}

/* A look opens the disk read-only: udev probes a disk that a writer closes. */
static int
read_header (struct worker *w)
{
  bool writes = w->visit.step.kind != TL_BALLOT_LOOK;
  struct tl_ballot_header header;
  const unsigned char *block;

  if (w->fd == -1 || (writes && !w->writable)) {
    if (w->fd != -1)
      close (w->fd);
    w->fd = device_open (w->disk, writes ? O_RDWR : O_RDONLY);
    w->writable = writes;
  }
  block = w->fd == -1 || !is_in_place (w) ? NULL : device_read (w->fd, 0, 1);
  if (!block)
    return -1;
  tl_visit_header (&w->visit,
                   tl_ballot_decode_header (&header, block) ? &header : NULL);
  return 0;
}

static int
do_io (struct worker *w, int64_t until)
{
  if (w->visit.io == TL_VISIT_HEADER)
    return read_header (w);
  if (w->visit.io == TL_VISIT_VALUES)
    return read_ring (w, TL_BALLOT_VALUE);
  if (w->visit.io == TL_VISIT_BIDS)
    return read_ring (w, TL_BALLOT_BID);
  errno = ETIME;
  if (clock_since_boot () > until ||
      device_write_entry (w->fd, &w->visit.step) != 0)
    return -1;
  tl_visit_next (&w->visit);
  return 0;
}

static void
serve (const char *volume, const char *disk)
{
  struct worker w = {
      .volume = volume, .disk = disk, .fd = -1, .visit.ring = TL_BALLOT_RING};
  struct order order;

  for (;;) {
    struct reply reply = {0};
    ssize_t n = recv (SOCKET_FD, &order, sizeof order, 0);

    /* The command has exited with replies unread; its orders are still here. */
    if (n == -1 && errno == ECONNRESET)
      continue;
    if (n != sizeof order || clock_since_boot () > order.until)
      return;
    memcpy (w.visit.since, order.since, sizeof order.since);
    tl_visit_begin (&w.visit, &order.step);
    while (w.visit.io != TL_VISIT_OVER)
      if (do_io (&w, order.until) == -1) {
        reply.error = errno;
        tl_visit_failed (&w.visit);
      }
    reply.number = order.number;
    reply.unchecked = w.unchecked;
    reply.sight = w.visit.sight;
    send (SOCKET_FD, &reply, sizeof reply, MSG_NOSIGNAL);
  }
}

/* Keep only these two descriptors. */
static bool
detach (int socket, int lock)
{
  setsid ();
  socket = fcntl (socket, F_DUPFD, LOCK_FD + 1);
  lock = fcntl (lock, F_DUPFD, LOCK_FD + 1);
  if (!child_drop_streams ())
    close_range (0, SOCKET_FD - 1, 0);
  if (dup2 (socket, SOCKET_FD) == -1 || dup2 (lock, LOCK_FD) == -1)
    return false;
  closefrom (LOCK_FD + 1);
  return true;
}

/* False: the command has exited before a place was free. */
static bool
wait_for_place (const char *disk)
{
  const struct lock lock = {.fd = LOCK_FD};
  struct pollfd end = {.fd = SOCKET_FD};

  while (!lock_place (&lock, disk))
    if (poll (&end, 1, 5) > 0)
      return false;
  return true;
}

int
worker_start (const struct lock *lock, const char *volume, const char *disk)
{
  int ends[2];
  pid_t child;

  if (socketpair (AF_UNIX, SOCK_SEQPACKET, 0, ends) == -1)
    arbiter_fail ("cannot make a socket for %s: %m", disk);
  child = child_fork (CHILD_OUTLIVES);
  if (child == -1)
    arbiter_fail ("cannot start a process for %s: %m", disk);
  if (child == 0) {
    if (detach (ends[1], lock->fd) && wait_for_place (disk))
      serve (volume, disk);
    _exit (0);
  }
  close (ends[1]);
  return ends[0];
}
