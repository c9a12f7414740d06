/* `twinlog write-through`: file this machine's request, and wait for the
 * serving machine's agent to carry it out.
 */
#include "arguments.h"
#include "commands.h"
#include "query/control.h"
#include "status/read.h"
#include "lib/clock.h"
#include "status/show.h"
#include "lib/host.h"
#include "query/wake.h"
#include "machine/requests.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Milliseconds. */
#define TIMEOUT 600000 /* without --timeout */
#define GRACE 3000     /* for a handover, or an agent's first report */

#define KEY "write-through"

struct request {
  char volume[TL_NAME_SIZE];
  bool on;
  uint64_t id;    /* 0 for off */
  char why[1024]; /* it is not carried out */
};

static int
file_request (const struct request *r)
{
  const char *path = host_path (WRITE_THROUGH_REQUEST, r->volume);
  int fd = r->on
               ? open (path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644)
               : -1;
  int status = TL_DONE;

  if (r->on ? fd == -1 || futimens (fd, NULL) == -1
            : unlink (path) == -1 && errno != ENOENT)
    status = command_complain (TL_FAILED, "cannot change %s: %m%s", path,
                               geteuid () == 0 ? "" : "; run this as root");
  if (fd != -1)
    close (fd);
  request_wake (r->volume);
  return status;
}

/* Is an agent, or the link, missing between the request and the pools? */
static bool
is_cut_off (struct request *r, const json_t *node)
{
  struct takeover_status is = takeover_status_of (node);
  struct tl_agent_report serving = serving_report (&is);
  bool here = !report_is_fresh (&is.own) || !is.own.write_through.reported;
  const char *name = here ? is.volume.node : is.volume.peer;

  if (!here && serving.write_through.reported)
    return false;
  if (!here && is.volume.facts.peer_role != TL_PRIMARY)
    return command_explain (true, r->why, sizeof r->why,
                            "this node is not connected to a primary: run the "
                            "command on the serving machine");
  return command_explain (true, r->why, sizeof r->why,
                          "twinlog-pools does not report on %s: run systemctl "
                          "start twinlog-pools@%s there",
                          name, r->volume);
}

/* TL_TIMED_OUT: there is no result yet. */
static int
judge (struct request *r, const json_t *node)
{
  struct takeover_status status = takeover_status_of (node);
  const struct write_through_status *is = &status.write_through;
  struct tl_agent_report serving = serving_report (&status);
  uint64_t seen = status.volume.facts.role == TL_PRIMARY
                      ? serving.write_through.request
                      : serving.write_through.peer_request;
  const json_t *words = json_object_get (node, KEY);
  const char *text = command_word (words, "text");

  snprintf (r->why, sizeof r->why, "write-through is %s%s%s",
            command_word (words, "state"), text[0] ? ": " : "", text);
  if (seen != r->id)
    return TL_TIMED_OUT;
  if (!r->on && is->peer_requested)
    return command_explain (TL_FAILED, r->why, sizeof r->why,
                            "%s still requests write-through: run twinlog "
                            "write-through %s off there",
                            status.volume.peer, r->volume);
  if (r->on ? is->on : is->off || is->for_one_copy)
    return TL_DONE;
  return is->obstructed ? TL_FAILED : TL_TIMED_OUT;
}

static int
give_up (const struct request *r, int status)
{
  char clean[sizeof r->why];

  return command_complain (status, "%s%s; this machine's request %s",
                           status == TL_TIMED_OUT ? "timed out: " : "",
                           control_clean (r->why, clean, sizeof clean),
                           r->on ? "remains" : "is withdrawn");
}

static int
await_result (const struct arguments *arguments, struct request *r)
{
  int64_t most =
      arguments->given[OPTION_TIMEOUT] ? arguments->timeout : TIMEOUT;
  int64_t began = clock_milliseconds (), reached = began;

  for (;; wake_for_node (arguments->value[OPTION_CONTROL], arguments->volume,
                         WAKE_PATIENCE)) {
    json_t *node = NULL;
    int status = command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node,
                                     r->why, sizeof r->why);
    int64_t now = clock_milliseconds ();
    bool cut_off = status != TL_DONE || is_cut_off (r, node);

    r->id = write_through_request (r->volume);
    if (!cut_off) {
      reached = now;
      status = most == 0 ? TL_DONE : judge (r, node);
    } else if (status == TL_DONE)
      status = TL_FAILED;
    if ((r->id != 0) != r->on) {
      json_decref (node);
      return command_complain (TL_FAILED, "a later twinlog write-through on "
                                          "this machine has reversed this one");
    }
    if (status == TL_DONE && most != 0)
      show_write_through_state (node, "", stdout);
    json_decref (node);
    if (status == TL_DONE)
      return command_written ();
    if (now - began >= most ||
        (cut_off ? now - reached >= GRACE : status != TL_TIMED_OUT))
      return give_up (r, status);
  }
}

/* A UPS reports each event once, perhaps while the node restarts. */
static int
find_volume (const struct arguments *arguments, struct request *r)
{
  json_auto_t *node = NULL;
  int status = command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node,
                                   r->why, sizeof r->why);
  struct takeover_status is = takeover_status_of (node);

  snprintf (r->volume, sizeof r->volume, "%s",
            arguments->volume ?: is.volume.name);
  if (status == TL_UNREACHABLE || status == TL_TIMED_OUT) {
    if (arguments->volume &&
        (write_through_request (r->volume) != 0 ||
         access (volume_file (NULL, r->volume), F_OK) == 0))
      status = TL_DONE;
  } else if (status == TL_DONE && !tl_name_valid (r->volume))
    status = command_explain (TL_FAILED, r->why, sizeof r->why,
                              "the node gives no valid name: name the volume");
  else if (status == TL_DONE && !is.write_through.applies)
    status = command_explain (
        TL_FAILED, r->why, sizeof r->why,
        "write-through needs takeover=; see nbdkit-twinlog-plugin(1)");
  return status;
}

/* This is wrong usage all the same: a script whose variable is empty must not
 * take the volume for drained.
 */
static int
show_state (const struct arguments *arguments)
{
  json_auto_t *node =
      status_of (arguments->value[OPTION_CONTROL], arguments->volume, NULL);
  const json_t *is = json_object_get (node, KEY);
  char state[32];

  control_clean (json_is_object (is) ? command_word (is, "state")
                 : node              ? "off"
                                     : "unknown",
                 state, sizeof state);
  return command_complain (TL_USAGE,
                           "write-through is %s; to change it, run twinlog "
                           "write-through [VOLUME] on|off",
                           state);
}

static int
change_state (const struct arguments *arguments)
{
  struct request r = {.on = strcmp (arguments->setting, "on") == 0};
  int status = find_volume (arguments, &r);

  if (status != TL_DONE)
    return command_complain (status, "%s", r.why);
  status = file_request (&r);
  return status == TL_DONE ? await_result (arguments, &r) : status;
}

int
command_write_through (const struct arguments *arguments)
{
  return arguments->setting ? change_state (arguments) : show_state (arguments);
}
