/* Addresses of both families in one form, and the kernel's neighbour table. */
#include "probes/probes.h"

#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <string.h>
#include <xxhash.h>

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

struct search {
  unsigned index;
  const struct in6_addr *peer;
  uint64_t peer_hardware; /* a hash */
  struct in6_addr *hosts;
  unsigned n, most;
};

static uint64_t
hash_of (const struct nlattr *link)
{
  return XXH64 (nla_data (link), (size_t)nla_len (link), 0);
}

static int
take_neighbour (struct nl_msg *message, void *opaque)
{
  struct search *search = opaque;
  struct nlmsghdr *header = nlmsg_hdr (message);
  const struct ndmsg *entry = nlmsg_data (header);
  struct nlattr *address = nlmsg_find_attr (header, sizeof *entry, NDA_DST);
  struct nlattr *link = nlmsg_find_attr (header, sizeof *entry, NDA_LLADDR);
  struct in6_addr host;
  uint64_t hardware;

  /* Broadcast and multicast addresses have NUD_NOARP. */
  if (!address || !link || entry->ndm_ifindex != (int)search->index ||
      entry->ndm_state & NUD_NOARP)
    return NL_OK;
  host = probe_host (entry->ndm_family, nla_data (address));
  hardware = hash_of (link);
  if (IN6_ARE_ADDR_EQUAL (&host, search->peer))
    search->peer_hardware = hardware;
  else if (hardware != search->peer_hardware && search->n < search->most)
    search->hosts[search->n++] = host;
  return NL_OK;
}

static bool
read_table (uint8_t family, nl_recvmsg_msg_cb_t take, void *opaque)
{
  struct ndmsg all = {.ndm_family = family};
  struct nl_sock *kernel = nl_socket_alloc ();
  bool done = kernel && nl_connect (kernel, NETLINK_ROUTE) >= 0 &&
              nl_socket_modify_cb (kernel, NL_CB_VALID, NL_CB_CUSTOM, take,
                                   opaque) >= 0 &&
              nl_send_simple (kernel, RTM_GETNEIGH, NLM_F_DUMP, &all,
                              sizeof all) >= 0 &&
              nl_recvmsgs_default (kernel) >= 0;

  nl_socket_free (kernel);
  return done;
}

/* A hash of the hardware address of HOST; 0: it is no neighbour. */
static uint64_t
hardware_of (unsigned index, const struct in6_addr *host)
{
  struct search search = {.index = index, .peer = host};

  read_table (AF_UNSPEC, take_neighbour, &search);
  return search.peer_hardware;
}

unsigned
probe_neighbours (unsigned index, const struct in6_addr *peer,
                  struct in6_addr *hosts, unsigned most)
{
  struct search search = {.index = index,
                          .peer = peer,
                          .peer_hardware = hardware_of (index, peer),
                          .hosts = hosts,
                          .most = most};

  read_table (AF_UNSPEC, take_neighbour, &search);
  return search.n;
}

/* ---- Guests ---- */

/* Where this machine's bridges have learnt a hardware address. */
struct learnt {
  uint64_t hardware;
  bool anywhere, on_card;
};

static int
take_bridge_entry (struct nl_msg *message, void *opaque)
{
  struct learnt *learnt = opaque;
  struct nlmsghdr *header = nlmsg_hdr (message);
  const struct ndmsg *entry = nlmsg_data (header);
  struct nlattr *link = nlmsg_find_attr (header, sizeof *entry, NDA_LLADDR);
  char port[IF_NAMESIZE];

  if (link && hash_of (link) == learnt->hardware &&
      nlmsg_find_attr (header, sizeof *entry, NDA_MASTER)) {
    learnt->anywhere = true;
    learnt->on_card |= if_indextoname ((unsigned)entry->ndm_ifindex, port) &&
                       probe_has_card (port);
  }
  return NL_OK;
}

bool
probe_is_outside (unsigned index, const struct in6_addr *host)
{
  struct learnt learnt = {.hardware = hardware_of (index, host)};

  return learnt.hardware != 0 &&
         read_table (AF_BRIDGE, take_bridge_entry, &learnt) &&
         (learnt.on_card || !learnt.anywhere);
}
