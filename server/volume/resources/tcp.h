/* The sockets of the mirror channel: TCP, or multipath TCP (RFC 8684), with
 * which one connection goes over all cables between the machines.  Which
 * addresses take part is for the administrator to tell the kernel.
 */
#ifndef TWINLOG_RESOURCES_TCP_H
#define TWINLOG_RESOURCES_TCP_H

#include <stdint.h>
#include <sys/types.h>

struct tcp_info;
struct tl_address;

/* Replace BBR, whose timers can cost bulk a fifth of its rate.  Its pacing
 * stays on once it has started, so call this before FD connects or listens.
 * Accepted sockets inherit the choice.
 */
void tl_tcp_avoid_pacing (int fd);

/* A stream socket that neither blocks nor uses BBR, or -1 with errno.  Any
 * thread.
 */
int tl_tcp_socket (int family, bool mptcp);

/* Does ERROR of tl_tcp_socket say that the kernel has no multipath TCP? */
bool tl_tcp_no_mptcp (int error);

/* Have it send what is small at once. */
void tl_tcp_no_delay (int fd);

/* Probe FD while it is idle: for firewalls, and to count its working paths. */
void tl_tcp_keep_alive (int fd);

/* Drop what FD has not delivered, and reset its connection.  FD stays open. */
void tl_tcp_reset (int fd);

/* Have the kernel note when what comes on FD has come. */
void tl_tcp_stamp (int fd);

/* Read as recv does.  *WAITED: how long the last byte that was read had been on
 * this machine, microseconds; 0 where the kernel does not tell.
 */
ssize_t tl_tcp_receive (int fd, void *bytes, size_t size, int flags,
                        uint64_t *waited);

/* What the kernel knows of a connection. */
struct tl_tcp {
  unsigned paths;   /* that work, as far as it has noticed; 1 with plain TCP */
  uint64_t busy;    /* microseconds in which the link carried something: of all
                     * paths together, divided by their number */
  uint64_t acked;   /* bytes that the peer has acknowledged */
  uint64_t backlog; /* bytes that it has not, sent or unsent; 0 if unknown */
  uint64_t round_trip; /* microseconds without a queue, on the longest path */
};

/* Look at the connection FD.  False: it is none.  Any thread. */
bool tl_tcp_look (int fd, struct tl_tcp *tcp);

/* The same, without the backlog, from the kernel's data on each of N paths. */
void tl_tcp_sum (const struct tcp_info *infos, unsigned n, struct tl_tcp *tcp);

/* The hosts at the other ends of the paths of FD, at most MOST.  Returns how
 * many: 0 with plain TCP.  Any thread.
 */
unsigned tl_tcp_peers (int fd, struct tl_address *peers, unsigned most);

#endif
