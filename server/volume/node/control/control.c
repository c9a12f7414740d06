/* The control socket: an operator's commands, one JSON object a line, each
 * answered by one.  Served by the loop thread.
 *
 * A client has at most one command under way; what it sends meanwhile waits.
 * Anybody who asks too long a line, stalls within one, or does not take its
 * answers, is closed.
 */
#include "node/shared.h"
#include "node/control/client.h"
#include "node/control/command.h"
#include "node/control/status_json.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Lines of one client that are answered before others get their turn. */
#define LINES 4

static void take_lines (struct tl_control_client *client);
static void on_poll (uv_poll_t *poll, int status, int events);

/* ---- Clients ---- */

static void
on_closed (uv_handle_t *handle)
{
  struct tl_control_client *client = handle->data;

  close (client->fd);
  json_decref (client->shown);
  json_decref (client->report);
  client->shown = client->report = NULL;
  client->used = false;
  if (client->heir != -1)
    tl_control_seat (client, client->heir, client->heir_looks);
  tl_turn (client->node);
}

static void
close_client (struct tl_control_client *client)
{
  struct tl_node *node = client->node;

  if (client->closing)
    return;
  client->closing = true;
  tl_lock (node);
  client->token = 0;
  client->replied = false;
  tl_unlock (node);
  uv_close ((uv_handle_t *)&client->poll, on_closed);
}

/* Send LINE, which is freed, with its end.  Who does not take it is closed. */
static void
send_line (struct tl_control_client *client, char *line)
{
  struct iovec parts[2];
  struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
  size_t length;

  if (!line) {
    close_client (client);
    return;
  }
  length = strlen (line);
  parts[0].iov_base = line;
  parts[0].iov_len = length;
  parts[1].iov_base = (char[]){"\n"};
  parts[1].iov_len = 1;
  if (sendmsg (client->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) !=
      (ssize_t)length + 1)
    close_client (client);
  free (line);
}

/* Version 4, variant 1 of RFC 4122. */
static void
new_uuid (struct tl_uuid *uuid)
{
  tl_random_bytes (uuid->bytes, sizeof uuid->bytes);
  uuid->bytes[6] = (uuid->bytes[6] & 0x0f) | 0x40;
  uuid->bytes[8] = (uuid->bytes[8] & 0x3f) | 0x80;
}

static void
start_command (struct tl_control_client *client,
               const struct tl_command_line *command)
{
  struct tl_node *node = client->node;
  struct tl_event event = {.type = TL_EV_COMMAND};
  bool over;

  event.command.command = command->command;
  event.command.flags = command->flags;
  event.command.mark = command->mark;
  event.command.stamp = command->stamp;
  new_uuid (&event.command.uuid);
  tl_lock (node);
  over = node->over;
  if (!over) {
    client->token = ++node->token;
    client->replied = false;
    event.command.token = client->token;
    event.command.clients = node->clients;
    if (command->reload)
      tl_reload_begin (node, client->token, command->flags);
    else
      tl_step (node, &event);
  }
  tl_send_and_unlock (node);
  if (over)
    send_line (client, tl_answer_json (TL_FAILED, "the node is shutting down"));
}

static char *
welcome (const struct tl_node *node)
{
  unsigned n = 0;
  char line[96];

  for (unsigned i = 0; i < TL_CONTROL_CLIENTS; i++)
    n += node->control_clients[i].used && node->control_clients[i].subscribed;
  snprintf (
      line, sizeof line,
      "{\"status\":0,\"text\":\"subscribed\",\"reports\":true,\"others\":%u}",
      n);
  return strdup (line);
}

/* One line stands for all changes since the last. */
static void
tell_changes (struct tl_control_client *client)
{
  uint64_t told = client->told;

  tl_lock (client->node);
  client->told = client->node->changes;
  tl_unlock (client->node);
  if (!client->subscribed)
    send_line (client, welcome (client->node));
  else if (client->told != told)
    send_line (client, tl_answer_json (TL_DONE, "changed"));
  client->subscribed = true;
}

/* One line, without its end. */
static void
take_line (struct tl_control_client *client, const char *line, size_t length)
{
  struct tl_command_line command = {.report = NULL};
  char error[256];

  if (tl_command_parse (line, length, &command, error, sizeof error) == -1)
    send_line (client, tl_answer_json (TL_USAGE, error));
  else if (command.status)
    send_line (client, tl_control_status (client, command.flags));
  else if (client->looks)
    send_line (client, tl_answer_json (TL_REFUSED,
                                       "the group of status-group= has "
                                       "read-only access; run this as root"));
  else if (command.report)
    send_line (client, tl_control_report (client, command.report));
  else if (command.subscribe) {
    client->subscribed = false;
    tell_changes (client);
  } else if (command.silence.time) {
    tl_reports_silence (client->node, &command.silence);
    send_line (client, tl_answer_json (TL_DONE, "reported"));
  } else
    start_command (client, &command);
  json_decref (command.report);
}

bool
tl_control_waits (struct tl_control_client *client)
{
  bool w;

  tl_lock (client->node);
  w = client->token != 0;
  tl_unlock (client->node);
  return w;
}

static void
take_lines (struct tl_control_client *client)
{
  client->backlog = false;
  for (unsigned n = 0; !client->closing && !tl_control_waits (client); n++) {
    char *end = memchr (client->line, '\n', client->filled);
    size_t length;

    if (end && n == LINES) {
      client->backlog = true;
      tl_lock (client->node);
      tl_poke (client->node);
      tl_unlock (client->node);
      return;
    }
    if (!end) {
      if (client->filled == TL_CONTROL_LINE) {
        send_line (client,
                   tl_answer_json (TL_USAGE,
                                   "the request is longer than 20480 bytes"));
        close_client (client);
        return;
      }
      if (!client->over)
        return;
      if (!client->filled) {
        close_client (client);
        return;
      }
      /* The last line may lack its end. */
      end = client->line + client->filled++;
    }
    client->served = true;
    client->since = tl_now ();
    length = (size_t)(end - client->line);
    take_line (client, client->line, length);
    client->filled -= length + 1;
    memmove (client->line, end + 1, client->filled);
  }
}

/* A reply that has come is sent; what waited behind it is taken. */
static void
take_reply (struct tl_control_client *client)
{
  struct tl_node *node = client->node;
  char text[TL_CONTROL_TEXT + 16];
  int status = 0;
  bool replied;

  tl_lock (node);
  replied = client->replied;
  if (replied) {
    status = client->status;
    snprintf (text, sizeof text, "%s", client->text);
    client->replied = false;
    client->token = 0;
  }
  tl_unlock (node);
  if (!replied)
    return;
  client->since = tl_now ();
  send_line (client, tl_answer_json (status, text));
  take_lines (client);
}

static void
on_poll (uv_poll_t *poll, int status, int events)
{
  struct tl_control_client *client = poll->data;
  struct tl_node *node = client->node;
  size_t room = TL_CONTROL_LINE - client->filled;
  ssize_t n = 0;

  if (client->backlog && status >= 0)
    return;
  if (!client->filled)
    client->since = tl_now ();
  if (room) {
    n = recv (client->fd, client->line + client->filled, room, MSG_DONTWAIT);
    if (n == -1 && (errno == EAGAIN || errno == EINTR) && status >= 0)
      return;
  }
  if (n > 0)
    client->filled += (size_t)n;
  if (n <= 0 || status < 0) {
    /* It says nothing more, but may wait for an answer; or it has said more
     * than it may before the answer; or there was an error, after which libuv
     * tells nothing more, whatever was read.
     */
    client->over = true;
    uv_poll_stop (&client->poll);
  }
  take_lines (client);
  tl_turn (node);
}

void
tl_control_reply (struct tl_node *node, uint64_t token, int status,
                  const char *text)
{
  /* What the core waits for, and does not know of. */
  const char *hangs = status == TL_TIMED_OUT ? node->trouble[TL_AT_DISK] : "";

  for (unsigned i = 0; i < TL_CONTROL_CLIENTS; i++) {
    struct tl_control_client *client = &node->control_clients[i];

    if (!token || client->token != token)
      continue;
    client->status = status;
    snprintf (client->text, sizeof client->text, "%s%s%s", text ? text : "",
              hangs[0] ? "; " : "", hangs);
    client->replied = true;
    tl_poke (node);
    return;
  }
}

/* ---- The life of a client ---- */

int
tl_control_open (struct tl_control_client *client, int fd, bool looks)
{
  if (uv_poll_init (&client->node->loop, &client->poll, fd) != 0)
    return -1;
  client->poll.data = client;
  client->fd = fd;
  client->heir = -1;
  client->filled = 0;
  client->since = tl_now ();
  client->used = true;
  client->looks = looks;
  client->subscribed = false;
  client->closing = client->over = client->backlog = client->served = false;
  uv_poll_start (&client->poll, UV_READABLE, on_poll);
  return 0;
}

void
tl_control_dismiss (struct tl_control_client *client, char *line)
{
  if (client->closing)
    free (line);
  else
    send_line (client, line);
  close_client (client);
}

/* Has it kept the node waiting too long, for its first line or the rest of one?
 */
static bool
has_stalled (struct tl_control_client *client)
{
  char byte;

  /* Input is waiting if it is the node that was stopped. */
  return (client->filled || !client->served) &&
         tl_now () > client->since + tl_patience (client->node) &&
         !tl_control_waits (client) &&
         recv (client->fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) != 1;
}

void
tl_control_turn (struct tl_node *node)
{
  for (unsigned i = 0; i < TL_CONTROL_CLIENTS; i++) {
    struct tl_control_client *client = &node->control_clients[i];

    if (!client->used || client->closing)
      continue;
    take_reply (client);
    if (client->subscribed && !client->closing)
      tell_changes (client);
    if (client->backlog)
      take_lines (client);
    else if (has_stalled (client))
      tl_control_dismiss (
          client, tl_answer_json (
                      TL_TIMED_OUT,
                      "no complete request arrived in time; connect again"));
  }
}

void
tl_control_end_all (struct tl_node *node)
{
  for (unsigned i = 0; i < TL_CONTROL_CLIENTS; i++) {
    struct tl_control_client *client = &node->control_clients[i];

    if (!client->used || client->closing)
      continue;
    if (tl_control_waits (client))
      send_line (client,
                 tl_answer_json (TL_FAILED, "the node is shutting down"));
    close_client (client);
  }
}

bool
tl_control_idle (const struct tl_node *node)
{
  for (unsigned i = 0; i < TL_CONTROL_CLIENTS; i++)
    if (node->control_clients[i].used)
      return false;
  return !node->reload.token;
}
