/* Runs the arbiter under test as a node does: through the shell, as a process
 * group of its own, with TWINLOG_NODE.
 */
#include "trial.h"

#include "core/line.h"

#include <ctype.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define TRIES 10
#define PAUSE_MS 50

struct trial trial;

void
trial_fail (const char *format, ...)
{
  char line[ARBITER_LINE];
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (line, sizeof line, format, arguments);
  va_end (arguments);
  tl_one_line (line);
  fflush (stdout);
  fprintf (stderr, "twinlog-arbiter-test: FAILED: %s\n", line);
  exit (1);
}

static void
execute (const struct call *call)
{
  char *script;

  setpgid (0, 0);
  if (dup2 (open ("/dev/null", O_RDONLY | O_CLOEXEC), 0) == 0 &&
      dup2 (call->out, 1) == 1 && dup2 (call->err, 2) == 2 &&
      setenv ("TWINLOG_NODE", call->side ? "test-b" : "test-a", 1) == 0 &&
      asprintf (&script, "exec %s \"$@\"", trial.commands[call->side]) != -1)
    execl ("/bin/sh", "sh", "-c", script, "sh", call->old ? "cas" : "read",
           trial.volume, call->old, call->wanted, (char *)NULL);
  _exit (ARBITER_UNKNOWN);
}

void
call_start (struct call *call)
{
  call->out = memfd_create ("out", MFD_CLOEXEC);
  call->err = memfd_create ("err", MFD_CLOEXEC);
  call->child = call->out == -1 || call->err == -1 ? -1 : fork ();
  if (call->child == -1)
    arbiter_fail ("cannot start the arbiter: %m");
  if (call->child == 0)
    execute (call);
  setpgid (call->child, call->child);
}

void
call_kill (const struct call *call)
{
  kill (-call->child, SIGKILL);
}

static void
take_text (int fd, char text[CALL_TEXT])
{
  ssize_t n = pread (fd, text, CALL_TEXT - 1, 0);

  while (n > 0 && isspace ((unsigned char)text[n - 1]))
    n--;
  text[n > 0 ? n : 0] = '\0';
  close (fd);
}

void
call_finish (struct call *call)
{
  struct pollfd end = {.fd = pidfd_open (call->child, 0), .events = POLLIN};
  int status = 0;

  if (end.fd == -1)
    arbiter_fail ("cannot watch the arbiter: %m");
  if (poll (&end, 1, (int)trial.timeout) != 1) {
    call_kill (call);
    trial_fail ("%s gives no answer within %.1f s", trial.commands[call->side],
                (double)trial.timeout / 1000);
  }
  close (end.fd);
  waitpid (call->child, &status, 0);
  take_text (call->out, call->record);
  take_text (call->err, call->reason);
  call->reason[strcspn (call->reason, "\n")] = '\0';
  call->status = WIFEXITED (status) ? WEXITSTATUS (status) : ARBITER_UNKNOWN;
  if (call->status > (call->old ? ARBITER_LOST : ARBITER_DONE))
    call->status = ARBITER_UNKNOWN;
}

void
call_until_answered (struct call *call)
{
  for (unsigned i = 0; i < TRIES; i++) {
    poll (NULL, 0, (int)i * PAUSE_MS);
    call_start (call);
    call_finish (call);
    if (call->status != ARBITER_UNKNOWN)
      return;
  }
  trial_fail ("%s %s %s gives no answer in %d tries: %s",
              trial.commands[call->side], call->old ? "cas" : "read",
              trial.volume, TRIES,
              call->reason[0] ? call->reason : "it gives no reason");
}
