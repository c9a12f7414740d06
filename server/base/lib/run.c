#include "run.h"

#include "child.h"
#include "cleanup.h"
#include "clock.h"
#include "host.h"
#include "allocate.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATIENCE 10           /* times the limit, for a program at work */
#define LOOK_EVERY 1000       /* milliseconds between calls of host_at_work */
#define UNWATCHED 10          /* ms between looks, if pidfd_open has failed */
#define MOST_TEXT (16L << 20) /* bytes of output that are kept */

/* Output goes to files in memory.  Unlike a pipe, a file neither blocks nor
 * kills a program that outlives its reader.
 */
struct child {
  pid_t pid; /* 0: it is not running */
  int output, errors;
  int64_t started, active, looked;
  int pidfd; /* only after run_start */
};

static int64_t deadline = INT64_MAX;

/* Above 2, also if the caller has closed a standard descriptor. */
static int
new_output (void)
{
  AUTO_CLOSE int low = memfd_create ("twinlog-output", MFD_CLOEXEC);
  int fd = low < 0 ? -1 : fcntl (low, F_DUPFD_CLOEXEC, 3);

  if (fd >= 0)
    fcntl (fd, F_SETFL, O_APPEND);
  return fd;
}

/* The text in FD, which is closed. */
static char *
take_text (int fd, size_t *length)
{
  struct stat st;
  size_t size = 0;
  char *text;

  if (fd >= 0 && fstat (fd, &st) == 0)
    size = st.st_size < MOST_TEXT ? st.st_size : MOST_TEXT;
  text = allocate (1, size + 1);
  *length = size > 0 && pread (fd, text, size, 0) == (ssize_t)size ? size : 0;
  text[*length] = '\0';
  if (fd >= 0)
    close (fd);
  return text;
}

static void
close_others (int keep)
{
  if (keep > 2)
    fcntl (keep, F_SETFD, 0);
  if (keep > 3)
    close_range (3, keep - 1, 0);
  closefrom (keep > 2 ? keep + 1 : 3);
}

static _Noreturn void
be_child (const struct run *run, const struct child *child,
          const struct rlimit *files, pid_t parent)
{
  sigset_t none;

  setsid ();
  dup2 (child->output, STDOUT_FILENO);
  dup2 (run->stderr_apart ? child->errors : child->output, STDERR_FILENO);
  close_others (run->keep_fd);
  close (STDIN_FILENO);
  setrlimit (RLIMIT_NOFILE, files);
  for (int number = 1; number < NSIG; number++)
    signal (number, SIG_DFL);
  sigemptyset (&none);
  sigprocmask (SIG_SETMASK, &none, NULL);

  if (open ("/dev/null", O_RDONLY) != STDIN_FILENO)
    dprintf (STDERR_FILENO, "/dev/null: %m\n");
  else if (!host_become (run->user, run->group))
    dprintf (STDERR_FILENO, "%s: cannot run as user %u: %m\n", run->argv[0],
             (unsigned)run->user);
  else {
    /* A reservation command must not outlive the lock of its caller. */
    if (!run->patient)
      child_tie (parent, SIGKILL);
    if (run->env)
      putenv ((char *)run->env);
    if (run->without_dns) {
      setenv ("RES_OPTIONS", "attempts:0", 1);
      setenv ("LOCALDOMAIN", ".", 1); /* bypasses nscd */
      setenv ("SYSTEMD_NSS_RESOLVE_NETWORK", "0", 1);
    }
    if (run->function)
      _exit (run->function (run->argv));
    execvp (run->argv[0], (char *const *)run->argv);
    dprintf (STDERR_FILENO, "%s: %m\n", run->argv[0]);
  }
  _exit (RUN_MISSING);
}

static void
finish (struct run *run, struct child *child, int status)
{
  run->status = status;
  run->output = take_text (child->output, &run->length);
  run->errors = take_text (child->errors, &(size_t){0});
  run->took = clock_milliseconds () - child->started;
  child->pid = 0;
}

/* The result is a descriptor that is readable once the child has exited, or -1.
 */
static int
start (struct run *run, struct child *child, const struct rlimit *files)
{
  int64_t now = clock_milliseconds ();
  bool late = now >= deadline || (run->limit > 0 && !run->patient &&
                                  now > child->started + run->limit);
  pid_t parent = getpid ();
  sigset_t all, before;
  char **text;
  int error;

  *child = (struct child){-1, -1, -1, child->started, now, now, -1};
  if (run->argv == NULL || late ||
      (run->subject && child_count_abandoned (run->subject) >= RUN_PILE)) {
    finish (run, child, run->argv ? RUN_HUNG : RUN_MISSING);
    return -1;
  }
  /* No handler of the caller may run in the child. */
  sigfillset (&all);
  sigprocmask (SIG_SETMASK, &all, &before);
  if ((child->output = new_output ()) >= 0 &&
      (!run->stderr_apart || (child->errors = new_output ()) >= 0))
    child->pid = child_fork (CHILD_OUTLIVES);
  if (child->pid == 0)
    be_child (run, child, files, parent);
  error = errno;
  sigprocmask (SIG_SETMASK, &before, NULL);
  /* Even without memory for a pidfd, an import must run to its end. */
  if (child->pid > 0)
    return pidfd_open (child->pid, 0);

  finish (run, child, RUN_MISSING);
  text = run->stderr_apart ? &run->errors : &run->output;
  free (*text);
  *text = allocate (1, 256);
  snprintf (*text, 256, "%s: %s\n", run->argv[0], strerror (error));
  return -1;
}

/* Finish CHILD if it has exited or reached its limit.  Otherwise the result is
 * the time of its next check.
 */
static int64_t
check (struct run *run, struct child *child)
{
  /* The clock is read first: if this process stands still in between, a program
   * that has ended in time is not taken for hung.
   */
  int64_t now = clock_milliseconds (), end = child->started + run->limit;
  int64_t next = end;
  int status = child_poll (child->pid);

  if (status != CHILD_RUNS) {
    finish (run, child, child_shell_code (status));
    return INT64_MAX;
  }
  if (run->limit == 0)
    end = next = INT64_MAX;
  else if (run->patient) {
    int64_t every = earlier (LOOK_EVERY, run->limit / 4 + 1);

    if (now >= earlier (child->looked + every, child->active + run->limit)) {
      child->looked = now;
      if (host_at_work (child->pid))
        child->active = now;
    }
    end = earlier (child->active + run->limit,
                   child->started + PATIENCE * run->limit);
    next = earlier (end, child->looked + every);
  }
  if (now < earlier (end, deadline))
    return earlier (next, deadline);
  if (!run->patient)
    run_kill (child);
  child_abandon (child->pid, run->subject);
  finish (run, child, RUN_HUNG);
  return INT64_MAX;
}

/* The same, and start the next program of its sequence. */
static int64_t
advance (struct run *run, struct child *child, int *pidfd,
         const struct rlimit *files)
{
  int64_t next = check (run, child);

  if (child->pid != 0)
    return *pidfd >= 0 ? next
                       : earlier (next, clock_milliseconds () + UNWATCHED);
  if (*pidfd >= 0)
    close (*pidfd);
  *pidfd = -1;
  if (run->status == RUN_HUNG || run->then == NULL || !run->then (run))
    return INT64_MAX;
  run_clear (run);
  *pidfd = start (run, child, files);
  return 0;
}

void
run_some (struct run *runs, unsigned n, unsigned most)
{
  AUTO_FREE struct child *children = allocate (n, sizeof *children);
  AUTO_FREE struct pollfd *exits = allocate (n, sizeof *exits);
  unsigned begun = 0, running = 0, counted = 0;
  struct rlimit files;

  /* Each child takes up to three descriptors, and there may be hundreds. */
  getrlimit (RLIMIT_NOFILE, &files);
  setrlimit (RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
  child_reap_abandoned ();
  while (begun < n || running > 0) {
    int64_t next = INT64_MAX, wait;

    for (; begun < n && counted < most; begun++, counted++) {
      children[begun].started = clock_milliseconds ();
      exits[begun] = (struct pollfd){
          start (&runs[begun], &children[begun], &files), POLLIN, 0};
    }
    running = counted = 0;
    for (unsigned i = 0; i < begun; i++) {
      int64_t half = runs[i].limit > 0 ? children[i].started + runs[i].limit / 2
                                       : INT64_MAX;

      if (children[i].pid != 0)
        next = earlier (next,
                        advance (&runs[i], &children[i], &exits[i].fd, &files));
      running += children[i].pid != 0;
      if (children[i].pid != 0 && begun < n && clock_milliseconds () < half) {
        counted++;
        next = earlier (next, half);
      }
    }
    wait = earlier (next - clock_milliseconds (), INT32_MAX);
    if (wait > 0 && running > 0 && (begun == n || counted == most))
      poll (exits, begun, (int)wait);
  }
  setrlimit (RLIMIT_NOFILE, &files);
}

void
run_all (struct run *runs, unsigned n)
{
  run_some (runs, n, n);
}

int
run_one (struct run *run)
{
  run_all (run, 1);
  return run->status;
}

struct run
run_ask (int64_t limit, const char *const *argv)
{
  struct run run = {.argv = argv, .limit = limit, .stderr_apart = true};

  run_one (&run);
  run.argv = NULL;
  return run;
}

bool
run_succeeds (int64_t limit, const char *const *argv)
{
  struct run run = {.argv = argv, .limit = limit};

  run_one (&run);
  run_clear (&run);
  return run.status == 0;
}

struct child *
run_start (struct run *run)
{
  struct child *child = allocate (1, sizeof *child);
  struct rlimit files;

  getrlimit (RLIMIT_NOFILE, &files);
  child->started = clock_milliseconds ();
  child->pidfd = start (run, child, &files);
  return child;
}

void
run_kill (const struct child *child)
{
  if (child->pid > 0) {
    kill (child->pid, SIGKILL); /* it may not have its session yet */
    kill (-child->pid, SIGKILL);
  }
}

int
run_wait (struct run *run, struct child *child)
{
  struct rlimit files;

  getrlimit (RLIMIT_NOFILE, &files);
  child->started = clock_milliseconds ();
  while (child->pid != 0) {
    int64_t wait =
        advance (run, child, &child->pidfd, &files) - clock_milliseconds ();

    if (child->pid != 0 && wait > 0)
      poll (&(struct pollfd){child->pidfd, POLLIN, 0}, 1,
            (int)earlier (wait, INT32_MAX));
  }
  free (child);
  return run->status;
}

void
run_set_deadline (int64_t at)
{
  deadline = at ?: INT64_MAX;
}

void
run_clear (struct run *run)
{
  free (run->output);
  free (run->errors);
  run->output = run->errors = NULL;
}
