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

static int
listen_at (const struct tl_address *address, bool mptcp, char *error,
           size_t error_size)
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

int
tl_listen_open (struct tl_node *node, char *error, size_t error_size)
{
  struct epoll_event event = {.events = EPOLLIN};

  node->listen_fd = epoll_create1 (EPOLL_CLOEXEC);
  if (node->listen_fd == -1) {
    snprintf (error, error_size, "listen=: %s", strerror (errno));
    return -1;
  }
  for (unsigned i = 0; i < node->listen.n; i++) {
    int fd;

    if (covered (&node->listen, i))
      continue;
    fd = listen_at (&node->listen.at[i], node->config.mptcp, error, error_size);
    if (fd == -1)
      return -1;
    node->listen_fds[node->n_listen_fds++] = fd;
    if (epoll_ctl (node->listen_fd, EPOLL_CTL_ADD, fd, &event) == -1) {
      snprintf (error, error_size, "listen=: %s", strerror (errno));
      return -1;
    }
  }
  return 0;
}

void
tl_listen_close (struct tl_node *node)
{
  while (node->n_listen_fds)
    close (node->listen_fds[--node->n_listen_fds]);
  if (node->listen_fd != -1)
    close (node->listen_fd);
  node->listen_fd = -1;
}

bool
tl_listen_missing (const struct tl_node *node, char *text, size_t text_size)
{
  char address[TL_ADDRESS_TEXT];

  for (unsigned i = 0; i < node->listen.n; i++)
    if (tl_address_missing (&node->listen.at[i])) {
      tl_address_format (&node->listen.at[i], address);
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
    conn->from = *from;
    tl_gate_enter (conn);
  }
}

void
tl_conn_accept (struct tl_node *node)
{
  for (unsigned i = 0; i < node->n_listen_fds; i++)
    for (unsigned n = 0; n < 16; n++) {
      struct tl_address from = {.length = sizeof from.storage};
      int fd = accept4 (node->listen_fds[i], (struct sockaddr *)&from.storage,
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
