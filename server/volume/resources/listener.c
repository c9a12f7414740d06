#include "resources/listener.h"

#include "resources/tcp.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int
tl_listener_addresses (const struct tl_node_config *config,
                       struct tl_addresses *listen, struct tl_addresses *peer,
                       char *error, size_t error_size)
{
  char why[300];

  if (tl_addresses_parse (config->listen, listen, why, sizeof why) == -1) {
    snprintf (error, error_size, "listen: %s", why);
    return -1;
  }
  if (tl_addresses_parse (config->peer, peer, why, sizeof why) == -1) {
    snprintf (error, error_size, "peer: %s", why);
    return -1;
  }
  return tl_addresses_meet (listen, peer, error, error_size);
}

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

void
tl_listener_share (int fd, bool on)
{
  int value = on;

  setsockopt (fd, SOL_SOCKET, SO_REUSEPORT, &value, sizeof value);
}

int
tl_listener_open (const struct tl_address *address, bool mptcp, bool shares,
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
    tl_listener_share (fd, true);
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

bool
tl_listener_covered (const struct tl_addresses *listen, unsigned i)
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
