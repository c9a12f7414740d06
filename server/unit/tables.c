/* The disk arbiter must read partition tables, but the node's user must not
 * read the pool's disks.  So a process of root compares the tables on request.
 * It exits when its socket is removed.
 */
#include "unit/unit.h"
#include "arbiter/table.h"
#include "lib/child.h"
#include "lib/say.h"
#include "lib/run.h"

#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define CHILDREN 64 /* far more than the processes of rule A4 */
#define LIMIT_MS 20000

/* In a child, since the disk may hang. */
static void
answer (int client)
{
  struct pollfd request = {.fd = client, .events = POLLIN};
  dev_t partition;
  int result;

  if (poll (&request, 1, LIMIT_MS) != 1 ||
      recv (client, &partition, sizeof partition, 0) != sizeof partition)
    return;
  result = table_compare (partition);
  send (client, &result, sizeof result, MSG_NOSIGNAL);
}

static void
serve (const char *path, ino_t inode, int listener)
{
  struct pollfd waits[] = {
      {.fd = listener, .events = POLLIN},
      {.fd = inotify_init1 (IN_NONBLOCK), .events = POLLIN}};
  unsigned children = 0;
  struct stat file;
  char events[1024];

  inotify_add_watch (waits[1].fd, path, IN_ATTRIB); /* only to exit sooner */
  while (lstat (path, &file) == 0 && file.st_ino == inode) {
    int client;
    pid_t child;

    poll (waits, 2, 5000);
    while (read (waits[1].fd, events, sizeof events) > 0)
      continue;
    while (child_poll_any (NULL))
      children--;
    client = accept (listener, NULL, NULL);
    if (client == -1)
      continue;
    child = children < CHILDREN ? child_fork (CHILD_OUTLIVES) : -1;
    if (child == 0) {
      close (listener);
      answer (client);
      _exit (0);
    }
    children += child > 0;
    close (client);
  }
}

/* The new socket replaces an old one at once: without a socket, the arbiter
 * would use its partitions unchecked.
 */
int
unit_serve_tables (const char *volume, const char *name)
{
  const struct passwd *user = getpwnam (name);
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  char path[PATH_MAX];
  struct stat file;
  int listener;

  if (!user || !tl_name_valid (volume))
    return command_complain (
        TL_USAGE,
        "expected the names of a volume and a user; see twinlog-unit --help");
  snprintf (path, sizeof path, TABLE_SOCKET, volume);
  snprintf (address.sun_path, sizeof address.sun_path, TABLE_SOCKET ".new",
            volume);
  unlink (address.sun_path);
  umask (0177);
  listener = socket (AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
  if (listener == -1 ||
      bind (listener, (struct sockaddr *)&address, sizeof address) == -1 ||
      listen (listener, CHILDREN) == -1 ||
      lchown (address.sun_path, user->pw_uid, (gid_t)-1) == -1 ||
      rename (address.sun_path, path) == -1 || lstat (path, &file) == -1 ||
      daemon (0, 0) == -1)
    return command_complain (TL_FAILED,
                             "cannot listen on %s: %m; run this as root", path);
  listen (listener, CHILDREN); /* so that SO_PEERCRED names this process */
  serve (path, file.st_ino, listener);
  return TL_DONE;
}

/* systemd allows no lasting process in ExecStartPre= or ExecReload=.  Without
 * default dependencies, a shutdown does not stop the helper before the node. It
 * needs the node's priority, or a busy primary loses the race to the arbiter.
 */
void
unit_start_tables (const char *volume, const struct passwd *user)
{
  char path[PATH_MAX], self[PATH_MAX] = "", unit[128];
  const char *argv[] = {"systemd-run",
                        "--quiet",
                        "--collect",
                        unit,
                        "--service-type=forking",
                        "--property=DefaultDependencies=no",
                        "--property=IgnoreOnIsolate=yes",
                        "--property=Restart=on-failure",
                        "--property=OOMScoreAdjust=-1000",
                        "--property=Nice=-20",
                        "--property=CPUWeight=10000",
                        "--property=Slice=-.slice",
                        self,
                        "tables",
                        volume,
                        user->pw_name,
                        NULL};
  struct run run = {.argv = argv, .limit = LIMIT_MS};
  int helper;

  snprintf (path, sizeof path, TABLE_SOCKET, volume);
  helper = table_connect (path);
  if (helper != -1) {
    close (helper);
    return;
  }
  snprintf (unit, sizeof unit, "--unit=twinlog-tables-%s-%d.service", volume,
            getpid ());
  if (access ("/run/systemd/system", F_OK) == -1)
    while (*run.argv != self)
      run.argv++;
  if (!realpath ("/proc/self/exe", self))
    strcpy (self, "twinlog-unit");
  if (run_one (&run) != 0)
    command_complain (TL_DONE,
                      "warning: the arbiter cannot check its partition tables: "
                      "%.*s; reload the unit to try again",
                      (int)strcspn (run.output, "\n"), run.output);
  run_clear (&run);
}
