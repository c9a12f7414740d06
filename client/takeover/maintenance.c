/* `twinlog maintenance`: give the order to this machine's agent, and wait until
 * the peer's agent reports it too.
 */
#include "arguments.h"
#include "commands.h"
#include "config/typed.h"
#include "history/event.h"
#include "lib/clock.h"
#include "machine/requests.h"
#include "query/control.h"
#include "query/wake.h"
#include "status/read.h"

#include <ctype.h>
#include <errno.h>
#include <unistd.h>

/* Milliseconds.  An agent may be waiting for a disk. */
#define AGENT_LIMIT 20000
#define PEER_LIMIT 10000

/* 0 seconds for off.  A bare number could mean minutes as well as seconds. */
static bool
parse_duration (const char *text, uint64_t *seconds)
{
  uint64_t time = 0; /* microseconds */
  bool valid = strcmp (text, "off") == 0 ||
               (tl_typed_option_seconds (&time, text, TL_TYPED_SECOND,
                                         1000 * TL_MAINTENANCE_MOST) &&
                isalpha ((unsigned char)text[strlen (text) - 1]));

  *seconds = time / TL_TYPED_SECOND;
  return valid;
}

int
check_maintenance (const struct arguments *arguments, char *error,
                   size_t error_size)
{
  uint64_t seconds;

  if (!arguments->setting || parse_duration (arguments->setting, &seconds))
    return 0;
  return command_explain (-1, error, error_size,
                          "\"%s\": expected off, or a time with its unit from "
                          "1s to 24h, such as 30m or 2h",
                          arguments->setting);
}

static int64_t
seconds_left (const struct tl_agent_report *report)
{
  int64_t left = (int64_t)report->order.left - (int64_t)report->age;

  return left > 0 ? (left + 500) / 1000 : 0;
}

static const char *
end_of (int64_t seconds, char text[40])
{
  return event_local_time (clock_calendar () + seconds * 1000, text);
}

/* Why the peer's agent does not report this machine's order. */
static const char *
peer_obstacle (const struct takeover_status *is)
{
  if (!is->volume.facts.connected)
    return "is not connected, and obeys when it returns";
  return "has not confirmed, and learns of it when twinlog-pools runs there";
}

static int
show (const struct takeover_status *is, int64_t seconds, bool both)
{
  char end[40];

  if (seconds == 0) {
    printf ("maintenance is off\n");
    return command_written ();
  }
  printf ("maintenance until %s (%d:%02d:%02d left)\n", end_of (seconds, end),
          (int)(seconds / 3600), (int)(seconds / 60 % 60), (int)(seconds % 60));
  if (both)
    printf ("Automatic moves and resets are suspended on both machines.\n");
  else
    printf ("Automatic moves and resets are suspended on this machine; the "
            "peer %s.\n",
            peer_obstacle (is));
  printf ("Takeovers are not suspended, and a fenced machine still resets.\n");
  return command_written ();
}

static int
show_state (const struct takeover_status *is)
{
  if (!report_is_fresh (&is->own) || !is->own.has_step)
    return command_complain (TL_FAILED,
                             "twinlog-pools does not report on this machine: "
                             "run systemctl start twinlog-pools@%s, or ask on "
                             "the peer",
                             is->volume.name);
  return show (is, seconds_left (&is->own), is->own.maintenance.peer);
}

/* The agent's reply, or NULL after a message. */
static json_t *
give_order (const char *volume, uint64_t seconds)
{
  int fd = request_maintenance (volume, seconds);
  json_t *reply;
  bool open;

  if (fd == -1) {
    if (errno == EACCES)
      command_complain (TL_FAILED, "nothing was changed: run this as root");
    else
      command_complain (TL_FAILED,
                        "nothing was changed: twinlog-pools does not listen on "
                        "this machine (%m); run systemctl start "
                        "twinlog-pools@%s, or this command on the peer",
                        volume);
    return NULL;
  }
  reply = request_receive (fd, AGENT_LIMIT, &open);
  close (fd);
  if (decimal_in (reply, "number") != 0)
    return reply;
  command_complain (TL_FAILED, "%s",
                    "twinlog-pools has not answered: see twinlog "
                    "maintenance, or run this command on the peer");
  json_decref (reply);
  return NULL;
}

/* Has the order NUMBER got as far as it can get now? */
static bool
is_settled (const struct takeover_status *is, uint64_t number)
{
  if (is->own.order.number != number)
    return is->own.order.number > number;
  if (!is->volume.facts.connected)
    return true;
  return is->own.maintenance.reported ? is->own.maintenance.peer
                                      : is->peer.order.number == number;
}

/* The last status; NULL if the node does not answer. */
static json_t *
await_peer (const struct arguments *arguments, uint64_t number)
{
  for (int64_t until = clock_milliseconds () + PEER_LIMIT;;
       wake_for_node (arguments->value[OPTION_CONTROL], arguments->volume,
                      WAKE_PATIENCE)) {
    char why[1024];
    json_t *node = NULL;
    struct takeover_status is;

    command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node, why, sizeof why);
    is = takeover_status_of (node);
    if (is_settled (&is, number) || clock_milliseconds () >= until)
      return node;
    json_decref (node);
  }
}

static int
change_state (const struct arguments *arguments, const char *volume)
{
  uint64_t seconds, number;
  json_t *reply, *node;
  struct takeover_status is;
  char state[64] = "maintenance is off", end[40];
  int status;

  parse_duration (arguments->setting, &seconds);
  reply = give_order (volume, seconds);
  if (!reply)
    return TL_FAILED;
  if (seconds)
    snprintf (state, sizeof state, "maintenance lasts until %s",
              end_of ((int64_t)seconds, end));
  number = decimal_in (reply, "number");
  node = await_peer (arguments, number);
  is = takeover_status_of (node);
  if (is.own.order.number > number)
    status = command_complain (TL_FAILED,
                               "another twinlog maintenance has replaced this "
                               "one: see twinlog maintenance %s",
                               volume);
  else if (is.peer.order.number != number)
    status = command_complain (TL_FAILED, "%s on this machine; the peer %s",
                               state, peer_obstacle (&is));
  else if (!status_is_true (reply, "recorded"))
    status = command_complain (TL_FAILED,
                               "%s on both machines, but a reboot may undo "
                               "that: make /var/lib/twinlog writable",
                               state);
  else
    status = show (&is, seconds_left (&is.own), true);
  json_decref (reply);
  json_decref (node);
  return status;
}

int
command_maintenance (const struct arguments *arguments)
{
  char why[1024];
  json_auto_t *node = NULL;
  int status = command_ask_status (arguments, CONTROL_ASK_TIMEOUT, &node, why,
                                   sizeof why);
  struct takeover_status is = takeover_status_of (node);

  if (status != TL_DONE)
    status = command_complain (status, "%s", why);
  else if (!tl_name_valid (is.volume.name))
    status = command_complain (TL_FAILED, "the node gives no valid name");
  else
    status = arguments->setting ? change_state (arguments, is.volume.name)
                                : show_state (&is);
  return status;
}
