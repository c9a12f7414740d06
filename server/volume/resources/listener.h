/* A listening socket of the replication link. */
#ifndef TWINLOG_RESOURCES_LISTENER_H
#define TWINLOG_RESOURCES_LISTENER_H

#include "config/config.h"
#include "config/addresses.h"

/* Read listen= and peer=.  0, or -1 with one line in ERROR. */
int tl_listener_addresses (const struct tl_node_config *config,
                           struct tl_addresses *listen,
                           struct tl_addresses *peer, char *error,
                           size_t error_size);

/* The socket, or -1 with one line in ERROR.  SHARES: see tl_listener_share. */
int tl_listener_open (const struct tl_address *address, bool mptcp, bool shares,
                      char *error, size_t error_size);

/* While this is on for both, an address can be listened at beside a wildcard of
 * the same port.  The sockets of other nodes and programs still refuse it.
 */
void tl_listener_share (int fd, bool on);

/* Does one of the others take what comes to the address I, so that the kernel
 * refuses to listen there as well?
 */
bool tl_listener_covered (const struct tl_addresses *listen, unsigned i);

#endif
