/* Who gets a place on the control socket.  If none is free, the client that has
 * been idle longest makes way, so that idle connections keep no operator out.
 */
#include "node/shared.h"
#include "node/control/client.h"
#include "node/control/status_json.h"
#include "node/control/who.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* "again": no request was carried out without its reply. */
static const char too_many[] =
    "{\"status\":1,\"again\":true,\"text\":\"too many clients on the control "
    "socket; try again later\"}";
static_assert (TL_FAILED == 1);

/* Turn the owner of FD away with LINE, which is freed. */
static void
turn_away (int fd, char *line)
{
  if (line) {
    send (fd, line, strlen (line), MSG_DONTWAIT | MSG_NOSIGNAL);
    send (fd, "\n", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
  }
  free (line);
  close (fd);
}

void
tl_control_seat (struct tl_control_client *client, int fd, bool looks)
{
  if (client->node->ending)
    turn_away (fd, tl_answer_json (TL_FAILED, "the node is shutting down"));
  else if (tl_control_open (client, fd, looks) == -1)
    turn_away (fd, strdup (too_many));
}

/* A free place, or else that of the longest idle client.  One that only LOOKS
 * displaces no operator, and uses the last places: the agents' lasting
 * connections take the first.  NULL: there is none.
 */
static struct tl_control_client *
find_place (struct tl_node *node, bool looks)
{
  unsigned first = looks ? TL_CONTROL_CLIENTS - TL_CONTROL_LOOKERS : 0;
  struct tl_control_client *idle = NULL;

  for (unsigned i = first; i < TL_CONTROL_CLIENTS; i++) {
    struct tl_control_client *client = &node->control_clients[i];

    if (!client->used)
      return client;
    if (client->heir == -1 && (client->looks || !looks) &&
        !tl_control_waits (client) && (!idle || client->since < idle->since))
      idle = client;
  }
  return idle;
}

static void
accept_client (struct tl_node *node, int fd)
{
  struct tl_control_client *client;
  enum tl_may may = tl_who_may (fd, &node->config);

  if (may == TL_MAY_NOTHING) {
    turn_away (
        fd, tl_answer_json (
                TL_REFUSED,
                "only root, the node's own user and the group of status-group= "
                "may use the control socket"));
    return;
  }
  client = find_place (node, may == TL_MAY_LOOK);
  if (!client)
    turn_away (fd, strdup (too_many));
  else if (client->used) {
    tl_control_dismiss (client, strdup (too_many));
    client->heir = fd;
    client->heir_looks = may == TL_MAY_LOOK;
  } else {
    client->node = node;
    tl_control_seat (client, fd, may == TL_MAY_LOOK);
  }
}

void
tl_control_accept (struct tl_node *node)
{
  for (unsigned i = 0; i < 16; i++) {
    int fd = accept4 (node->control_file.fd, NULL, NULL,
                      SOCK_CLOEXEC | SOCK_NONBLOCK);

    if (fd == -1) {
      if (errno == EMFILE || errno == ENFILE || errno == ENOMEM ||
          errno == ENOBUFS)
        tl_loop_pause (node);
      return;
    }
    accept_client (node, fd);
  }
}
