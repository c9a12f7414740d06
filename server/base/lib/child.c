#include "child.h"

#include "allocate.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

pid_t
child_fork (int death)
{
  pid_t parent = getpid (), child = fork ();

  if (child == 0 && death != CHILD_OUTLIVES)
    child_tie (parent, death);
  return child;
}

void
child_tie (pid_t parent, int death)
{
  if (prctl (PR_SET_PDEATHSIG, death) == -1 || getppid () != parent)
    _exit (EXIT_FAILURE);
}

bool
child_drop_streams (void)
{
  int null = open ("/dev/null", O_RDWR);

  for (int fd = 0; null != -1 && fd <= STDERR_FILENO; fd++)
    dup2 (null, fd);
  if (null > STDERR_FILENO)
    close (null);
  return null != -1;
}

pid_t
child_spawn (const char *file, const char *const *argv)
{
  pid_t child;

  errno = posix_spawnp (&child, file, NULL, NULL, (char *const *)argv, environ);
  return errno == 0 ? child : -1;
}

static int
reap (pid_t child, int options)
{
  int status = CHILD_RUNS;

  /* waitpid would take 0 and -1 for other children. */
  if (child <= 0 || TEMP_FAILURE_RETRY (waitpid (child, &status, options)) < 0)
    return CHILD_LOST;
  return status;
}

int
child_poll (pid_t child)
{
  return reap (child, WNOHANG);
}

int
child_wait (pid_t child)
{
  return reap (child, 0);
}

pid_t
child_poll_any (int *status)
{
  pid_t child = waitpid (-1, status, WNOHANG);

  return child == -1 ? 0 : child;
}

int
child_exit_code (int status, int otherwise)
{
  return status >= 0 && WIFEXITED (status) ? WEXITSTATUS (status) : otherwise;
}

int
child_shell_code (int status)
{
  return status < 0 ? 127 : child_exit_code (status, 128 + WTERMSIG (status));
}

static struct abandoned {
  struct abandoned *next;
  pid_t pid, parent;
  char subject[];
} *abandoned;

void
child_abandon (pid_t child, const char *subject)
{
  size_t length = subject ? strlen (subject) : 0;
  struct abandoned *entry = allocate (1, sizeof *entry + length + 1);

  *entry = (struct abandoned){abandoned, child, getpid ()};
  if (subject)
    memcpy (entry->subject, subject, length);
  abandoned = entry;
}

/* A fork of the caller inherits the list, but not the children. */
void
child_reap_abandoned (void)
{
  for (struct abandoned **link = &abandoned, *entry; (entry = *link);)
    if (entry->parent == getpid () && child_poll (entry->pid) == CHILD_RUNS)
      link = &entry->next;
    else {
      *link = entry->next;
      free (entry);
    }
}

unsigned
child_count_abandoned (const char *subject)
{
  unsigned n = 0;

  for (struct abandoned *entry = abandoned; entry; entry = entry->next)
    n += strcmp (entry->subject, subject) == 0;
  return n;
}
