/* The agent's probes of the other machine; rules/probes.h judges the answers.
 * They run in a process of their own, so that neither a disk that delays the
 * watcher nor a network driver that delays them holds up the other.
 */
#ifndef TWINLOG_PROBES_PROBES_H
#define TWINLOG_PROBES_PROBES_H

#include "config/serve_address.h"
#include "rules/probes.h"
#include "rules/report.h"

#include <jansson.h>
#include <limits.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/types.h>

#define WITNESSES 3u

/* An address is a struct in6_addr.  IPv4 is mapped, and :: means none. */

/* From the watcher to the process. */
struct probe_orders {
  char control[PATH_MAX];
  char clients[IF_NAMESIZE];
  struct in6_addr floating[SERVE_ADDRESSES];
  struct in6_addr peer[TL_NETWORKS], peer_witnesses[WITNESSES];
  unsigned zone;     /* of a link-local address on the replication link */
  uint64_t interval; /* microseconds */
  struct tl_probe_facts facts; /* without those that the process finds */
  int64_t peer_valid_until;    /* by clock_milliseconds */
};

/* This machine's ends of the two networks. */
struct probe_ends {
  unsigned index[TL_NETWORKS];
  char name[TL_NETWORKS][IF_NAMESIZE];
  struct in6_addr own; /* on the clients' network */
  enum tl_ports ports;
};

/* From the process to the watcher, after each round. */
struct probe_news {
  struct probe_ends ends;
  struct tl_probes probes;
  struct in6_addr witnesses[WITNESSES]; /* those that answer */
  bool has_witness;
  bool judged; /* the present silence has led to a verdict */
};

/* ---- watch.c, report.c: in the watcher ---- */

struct prober {
  pid_t child;
  int fd;
  int64_t start_at, news_at;
  struct probe_orders orders;
  struct probe_news news;
  char texts[WITNESSES + 1][INET6_ADDRSTRLEN]; /* of the last report */
};

/* STATUS is the node's, or NULL.  True: the peer needs a new report. */
bool prober_turn (struct prober *p, const json_t *status, const char *control);

void prober_report (struct prober *p, struct tl_reported_probes *report);
void prober_read_report (struct probe_orders *orders,
                         const struct tl_agent_report *report);

/* The facts that ORDERS and NEWS give together, now. */
struct tl_probe_facts probe_facts (const struct probe_orders *orders,
                                   const struct probe_news *news);

/* ---- rounds.c ---- */

/* The process.  WATCHER is a socket for orders and news. */
void probe_rounds (int watcher) __attribute__ ((noreturn));

/* ---- echo.c ---- */

/* ICMP echo on one interface.  All zero: closed. */
struct echo {
  unsigned index;
  int fd[2]; /* IPv4, IPv6 */
  uint64_t secret;
  uint16_t sequence;
};

/* Change to the interface INDEX; 0 closes. */
void echo_bind (struct echo *echo, unsigned index);
void echo_send (struct echo *echo, const struct in6_addr *host);

/* The next HOST that has answered; false if there is none.  Does not wait. */
bool echo_receive (struct echo *echo, struct in6_addr *host);

/* ---- hosts.c ---- */

struct in6_addr probe_host (int family, const void *bytes);
struct in6_addr probe_host_of (const struct sockaddr *address);
bool probe_is_group (const struct in6_addr *host); /* multicast */
socklen_t probe_address (const struct in6_addr *host,
                         struct sockaddr_storage *address);

/* Find other hosts in the neighbour table of the interface INDEX: at most MOST,
 * and none with the hardware address of PEER.
 */
unsigned probe_neighbours (unsigned index, const struct in6_addr *peer,
                           struct in6_addr *hosts, unsigned most);

/* Is HOST a neighbour on the interface INDEX, and no guest on a bridge of this
 * machine?  A guest answers even while the machine is cut off.
 */
bool probe_is_outside (unsigned index, const struct in6_addr *host);

/* ---- interfaces.c ---- */

void probe_find_ends (const struct probe_orders *orders,
                      struct probe_ends *ends);

bool probe_is_floating (const struct probe_orders *orders,
                        const struct in6_addr *host);

/* Is the interface NAME up, and without a carrier? */
bool probe_carrier_lost (const char *name);

/* True also if that is not known. */
bool probe_is_local (const struct in6_addr *host);

/* ---- ports.c ---- */

enum tl_ports probe_ports (const char *one, const char *other);
bool probe_has_card (const char *name);

#endif
