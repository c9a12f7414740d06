/* Records the clients' TCP connections, and tickles them after a move.  The
 * file has lines of SERVER-PORT CLIENT CLIENT-PORT, below a heading "#
 * ADDRESS/PREFIX #". An earlier release skips a heading of that form, and
 * writes none.
 */
#include "serve/nfs.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct connection {
  union serve_socket server, client;
};

typedef void visitor (struct connection *connection, void *opaque);

static void *
bytes_of (union serve_socket *ip)
{
  return ip->any.sa_family == AF_INET ? (void *)&ip->v4.sin_addr
                                      : (void *)&ip->v6.sin6_addr;
}

/* The port is at the same place in both families. */
static void
set_ports (struct connection *c, const char *ours, const char *theirs, int base)
{
  c->server.v4.sin_port = htons ((uint16_t)strtoul (ours, NULL, base));
  c->client.v4.sin_port = htons ((uint16_t)strtoul (theirs, NULL, base));
}

static void
each_recorded (const struct serve_address *address, int state, visitor *visit,
               void *opaque)
{
  int fd = openat (state, SERVE_CONNECTIONS, O_RDONLY | O_CLOEXEC);
  FILE *list = fd == -1 ? NULL : fdopen (fd, "r");
  struct connection c = {address->ip, address->ip};
  char ours[6], ip[INET6_ADDRSTRLEN], theirs[6];
  bool applies = true;

  if (!list)
    return;
  while (fscanf (list, "%5s %45s %5s", ours, ip, theirs) == 3)
    if (ours[0] == '#') {
      ip[strcspn (ip, "/")] = '\0';
      applies = strcmp (ip, address->text) == 0;
    } else if (applies && inet_pton (c.client.any.sa_family, ip,
                                     bytes_of (&c.client)) == 1) {
      set_ports (&c, ours, theirs, 10);
      visit (&c, opaque);
    }
  fclose (list);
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

/* The kernel prints an address as words of 32 bits in the machine's order. */
static void
parse_words (const char *hex, uint32_t words[4])
{
  memset (words, 0, 4 * sizeof *words);
  for (size_t i = 0; i < strlen (hex) / 8; i++) {
    char word[9] = "";

    memcpy (word, hex + 8 * i, 8);
    words[i] = (uint32_t)strtoul (word, NULL, 16);
  }
}

static bool
is_loopback (const union serve_socket *ip)
{
  return ip->any.sa_family == AF_INET
             ? ntohl (ip->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET
             : IN6_IS_ADDR_LOOPBACK (&ip->v6.sin6_addr);
}

static void
print (struct connection *c, void *list)
{
  char ip[INET6_ADDRSTRLEN];

  fprintf (
      list, "%u %s %u\n", ntohs (c->server.v4.sin_port),
      inet_ntop (c->client.any.sa_family, bytes_of (&c->client), ip, sizeof ip),
      ntohs (c->client.v4.sin_port));
}

/* TABLE is the text of /proc/net/tcp or tcp6. */
static void
print_established (const struct serve_address *address, const char *table,
                   FILE *list)
{
  struct connection c = {address->ip, address->ip};
  size_t size = c.server.any.sa_family == AF_INET ? 4 : 16;
  char line[128], local[33], ours[5], remote[33], theirs[5], state[3];
  uint32_t words[4];

  while ((table = strchr (table, '\n'))) {
    snprintf (line, sizeof line, "%.127s", ++table);
    if (sscanf (line, "%*s %32[^:]:%4s %32[^:]:%4s %2s", local, ours, remote,
                theirs, state) != 5 ||
        strtoul (state, NULL, 16) != TCP_ESTABLISHED)
      continue;
    parse_words (local, words);
    if (memcmp (words, bytes_of (&c.server), size) != 0)
      continue;
    parse_words (remote, words);
    memcpy (bytes_of (&c.client), words, size);
    set_ports (&c, ours, theirs, 16);
    if (!is_loopback (&c.client))
      print (&c, list);
  }
}

/* To be freed; or NULL. */
static char *
load_table (bool v6)
{
  FILE *file = fopen (v6 ? "/proc/net/tcp6" : "/proc/net/tcp", "re");
  char *text = NULL;
  size_t size;

  if (!file)
    return NULL;
  if (getdelim (&text, &size, '\0', file) == -1) {
    free (text);
    text = NULL;
  }
  fclose (file);
  return text;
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

    tables[v6] = tables[v6] ?: load_table (v6);
    fprintf (list, "# %s/%u #\n", one->text, one->prefix);
    if (tables[v6] && is_tickled (tickles, one) && serve_address_is_here (one))
      print_established (one, tables[v6], list);
    else
      each_recorded (one, state, print, list);
  }
  fclose (list);
  free (tables[0]);
  free (tables[1]);
  return text;
}
