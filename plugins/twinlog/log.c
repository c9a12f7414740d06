#include "log.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <syslog.h>
#include <unistd.h>

/* Set before there are threads, only read afterwards. */
static char name[128] = "twinlog";

static void
open_log (enum tl_log_route route)
{
  tl_log_open (&(struct tl_log_setup){.route = route,
                                      .stderr_name = name,
                                      .syslog_name = name,
                                      .facility = LOG_DAEMON});
}

void
tl_log_init (const char *volume)
{
  snprintf (name, sizeof name, "twinlog: %s", volume);
  open_log (TL_TO_EITHER);
}

void
tl_log_after_fork (void)
{
  struct stat st;

  if (fstat (STDERR_FILENO, &st) == -1 ||
      (S_ISCHR (st.st_mode) && st.st_rdev == makedev (1, 3)))
    open_log (TL_TO_SYSLOG);
}

/* A pipe that polls as writable takes PIPE_BUF bytes without waiting; the
 * lines are shorter.  A terminal that was stopped does not.
 */
static bool
to_stderr (const char *text, size_t length)
{
  struct pollfd fd = {.fd = STDERR_FILENO, .events = POLLOUT};

  return poll (&fd, 1, 0) == 1 && (fd.revents & POLLOUT) &&
         write (STDERR_FILENO, text, length) == (ssize_t)length;
}

void
tl_log_line (void *opaque, enum tl_level level, const char *line)
{
  tl_log (level, "%s", line);
}

bool
tl_log_trace (const char *line)
{
  char text[1024];
  int length = snprintf (text, sizeof text, "%s\n", line);

  return to_stderr (text, (size_t)length);
}

void
tl_log_percent (int percent, bool last)
{
  char text[192];
  int length = snprintf (text, sizeof text, "\r%s: preparing memory %d %%%s",
                         name, percent, last ? "\n" : "");

  to_stderr (text, (size_t)length);
}
