#include "task.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

pid_t
task_fork (int *fd)
{
  pid_t parent = getpid (), child;

  if ((*fd = memfd_create ("twinlog-task", MFD_CLOEXEC)) == -1)
    return -1;
  child = fork ();
  if (child == -1)
    close (*fd);
  if (child == 0 &&
      (prctl (PR_SET_PDEATHSIG, SIGKILL) == -1 || getppid () != parent))
    _exit (EXIT_FAILURE);
  return child;
}

/* json_loadfd would make a system call for each byte. */
json_t *
task_result (int fd)
{
  FILE *file = lseek (fd, 0, SEEK_SET) == 0 ? fdopen (fd, "r") : NULL;
  json_t *result = file ? json_loadf (file, 0, NULL) : NULL;

  if (file)
    fclose (file);
  else
    close (fd);
  return result;
}
