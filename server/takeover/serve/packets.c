/* The packets by which machines learn of a move. */
#include "serve/serve.h"
#include "lib/cleanup.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/tcp.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* An ARP request for the address itself: RFC 5227, sections 2.1.1 and 2.3. */
static bool
send_v4 (const struct serve_address *address, const char *hardware, bool probe)
{
  struct ether_arp arp = {.ea_hdr = {.ar_hrd = htons (ARPHRD_ETHER),
                                     .ar_pro = htons (ETHERTYPE_IP),
                                     .ar_hln = ETH_ALEN,
                                     .ar_pln = sizeof arp.arp_spa,
                                     .ar_op = htons (ARPOP_REQUEST)}};
  struct sockaddr_ll all = {.sll_family = AF_PACKET,
                            .sll_protocol = htons (ETH_P_ARP),
                            .sll_ifindex =
                                (int)if_nametoindex (address->interface),
                            .sll_halen = ETH_ALEN};
  /* It stays open, because closing a packet socket waits for all CPUs. */
  static int fd = -1;

  if (fd == -1)
    fd = socket (AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  memset (all.sll_addr, 0xff, ETH_ALEN);
  memcpy (arp.arp_sha, hardware, ETH_ALEN);
  if (!probe)
    memcpy (arp.arp_spa, &address->ip.v4.sin_addr, sizeof arp.arp_spa);
  memcpy (arp.arp_tpa, &address->ip.v4.sin_addr, sizeof arp.arp_tpa);
  return fd != -1 && sendto (fd, &arp, sizeof arp, 0, (struct sockaddr *)&all,
                             sizeof all) != -1;
}

/* An unsolicited neighbour advertisement: RFC 4861, section 7.2.6.  The kernel
 * adds the checksum, and chooses the source address.  A probe is a solicitation
 * of the same layout, sent twice: a keeper knows it by its lack of options, and
 * a kernel answers only if it has the sender's hardware address.
 */
static bool
send_v6 (const struct serve_address *address, const char *hardware, bool probe)
{
  struct {
    struct nd_neighbor_advert advert;
    struct nd_opt_hdr option;
    char hardware[ETH_ALEN];
  } packet = {
      .option = {probe ? ND_OPT_SOURCE_LINKADDR : ND_OPT_TARGET_LINKADDR, 1}};
  struct sockaddr_in6 all = {.sin6_family = AF_INET6,
                             .sin6_scope_id =
                                 if_nametoindex (address->interface)};
  AUTO_CLOSE int fd =
      socket (AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
  const int hops = 255, loop = 0;

  inet_pton (AF_INET6, "ff02::1", &all.sin6_addr);
  packet.advert.nd_na_type = probe ? ND_NEIGHBOR_SOLICIT : ND_NEIGHBOR_ADVERT;
  packet.advert.nd_na_flags_reserved = probe ? 0 : ND_NA_FLAG_OVERRIDE;
  packet.advert.nd_na_target = address->ip.v6.sin6_addr;
  memcpy (packet.hardware, hardware, ETH_ALEN);
  return fd != -1 &&
         setsockopt (fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops,
                     sizeof hops) == 0 &&
         setsockopt (fd, IPPROTO_IPV6, IPV6_MULTICAST_LOOP, &loop,
                     sizeof loop) == 0 &&
         (!probe || sendto (fd, &packet, sizeof packet.advert, 0,
                            (struct sockaddr *)&all, sizeof all) != -1) &&
         sendto (fd, &packet, sizeof packet, 0, (struct sockaddr *)&all,
                 sizeof all) != -1;
}

/* The Ethernet address of its interface.  False with errno. */
static bool
serve_find_hardware (const struct serve_address *address,
                     char hardware[ETH_ALEN])
{
  AUTO_CLOSE int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  struct ifreq request = {0};

  memcpy (request.ifr_name, address->interface, IF_NAMESIZE);
  if (fd == -1 || ioctl (fd, SIOCGIFHWADDR, &request) != 0)
    return false;
  if (request.ifr_hwaddr.sa_family != ARPHRD_ETHER) {
    errno = EOPNOTSUPP;
    return false;
  }
  memcpy (hardware, request.ifr_hwaddr.sa_data, ETH_ALEN);
  return true;
}

static bool
send_to_all (const struct serve_address *address, bool probe)
{
  char hardware[ETH_ALEN];

  return serve_find_hardware (address, hardware) &&
         (address->ip.any.sa_family == AF_INET
              ? send_v4 (address, hardware, probe)
              : send_v6 (address, hardware, probe));
}

bool
serve_announce (const struct serve_address *address)
{
  return send_to_all (address, false);
}

bool
serve_probe (const struct serve_address *address)
{
  return send_to_all (address, true);
}

static bool
bind_v4 (const struct serve_address *address, int fd)
{
  const struct sockaddr_ll link = {
      .sll_family = AF_PACKET,
      .sll_protocol = htons (ETH_P_ARP),
      .sll_ifindex = (int)if_nametoindex (address->interface)};

  return bind (fd, (const struct sockaddr *)&link, sizeof link) == 0;
}

static bool
bind_v6 (const struct serve_address *address, int fd)
{
  struct icmp6_filter filter;

  ICMP6_FILTER_SETBLOCKALL (&filter);
  ICMP6_FILTER_SETPASS (ND_NEIGHBOR_SOLICIT, &filter);
  ICMP6_FILTER_SETPASS (ND_NEIGHBOR_ADVERT, &filter);
  return setsockopt (fd, IPPROTO_ICMPV6, ICMP6_FILTER, &filter,
                     sizeof filter) == 0 &&
         setsockopt (fd, SOL_SOCKET, SO_BINDTODEVICE, address->interface,
                     sizeof address->interface) == 0;
}

int
serve_listen (const struct serve_address *address)
{
  bool v4 = address->ip.any.sa_family == AF_INET;
  char hardware[ETH_ALEN];
  int fd;

  if (!serve_find_hardware (address, hardware))
    return -1;
  fd = v4 ? socket (AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0)
          : socket (AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
  if (fd == -1 || (v4 ? bind_v4 (address, fd) : bind_v6 (address, fd)))
    return fd;
  close (fd);
  return -1;
}

/* Linux also uses an address in the ARP requests of its other interfaces. */
static bool
is_foreign (const uint8_t hardware[ETH_ALEN])
{
  struct ifaddrs *all;
  bool ours = false;

  if (getifaddrs (&all) == -1)
    return true;
  for (const struct ifaddrs *one = all; one && !ours; one = one->ifa_next) {
    const struct sockaddr_ll *link = (const void *)one->ifa_addr;

    ours = link && link->sll_family == AF_PACKET &&
           link->sll_halen == ETH_ALEN &&
           memcmp (link->sll_addr, hardware, ETH_ALEN) == 0;
  }
  freeifaddrs (all);
  return !ours;
}

static enum serve_heard
hear_v4 (const struct serve_address *address, int listener)
{
  static const char nobody[4];
  const void *ip = &address->ip.v4.sin_addr;
  struct ether_arp arp;

  if (recv (listener, &arp, sizeof arp, MSG_DONTWAIT) != sizeof arp)
    return SERVE_HEARD_NOTHING;
  if (memcmp (arp.arp_spa, nobody, 4) == 0 && memcmp (arp.arp_tpa, ip, 4) == 0)
    return SERVE_HEARD_PROBE;
  return memcmp (arp.arp_spa, ip, 4) == 0 && is_foreign (arp.arp_sha)
             ? SERVE_HEARD_CLAIM
             : SERVE_HEARD_NOTHING;
}

static enum serve_heard
hear_v6 (const struct serve_address *address, int listener)
{
  struct nd_neighbor_advert packet;
  ssize_t size =
      recv (listener, &packet, sizeof packet, MSG_DONTWAIT | MSG_TRUNC);

  if (size < (ssize_t)sizeof packet ||
      !IN6_ARE_ADDR_EQUAL (&packet.nd_na_target, &address->ip.v6.sin6_addr))
    return SERVE_HEARD_NOTHING;
  if (packet.nd_na_type == ND_NEIGHBOR_ADVERT)
    return SERVE_HEARD_CLAIM;
  return size == sizeof packet ? SERVE_HEARD_PROBE : SERVE_HEARD_NOTHING;
}

enum serve_heard
serve_hear (const struct serve_address *address, int listener)
{
  return address->ip.any.sa_family == AF_INET ? hear_v4 (address, listener)
                                              : hear_v6 (address, listener);
}

static uint32_t
sum_words (const void *data, size_t size)
{
  const unsigned char *bytes = data;
  uint32_t sum = 0;

  for (size_t i = 0; i < size; i += 2)
    sum += (uint32_t)bytes[i] << 8 | bytes[i + 1];
  return sum;
}

static uint32_t
sum_address (const union serve_socket *ip)
{
  return ip->any.sa_family == AF_INET ? sum_words (&ip->v4.sin_addr, 4)
                                      : sum_words (&ip->v6.sin6_addr, 16);
}

/* An ACK with the wrong sequence number.  The client answers with the right
 * numbers (RFC 9293, section 3.10.7.4), this machine's kernel answers that with
 * a reset, and the client reconnects without waiting for its retransmission.
 */
bool
serve_tickle (const union serve_socket *server,
              const union serve_socket *client)
{
  /* The port is at the same place in both families. */
  struct tcphdr ack = {.th_sport = server->v4.sin_port,
                       .th_dport = client->v4.sin_port,
                       .th_off = sizeof ack / 4,
                       .th_flags = TH_ACK,
                       .th_win = htons (1024)};
  uint32_t sum = sum_address (server) + sum_address (client) + IPPROTO_TCP +
                 sizeof ack + sum_words (&ack, sizeof ack);
  AUTO_CLOSE int fd =
      socket (server->any.sa_family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_TCP);
  union serve_socket from = *server, to = *client;

  while (sum >> 16)
    sum = (sum & 0xffff) + (sum >> 16);
  ack.th_sum = htons ((uint16_t)~sum);
  from.v4.sin_port = to.v4.sin_port = 0; /* a raw socket has no ports */
  return fd != -1 && bind (fd, &from.any, sizeof from) == 0 &&
         sendto (fd, &ack, sizeof ack, 0, &to.any, sizeof to) != -1;
}
