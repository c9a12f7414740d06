/* The listening sockets of the mirror channel, and who is let in. */
#include "node/shared.h"
#include "mirror/tcp.h"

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

/* Any IPv4 address comes to [::] too, whatever the system's default; and one
 * that this machine does not have yet can be listened at.
 */
static void
set_options (int fd, int family)
{
  int one = 1, zero = 0;

  setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
  if (family == AF_INET6) {
    setsockopt (fd, IPPROTO_IPV6, IPV6_V6ONLY, &zero, sizeof zero);
    setsockopt (fd, IPPROTO_IPV6, IPV6_FREEBIND, &one, sizeof one);
  } else
    setsockopt (fd, IPPROTO_IP, IP_FREEBIND, &one, sizeof one);
}

/* While this is on for both, an address can be listened at beside a wildcard of
 * the same port.  The sockets of other nodes and programs still refuse it.
 */
static void
share_port (int fd, bool on)
{
  int value = on;

  setsockopt (fd, SOL_SOCKET, SO_REUSEPORT, &value, sizeof value);
}

static int
listen_at (const struct tl_address *address, bool mptcp, bool shares,
           char *error, size_t error_size)
{
  char text[TL_ADDRESS_TEXT];
  int fd = tl_tcp_socket (address->storage.ss_family, mptcp);

  tl_address_format (address, text);
  if (fd == -1) {
    if (mptcp && tl_tcp_no_mptcp (errno))
      snprintf (error, error_size,
                "mptcp=on: the kernel has no multipath TCP, or it is switched "
                "off: see 'sysctl net.mptcp.enabled', or leave the parameter "
                "out");
    else
      snprintf (error, error_size, "listen=%s: socket: %s", text,
                strerror (errno));
    return -1;
  }
  set_options (fd, address->storage.ss_family);
  if (shares)
    share_port (fd, true);
  if (bind (fd, (const struct sockaddr *)&address->storage, address->length) ==
          0 &&
      listen (fd, 128) == 0)
    return fd;

  if (errno == EADDRINUSE)
    snprintf (error, error_size,
              "listen=%s: the address is in use: another node or program "
              "listens there; stop it or choose another port",
              text);
  else
    snprintf (error, error_size, "listen=%s: %s", text, strerror (errno));
  close (fd);
  return -1;
}

/* Does one of the others take what comes to the address I, so that the kernel
 * refuses to listen there as well?
 */
static bool
covered (const struct tl_addresses *listen, unsigned i)
{
  const struct tl_address *one = &listen->at[i];

  for (unsigned j = 0; j < listen->n; j++) {
    const struct tl_address *all = &listen->at[j];

    if (j != i && tl_address_wildcard (all) &&
        tl_address_port (all) == tl_address_port (one) &&
        (all->storage.ss_family == AF_INET6 ||
         (one->storage.ss_family == AF_INET && !tl_address_wildcard (one))))
      return true;
  }
  return false;
}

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
    share_port (old->fds[i], true);
  fd = listen_at (address, node->config.mptcp, old->n > 0, error, error_size);
  for (unsigned i = 0; i < old->n; i++)
    share_port (old->fds[i], false);
  if (fd == -1)
    return -1;
  if (old->n > 0)
    share_port (fd, false);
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

    if (covered (listen, i))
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
