#include "query/wake.h"
#include "lib/clock.h"
#include "query/status.h"
#include "query/volume.h"

#include "lib/exit.h"
#include "file/file.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Milliseconds. */
#define CONNECT_EVERY 1000 /* since a refusal is an event too */
#define POLL 200

/* Each subscriber takes one of few places, and a second after each event. */
#define CROWD 6

/* The reply causes a turn, which finds any change from before the request.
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
wake_close (struct wake *wake)
{
  if (wake->connected)
    close (wake->fd);
  wake->connected = wake->complete = false;
}

static void
receive (struct wake *wake)
{
  char lines[4096];
  ssize_t n = read (wake->fd, lines, sizeof lines);

  if (n <= 0) {
    wake_close (wake);
  } else if (!wake->complete) {
    json_t *reply = json_loadb (lines, (size_t)n, JSON_DISABLE_EOF_CHECK, NULL);

    wake->complete = status_is_true (reply, "reports");
    if (number_in (reply, "others") >= CROWD) {
      wake_close (wake);
      wake->connect_at += 10 * (int64_t)CONNECT_EVERY;
    }
    json_decref (reply);
  }
}

bool
wake_await (struct wake *wake, const char *control, struct pollfd *fds,
            unsigned n, int limit)
{
  int ready;

  if (control && !wake->connected && clock_milliseconds () >= wake->connect_at)
    subscribe (wake, control);
  fds[0] = (struct pollfd){wake->connected ? wake->fd : -1, POLLIN, 0};
  ready = poll (fds, n, wake->complete || limit < POLL ? limit : POLL);
  if (fds[0].revents)
    receive (wake);
  return ready != 0 || !wake->complete;
}

bool
wake_for_node (const char *control, const char *volume, int64_t limit)
{
  static struct wake wake;
  char path[CONTROL_PATH_SIZE], error[1024];
  bool found = !wake.connected && volume_socket (control, volume, path, error,
                                                 sizeof error) == TL_DONE;

  return wake_await (&wake, found ? path : NULL, &(struct pollfd){0}, 1,
                     (int)limit);
}
