#include "bench/pair.h"
#include "lib/child.h"
#include "lib/say.h"

#include "lib/exit.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

/* In the node's process. */
static void
become_node (const struct pair_plan *plan, unsigned i)
{
  char socket[128], control[128], nbd[128], state[128], log[128];
  char listen[64], peer[64];
  char node[] = "node=?", size[16];
  int fd;

  node[5] = (char)('a' + i);
  pair_path (socket, sizeof socket, plan->directory, ".sock", i);
  snprintf (control, sizeof control, "control=%s/%c.ctl", plan->directory,
            node[5]);
  snprintf (nbd, sizeof nbd, "nbd=%s/%c.nbd", plan->directory, node[5]);
  snprintf (state, sizeof state, "state=%s/%c.state", plan->directory, node[5]);
  pair_path (log, sizeof log, plan->directory, ".log", i);
  snprintf (listen, sizeof listen, "listen=127.0.0.1:%u", plan->port[i]);
  snprintf (peer, sizeof peer, "peer=127.0.0.1:%u", plan->port[1 - i]);
  snprintf (size, sizeof size, "%u", PAIR_SIZE);
  for (int number = 1; number < 32; number++)
    signal (number, SIG_DFL);
  fd = open (log, O_WRONLY | O_CREAT | O_APPEND, 0600);
  if (fd != -1) {
    dup2 (fd, 1);
    dup2 (fd, 2);
  }
  fd = open ("/dev/null", O_RDONLY);
  if (fd != -1)
    dup2 (fd, 0);
  setenv ("TWINLOG_SCRATCH", "1", 1); /* it is no volume of this machine */
  execlp ("nbdkit", "nbdkit", "-f", "--unix", socket, plan->plugin, size,
          "name=bench", node, listen, peer, control, nbd, state, plan->arbiter,
          "flush=on", plan->lock ? "lock=on" : "lock=off", (char *)NULL);
  fprintf (stderr, "cannot run nbdkit: %m\n");
  _exit (127);
}

static int
remove_one (const char *path, const struct stat *st, int type, struct FTW *ftw)
{
  remove (path);
  return 0;
}

static void
remove_tree (const char *directory)
{
  nftw (directory, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

/* Keeps the nodes until the leash is let go, and then ends them.  It tells
 * their process ids through REPORT, and then the id of the first that exits.
 */
static void
keep (const struct pair_plan *plan, int leash, int report)
{
  struct pollfd ends[3] = {[2] = {leash, POLLIN, 0}};
  pid_t nodes[2];
  bool started = true, told;

  setsid ();
  for (int number = 1; number < 32; number++)
    if (number != SIGCHLD)
      signal (number, SIG_IGN);
  for (unsigned i = 0; i < 2; i++) {
    nodes[i] = child_fork (SIGKILL);
    if (nodes[i] == 0)
      become_node (plan, i);
    ends[i] = (struct pollfd){pidfd_open (nodes[i], 0), POLLIN, 0};
    started &= ends[i].fd != -1;
  }
  told = write (report, nodes, sizeof nodes) != sizeof nodes;
  poll (ends, 3, started ? -1 : 0);
  for (unsigned i = 0; i < 2 && !told; i++)
    if (ends[i].fd == -1 || ends[i].revents)
      told = write (report, &nodes[i], sizeof nodes[i]) != 0;
  poll (&ends[2], 1, -1);
  for (unsigned i = 0; i < 2; i++)
    if (nodes[i] > 0) {
      kill (nodes[i], SIGKILL);
      child_wait (nodes[i]);
    }
  remove_tree (plan->directory);
  _exit (0);
}

int
keeper_start (struct bench_pair *pair, const struct pair_plan *plan,
              int *report, char *error, size_t error_size)
{
  int leash[2] = {-1, -1}, reports[2] = {-1, -1};
  pid_t nodes[2] = {-1, -1};

  if (pipe2 (leash, O_CLOEXEC) == -1 || pipe2 (reports, O_CLOEXEC) == -1 ||
      (pair->keeper = child_fork (CHILD_OUTLIVES)) == -1) {
    command_explain (TL_FAILED, error, error_size, "cannot start a pair: %m");
    for (unsigned i = 0; i < 2; i++) {
      close (leash[i]);
      close (reports[i]);
    }
    remove_tree (plan->directory);
    return TL_FAILED;
  }
  if (pair->keeper == 0) {
    close (leash[1]);
    keep (plan, leash[0], reports[1]);
  }
  close (leash[0]);
  close (reports[1]);
  pair->leash = leash[1];
  *report = reports[0];
  if (read (*report, nodes, sizeof nodes) != sizeof nodes)
    return command_explain (TL_FAILED, error, error_size,
                            "cannot start a pair");
  pair->primary = nodes[0];
  pair->secondary = nodes[1];
  return TL_DONE;
}
