/* Records the clients' TCP connections, and tickles them after a move.  The
 * file has lines of SERVER-PORT CLIENT CLIENT-PORT, below a heading "#
 * ADDRESS/PREFIX #".  Lines before any heading apply to every address.
 */
#include "serve/nfs.h"
#include "serve/connections.h"
#include "lib/cleanup.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void
each_recorded (const struct serve_address *address, int state,
               connection_visitor *visit, void *opaque)
{
  int fd = openat (state, SERVE_CONNECTIONS, O_RDONLY | O_CLOEXEC);
  AUTO_FCLOSE FILE *list = fd == -1 ? NULL : fdopen (fd, "r");
  struct connection c = {address->ip, address->ip};
  char ours[6], ip[INET6_ADDRSTRLEN], theirs[6];
  bool applies = true;

  while (list && fscanf (list, "%5s %45s %5s", ours, ip, theirs) == 3)
    if (ours[0] == '#') {
      ip[strcspn (ip, "/")] = '\0';
      applies = strcmp (ip, address->text) == 0;
    } else if (applies && inet_pton (c.client.any.sa_family, ip,
                                     connection_bytes (&c.client)) == 1) {
      connection_set_ports (&c, ours, theirs, 10);
      visit (&c, opaque);
    }
}

static void
tickle (struct connection *c, void *unused)
{
  serve_tickle (&c->server, &c->client);
}

void
nfs_tickle (struct nfs_tickles *tickles, int state)
{
  for (unsigned i = 0; i < tickles->addresses.n; i++) {
    const struct serve_address *address = &tickles->addresses.at[i];

    if (tickles->sent[i] == NFS_TICKLES || !serve_address_is_here (address))
      continue;
    if (tickles->sent[i]++ == 0)
      serve_announce (address); /* the answers must not go to the old machine */
    each_recorded (address, state, tickle, NULL);
  }
}

/* ---- The record ---- */

static void
print (struct connection *c, void *list)
{
  char ip[INET6_ADDRSTRLEN];

  fprintf (list, "%u %s %u\n", ntohs (c->server.v4.sin_port),
           inet_ntop (c->client.any.sa_family, connection_bytes (&c->client),
                      ip, sizeof ip),
           ntohs (c->client.v4.sin_port));
}

static bool
is_tickled (const struct nfs_tickles *tickles,
            const struct serve_address *address)
{
  const struct serve_address *found =
      serve_list_find (&tickles->addresses, address);

  return !found || tickles->sent[found - tickles->addresses.at] == NFS_TICKLES;
}

/* The clients of an absent address still wait, so their lines stay. */
char *
nfs_list_connections (const struct nfs_tickles *tickles,
                      const struct serve_addresses *addresses, int state)
{
  char *text = NULL, *tables[2] = {NULL, NULL};
  size_t size;
  FILE *list = open_memstream (&text, &size);

  if (!list)
    return NULL;
  SERVE_FOR (one, addresses) {
    bool v6 = one->ip.any.sa_family == AF_INET6;

    tables[v6] =
        tables[v6] ?: connections_load (v6 ? CONNECTIONS_V6 : CONNECTIONS_V4);
    fprintf (list, "# %s/%u #\n", one->text, one->prefix);
    if (tables[v6] && is_tickled (tickles, one) && serve_address_is_here (one))
      connections_each (tables[v6], one, print, list);
    else
      each_recorded (one, state, print, list);
  }
  fclose (list);
  free (tables[0]);
  free (tables[1]);
  return text;
}

/* ---- Who has returned ---- */

struct counter {
  uint16_t port;
  unsigned n;
};

static void
count (struct connection *c, void *opaque)
{
  struct counter *counter = opaque;

  counter->n += ntohs (c->server.v4.sin_port) == counter->port;
}

unsigned
nfs_count_recorded (const struct serve_addresses *addresses, int state)
{
  struct counter counter = {.port = serve_nfs_port ()};

  SERVE_FOR (one, addresses)
    each_recorded (one, state, count, &counter);
  return counter.n;
}

unsigned
nfs_count_connected (const struct serve_addresses *addresses)
{
  struct counter counter = {.port = serve_nfs_port ()};

  SERVE_FOR (one, addresses) {
    AUTO_FREE char *table = connections_load (
        one->ip.any.sa_family == AF_INET6 ? CONNECTIONS_V6 : CONNECTIONS_V4);

    connections_each (table ?: "", one, count, &counter);
  }
  return counter.n;
}
