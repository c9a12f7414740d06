/* The listening sockets of the mirror channel, and who is let in. */
#include "node/shared.h"
#include "resources/tcp.h"
#include "resources/listener.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

/* Connections behind the gate: the session's, one dialled and one accepted
 * while they are sorted out, and those that linger.
 */
#define CONNS_MOST 8

/* ---- Listening ---- */

static int
find (const struct tl_listeners *listeners, const struct tl_address *address)
{
  for (unsigned i = 0; i < listeners->n; i++)
    if (tl_addresses_same (&listeners->at[i], address))
      return listeners->fds[i];
  return -1;
}

/* A new socket for ADDRESS, which the loop does not hear of yet; or -1. */
static int
add (struct tl_node *node, const struct tl_address *address, char *error,
     size_t error_size)
{
  const struct tl_listeners *old = &node->listeners;
  struct epoll_event event = {.events = 0};
  int fd;

  for (unsigned i = 0; i < old->n; i++)
    tl_listener_share (old->fds[i], true);
  fd = tl_listener_open (address, node->config.mptcp, old->n > 0, error,
                         error_size);
  for (unsigned i = 0; i < old->n; i++)
    tl_listener_share (old->fds[i], false);
  if (fd == -1)
    return -1;
  if (old->n > 0)
    tl_listener_share (fd, false);
  if (epoll_ctl (node->listen_fd, EPOLL_CTL_ADD, fd, &event) == 0)
    return fd;
  snprintf (error, error_size, "listen=: %s", strerror (errno));
  close (fd);
  return -1;
}

int
tl_listen_prepare (struct tl_node *node, const struct tl_addresses *listen,
                   struct tl_listeners *next, char *error, size_t error_size)
{
  for (unsigned i = 0; i < listen->n; i++) {
    int fd = find (&node->listeners, &listen->at[i]);

    if (tl_listener_covered (listen, i))
      continue;
    if (fd == -1)
      fd = add (node, &listen->at[i], error, error_size);
    if (fd == -1)
      return -1;
    next->at[next->n] = listen->at[i];
    next->fds[next->n++] = fd;
  }
  return 0;
}

void
tl_listen_take (struct tl_node *node, const struct tl_addresses *listen,
                struct tl_listeners *next)
{
  struct tl_listeners old = node->listeners;
  struct epoll_event event = {.events = EPOLLIN};

  node->listen = *listen;
  node->listeners = *next;
  *next = old;
  for (unsigned i = 0; i < node->listeners.n; i++)
    epoll_ctl (node->listen_fd, EPOLL_CTL_MOD, node->listeners.fds[i], &event);
  tl_listen_drop (node, next);
}

void
tl_listen_drop (struct tl_node *node, struct tl_listeners *others)
{
  for (unsigned i = 0; i < others->n; i++)
    if (find (&node->listeners, &others->at[i]) == -1) {
      /* A child may have it, too. */
      epoll_ctl (node->listen_fd, EPOLL_CTL_DEL, others->fds[i], NULL);
      close (others->fds[i]);
    }
  others->n = 0;
}

int
tl_listen_open (struct tl_node *node, char *error, size_t error_size)
{
  struct tl_listeners first = {.n = 0};
  int r;

  node->listen_fd = epoll_create1 (EPOLL_CLOEXEC);
  if (node->listen_fd == -1) {
    snprintf (error, error_size, "listen=: %s", strerror (errno));
    return -1;
  }
  r = tl_listen_prepare (node, &node->listen, &first, error, error_size);
  tl_listen_take (node, &node->listen, &first);
  return r;
}

void
tl_listen_close (struct tl_node *node)
{
  tl_listen_drop (node, &node->reload.listeners);
  while (node->listeners.n)
    close (node->listeners.fds[--node->listeners.n]);
  if (node->listen_fd != -1)
    close (node->listen_fd);
  node->listen_fd = -1;
}

bool
tl_listen_missing (const struct tl_addresses *listen, char *text,
                   size_t text_size)
{
  char address[TL_ADDRESS_TEXT];

  for (unsigned i = 0; i < listen->n; i++)
    if (tl_address_missing (&listen->at[i])) {
      tl_address_format (&listen->at[i], address);
      snprintf (text, text_size,
                "listen=%s: this machine does not have the address yet (see "
                "'ip address')",
                address);
      return true;
    }
  return false;
}

/* ---- Accepting ---- */

static void
turned_away (struct tl_node *node, const struct tl_address *from)
{
  char peer[TL_ADDRESSES_TEXT], reason[TL_ADDRESSES_TEXT + 64];

  tl_addresses_format (&node->peer, peer);
  snprintf (reason, sizeof reason, "only the host of peer=%s may connect",
            peer);
  tl_gate_stranger (node, from, false, reason);
}

static void
take (struct tl_node *node, int fd, const struct tl_address *from)
{
  struct tl_conn *conn;
  unsigned n = 0;
  int peer = tl_addresses_find (&node->peer, from);

  if (peer == -1) {
    turned_away (node, from);
    close (fd);
    return;
  }
  for (conn = node->conns; conn; conn = conn->next)
    n += conn->id != 0;
  if (n >= CONNS_MOST) {
    close (fd);
    return;
  }
  conn = tl_conn_make (node, fd, false);
  if (conn) {
    conn->peer = (unsigned)peer;
    conn->listed = node->peer.at[peer];
    conn->from = *from;
    tl_gate_enter (conn);
  }
}

void
tl_conn_accept (struct tl_node *node)
{
  for (unsigned i = 0; i < node->listeners.n; i++)
    for (unsigned n = 0; n < 16; n++) {
      struct tl_address from = {.length = sizeof from.storage};
      int fd =
          accept4 (node->listeners.fds[i], (struct sockaddr *)&from.storage,
                   &from.length, SOCK_CLOEXEC | SOCK_NONBLOCK);

      tl_address_simplify (&from);
      if (fd != -1)
        take (node, fd, &from);
      else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM ||
               errno == ENOBUFS) {
        tl_loop_pause (node);
        return;
      } else
        break;
    }
}
