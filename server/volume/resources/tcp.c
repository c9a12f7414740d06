#include "resources/tcp.h"
#include "config/address.h"

#include <errno.h>
#include <linux/mptcp.h>
#include <linux/sockios.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>

/* Paths of one connection that are looked at; the kernel lets 8 join. */
#define PATHS 16

/* include/net/tcp_states.h of the kernel */
#define ESTABLISHED 1

/* A path that has not answered so many time-outs in a row does not work: with
 * the shortest time-out that is after 0.6 seconds.
 */
#define TIMEOUTS 2

/* What comes is read sooner, or the clock was set: microseconds. */
#define LONGEST 60000000

/* Reno is the one algorithm that every user may choose. */
void
tl_tcp_avoid_pacing (int fd)
{
  char name[16] = "";
  socklen_t length = sizeof name;

  if (getsockopt (fd, IPPROTO_TCP, TCP_CONGESTION, name, &length) == 0 &&
      strncmp (name, "bbr", 3) == 0 &&
      setsockopt (fd, IPPROTO_TCP, TCP_CONGESTION, "cubic", 5) == -1)
    setsockopt (fd, IPPROTO_TCP, TCP_CONGESTION, "reno", 4);
}

int
tl_tcp_socket (int family, bool mptcp)
{
  int fd = socket (family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
                   mptcp ? IPPROTO_MPTCP : 0);

  if (fd != -1)
    tl_tcp_avoid_pacing (fd);
  return fd;
}

bool
tl_tcp_no_mptcp (int error)
{
  return error == EPROTONOSUPPORT || error == ENOPROTOOPT ||
         error == ESOCKTNOSUPPORT;
}

void
tl_tcp_no_delay (int fd)
{
  int one = 1;

  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
}

/* A silent path of multipath TCP lasts 15 minutes, as it does with traffic. */
void
tl_tcp_keep_alive (int fd)
{
  int one = 1, seconds = 7, probes = 127;

  setsockopt (fd, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof seconds);
  setsockopt (fd, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof seconds);
  setsockopt (fd, IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
  setsockopt (fd, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
}

/* See "AF_UNSPEC" in connect(2). */
void
tl_tcp_reset (int fd)
{
  const struct sockaddr nobody = {.sa_family = AF_UNSPEC};

  (void)!connect (fd, &nobody, sizeof nobody);
}

void
tl_tcp_stamp (int fd)
{
  int one = 1;

  setsockopt (fd, SOL_SOCKET, SO_TIMESTAMPNS, &one, sizeof one);
}

/* Microseconds since THEN; the clock may have been set meanwhile. */
static uint64_t
since (const struct timespec *then)
{
  struct timespec now;
  int64_t passed;

  clock_gettime (CLOCK_REALTIME, &now);
  passed = (now.tv_sec - then->tv_sec) * INT64_C (1000000) +
           (now.tv_nsec - then->tv_nsec) / 1000;
  return passed > 0 && passed < LONGEST ? (uint64_t)passed : 0;
}

ssize_t
tl_tcp_receive (int fd, void *bytes, size_t size, int flags, uint64_t *waited)
{
  struct iovec into = {.iov_base = bytes, .iov_len = size};
  union {
    struct cmsghdr head;
    char space[CMSG_SPACE (sizeof (struct timespec))];
  } control;
  struct msghdr message = {.msg_iov = &into,
                           .msg_iovlen = 1,
                           .msg_control = &control,
                           .msg_controllen = sizeof control};
  ssize_t n = recvmsg (fd, &message, flags);
  const struct cmsghdr *head = n > 0 ? CMSG_FIRSTHDR (&message) : NULL;
  struct timespec then;

  *waited = 0;
  if (head && head->cmsg_level == SOL_SOCKET &&
      head->cmsg_type == SCM_TIMESTAMPNS) {
    memcpy (&then, CMSG_DATA (head), sizeof then);
    *waited = since (&then);
  }
  return n;
}

static bool
works (const struct tcp_info *info)
{
  return info->tcpi_state == ESTABLISHED && info->tcpi_backoff < TIMEOUTS &&
         info->tcpi_probes < TIMEOUTS;
}

void
tl_tcp_sum (const struct tcp_info *infos, unsigned n, struct tl_tcp *tcp)
{
  *tcp = (struct tl_tcp){.paths = 0};
  for (const struct tcp_info *info = infos; info < infos + n; info++) {
    tcp->paths += works (info);
    tcp->busy += (info->tcpi_busy_time - info->tcpi_rwnd_limited) / n;
    tcp->acked += info->tcpi_bytes_acked;
    if (works (info) && info->tcpi_min_rtt != UINT32_MAX && /* not measured */
        info->tcpi_min_rtt > tcp->round_trip)
      tcp->round_trip = info->tcpi_min_rtt;
  }
}

bool
tl_tcp_look (int fd, struct tl_tcp *tcp)
{
  struct {
    struct mptcp_subflow_data head;
    struct tcp_info infos[PATHS];
  } all = {.head = {.size_subflow_data = sizeof all.head,
                    .size_user = sizeof all.infos[0]}};
  socklen_t length = sizeof all;
  unsigned n = 1;
  int backlog;

  if (getsockopt (fd, SOL_MPTCP, MPTCP_TCPINFO, &all, &length) == 0)
    n = all.head.num_subflows < PATHS ? all.head.num_subflows : PATHS;
  else {
    length = sizeof all.infos[0];
    if (getsockopt (fd, IPPROTO_TCP, TCP_INFO, all.infos, &length) == -1)
      return false;
  }
  tl_tcp_sum (all.infos, n, tcp);
  if (ioctl (fd, SIOCOUTQ, &backlog) == 0 && backlog > 0)
    tcp->backlog = (uint64_t)backlog;
  return true;
}

unsigned
tl_tcp_peers (int fd, struct tl_address *peers, unsigned most)
{
  struct {
    struct mptcp_subflow_data head;
    struct mptcp_subflow_addrs ends[PATHS];
  } all = {.head = {.size_subflow_data = sizeof all.head,
                    .size_user = sizeof all.ends[0]}};
  socklen_t length = sizeof all;
  unsigned n;

  if (getsockopt (fd, SOL_MPTCP, MPTCP_SUBFLOW_ADDRS, &all, &length) == -1)
    return 0;
  n = all.head.num_subflows < PATHS ? all.head.num_subflows : PATHS;
  if (n > most)
    n = most;
  for (unsigned i = 0; i < n; i++) {
    memset (&peers[i], 0, sizeof peers[i]);
    memcpy (&peers[i].storage, &all.ends[i].ss_remote, sizeof peers[i].storage);
    peers[i].length = all.ends[i].sa_family == AF_INET6
                          ? sizeof (struct sockaddr_in6)
                          : sizeof (struct sockaddr_in);
    tl_address_simplify (&peers[i]);
  }
  return n;
}
