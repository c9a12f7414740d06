#include "machine/wake.h"
#include "lib/clock.h"
#include "lib/volume.h"

#include "file/file.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define CONNECT_EVERY 1000 /* milliseconds, since a refusal is an event too */

/* The reply causes a turn, which finds any change from before the request.  A
 * node of an earlier release rejects the request, and then stays silent.
 */
static void
subscribe (struct wake *wake, const char *control)
{
  static const char request[] = "{\"command\":\"subscribe\"}\n";
  char why[TL_WHY];

  wake->connect_at = clock_milliseconds () + CONNECT_EVERY;
  wake->fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (wake->fd == -1)
    return;
  wake->connected =
      volume_connect (wake->fd, control, why) == 0 &&
      send (wake->fd, request, strlen (request), MSG_NOSIGNAL) > 0;
  if (!wake->connected)
    close (wake->fd);
}

void
wake_await (struct wake *wake, const char *control, pid_t child, int limit)
{
  int exited = child ? (int)syscall (SYS_pidfd_open, child, 0) : -1;
  struct pollfd fds[] = {{-1, POLLIN, 0}, {exited, POLLIN, 0}};
  char lines[4096];

  if (!wake->connected && clock_milliseconds () >= wake->connect_at)
    subscribe (wake, control);
  if (wake->connected)
    fds[0].fd = wake->fd;
  poll (fds, 2, limit);
  if (fds[0].revents && read (wake->fd, lines, sizeof lines) <= 0) {
    close (wake->fd);
    wake->connected = false;
  }
  if (exited != -1)
    close (exited);
}
