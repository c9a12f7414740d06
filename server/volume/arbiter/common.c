/* Failure, time and random numbers of the arbiter's programs. */
#include "arbiter.h"

#include "lib/line.h"
#include "lib/log.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

void
arbiter_fail (const char *format, ...)
{
  char line[2 * ARBITER_LINE];
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (line, sizeof line, format, arguments);
  va_end (arguments);
  tl_one_line (line);
  fflush (stdout);
  tl_log_open (
      &(struct tl_log_setup){.stderr_name = program_invocation_short_name});
  tl_log (TL_ERROR, "%s", line);
  exit (ARBITER_UNKNOWN);
}

/* Never 0. */
uint64_t
arbiter_random (void)
{
  uint64_t number;

  if (getrandom (&number, sizeof number, 0) != sizeof number)
    arbiter_fail ("cannot get random numbers: %m");
  return number ? number : 1;
}
