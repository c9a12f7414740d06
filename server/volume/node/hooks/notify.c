/* The operator's command that is told of changes.
 *
 * One runs at a time.  What changes meanwhile is told by the next one, all of
 * it at once, so that the last one always knows what is.  It may take its time,
 * to fence a machine say: nothing waits for it, and it outlives the node.
 */
#include "node/shared.h"
#include "report/report_json.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

/* After how long one that could not be started is tried again. */
#define AGAIN_MS 1000
#define NAP_MS 100

/* Run $1 as an ordinary process: that the node is spared when memory runs out,
 * and that it may not wait for writes when it needs memory, is inherited, and
 * this one, or what it starts, may go on for ever.  The arbiter's command is
 * left as it is: the device waits for it, and it is killed in time.
 */
#define ORDINARY                                                               \
  "{ echo 0 >/proc/self/oom_score_adj; } 2>/dev/null; exec /bin/sh -c \"$1\""

/* The same for a raised priority, which a thread of ours could not regain. */
#define LOWERED "renice 0 -p $$ >/dev/null 2>&1; " ORDINARY

static bool
differs (const struct tl_status *a, const struct tl_status *b)
{
  return a->role != b->role || a->disk != b->disk || a->link != b->link ||
         a->peer_known != b->peer_known ||
         (b->peer_known &&
          (a->peer_role != b->peer_role || a->peer_disk != b->peer_disk)) ||
         a->copies != b->copies || a->spool != b->spool;
}

/* ---- What it is told ---- */

/* NAME=VALUE, which replaces one that was inherited. */
static void put (struct tl_notify *notify, const char *name, const char *format,
                 ...) __attribute__ ((format (printf, 3, 4)));

static void
put (struct tl_notify *notify, const char *name, const char *format, ...)
{
  size_t used = (size_t)snprintf (notify->text[notify->n_text], TL_NOTIFY_TEXT,
                                  "TWINLOG_%s=", name);
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (notify->text[notify->n_text] + used, TL_NOTIFY_TEXT - used, format,
             arguments);
  va_end (arguments);
  notify->n_text++;
}

static void
put_state (struct tl_notify *notify, const char *prefix,
           const struct tl_status *status)
{
  char name[40];

#define PUT(word, ...)                                                         \
  do {                                                                         \
    snprintf (name, sizeof name, "%s%s", prefix, word);                        \
    put (notify, name, __VA_ARGS__);                                           \
  } while (0)
  PUT ("ROLE", "%s", tl_role_name (status->role));
  PUT ("DISK_STATE", "%s", tl_disk_name (status->disk));
  PUT ("CONNECTION_STATE", "%s", tl_link_name (status->link));
  PUT ("PEER_ROLE", "%s",
       status->peer_known ? tl_role_name (status->peer_role) : "Unknown");
  PUT ("PEER_DISK_STATE", "%s",
       status->peer_known ? tl_disk_name (status->peer_disk) : "DUnknown");
  PUT ("COPIES", "%u", status->copies);
  PUT ("SPOOL", "%s", tl_spool_word (status->spool));
#undef PUT
}

/* The environment of the process, and those; NULL where memory is short. */
static char **
make_environment (struct tl_notify *notify)
{
  char *words[TL_NOTIFY_WORDS];

  for (unsigned i = 0; i < notify->n_text; i++)
    words[i] = notify->text[i];
  return tl_environment (words, notify->n_text);
}

/* ---- Its life ---- */

static void
say (struct tl_node *node, const char *what, int value)
{
  tl_lock (node);
  tl_log_add (node, TL_ERROR, what, value);
  tl_unlock (node);
}

static void
ended (struct tl_node *node)
{
  node->notify.busy = false;
  if (node->ending)
    return;
  uv_timer_stop (&node->notify.late);
  tl_trouble_over (node, TL_AT_NOTIFY, "the command of notify= has exited");
}

static void
on_closed (uv_handle_t *handle)
{
  struct tl_node *node = handle->data;
  struct tl_notify *notify = &node->notify;

  close (notify->pidfd);
  ended (node);
  tl_turn (node);
}

static void
judge (struct tl_node *node, int result)
{
  if (child_exit_code (result, 0) != 0)
    say (node, "the command of notify= exited with status %d",
         WEXITSTATUS (result));
  else if (result != CHILD_LOST && WIFSIGNALED (result))
    say (node, "the command of notify= was killed by signal %d",
         WTERMSIG (result));
}

static void
on_end (uv_poll_t *poll, int status, int events)
{
  struct tl_node *node = poll->data;
  int result = tl_reap (node->notify.child);

  if (result == CHILD_RUNS)
    return;
  judge (node, result);
  tl_notify_end (node);
}

/* Nobody waits for it, but what changes meanwhile is told to nobody. */
static void
on_late (uv_timer_t *timer)
{
  struct tl_node *node = timer->data;

  if (node->notify.busy && !node->ending)
    tl_trouble (node, TL_AT_NOTIFY,
                "the command of notify= has been running for %.1f s: changes "
                "are reported when it exits",
                (double)tl_late_ms (node) / 1000);
}

/* One that cannot be watched by the loop. */
static void
wait_here (struct tl_node *node)
{
  int result = 0;
  bool over = false;

  while (!over && (result = tl_reap (node->notify.child)) == CHILD_RUNS) {
    poll (NULL, 0, NAP_MS);
    tl_lock (node);
    over = node->over;
    tl_unlock (node);
  }
  if (!over)
    judge (node, result);
}

/* Start it.  That the kernel's writes depend on a thread, and so on those that
 * it starts, does not go for the command.
 */
static int
start (struct tl_notify *notify, char *const arguments[],
       char *const environment[])
{
  bool flusher = prctl (PR_GET_IO_FLUSHER, 0, 0, 0, 0) == 1;
  int error;

  if (flusher)
    prctl (PR_SET_IO_FLUSHER, 0, 0, 0, 0);
  error = tl_spawn (arguments, environment, STDERR_FILENO, STDERR_FILENO,
                    &notify->child);
  if (flusher)
    prctl (PR_SET_IO_FLUSHER, 1, 0, 0, 0);
  return error;
}

static void
run (uv_work_t *work)
{
  struct tl_node *node = work->data;
  struct tl_notify *notify = &node->notify;
  char shell[] = "sh", option[] = "-c", ordinary[] = ORDINARY,
       lowered[] = LOWERED;
  char *script = getpriority (PRIO_PROCESS, 0) < 0 ? lowered : ordinary;
  /* Nobody writes to it. */
  char *command = (char *)(uintptr_t)notify->command;
  char *arguments[] = {shell, option, script, shell, command, NULL};
  AUTO_FREE char **environment = make_environment (notify);

  notify->error = environment ? start (notify, arguments, environment) : ENOMEM;
  notify->pidfd = notify->error ? -1 : pidfd_open (notify->child, 0);
  if (!notify->error && notify->pidfd == -1)
    wait_here (node);
}

static void
on_again (uv_timer_t *timer)
{
  struct tl_node *node = timer->data;

  tl_lock (node);
  node->notify.wanted = true;
  tl_unlock (node);
  tl_turn (node);
}

/* It could not be started: what it was to be told is still to be told.  The
 * reason is logged once, not at every try.
 */
static void
put_off (struct tl_node *node)
{
  struct tl_notify *notify = &node->notify;

  if (notify->error != notify->last_error) {
    tl_lock (node);
    tl_log_add (node, TL_ERROR, "cannot run the command of notify=: %s",
                strerror (notify->error));
    tl_unlock (node);
  }
  uv_timer_start (&notify->again, on_again, AGAIN_MS, 0);
}

static void
after (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;
  struct tl_notify *notify = &node->notify;

  if (notify->error)
    put_off (node);
  else
    notify->told = notify->telling;
  notify->last_error = notify->error;
  if (notify->pidfd == -1)
    ended (node);
  else {
    uv_poll_init (&node->loop, &notify->poll, notify->pidfd);
    notify->poll.data = node;
    notify->watched = true;
    uv_poll_start (&notify->poll, UV_READABLE, on_end);
  }
  tl_turn (node);
}

void
tl_notify_end (struct tl_node *node)
{
  struct tl_notify *notify = &node->notify;

  if (!notify->watched)
    return;
  notify->watched = false;
  uv_close ((uv_handle_t *)&notify->poll, on_closed);
}

void
tl_notify_turn (struct tl_node *node)
{
  struct tl_notify *notify = &node->notify;
  struct tl_status *status = &notify->telling;
  bool start;

  if (!node->config.notify || notify->busy)
    return;
  tl_lock (node);
  /* A command that fences is not to hear of a renewal that goes well. */
  start = notify->wanted && !node->over && !tl_renew_under_way (node);
  if (start) {
    notify->wanted = false;
    tl_core_status (node->core, tl_now (), status);
  }
  tl_unlock (node);
  if (!start || !differs (&notify->told, status))
    return;
  notify->n_text = 0;
  put (notify, "VOLUME", "%s", node->config.volume);
  put (notify, "NODE", "%s", node->config.node);
  put (notify, "PEER_NODE", "%s", status->peer);
  put (notify, "CONTROL", "%s", node->config.control);
  put (notify, "VIEW", "%" PRIu64, status->view.number);
  put_state (notify, "", status);
  put_state (notify, "OLD_", &notify->told);
  notify->command = node->config.notify;
  notify->work.data = node;
  notify->busy = uv_queue_work (&node->loop, &notify->work, run, after) == 0;
  uv_timer_start (&notify->late, on_late, tl_late_ms (node), 0);
}
