/* Runs the command of arbiter=, with a limit to its time, and reads what it
 * prints.  What to ask, and what the answer means, is in arbiter_call.c.
 *
 * The command is a process group of its own, so that all of it can be killed
 * when the time is up.  It gets the records as arguments, never as text that a
 * shell would read.
 */
#include "resources/arbiter_call.h"

#include "lib/cleanup.h"
#include "lib/clock.h"
#include "resources/process.h"
#include "lib/host.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <unistd.h>

#define KILL_MS 200 /* in which a process that is killed ends */
#define NAP_MS 10

/* Say in the reason of ARBITER why there is no answer: -1. */
static int fail (struct tl_arbiter *arbiter, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

static int
fail (struct tl_arbiter *arbiter, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (arbiter->reason, sizeof arbiter->reason, format, arguments);
  va_end (arguments);
  return -1;
}

/* Take what has come; false at the end of it. */
static bool
take (struct tl_output *output)
{
  char waste[1024];

  for (;;) {
    size_t room = TL_ARBITER_OUTPUT - output->filled;
    ssize_t n = room ? read (output->fd, output->text + output->filled, room)
                     : read (output->fd, waste, sizeof waste);

    if (n == -1 && errno == EINTR)
      continue;
    if (n == -1)
      return errno == EAGAIN;
    if (n == 0)
      return false;
    if (room)
      output->filled += (size_t)n;
    else
      output->overflow = true;
  }
}

/* Read until the command has ended or UNTIL has come.  A child of its own that
 * it left behind may hold the pipes open: its end is what counts.  False where
 * the time was up.
 */
static bool
follow (int pidfd, struct tl_output *out, struct tl_output *err, uint64_t until)
{
  struct pollfd fds[3] = {{.fd = pidfd, .events = POLLIN},
                          {.fd = out->fd, .events = POLLIN},
                          {.fd = err->fd, .events = POLLIN}};
  bool ended = false;

  while (!ended) {
    uint64_t now = tl_now ();

    if (now >= until)
      return false;
    if (poll (fds, 3, (int)((until - now + 999) / 1000)) <= 0)
      continue;
    ended = fds[0].revents != 0;
    if (fds[1].revents && !take (out))
      fds[1].fd = -1;
    if (fds[2].revents && !take (err))
      fds[2].fd = -1;
  }
  if (fds[1].fd != -1)
    take (out);
  if (fds[2].fd != -1)
    take (err);
  return true;
}

/* Start it, unless none is to be started any more. */
static int
start (struct tl_arbiter *arbiter, char *const arguments[], int out, int err,
       pid_t *child)
{
  char node[sizeof "TWINLOG_NODE=" + TL_NAME_SIZE], *words[] = {node};
  int error = ECANCELED;
  AUTO_FREE char **environment = NULL;
  bool ended;

  snprintf (node, sizeof node, "TWINLOG_NODE=%s",
            arbiter->node ? arbiter->node : "");
  environment = tl_environment (words, arbiter->node ? 1 : 0);
  if (!environment)
    return ENOMEM;
  pthread_mutex_lock (&arbiter->child_lock);
  ended = arbiter->ended;
  pthread_mutex_unlock (&arbiter->child_lock);
  if (!ended)
    error = tl_spawn (arguments, environment, out, err, child);
  if (error)
    return error;
  pthread_mutex_lock (&arbiter->child_lock);
  arbiter->child = *child;
  if (arbiter->ended || arbiter->unwanted) /* meanwhile */
    kill (-*child, SIGKILL);
  pthread_mutex_unlock (&arbiter->child_lock);
  return 0;
}

/* Is there a process of GROUP that has not ended?  One that was killed has,
 * unless it hangs in the kernel.  (kill also finds those that have ended, and
 * that nobody has reaped.)
 */
static bool
hangs (pid_t group)
{
  AUTO_CLOSEDIR DIR *all = opendir ("/proc");
  struct dirent *entry;
  bool found = false;

  while (all && !found && (entry = readdir (all)) != NULL) {
    char path[sizeof entry->d_name + 16], line[512], state;
    const char *rest;
    int of;

    if (!isdigit ((unsigned char)entry->d_name[0]))
      continue;
    snprintf (path, sizeof path, "/proc/%s/stat", entry->d_name);
    host_text (path, line, sizeof line);
    rest = strrchr (line, ')'); /* its name may have any characters */
    found = rest && sscanf (rest, ") %c %*d %d", &state, &of) == 2 &&
            of == group && state != 'Z' && state != 'X';
  }
  return found;
}

/* Is what was killed still there?  Then no other one is started beside it: it
 * would hang as well, and where it does not, the two would swap in an order
 * that nobody knows.
 */
static bool
still_there (struct tl_arbiter *arbiter, uint64_t limit)
{
  tl_arbiter_tidy (arbiter);
  if (arbiter->left && !arbiter->unreaped && !hangs (arbiter->left))
    arbiter->left = 0;
  if (arbiter->left)
    fail (arbiter,
          "no answer from the arbiter in %.1f s, and it cannot be killed: "
          "process group %d hangs, as on a disk that does not answer",
          (double)limit / 1e6, (int)arbiter->left);
  return arbiter->left != 0;
}

/* Wait for the end of CHILD, which was started, and reap it. */
static int
attend (struct tl_arbiter *arbiter, pid_t child, uint64_t limit,
        struct tl_said *said)
{
  int pidfd = pidfd_open (child, 0);
  struct pollfd end = {.fd = pidfd, .events = POLLIN};
  bool in_time = false;

  if (pidfd != -1)
    in_time = follow (pidfd, &said->out, &said->err, tl_now () + limit);
  if (!in_time) {
    kill (-child, SIGKILL);
    poll (&end, 1, KILL_MS); /* without a descriptor it is a pause */
  }
  cleanup_close (&pidfd);
  /* From here on its number may be another's. */
  pthread_mutex_lock (&arbiter->child_lock);
  arbiter->child = 0;
  pthread_mutex_unlock (&arbiter->child_lock);
  said->status = tl_reap (child);
  for (int i = 0; !in_time && i < KILL_MS && hangs (child); i += NAP_MS)
    poll (NULL, 0, NAP_MS);
  arbiter->left = in_time ? 0 : child;
  arbiter->unreaped = said->status == CHILD_RUNS;

  if (pidfd == -1)
    return fail (arbiter, "cannot watch the arbiter");
  if (still_there (arbiter, limit))
    return -1;
  if (!in_time)
    return fail (arbiter, "no answer from the arbiter in %.1f s",
                 (double)limit / 1e6);
  if (said->status == CHILD_LOST)
    return fail (arbiter, "the status of the arbiter was lost: %s",
                 strerror (errno));
  said->out.text[said->out.filled] = said->err.text[said->err.filled] = 0;
  return 0;
}

int
tl_arbiter_command (struct tl_arbiter *arbiter, const char *command,
                    char *const words[4], uint64_t limit, struct tl_said *said)
{
  char shell[] = "sh", option[] = "-c", *script;
  char *arguments[] = {shell,    option,   NULL,     shell, words[0],
                       words[1], words[2], words[3], NULL};
  int out[2] = {-1, -1}, err[2] = {-1, -1};
  int error = 0, r;
  pid_t child = 0;

  if (still_there (arbiter, limit))
    return -1;
  if (asprintf (&script, "exec %s \"$@\"", command) == -1)
    return fail (arbiter, "no memory");
  arguments[2] = script;

  if (pipe2 (out, O_CLOEXEC) == -1 || pipe2 (err, O_CLOEXEC) == -1)
    error = errno;
  else {
    said->out.fd = out[0];
    said->err.fd = err[0];
    fcntl (out[0], F_SETFL, O_NONBLOCK);
    fcntl (err[0], F_SETFL, O_NONBLOCK);
    error = start (arbiter, arguments, out[1], err[1], &child);
  }
  cleanup_close (&out[1]);
  cleanup_close (&err[1]);
  if (error)
    r = fail (arbiter, "cannot run the arbiter: %s", strerror (error));
  else
    r = attend (arbiter, child, limit, said);
  cleanup_close (&out[0]);
  cleanup_close (&err[0]);
  free (script);
  return r;
}

void
tl_arbiter_tidy (struct tl_arbiter *arbiter)
{
  if (arbiter->unreaped && tl_reap (arbiter->left) != CHILD_RUNS)
    arbiter->unreaped = false;
}

void
tl_arbiter_end (struct tl_arbiter *arbiter)
{
  pthread_mutex_lock (&arbiter->child_lock);
  arbiter->ended = true;
  if (arbiter->child)
    kill (-arbiter->child, SIGKILL);
  pthread_mutex_unlock (&arbiter->child_lock);
}

void
tl_arbiter_kill (struct tl_arbiter *arbiter)
{
  pthread_mutex_lock (&arbiter->child_lock);
  arbiter->unwanted = true;
  if (arbiter->child)
    kill (-arbiter->child, SIGKILL);
  pthread_mutex_unlock (&arbiter->child_lock);
}
