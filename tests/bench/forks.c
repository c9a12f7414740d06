/* Adds a byte to the file TWINLOG_FORKS for each fork of twinlog: a library for
 * LD_PRELOAD.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *file;

static void
count (void)
{
  int fd = open (file, O_WRONLY | O_APPEND | O_CLOEXEC);

  if (write (fd, ".", 1) != 1)
    abort ();
  close (fd);
}

__attribute__ ((constructor)) static void
begin (void)
{
  file = getenv ("TWINLOG_FORKS");
  if (file && strncmp (program_invocation_short_name, "twinlog", 7) == 0)
    pthread_atfork (count, NULL, NULL);
}
