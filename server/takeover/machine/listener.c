/* The watcher's end of the agent's socket.  A connection carries one request.
 */
#include "machine/here.h"
#include "machine/requests.h"

#include <sys/stat.h>

#define BACKLOG 64

static int listener = -1;
static ino_t bound;

/* A free place has the id 0.  KIND is REQUEST_KINDS until the request comes. */
static struct caller {
  int fd;
  struct agent_request request;
} callers[REQUESTS_MAX];

/* The socket may have been removed, or be left from a killed agent. */
static void
keep_listening (void)
{
  const char *volume = here.options.volume;
  const char *path = host_path ("/run/" REQUEST_SOCKET, volume);
  static bool complained;
  struct stat st;
  mode_t mask;
  int other;

  if (listener != -1 && lstat (path, &st) == 0 && st.st_ino == bound)
    return;
  other = request_socket (volume, false);
  if (other != -1) {
    close (other); /* a second agent has it */
    return;
  }
  if (listener != -1)
    close (listener);
  unlink (path);
  mask = umask (0177);
  listener = request_socket (volume, true);
  umask (mask);
  bound = listener != -1 && listen (listener, BACKLOG) == 0 &&
                  lstat (path, &st) == 0
              ? st.st_ino
              : 0;
  if (!bound && !complained)
    tl_log (TL_ERROR,
            "cannot listen at %s, so commands cannot reach this agent: %m",
            path);
  complained = !bound;
}

static void
hang_up (struct caller *caller)
{
  if (caller->request.id)
    close (caller->fd);
  caller->request.id = 0;
}

static bool
parse (const json_t *message, struct agent_request *request)
{
  request->pool = decimal_in (message, "pool");
  request->seconds = (uint32_t)(milliseconds_in (message, "seconds") / 1000);
  for (request->kind = 0; request->kind < REQUEST_KINDS; request->kind++)
    if (status_says (message, "request", request_words[request->kind]))
      return number_in (message, "version") == REQUEST_VERSION;
  return false;
}

/* A request whose command has exited already does not count. */
static void
hear (struct caller *caller)
{
  struct agent_request *request = &caller->request;
  bool open = true;

  for (json_t *message;
       open && (message = request_receive (caller->fd, 0, &open));
       json_decref (message))
    if (request->kind != REQUEST_KINDS || !parse (message, request)) {
      request_write (
          caller->fd,
          json_pack ("{s:s}", "stopped",
                     "twinlog-pools does not know this request; restart it "
                     "while this machine is the standby"));
      open = false;
    }
  if (!open)
    hang_up (caller);
}

void
machine_requests (struct requests *requests)
{
  static uint64_t last;
  bool accepts = true;

  keep_listening ();
  requests->n = 0;
  for (struct caller *c = callers; c < callers + REQUESTS_MAX; c++) {
    if (!c->request.id && accepts) {
      c->fd = accept4 (listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
      accepts = c->fd != -1;
      c->request = (struct agent_request){.id = accepts ? ++last : 0,
                                          .kind = REQUEST_KINDS};
    }
    if (c->request.id)
      hear (c);
    if (c->request.id && c->request.kind != REQUEST_KINDS)
      requests->all[requests->n++] = c->request;
  }
}

bool
machine_reply (uint64_t request, json_t *line, bool last)
{
  for (struct caller *c = callers; c < callers + REQUESTS_MAX; c++)
    if (c->request.id == request) {
      bool sent = request_write (c->fd, line);

      if (last)
        hang_up (c);
      return sent;
    }
  json_decref (line);
  return false;
}

unsigned
listener_sockets (struct pollfd fds[REQUESTS_MAX])
{
  unsigned n = 0;

  for (struct caller *c = callers; c < callers + REQUESTS_MAX; c++)
    if (c->request.id)
      fds[n++] = (struct pollfd){c->fd, POLLIN, 0};
  if (n < REQUESTS_MAX && bound)
    fds[n++] = (struct pollfd){listener, POLLIN, 0};
  return n;
}

void
listener_close (void)
{
  for (unsigned i = 0; i < REQUESTS_MAX; i++)
    hang_up (&callers[i]);
  if (listener != -1)
    close (listener);
  listener = -1;
}
