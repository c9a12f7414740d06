#include "task.h"

#include "child.h"

#include <sys/mman.h>
#include <unistd.h>

pid_t
task_fork (int *fd)
{
  pid_t child;

  if ((*fd = memfd_create ("twinlog-task", MFD_CLOEXEC)) == -1)
    return -1;
  child = child_fork (SIGKILL);
  if (child == -1)
    close (*fd);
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
