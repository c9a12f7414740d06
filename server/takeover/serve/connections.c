#include "serve/connections.h"
#include "serve/serve.h"
#include "lib/cleanup.h"

#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void *
connection_bytes (union serve_socket *ip)
{
  return ip->any.sa_family == AF_INET ? (void *)&ip->v4.sin_addr
                                      : (void *)&ip->v6.sin6_addr;
}

/* The port is at the same place in both families. */
void
connection_set_ports (struct connection *c, const char *ours,
                      const char *theirs, int base)
{
  c->server.v4.sin_port = htons ((uint16_t)strtoul (ours, NULL, base));
  c->client.v4.sin_port = htons ((uint16_t)strtoul (theirs, NULL, base));
}

char *
connections_load (const char *path)
{
  AUTO_FCLOSE FILE *file = fopen (path, "re");
  char *text = NULL;
  size_t size;

  if (file && getdelim (&text, &size, '\0', file) != -1)
    return text;
  free (text);
  return NULL;
}

/* The kernel prints an address as words of 32 bits in the machine's order. */
static void
parse_address (const char *hex, union serve_socket *ip)
{
  uint32_t *words;

  ip->any.sa_family = strlen (hex) == 8 ? AF_INET : AF_INET6;
  words = connection_bytes (ip);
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

void
connections_each (const char *table, const struct serve_address *address,
                  connection_visitor *visit, void *opaque)
{
  char line[128], local[33], ours[5], remote[33], theirs[5], state[3];

  while ((table = strchr (table, '\n'))) {
    struct connection c = {.server.v6 = {0}, .client.v6 = {0}};

    snprintf (line, sizeof line, "%.127s", ++table);
    if (sscanf (line, "%*s %32[^:]:%4s %32[^:]:%4s %2s", local, ours, remote,
                theirs, state) != 5 ||
        strtoul (state, NULL, 16) != TCP_ESTABLISHED)
      continue;
    parse_address (local, &c.server);
    parse_address (remote, &c.client);
    connection_set_ports (&c, ours, theirs, 16);
    if (!is_loopback (&c.client) &&
        (!address || serve_address_is (address, &c.server)))
      visit (&c, opaque);
  }
}
