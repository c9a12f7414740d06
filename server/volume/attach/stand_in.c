/* The kernel has no timeout for a ublk device without a server, so somebody has
 * to fail its requests.  And it never scans a device for partitions unless the
 * first server is root.
 */
#include "attach/kernel.h"
#include "attach/ublk.h"

#include "blockdev/protocol.h"
#include "blockdev/ublk_queue.h"
#include "lib/child.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

/* False: the read has failed. */
static bool
pass_on (struct tl_ublk_queue *queue, unsigned tag, int connection,
         unsigned timeout)
{
  const struct export_request read = {
      .type = TL_NBD_CMD_READ,
      .offset = queue->requests[tag].start_sector << 9,
      .length = queue->requests[tag].nr_sectors << 9,
      .data = tl_ublk_queue_buffer (queue, tag),
      .passed = -1};
  sigset_t stop;
  int error;

  sigemptyset (&stop);
  sigaddset (&stop, SIGTERM);
  sigprocmask (SIG_BLOCK, &stop, NULL);
  error = export_ask (connection, &read, (int)timeout);
  if (error == -1)
    shutdown (connection, SHUT_RDWR);
  sigprocmask (SIG_UNBLOCK, &stop, NULL);
  return error == 0;
}

static void
serve (int fd, int connection, unsigned timeout)
{
  struct tl_ublk_queue queue;
  int tag;

  if (tl_ublk_queue_open (&queue, fd, false) != 0)
    return;
  while (!queue.ended) {
    io_uring_submit_and_wait (&queue.ring, 1);
    while ((tag = tl_ublk_queue_next (&queue)) != -1)
      if (connection == -1)
        tl_ublk_queue_abandon (&queue, (unsigned)tag);
      else if (ublksrv_get_op (&queue.requests[tag]) == UBLK_IO_OP_READ)
        tl_ublk_queue_commit (
            &queue, (unsigned)tag,
            !timeout || !pass_on (&queue, (unsigned)tag, connection, timeout));
  }
}

pid_t
stand_in_start (int fd, int connection, unsigned timeout)
{
  pid_t child = child_fork (SIGKILL);
  sigset_t none;

  if (child != 0)
    return child == -1 ? 0 : child;
  signal (SIGTERM, SIG_DFL);
  sigemptyset (&none);
  sigprocmask (SIG_SETMASK, &none, NULL);
  serve (fd, connection, timeout);
  _exit (0);
}

void
stand_in_stop (pid_t child)
{
  if (!child)
    return;
  kill (child, SIGTERM);
  child_wait (child);
}
