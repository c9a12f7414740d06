/* Processes that a node starts: commands of the operator's, and one for each
 * write of the state file.
 *
 * posix_spawn, not uv_spawn: that would install a handler for SIGCHLD in a
 * process that is nbdkit's, not ours.
 *
 * Who starts one also reaps it.  Process 1 of a container or of a namespace is
 * given those of others besides, and nbdkit does not look after them: these are
 * reaped here.
 */
#include "resources/process.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* A node has three at most; a test may have several nodes. */
#define OURS 64

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* innermost */
static pid_t ours[OURS]; /* (lock) not reaped yet; 0: free */
static atomic_uint starting;

static void
replace (pid_t from, pid_t to)
{
  for (unsigned i = 0; i < OURS; i++)
    if (ours[i] == from) {
      ours[i] = to;
      return;
    }
}

static void
started (pid_t child)
{
  pthread_mutex_lock (&lock);
  replace (0, child);
  pthread_mutex_unlock (&lock);
}

int
tl_spawn (char *const arguments[], char *const environment[], int out, int err,
          pid_t *child)
{
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  sigset_t none, defaults;
  int error;

  sigemptyset (&none);
  sigfillset (&defaults);
  posix_spawn_file_actions_init (&actions);
  posix_spawnattr_init (&attributes);
  posix_spawn_file_actions_addopen (&actions, 0, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2 (&actions, out, 1);
  posix_spawn_file_actions_adddup2 (&actions, err, 2);
  posix_spawnattr_setflags (&attributes, POSIX_SPAWN_SETPGROUP |
                                             POSIX_SPAWN_SETSIGMASK |
                                             POSIX_SPAWN_SETSIGDEF);
  posix_spawnattr_setpgroup (&attributes, 0);
  posix_spawnattr_setsigmask (&attributes, &none);
  posix_spawnattr_setsigdefault (&attributes, &defaults);
  starting++;
  error = posix_spawn (child, "/bin/sh", &actions, &attributes, arguments,
                       environment);
  if (!error)
    started (*child);
  starting--;
  posix_spawnattr_destroy (&attributes);
  posix_spawn_file_actions_destroy (&actions);
  return error;
}

static bool
replaced (const char *word, char *const words[], unsigned n)
{
  for (unsigned i = 0; i < n; i++)
    if (strncmp (word, words[i], strcspn (word, "=") + 1) == 0)
      return true;
  return false;
}

char **
tl_environment (char *const words[], unsigned n)
{
  size_t used = 0;
  char **all;

  while (environ[used])
    used++;
  all = calloc (used + n + 1, sizeof *all);
  if (!all)
    return NULL;
  used = 0;
  for (char **word = environ; *word; word++)
    if (!replaced (*word, words, n))
      all[used++] = *word;
  memcpy (all + used, words, n * sizeof *all);
  return all;
}

pid_t
tl_fork (int death)
{
  pid_t child;

  starting++;
  child = child_fork (death);
  if (child > 0)
    started (child);
  starting--;
  return child;
}

int
tl_touch (int fd)
{
  volatile int error = 0;
  pid_t child;

  starting++;
  /* A fork would copy the memory, and posix_spawn would run a program.  This
   * child only closes descriptors and sets times.
   * NOLINTBEGIN(*.vfork,*.Vfork)
   */
  child = vfork ();
  if (child == 0) {
    /* What is open here stays so for as long as the disk does not answer. */
    if (fd > 0)
      close_range (0, (unsigned)fd - 1, 0);
    close_range ((unsigned)fd + 1, ~0U, 0);
    if (futimens (fd, NULL) == -1)
      error = errno;
    _exit (0);
  }
  /* NOLINTEND(*.vfork,*.Vfork) */
  if (child > 0)
    started (child);
  starting--;
  if (child > 0)
    tl_wait (child);
  return error;
}

int
tl_reap (pid_t child)
{
  int status;

  pthread_mutex_lock (&lock);
  status = child_poll (child);
  if (status != CHILD_RUNS)
    replace (child, 0);
  pthread_mutex_unlock (&lock);
  return status;
}

/* It waits without the lock, which the loop needs. */
int
tl_wait (pid_t child)
{
  siginfo_t info;

  TEMP_FAILURE_RETRY (waitid (P_PID, (id_t)child, &info, WEXITED | WNOWAIT));
  return tl_reap (child);
}

static bool
is_ours (pid_t child)
{
  for (unsigned i = 0; i < OURS; i++)
    if (ours[i] == child)
      return true;
  return false;
}

void
tl_reap_others (void)
{
  int subreaper = 0;

  if (getpid () != 1 &&
      (prctl (PR_GET_CHILD_SUBREAPER, &subreaper, 0, 0, 0) == -1 || !subreaper))
    return;
  pthread_mutex_lock (&lock);
  for (;;) {
    siginfo_t info = {.si_pid = 0};

    if (waitid (P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == -1 ||
        info.si_pid == 0)
      break;
    /* One of ours is reaped by who waits for it, within a moment; and one that
     * is being started is not known yet.
     */
    if (starting || is_ours (info.si_pid))
      break;
    child_poll (info.si_pid);
  }
  pthread_mutex_unlock (&lock);
}
