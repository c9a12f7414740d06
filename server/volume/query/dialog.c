#include "query/dialog.h"
#include "file/file.h"
#include "lib/changes.h"
#include "lib/clock.h"
#include "lib/exit.h"
#include "query/volume.h"

#include <unistd.h>

struct call {
  char path[CONTROL_PATH_SIZE];
  json_t *report; /* NULL: the call is for the status */
  int64_t until;
  bool evicted; /* in the last try */
  char *error;
  size_t error_size;
};

static void
forget (struct dialog *d)
{
  json_decref (d->status);
  json_decref (d->report);
  *d = (struct dialog){0};
}

void
dialog_close (struct dialog *d)
{
  if (d->owner)
    close (d->fd);
  forget (d);
}

/* As a new connection would find it: not through another user's link. */
static bool
find_socket (const char *path, struct stat *socket)
{
  struct tl_held held;
  char why[TL_WHY];
  bool found;

  if (tl_file_socket (&held, path, why) == -1)
    return false;
  found = fstat (held.fd, socket) == 0;
  close (held.fd);
  return found;
}

/* A fork must not read its parent's replies, and may have reused the
 * descriptor's number.  A path that was removed or replaced no longer names the
 * connected node.
 */
static int
keep_connected (struct dialog *d, const struct call *call)
{
  struct stat socket = {0};
  pid_t self = getpid ();
  int status;

  if (d->owner != self)
    forget (d);
  if (find_socket (call->path, &socket) && d->owner &&
      socket.st_dev == d->socket.st_dev && socket.st_ino == d->socket.st_ino)
    return TL_DONE;
  dialog_close (d);
  status = control_connect (call->path, call->until, &d->fd, call->error,
                            call->error_size);
  d->owner = status == TL_DONE ? self : 0;
  d->socket = socket;
  return status;
}

static json_t *
next_request (struct dialog *d, const struct call *call)
{
  json_t *changes;

  if (!call->report)
    return json_pack ("{s:s, s:b}", "command", "status", "changes", true);
  changes = tl_changes_between (d->report, call->report);
  tl_changes_apply (&d->report, changes);
  return json_pack ("{s:s, s:o}", "command", "report", "changes", changes);
}

static int
exchange (struct dialog *d, struct call *call, json_t **answer)
{
  json_auto_t *request = next_request (d, call);
  int status = control_exchange (d->fd, call->path, request, call->until,
                                 answer, call->error, call->error_size);

  call->evicted = status_is_true (*answer, "again");
  return status == TL_DONE
             ? control_result (answer, call->error, call->error_size)
             : status;
}

static void
take_status (struct dialog *d, const json_t *answer)
{
  json_t *whole = json_object_get (answer, "node");

  if (whole) {
    json_decref (d->status);
    d->status = json_incref (whole);
  } else
    tl_changes_apply (&d->status, json_object_get (answer, "changes"));
}

/* After any failure, the two ends may disagree on the last status or report. */
static int
try_call (struct dialog *d, struct call *call)
{
  int status = keep_connected (d, call);
  json_t *answer = NULL;

  call->evicted = false;
  if (status != TL_DONE)
    return status;
  status = exchange (d, call, &answer);
  if (status != TL_DONE)
    dialog_close (d);
  else if (!call->report)
    take_status (d, answer);
  json_decref (answer);
  return status;
}

/* The node may have restarted, or closed an idle connection to make room. */
static int
call_node (struct dialog *d, const char *control, const char *volume,
           struct call *call)
{
  bool reused = d->owner != 0;
  int status = volume_socket (control, volume, call->path, call->error,
                              call->error_size);

  if (status != TL_DONE)
    return status;
  status = try_call (d, call);
  if (reused && status != TL_DONE && status != TL_TIMED_OUT)
    status = try_call (d, call);
  while (call->evicted && control_await_room (call->until))
    status = try_call (d, call);
  return status;
}

int
dialog_status (struct dialog *d, const char *control, const char *volume,
               unsigned timeout, json_t **node, char *error, size_t error_size)
{
  struct call call = {.until = clock_milliseconds () + timeout,
                      .error = error,
                      .error_size = error_size};
  int status = call_node (d, control, volume, &call);

  if (status == TL_DONE)
    status = status_check (d->status, control, volume, error, error_size);
  *node = status == TL_DONE ? json_incref (d->status) : NULL;
  if (status != TL_DONE)
    dialog_close (d);
  return status;
}

int
dialog_report (struct dialog *d, const char *control, const char *volume,
               json_t *report, char error[1024])
{
  struct call call = {.report = report,
                      .until = clock_milliseconds () + CONTROL_ASK_TIMEOUT,
                      .error = error,
                      .error_size = 1024};

  return call_node (d, control, volume, &call);
}
