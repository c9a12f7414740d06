#include "bench/bench.h"
#include "arguments.h"
#include "lib/clock.h"
#include "query/control.h"
#include "wait.h"

#include "lib/exit.h"
#include "file/file.h"
#include "query/facts.h"

#include <libnbd.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define TIMEOUT 10000 /* milliseconds */

/* ---- Which one ---- */

/* Is the node one that may be written over: the primary, and not in use?  Its
 * NBD socket is then in PATH, of CONTROL_PATH_SIZE bytes.
 */
static int
check_node (const struct arguments *arguments, struct bench_target *target,
            char *path, char *error, size_t error_size)
{
  json_auto_t *node = NULL;
  int status = command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node, error,
                                   error_size);

  if (status != TL_DONE)
    return status;
  if (!wait_matches (node, "Primary")) {
    snprintf (error, error_size, "this node is not the primary; run it there");
    status = TL_REFUSED;
  } else if (volume_status_of (node).clients > 0) {
    snprintf (error, error_size,
              "another NBD client is attached, whose data this would "
              "overwrite; detach it first");
    status = TL_REFUSED;
  }
  control_nbd_socket (node, arguments->value[OPTION_SOCKET], path);
  target->rdma = json_string_length (json_object_get (
                     json_object_get (node, "rdma"), "device")) > 0;
  target->transport =
      strcmp (command_word (node, "transport"), "tls") == 0 ? "tls" : "plain";
  return status;
}

int
target_choose (const struct arguments *arguments, struct bench_target *target,
               char *path, char *error, size_t error_size)
{
  bool node = arguments->volume || arguments->given[OPTION_CONTROL];
  const char *uri = arguments->value[OPTION_URI];
  const char *socket = arguments->value[OPTION_SOCKET];
  const char *named = socket ? socket : uri ? uri : arguments->volume;

  target->uri = uri;
  target->socket = node ? path : socket;
  target->throw_away = !named;
  if (target->throw_away) {
    target->transport = "tls"; /* a new volume accepts no plain peer */
    return TL_DONE;
  }
  if (!arguments->given[OPTION_OVERWRITE]) {
    snprintf (error, error_size,
              "for a ZFS pool, use --pool; this overwrites all of %.200s, so "
              "add --overwrite only if its content may be lost",
              named);
    return TL_REFUSED;
  }
  return node ? check_node (arguments, target, path, error, error_size)
              : TL_DONE;
}

/* ---- The connection ---- */

static int
fail (const struct bench_target *target, char *error, size_t error_size)
{
  const char *text = nbd_get_error ();

  snprintf (error, error_size, "cannot connect to %s: %s",
            target->socket ? target->socket : target->uri, text ? text : "?");
  return TL_UNREACHABLE;
}

/* An exit status. */
static int
begin (struct nbd_handle *nbd, const struct bench_target *target, char *error,
       size_t error_size)
{
  struct tl_held held;
  char why[TL_WHY];
  int r;

  if (!target->socket) {
    r = nbd_set_uri_allow_local_file (nbd, true);
    if (r == 0)
      r = nbd_aio_connect_uri (nbd, target->uri);
  } else if (tl_file_socket (&held, target->socket, why) == 0) {
    r = nbd_aio_connect_unix (nbd, held.path);
    close (held.fd);
  } else
    return command_explain (TL_UNREACHABLE, error, error_size,
                            "cannot connect to %s: %s", target->socket, why);
  return r == -1 ? fail (target, error, error_size) : TL_DONE;
}

int
target_connect (const struct bench_target *target, struct nbd_handle **nbd,
                char *error, size_t error_size)
{
  int64_t until = clock_milliseconds () + TIMEOUT, left;

  *nbd = nbd_create ();
  if (!*nbd)
    return fail (target, error, error_size);
  if (begin (*nbd, target, error, error_size) != TL_DONE) {
    nbd_close (*nbd);
    return TL_UNREACHABLE;
  }
  while (!nbd_aio_is_ready (*nbd)) {
    left = until - clock_milliseconds ();
    if (left <= 0) {
      snprintf (error, error_size, "%s does not accept connections",
                target->socket ? target->socket : target->uri);
      nbd_close (*nbd);
      return TL_TIMED_OUT;
    }
    if (nbd_aio_is_dead (*nbd) || nbd_aio_is_closed (*nbd) ||
        nbd_poll (*nbd, left < 1000 ? (int)left : 1000) == -1)
      goto out;
  }
  return TL_DONE;

out:
  fail (target, error, error_size);
  nbd_close (*nbd);
  return TL_UNREACHABLE;
}

/* ---- What it is ---- */

/* The process at the other end of a Unix socket; one that became a daemon
 * since it began to listen is not found.
 */
static pid_t
other_end (int fd)
{
  struct ucred peer = {.pid = 0};
  socklen_t length = sizeof peer;

  if (getsockopt (fd, SOL_SOCKET, SO_PEERCRED, &peer, &length) == -1)
    return 0;
  return peer.pid > 0 && kill (peer.pid, 0) == 0 ? peer.pid : 0;
}

int
target_look (struct bench_target *target, char *error, size_t error_size)
{
  struct nbd_handle *nbd;
  int64_t size, most;
  int status = target_connect (target, &nbd, error, error_size);

  if (status != TL_DONE)
    return status;
  size = nbd_get_size (nbd);
  most = nbd_get_block_size (nbd, LIBNBD_SIZE_MAXIMUM);
  target->size = size > 0 ? (uint64_t)size : 0;
  target->request_max = most > 0 ? (uint64_t)most : 32u << 20;
  if (target->pid[BENCH_PRIMARY] == 0)
    target->pid[BENCH_PRIMARY] = other_end (nbd_aio_get_fd (nbd));
  target->flush = nbd_can_flush (nbd) == 1;
  if (nbd_is_read_only (nbd) == 1) {
    snprintf (error, error_size, "this export is read-only");
    status = TL_REFUSED;
  }
  nbd_shutdown (nbd, 0);
  nbd_close (nbd);
  return status;
}

int
target_fill (const struct bench_target *target, char *error, size_t error_size)
{
  static char buffer[1 << 20];
  struct nbd_handle *nbd;
  int status = target_connect (target, &nbd, error, error_size);

  if (status != TL_DONE)
    return status;
  for (uint64_t at = 0; at < target->size && status == TL_DONE;) {
    size_t n = target->size - at < sizeof buffer ? (size_t)(target->size - at)
                                                 : sizeof buffer;

    if (nbd_pwrite (nbd, buffer, n, at, 0) == -1) {
      snprintf (error, error_size, "a request failed: %s", nbd_get_error ());
      status = TL_FAILED;
    }
    at += n;
  }
  if (status == TL_DONE)
    nbd_shutdown (nbd, 0);
  nbd_close (nbd);
  return status;
}
