/* Addresses of both families in one form, and the kernel's neighbour table. */
#include "probes/probes.h"
#include "lib/cleanup.h"

#include <netlink/route/neighbour.h>
#include <string.h>

#define V4 12 /* the place of an IPv4 address in its mapped form */

struct in6_addr
probe_host (int family, const void *bytes)
{
  struct in6_addr host = IN6ADDR_ANY_INIT;

  if (family == AF_INET6)
    memcpy (&host, bytes, sizeof host);
  if (family == AF_INET) {
    host.s6_addr[V4 - 2] = host.s6_addr[V4 - 1] = 0xff;
    memcpy (&host.s6_addr[V4], bytes, sizeof (struct in_addr));
  }
  return host;
}

struct in6_addr
probe_host_of (const struct sockaddr *address)
{
  const struct sockaddr_in *v4 = (const void *)address;
  const struct sockaddr_in6 *v6 = (const void *)address;

  if (address && address->sa_family == AF_INET)
    return probe_host (AF_INET, &v4->sin_addr);
  return address && address->sa_family == AF_INET6 ? v6->sin6_addr
                                                   : in6addr_any;
}

bool
probe_is_group (const struct in6_addr *host)
{
  return IN6_IS_ADDR_V4MAPPED (host)
             ? IN_MULTICAST (ntohl (host->s6_addr32[V4 / 4]))
             : IN6_IS_ADDR_MULTICAST (host);
}

socklen_t
probe_address (const struct in6_addr *host, struct sockaddr_storage *address)
{
  struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_addr = *host};
  struct sockaddr_in v4 = {.sin_family = AF_INET};

  if (!IN6_IS_ADDR_V4MAPPED (host)) {
    memcpy (address, &v6, sizeof v6);
    return sizeof v6;
  }
  memcpy (&v4.sin_addr, &host->s6_addr[V4], sizeof v4.sin_addr);
  memcpy (address, &v4, sizeof v4);
  return sizeof v4;
}

/* ---- Neighbours ---- */

/* The first if ENTRY is NULL. */
static struct rtnl_neigh *
next_entry (struct nl_cache *table, struct rtnl_neigh *entry)
{
  if (entry)
    return (void *)nl_cache_get_next (OBJ_CAST (entry));
  return table ? (void *)nl_cache_get_first (table) : NULL;
}

static void
free_table (struct nl_cache **table)
{
  nl_cache_free (*table);
}

/* AF_UNSPEC: the neighbours; AF_BRIDGE: the bridges' entries.  NULL on failure.
 */
static struct nl_cache *
read_table (int family)
{
  struct nl_sock *kernel = nl_socket_alloc ();
  struct nl_cache *table = NULL;

  if (kernel && nl_connect (kernel, NETLINK_ROUTE) >= 0 &&
      rtnl_neigh_alloc_cache (NULL, &table) >= 0) {
    nl_cache_set_arg1 (table, family);
    if (nl_cache_refill (kernel, table) < 0) {
      nl_cache_free (table);
      table = NULL;
    }
  }
  nl_socket_free (kernel);
  return table;
}

/* Is ENTRY a single HOST on that interface, with a known hardware address? */
static bool
is_neighbour (struct rtnl_neigh *entry, unsigned index, struct in6_addr *host)
{
  struct nl_addr *address = rtnl_neigh_get_dst (entry);

  /* Broadcast and multicast addresses have NUD_NOARP. */
  if (!address || !rtnl_neigh_get_lladdr (entry) ||
      rtnl_neigh_get_ifindex (entry) != (int)index ||
      rtnl_neigh_get_state (entry) & NUD_NOARP)
    return false;
  *host = probe_host (rtnl_neigh_get_family (entry),
                      nl_addr_get_binary_addr (address));
  return true;
}

/* The hardware address of WANTED, which TABLE owns; NULL: it is no neighbour.
 */
static struct nl_addr *
hardware_of (struct nl_cache *table, unsigned index,
             const struct in6_addr *wanted)
{
  struct in6_addr host;

  for (struct rtnl_neigh *entry = NULL; (entry = next_entry (table, entry));)
    if (is_neighbour (entry, index, &host) &&
        IN6_ARE_ADDR_EQUAL (&host, wanted))
      return rtnl_neigh_get_lladdr (entry);
  return NULL;
}

unsigned
probe_neighbours (unsigned index, const struct in6_addr *peer,
                  struct in6_addr *hosts, unsigned most)
{
  AUTO (free_table) struct nl_cache *table = read_table (AF_UNSPEC);
  struct nl_addr *peers = hardware_of (table, index, peer);
  struct in6_addr host;
  unsigned n = 0;

  for (struct rtnl_neigh *entry = NULL; (entry = next_entry (table, entry));)
    if (n < most && is_neighbour (entry, index, &host) &&
        nl_addr_cmp (rtnl_neigh_get_lladdr (entry), peers) != 0)
      hosts[n++] = host;
  return n;
}

/* A guest is a host that this machine's bridges have learnt, but on no card. */
bool
probe_is_outside (unsigned index, const struct in6_addr *host)
{
  AUTO (free_table) struct nl_cache *table = read_table (AF_UNSPEC);
  struct nl_addr *hardware = hardware_of (table, index, host);
  AUTO (free_table)
  struct nl_cache *bridges = hardware ? read_table (AF_BRIDGE) : NULL;
  bool learnt = false;
  char port[IF_NAMESIZE];

  for (struct rtnl_neigh *entry = NULL; (entry = next_entry (bridges, entry));)
    if (rtnl_neigh_get_master (entry) > 0 &&
        nl_addr_cmp (rtnl_neigh_get_lladdr (entry), hardware) == 0) {
      learnt = true;
      if (if_indextoname ((unsigned)rtnl_neigh_get_ifindex (entry), port) &&
          probe_has_card (port))
        return true;
    }
  return bridges && !learnt;
}
