/* The packets that tell other machines about a move. */
#include "serve/serve.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/tcp.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* Close FD, keep errno, and return RESULT. */
static bool
finish (int fd, bool result)
{
  int error = errno;

  close (fd);
  errno = error;
  return result;
}

/* An ARP request for the address itself: RFC 5227, section 2.3. */
static bool
announce_v4 (const struct serve_address *address, const char *hardware)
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
  int fd = socket (AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

  memset (all.sll_addr, 0xff, ETH_ALEN);
  memcpy (arp.arp_sha, hardware, ETH_ALEN);
  memcpy (arp.arp_spa, &address->ip.v4.sin_addr, sizeof arp.arp_spa);
  memcpy (arp.arp_tpa, &address->ip.v4.sin_addr, sizeof arp.arp_tpa);
  return fd != -1 &&
         finish (fd, sendto (fd, &arp, sizeof arp, 0, (struct sockaddr *)&all,
                             sizeof all) != -1);
}

/* An unsolicited neighbour advertisement: RFC 4861, section 7.2.6.  The kernel
 * adds the checksum, and chooses the source address.
 */
static bool
announce_v6 (const struct serve_address *address, const char *hardware)
{
  struct {
    struct nd_neighbor_advert advert;
    struct nd_opt_hdr option;
    char hardware[ETH_ALEN];
  } packet = {.option = {ND_OPT_TARGET_LINKADDR, 1}};
  struct sockaddr_in6 all = {.sin6_family = AF_INET6,
                             .sin6_scope_id =
                                 if_nametoindex (address->interface)};
  int fd = socket (AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
  const int hops = 255;

  inet_pton (AF_INET6, "ff02::1", &all.sin6_addr);
  packet.advert.nd_na_type = ND_NEIGHBOR_ADVERT;
  packet.advert.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
  packet.advert.nd_na_target = address->ip.v6.sin6_addr;
  memcpy (packet.hardware, hardware, ETH_ALEN);
  return fd != -1 &&
         finish (fd, setsockopt (fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &hops,
                                 sizeof hops) == 0 &&
                         sendto (fd, &packet, sizeof packet, 0,
                                 (struct sockaddr *)&all, sizeof all) != -1);
}

bool
serve_announce (const struct serve_address *address)
{
  int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  struct ifreq request = {0};

  memcpy (request.ifr_name, address->interface, IF_NAMESIZE);
  if (fd == -1 || !finish (fd, ioctl (fd, SIOCGIFHWADDR, &request) == 0))
    return false;
  if (request.ifr_hwaddr.sa_family != ARPHRD_ETHER) {
    errno = EOPNOTSUPP;
    return false;
  }
  return address->ip.any.sa_family == AF_INET
             ? announce_v4 (address, request.ifr_hwaddr.sa_data)
             : announce_v6 (address, request.ifr_hwaddr.sa_data);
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
  int fd = socket (server->any.sa_family, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_TCP);
  union serve_socket from = *server, to = *client;

  while (sum >> 16)
    sum = (sum & 0xffff) + (sum >> 16);
  ack.th_sum = htons ((uint16_t)~sum);
  from.v4.sin_port = to.v4.sin_port = 0; /* a raw socket has no ports */
  return fd != -1 && finish (fd, bind (fd, &from.any, sizeof from) == 0 &&
                                     sendto (fd, &ack, sizeof ack, 0, &to.any,
                                             sizeof to) != -1);
}
