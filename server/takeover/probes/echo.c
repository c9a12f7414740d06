/* The kernel answers an echo request whatever its processes do.  ARP would do
 * that too, but switches that inspect it disable a port at these rates.
 */
#include "probes/probes.h"

#include <linux/filter.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <stdcountof.h>
#include <stddef.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

/* The same in both families: RFC 792 and RFC 4443. */
struct packet {
  uint8_t type, code;
  uint16_t checksum, identifier, sequence;
  uint64_t secret;
  struct in6_addr host;
};

static bool
set (int fd, int level, int option, int value)
{
  return setsockopt (fd, level, option, &value, sizeof value) == 0;
}

/* Without the filter, other ICMP traffic could fill the socket's buffer.  Only
 * an IPv4 socket gets the IP header.
 */
static int
open_socket (const struct echo *echo, bool v6)
{
  struct sock_filter ours[] = {
      BPF_STMT (BPF_LDX | (v6 ? BPF_IMM : BPF_B | BPF_MSH), 0),
      BPF_STMT (BPF_LD | BPF_H | BPF_IND, offsetof (struct packet, identifier)),
      BPF_JUMP (BPF_JMP | BPF_JEQ, (uint16_t)echo->secret, 0, 1),
      BPF_STMT (BPF_RET, UINT16_MAX), BPF_STMT (BPF_RET, 0)};
  const struct sock_fprog filter = {countof (ours), ours};
  int fd =
      socket (v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
              v6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);

  if (fd == -1)
    return -1;
  if (!set (fd, SOL_SOCKET, SO_BINDTOIFINDEX, (int)echo->index)) {
    close (fd);
    return -1;
  }
  setsockopt (fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
  set (fd, v6 ? IPPROTO_IPV6 : IPPROTO_IP, v6 ? IPV6_TCLASS : IP_TOS,
       IPTOS_LOWDELAY);
  return fd;
}

void
echo_bind (struct echo *echo, unsigned index)
{
  for (unsigned v6 = 0; v6 < 2 && echo->index != 0; v6++)
    if (echo->fd[v6] != -1)
      close (echo->fd[v6]);
  *echo = (struct echo){.index = index, .fd = {-1, -1}};
  if (getrandom (&echo->secret, sizeof echo->secret, GRND_NONBLOCK) == -1)
    echo->secret = (uint64_t)getpid ();
}

static uint16_t
checksum (const struct packet *packet)
{
  uint16_t words[sizeof *packet / 2];
  uint32_t sum = 0;

  memcpy (words, packet, sizeof words);
  for (size_t i = 0; i < countof (words); i++)
    sum += words[i];
  return (uint16_t)~(sum % UINT16_MAX);
}

/* A request that cannot be sent gets no answer, and needs no other report. */
void
echo_send (struct echo *echo, const struct in6_addr *host)
{
  bool v6 = !IN6_IS_ADDR_V4MAPPED (host);
  struct packet packet = {.type = v6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO,
                          .identifier = htons ((uint16_t)echo->secret),
                          .sequence = htons (++echo->sequence),
                          .secret = echo->secret,
                          .host = *host};
  struct sockaddr_storage to;
  socklen_t length = probe_address (host, &to);

  if (echo->index == 0 || IN6_IS_ADDR_UNSPECIFIED (host) ||
      probe_is_group (host))
    return;
  if (echo->fd[v6] == -1)
    echo->fd[v6] = open_socket (echo, v6);
  if (!v6)
    packet.checksum = checksum (&packet);
  if (echo->fd[v6] != -1)
    sendto (echo->fd[v6], &packet, sizeof packet, 0, (struct sockaddr *)&to,
            length);
}

bool
echo_receive (struct echo *echo, struct in6_addr *host)
{
  unsigned char
      bytes[sizeof (struct ip) + MAX_IPOPTLEN + sizeof (struct packet)];
  struct packet packet;
  ssize_t n;

  for (unsigned v6 = 0; v6 < 2 && echo->index != 0; v6++)
    while (echo->fd[v6] != -1 &&
           (n = recv (echo->fd[v6], bytes, sizeof bytes, 0)) != -1) {
      if (n < (ssize_t)sizeof packet)
        continue;
      memcpy (&packet, bytes + n - sizeof packet, sizeof packet);
      if (packet.type == (v6 ? ICMP6_ECHO_REPLY : ICMP_ECHOREPLY) &&
          packet.secret == echo->secret) {
        *host = packet.host;
        return true;
      }
    }
  return false;
}
