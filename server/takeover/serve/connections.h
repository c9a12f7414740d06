/* The TCP connections of this machine, from the kernel's tables. */
#ifndef TWINLOG_SERVE_CONNECTIONS_H
#define TWINLOG_SERVE_CONNECTIONS_H

#include "config/serve_address.h"

#define CONNECTIONS_V4 "/proc/net/tcp"
#define CONNECTIONS_V6 "/proc/net/tcp6"

struct connection {
  union serve_socket server, client;
};

typedef void connection_visitor (struct connection *connection, void *opaque);

void *connection_bytes (union serve_socket *ip);
void connection_set_ports (struct connection *c, const char *ours,
                           const char *theirs, int base);

/* The text of a table, to be freed; or NULL. */
char *connections_load (const char *path);

/* Visit the established connections of TABLE, except on the loopback network.
 * Unless ADDRESS is NULL, only those to that address.
 */
void connections_each (const char *table, const struct serve_address *address,
                       connection_visitor *visit, void *opaque);

#endif
