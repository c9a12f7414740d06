/* This machine's addresses, links and listeners. */
#include "serve/serve.h"
#include "lib/cleanup.h"
#include "lib/host.h"

#include <errno.h>
#include <ifaddrs.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/un.h>

#define CONNECT_LIMIT 50 /* milliseconds */

bool
serve_rpcbind_listens (void)
{
  const struct sockaddr_un name = {AF_UNIX, "/run/rpcbind.sock"};
  AUTO_CLOSE int fd =
      socket (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

  if (fd == -1)
    return false;
  return connect (fd, (const struct sockaddr *)&name, sizeof name) == 0 ||
         errno == EAGAIN;
}

int
serve_link_flags (const struct serve_address *address)
{
  AUTO_CLOSE int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  struct ifreq request = {0};

  if (fd == -1)
    return -1;
  memcpy (request.ifr_name, address->interface, IF_NAMESIZE);
  if (ioctl (fd, SIOCGIFFLAGS, &request) != 0)
    return -1;
  return (unsigned short)request.ifr_flags;
}

bool
serve_address_is (const struct serve_address *address,
                  const union serve_socket *ip)
{
  const union serve_socket *ours = &address->ip;

  return ip && ip->any.sa_family == ours->any.sa_family &&
         (ip->any.sa_family == AF_INET
              ? ip->v4.sin_addr.s_addr == ours->v4.sin_addr.s_addr
              : IN6_ARE_ADDR_EQUAL (&ip->v6.sin6_addr, &ours->v6.sin6_addr));
}

bool
serve_address_is_here (const struct serve_address *address)
{
  struct ifaddrs *all;
  bool found = false;

  if (getifaddrs (&all) == -1)
    return false;
  for (const struct ifaddrs *one = all; one && !found; one = one->ifa_next)
    found = serve_address_is (address, (const void *)one->ifa_addr);
  freeifaddrs (all);
  return found;
}

/* The unit may start or stop meanwhile. */
bool
serve_address_is_taken (const struct serve_config *config,
                        const struct serve_address *address)
{
  struct serve_addresses ours = {0};

  return serve_address_is_here (address) &&
         (serve_list_load (&ours,
                           host_path (SERVE_ADDRESS_NOTE, config->volume)) ||
          errno == ENOENT) &&
         !serve_list_find (&ours, address) && serve_address_is_here (address);
}

unsigned
serve_count_here (const struct serve_addresses *list)
{
  unsigned n = 0;

  SERVE_FOR (one, list)
    n += serve_address_is_here (one);
  return n;
}

/* The kernel answers for a busy server too. */
static enum tl_fact
dial (union serve_socket at, uint16_t port, bool from_loopback)
{
  AUTO_CLOSE int fd =
      socket (at.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  union serve_socket from = {
      .v6 = {.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback}};
  int error;

  if (at.any.sa_family == AF_INET)
    from.v4 = (struct sockaddr_in){.sin_family = AF_INET,
                                   .sin_addr = {htonl (INADDR_LOOPBACK)}};
  if (fd == -1)
    return TL_UNKNOWN;
  at.v4.sin_port = htons (port);
  if (from_loopback && bind (fd, &from.any, sizeof from) == -1)
    return TL_UNKNOWN;
  error = connect (fd, &at.any, sizeof at) == 0 ? 0 : errno;
  if (error == EINPROGRESS &&
      poll (&(struct pollfd){fd, POLLOUT, 0}, 1, CONNECT_LIMIT) == 1)
    getsockopt (fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
  return error == 0 ? TL_YES : error == ECONNREFUSED ? TL_NO : TL_UNKNOWN;
}

/* A firewall may admit only the clients and the loopback address. */
enum tl_fact
serve_accepts (union serve_socket at, uint16_t port)
{
  enum tl_fact accepts = dial (at, port, false);

  return accepts == TL_NO ? dial (at, port, true) : accepts;
}
