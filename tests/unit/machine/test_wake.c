/* The watcher's sleep.  A test that misses its event never ends. */
#include "machine/wake.h"
#include "lib/clock.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define FOR_EVER (-1)

static struct sockaddr_un address = {.sun_family = AF_UNIX};

static void
sleeps_on (struct wake *wake)
{
  int64_t began = clock_milliseconds ();

  wake_await (wake, address.sun_path, 0, 30);
  ck_assert_int_ge (clock_milliseconds () - began, 29);
}

/* The node's end of a new subscription. */
static int
subscribed (struct wake *wake)
{
  char directory[] = "/tmp/twinlog-wake-XXXXXX", line[64] = "";
  int listener = socket (AF_UNIX, SOCK_STREAM, 0), node;

  ck_assert (mkdtemp (directory));
  snprintf (address.sun_path, sizeof address.sun_path, "%s/ctl", directory);
  ck_assert (bind (listener, (void *)&address, sizeof address) == 0);
  ck_assert (listen (listener, 1) == 0);
  while (!wake->connected)
    sleeps_on (wake);
  node = accept (listener, NULL, NULL);
  close (listener);
  unlink (address.sun_path);
  rmdir (directory);
  ck_assert_int_gt (read (node, line, sizeof line - 1), 0);
  ck_assert_str_eq (line, "{\"command\":\"subscribe\"}\n");
  return node;
}

START_TEST (node_changes_and_restarts)
{
  struct wake wake = {0};

  for (unsigned start = 0; start < 2; start++) {
    int node = subscribed (&wake);

    ck_assert_int_eq (write (node, "{}\n{}\n", 6), 6);
    wake_await (&wake, address.sun_path, 0, FOR_EVER);
    sleeps_on (&wake);
    close (node);
    wake_await (&wake, address.sun_path, 0, FOR_EVER);
    sleeps_on (&wake);
  }
}
END_TEST

START_TEST (worker_exits)
{
  struct wake wake = {0};
  pid_t child = fork ();

  if (child == 0)
    _exit (0);
  wake_await (&wake, "/nonexistent", child, FOR_EVER);
  wake_await (&wake, "/nonexistent", child, FOR_EVER); /* before the sleep */
  ck_assert_int_eq (waitpid (child, NULL, WNOHANG), child);
}
END_TEST

UNIT_MAIN ("wake", node_changes_and_restarts, worker_exits)
