/* The reset of a machine whose disks, memory or systemd may have failed. */
#include "machine/here.h"
#include "history/archive.h"
#include "history/historian.h"
#include "query/volume.h"
#include "file/file.h"
#include "lib/manager.h"

#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/reboot.h>
#include <unistd.h>

/* Milliseconds. */
#define LOGGING 100
#define SYNCING 500
#define CLOSING 200 /* for the connections of a killed node */

/* Bytes. */
#define SPARE_HEAP (2 << 20)
#define SPARE_STACK (256 << 10)

static int trigger = -1, kernel_log = -1;
static pid_t watcher;
static bool announced; /* the journal says that a reset is imminent */
static volatile sig_atomic_t
    *stopped; /* it has got SIGTERM; shared with jobs */

static void
open_files (void)
{
  if (trigger == -1)
    trigger = open (host_path ("/proc/sysrq-trigger"), O_WRONLY | O_CLOEXEC);
  if (kernel_log == -1)
    kernel_log = open (host_path ("/dev/kmsg"), O_WRONLY | O_CLOEXEC);
}

static void
on_stop (int number)
{
  if (getpid () == watcher) {
    *stopped = true;
    historian_note_stop ();
  }
  raise (number);
}

void
machine_lock_memory (void)
{
  char stack[SPARE_STACK];
  void *volatile spare;

  if (!watcher) {
    watcher = getpid ();
    stopped = machine_shared_memory (sizeof *stopped);
    sigaction (SIGTERM,
               &(struct sigaction){.sa_handler = on_stop,
                                   .sa_flags = (int)SA_RESETHAND},
               NULL);
  }
  open_files ();
  explicit_bzero (stack, sizeof stack);
  mallopt (M_MMAP_THRESHOLD, 8 * SPARE_HEAP);
  mallopt (M_TRIM_THRESHOLD, -1);
  spare = malloc (SPARE_HEAP);
  mlockall (MCL_CURRENT);
  free (spare);
}

/* If journald hangs, standard error may be full. */
void
machine_prepare_reset (const char *reason)
{
  struct pollfd output = {STDERR_FILENO, POLLOUT, 0};
  char line[256];

  open_files ();
  if (poll (&output, 1, 0) == 1)
    tl_log (TL_CRITICAL, "resetting this machine: %s", reason);
  snprintf (line, sizeof line, "<2>twinlog-pools: resetting this machine: %s\n",
            reason);
  if (write (kernel_log, line, strlen (line)) > 0)
    machine_sleep (LOGGING);
  if (archive_note_reset (here.options.volume, reason)) {
    announced = true;
    machine_sleep (SYNCING);
  }
}

void
reset_retract (void)
{
  if (announced && archive_note_reset (here.options.volume, NULL))
    announced = false;
}

static void
kill_node (void *unused, const char *cgroup, const char *volume)
{
  char path[PATH_MAX], list[512], *rest = list;
  pid_t pid;

  snprintf (path, sizeof path, "%s/cgroup.procs", cgroup);
  host_text (path, list, sizeof list);
  while ((pid = (pid_t)strtol (rest, &rest, 10)) > 1 && *rest == '\n')
    kill (pid, SIGKILL);
}

/* Unlike reboot(2), the SysRq key waits for no driver to shut down. */
void
machine_reset (void)
{
  /* A closed connection saves each peer the wait for its deadline. */
  volume_each_file (host_path ("/sys/fs/cgroup"), "twinlog@", ".service",
                    kill_node, NULL);
  machine_sleep (CLOSING);
  open_files ();
  if (write (trigger, "b", 1) != 1 &&
      (host_root ()[0] || reboot (RB_AUTOBOOT) == -1))
    tl_log (TL_CRITICAL, "cannot reset this machine: %m");
  else
    announced = false;
}

/* ---- The sentinel ---- */

/* SIGUSR1 only ends a sleep. */
static void
on_signal (int number)
{
  if (number == SIGUSR1)
    return;
  watchdog_close ();
  _exit (EXIT_SUCCESS);
}

/* The watcher's connections must end when the watcher closes them. */
void
machine_become_sentinel (void)
{
  const struct sigaction action = {.sa_handler = on_signal};

  sigaction (SIGTERM, &action, NULL);
  sigaction (SIGINT, &action, NULL);
  sigaction (SIGUSR1, &action, NULL);
  prctl (PR_SET_PDEATHSIG, SIGUSR1);
  prctl (PR_SET_NAME, "sentinel");
  machine_call_nfs (0);
  jobs_close ();
  machine_lock_memory ();
  sched_setscheduler (0, SCHED_RR, &(struct sched_param){.sched_priority = 1});
}

enum parent_state
machine_parent (void)
{
  reset_retract (); /* the sentinel calls this at each turn */
  if (getppid () == watcher)
    return PARENT_LIVES;
  return *stopped || !tl_manager_listens () ? PARENT_ENDED : PARENT_FAILED;
}
