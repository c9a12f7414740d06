#include "control.h"
#include "lib/clock.h"
#include "commands.h"

#include "core/exit.h"
#include "file/file.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define ANSWER_MAX (1 << 20) /* bytes */

/* Wait until FD is ready for EVENTS; -1: not before UNTIL. */
static int
ready (int fd, short events, int64_t until)
{
  struct pollfd pollfd = {.fd = fd, .events = events};
  int64_t left;

  do {
    left = until - clock_milliseconds ();
    if (left < 0)
      return -1;
  } while (poll (&pollfd, 1, (int)(left < 1000 ? left : 1000)) <= 0);
  return 0;
}

static int
connect_to (int fd, const char *path, int64_t until, char *error,
            size_t error_size)
{
  const size_t limit = sizeof ((struct sockaddr_un *)0)->sun_path;
  char why[TL_WHY];

  if (strlen (path) >= limit)
    return command_explain (TL_USAGE, error, error_size,
                            "%s: the path of a socket has at most %zu bytes",
                            path, limit - 1);
  while (volume_connect (fd, path, why) == -1) {
    if (errno == ENOENT)
      return command_explain (TL_UNREACHABLE, error, error_size,
                              "no node at %s; is nbdkit running?", path);
    if (errno == ECONNREFUSED)
      return command_explain (TL_UNREACHABLE, error, error_size,
                              "the node at %s has ended; nobody listens there",
                              path);
    /* EAGAIN: others are waiting to be let in. */
    if (errno != EAGAIN && errno != EINTR)
      return command_explain (TL_UNREACHABLE, error, error_size,
                              "cannot reach the node at %s: %s", path, why);
    if (clock_milliseconds () >= until)
      return command_explain (TL_TIMED_OUT, error, error_size,
                              "the node at %s lets nobody in", path);
    poll (NULL, 0, 20);
  }
  return TL_DONE;
}

static int
send_line (int fd, const char *path, const char *line, int64_t until,
           char *error, size_t error_size)
{
  size_t length = strlen (line);
  ssize_t n;

  while (length > 0) {
    n = send (fd, line, length, MSG_NOSIGNAL);
    if (n >= 0) {
      line += n;
      length -= (size_t)n;
    } else if (errno == EAGAIN) {
      if (ready (fd, POLLOUT, until) == -1)
        return command_explain (TL_TIMED_OUT, error, error_size,
                                "the node at %s takes no request", path);
    } else if (errno == EPIPE || errno == ECONNRESET)
      return TL_DONE; /* it may have said why before it closed */
    else if (errno != EINTR)
      return command_explain (TL_UNREACHABLE, error, error_size,
                              "cannot send to the node at %s: %s", path,
                              strerror (errno));
  }
  return TL_DONE;
}

/* One line into BUFFER of ANSWER_MAX bytes, with a NUL for its newline. */
static int
receive_line (int fd, const char *path, char *buffer, int64_t until,
              char *error, size_t error_size)
{
  size_t used = 0;
  char *end;
  ssize_t n;

  for (;;) {
    if (ready (fd, POLLIN, until) == -1)
      return command_explain (TL_TIMED_OUT, error, error_size,
                              "no answer from the node at %s in time", path);
    n = recv (fd, buffer + used, ANSWER_MAX - used, 0);
    if (n == -1 && (errno == EAGAIN || errno == EINTR))
      continue;
    if (n <= 0)
      return command_explain (
          TL_UNREACHABLE, error, error_size,
          "the node at %s closed the connection without an answer", path);
    end = memchr (buffer + used, '\n', (size_t)n);
    used += (size_t)n;
    if (end) {
      *end = '\0';
      return TL_DONE;
    }
    if (used == ANSWER_MAX)
      return command_explain (
          TL_FAILED, error, error_size,
          "the answer of the node at %s is longer than %d bytes", path,
          ANSWER_MAX);
  }
}

static int
parse_answer (const char *path, const char *line, json_t **answer, char *error,
              size_t error_size)
{
  json_t *status;

  *answer = json_loads (line, JSON_REJECT_DUPLICATES, NULL);
  status = json_object_get (*answer, "status");
  if (json_is_integer (status) && json_integer_value (status) >= TL_DONE &&
      json_integer_value (status) <= TL_TIMED_OUT)
    return TL_DONE;
  json_decref (*answer);
  *answer = NULL;
  return command_explain (
      TL_FAILED, error, error_size,
      "the answer of the node at %s is not understood; is it a node "
      "of twinlog, of this version?",
      path);
}

int
control_ask (const char *path, const json_t *request, unsigned timeout,
             json_t **answer, char *error, size_t error_size)
{
  int64_t until = clock_milliseconds () + timeout;
  char *line = NULL, *text = NULL, *buffer = NULL;
  int fd, status;

  *answer = NULL;
  fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  text = json_dumps (request, JSON_COMPACT);
  buffer = malloc (ANSWER_MAX);
  if (fd == -1 || !text || !buffer || asprintf (&line, "%s\n", text) == -1) {
    status =
        command_explain (TL_FAILED, error, error_size, "%s", strerror (errno));
    line = NULL;
    goto out;
  }
  status = connect_to (fd, path, until, error, error_size);
  if (status == TL_DONE)
    status = send_line (fd, path, line, until, error, error_size);
  if (status == TL_DONE)
    status = receive_line (fd, path, buffer, until, error, error_size);
  if (status == TL_DONE)
    status = parse_answer (path, buffer, answer, error, error_size);

out:
  if (fd != -1)
    close (fd);
  free (buffer);
  free (text);
  free (line);
  return status;
}

int64_t
control_process (const char *path)
{
  struct stat st;

  return stat (path, &st) == 0
             ? (int64_t)st.st_mtim.tv_sec * 1000000000 + st.st_mtim.tv_nsec
             : 0;
}

bool
control_nbd_socket (const json_t *node, const char *given, char *path)
{
  const char *own = json_string_value (json_object_get (node, "nbd-socket"));

  if (given || own)
    snprintf (path, CONTROL_PATH_SIZE, "%s", given ? given : own);
  else
    snprintf (path, CONTROL_PATH_SIZE, CONTROL_DIRECTORY "/%s.sock",
              command_word (node, "name"));
  return own && strcmp (path, own) == 0;
}

const char *
control_clean (const char *text, char *buffer, size_t size)
{
  size_t i;

  for (i = 0; text[i] && i < size - 1; i++)
    buffer[i] = (unsigned char)text[i] < ' ' || text[i] == 127 ? '?' : text[i];
  buffer[i] = '\0';
  return buffer;
}
