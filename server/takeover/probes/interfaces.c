/* This machine's interfaces and addresses. */
#include "probes/probes.h"
#include "lib/cleanup.h"

#include <ifaddrs.h>
#include <linux/if.h>
#include <string.h>

/* The index of the interface that has HOST, or 0. */
static unsigned
owner (const struct ifaddrs *all, const struct in6_addr *host)
{
  for (; all && !IN6_IS_ADDR_UNSPECIFIED (host); all = all->ifa_next) {
    struct in6_addr own = probe_host_of (all->ifa_addr);

    if (IN6_ARE_ADDR_EQUAL (&own, host))
      return if_nametoindex (all->ifa_name);
  }
  return 0;
}

/* The address from which this machine reaches HOST.  Nothing is sent. */
static struct in6_addr
source_for (const struct in6_addr *host)
{
  struct sockaddr_storage storage;
  struct sockaddr *address = (struct sockaddr *)&storage;
  socklen_t length = probe_address (host, &storage);
  AUTO_CLOSE int fd = socket (storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

  if (fd == -1 || IN6_IS_ADDR_UNSPECIFIED (host) ||
      connect (fd, address, length) != 0 ||
      getsockname (fd, address, &length) != 0)
    return in6addr_any;
  return probe_host_of (address);
}

bool
probe_is_floating (const struct probe_orders *orders,
                   const struct in6_addr *host)
{
  for (unsigned i = 0; i < SERVE_ADDRESSES; i++)
    if (IN6_ARE_ADDR_EQUAL (host, &orders->floating[i]))
      return !IN6_IS_ADDR_UNSPECIFIED (host);
  return false;
}

/* A link-local address outlasts the temporary and floating ones of IPv6. */
static unsigned
rank (const struct in6_addr *host)
{
  if (IN6_IS_ADDR_UNSPECIFIED (host))
    return 0;
  return IN6_IS_ADDR_V4MAPPED (host) ? 3 : 1 + IN6_IS_ADDR_LINKLOCAL (host);
}

static struct in6_addr
fixed_address (const struct ifaddrs *all, const struct probe_orders *orders)
{
  struct in6_addr best = IN6ADDR_ANY_INIT;

  for (; all; all = all->ifa_next) {
    struct in6_addr own = probe_host_of (all->ifa_addr);

    if (strcmp (all->ifa_name, orders->clients) == 0 &&
        !probe_is_floating (orders, &own) && rank (&own) > rank (&best))
      best = own;
  }
  return best;
}

void
probe_find_ends (const struct probe_orders *orders, struct probe_ends *ends)
{
  struct in6_addr source = source_for (&orders->peer[TL_NET_LINK]);
  struct ifaddrs *all;
  bool named = true;

  memset (ends, 0, sizeof *ends);
  if (getifaddrs (&all) == -1)
    return;
  ends->index[TL_NET_LINK] = orders->zone ?: owner (all, &source);
  ends->index[TL_NET_CLIENTS] = if_nametoindex (orders->clients);
  ends->own = fixed_address (all, orders);
  freeifaddrs (all);
  for (unsigned i = 0; i < TL_NETWORKS; i++)
    named &= if_indextoname (ends->index[i], ends->name[i]) != NULL;
  if (IN6_IS_ADDR_UNSPECIFIED (&ends->own))
    ends->ports = TL_PORTS_NO_NETWORK;
  else if (named)
    ends->ports =
        probe_ports (ends->name[TL_NET_LINK], ends->name[TL_NET_CLIENTS]);
}

/* IFF_RUNNING would follow up to a second later. */
bool
probe_carrier_lost (const char *name)
{
  struct ifaddrs *all;
  bool lost = false;

  if (getifaddrs (&all) == -1)
    return false;
  for (const struct ifaddrs *one = all; one; one = one->ifa_next)
    if (strcmp (one->ifa_name, name) == 0)
      lost = (one->ifa_flags & (IFF_UP | IFF_LOWER_UP)) == IFF_UP;
  freeifaddrs (all);
  return lost;
}

bool
probe_is_local (const struct in6_addr *host)
{
  struct ifaddrs *all;
  bool local;

  if (getifaddrs (&all) == -1)
    return true;
  local = owner (all, host) != 0;
  freeifaddrs (all);
  return local;
}
