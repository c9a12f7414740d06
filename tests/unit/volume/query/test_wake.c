/* The sleep until a node changes.  A test that misses its event never ends. */
#include "query/wake.h"
#include "lib/clock.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define FOR_EVER 1000000

static struct sockaddr_un address = {.sun_family = AF_UNIX};

static bool
await (struct wake *wake, int limit)
{
  return wake_await (wake, address.sun_path, &(struct pollfd){0}, 1, limit);
}

static void
sleeps_on (struct wake *wake)
{
  int64_t began = clock_milliseconds ();

  await (wake, 30);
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

    ck_assert (dprintf (node, "{\"reports\":true}\n{}\n") > 0);
    ck_assert (await (&wake, FOR_EVER));
    ck_assert (!await (&wake, 1));
    ck_assert (dprintf (node, "{}\n") > 0);
    ck_assert (await (&wake, FOR_EVER));
    sleeps_on (&wake);
    close (node);
    await (&wake, FOR_EVER);
    sleeps_on (&wake);
  }
}
END_TEST

UNIT_MAIN ("wake", node_changes_and_restarts)
