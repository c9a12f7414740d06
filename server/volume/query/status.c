#include "status.h"

#include "lib/clock.h"
#include "lib/say.h"
#include "volume.h"

#include "lib/exit.h"
#include "file/file.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define ANSWER_MAX (1 << 20) /* bytes */
#define AGAIN_AFTER 200      /* milliseconds, up to twice as many */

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
      return command_explain (
          TL_UNREACHABLE, error, error_size,
          "the node at %s is not running; see systemctl status 'twinlog@*'",
          path);
    /* EAGAIN: others are waiting to be let in. */
    if (errno != EAGAIN && errno != EINTR)
      return command_explain (TL_UNREACHABLE, error, error_size,
                              "cannot reach the node at %s: %s", path, why);
    if (clock_milliseconds () >= until)
      return command_explain (TL_TIMED_OUT, error, error_size,
                              "the node at %s does not accept connections",
                              path);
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
                                "the node at %s does not read the request",
                                path);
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
control_connect (const char *path, int64_t until, int *fd, char *error,
                 size_t error_size)
{
  int status;

  *fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (*fd == -1)
    return command_explain (TL_FAILED, error, error_size, "%s",
                            strerror (errno));
  status = connect_to (*fd, path, until, error, error_size);
  if (status != TL_DONE)
    close (*fd);
  return status;
}

int
control_exchange (int fd, const char *path, const json_t *request,
                  int64_t until, json_t **answer, char *error,
                  size_t error_size)
{
  char *text = json_dumps (request, JSON_COMPACT), *line = NULL;
  char *buffer = malloc (ANSWER_MAX);
  int status;

  *answer = NULL;
  if (!text || !buffer || asprintf (&line, "%s\n", text) == -1) {
    status =
        command_explain (TL_FAILED, error, error_size, "%s", strerror (errno));
    line = NULL;
    goto out;
  }
  status = send_line (fd, path, line, until, error, error_size);
  if (status == TL_DONE)
    status = receive_line (fd, path, buffer, until, error, error_size);
  if (status == TL_DONE)
    status = parse_answer (path, buffer, answer, error, error_size);

out:
  free (buffer);
  free (text);
  free (line);
  return status;
}

bool
control_await_room (int64_t until)
{
  if (clock_milliseconds () + 3 * AGAIN_AFTER > until)
    return false;
  /* A crowd that returned at once would evict itself again. */
  poll (NULL, 0, AGAIN_AFTER + (int)arc4random_uniform (AGAIN_AFTER));
  return true;
}

int
control_ask (const char *path, const json_t *request, unsigned timeout,
             json_t **answer, char *error, size_t error_size)
{
  int64_t until = clock_milliseconds () + timeout;
  int fd, status;

  *answer = NULL;
  do {
    json_decref (*answer);
    *answer = NULL;
    status = control_connect (path, until, &fd, error, error_size);
    if (status != TL_DONE)
      return status;
    status =
        control_exchange (fd, path, request, until, answer, error, error_size);
    close (fd);
  } while (status_is_true (*answer, "again") && control_await_room (until));
  return status;
}

int
control_result (json_t **answer, char *error, size_t error_size)
{
  int status = (int)number_in (*answer, "status");

  if (status != TL_DONE) {
    control_clean (string_in (*answer, "text")
                       ?: "the node refused and did not say why",
                   error, error_size);
    json_decref (*answer);
    *answer = NULL;
  }
  return status;
}

int
control_request (const char *control, const char *volume, json_t *request,
                 unsigned timeout, json_t **answer, char *error,
                 size_t error_size)
{
  char path[CONTROL_PATH_SIZE];
  int status;

  *answer = NULL;
  status = volume_socket (control, volume, path, error, error_size);
  if (status == TL_DONE)
    status = control_ask (path, request, timeout, answer, error, error_size);
  json_decref (request);
  return status == TL_DONE ? control_result (answer, error, error_size)
                           : status;
}

int
status_check (const json_t *node, const char *control, const char *volume,
              char *error, size_t error_size)
{
  const char *name = string_in (node, "name");
  char clean[TL_NAME_SIZE];

  if (!name)
    return command_explain (TL_FAILED, error, error_size,
                            "the node's answer is not understood; is it a node "
                            "of twinlog, of this version?");
  if (volume && strcmp (volume, name) != 0)
    return command_explain (TL_USAGE, error, error_size,
                            "the node at %s has the volume %s, not %s",
                            control ? control : "that socket",
                            control_clean (name, clean, sizeof clean), volume);
  return TL_DONE;
}

/* The object of the node that REQUEST, which is used up, asks for. */
static int
ask_node (const char *control, const char *volume, json_t *request,
          unsigned timeout, json_t **node, char *error, size_t error_size)
{
  json_auto_t *answer = NULL;
  int status = control_request (control, volume, request, timeout, &answer,
                                error, error_size);
  json_t *given = json_object_get (answer, "node");

  if (status == TL_DONE)
    status = status_check (given, control, volume, error, error_size);
  *node = status == TL_DONE ? json_incref (given) : NULL;
  return status;
}

int
status_ask (const char *control, const char *volume, const char *option,
            unsigned timeout, json_t **node, char *error, size_t error_size)
{
  json_t *request = json_pack ("{s:s}", "command", "status");

  if (option)
    json_object_set_new (request, option, json_true ());
  return ask_node (control, volume, request, timeout, node, error, error_size);
}

json_t *
status_of (const char *control, const char *volume, const char *option)
{
  char error[1024];
  json_t *node;

  status_ask (control, volume, option, CONTROL_ASK_TIMEOUT, &node, error,
              sizeof error);
  return node;
}

bool
status_sender (const char *control, struct ucred *who)
{
  static const char request[] = "{\"command\":\"status\"}\n";
  _Alignas (struct cmsghdr) char space[CMSG_SPACE (sizeof *who)];
  char answer[65536], why[TL_WHY];
  struct msghdr message = {.msg_iov = &(struct iovec){answer, sizeof answer},
                           .msg_iovlen = 1,
                           .msg_control = space,
                           .msg_controllen = sizeof space};
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  struct pollfd input = {.fd = fd, .events = POLLIN};
  const struct cmsghdr *header = NULL;

  if (fd == -1)
    return false;
  if (setsockopt (fd, SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof (int)) == 0 &&
      volume_connect (fd, control, why) == 0 &&
      send (fd, request, strlen (request), MSG_NOSIGNAL) > 0 &&
      TEMP_FAILURE_RETRY (poll (&input, 1, CONTROL_ASK_TIMEOUT)) == 1 &&
      recvmsg (fd, &message, 0) > 0)
    header = CMSG_FIRSTHDR (&message);
  close (fd);
  if (!header || header->cmsg_type != SCM_CREDENTIALS)
    return false;
  memcpy (who, CMSG_DATA (header), sizeof *who);
  return true;
}
