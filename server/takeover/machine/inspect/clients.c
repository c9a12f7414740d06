/* The NFS clients that would not follow the floating addresses. */
#include "machine/inspect/inspect.h"
#include "serve/serve.h"
#include "serve/connections.h"
#include "lib/cleanup.h"

#include <arpa/inet.h>
#include <stdcountof.h>

#define NFS_PORT 2049

struct search {
  struct inspection *into;
  json_t *seen; /* the addresses of clients: whether they have been named */
  struct serve_addresses floating;
  unsigned long port;
};

static const char *
text_of (union serve_socket *ip, char text[INET6_ADDRSTRLEN])
{
  return inet_ntop (ip->any.sa_family, connection_bytes (ip), text,
                    INET6_ADDRSTRLEN);
}

static void
judge (struct connection *c, void *opaque)
{
  char client[INET6_ADDRSTRLEN], server[INET6_ADDRSTRLEN];
  const struct search *s = opaque;
  bool stays = true;

  if (ntohs (c->server.v4.sin_port) != s->port ||
      status_is_true (s->seen, text_of (&c->client, client)))
    return;
  SERVE_FOR (one, &s->floating)
    stays = stays && !serve_address_is (one, &c->server);
  json_object_set_new (s->seen, client, json_boolean (stays));
  if (stays)
    inspect_also (s->into, TL_FINDING_OWN_ADDRESS, "%s (at %s)", client,
                  text_of (&c->server, server));
}

/* An idle NFSv3 client closes its connection.  rpc.mountd records it as
 * CLIENT:PATH:COUNT, with semicolons in an IPv6 address, but does not record
 * the server's address.
 */
static void
add_idle (const struct search *s)
{
  AUTO_FCLOSE FILE *file = fopen (serve_nfs_table ("rmtab"), "re");
  char line[PATH_MAX];

  while (file && fgets (line, sizeof line, file)) {
    const char *count = strrchr (line, ':');

    if (!count || strtoul (count + 1, NULL, 0) == 0)
      continue;
    *strchrnul (line, ':') = '\0';
    for (char *at; (at = strchr (line, ';'));)
      *at = ':';
    if (!json_object_get (s->seen, line))
      inspect_also (s->into, TL_FINDING_OWN_ADDRESS,
                    "%s (if it still has its NFSv3 mount)", line);
    json_object_set_new (s->seen, line, json_true ());
  }
}

void
inspect_clients (const struct requiring *r)
{
  static const char *const tables[] = {CONNECTIONS_V4, CONNECTIONS_V6};
  struct search s = {.into = r->into, .port = NFS_PORT};
  const json_t *setting;

  if (!r->m->config || !r->m->config->serve_nfs)
    return;
  s.seen = json_object ();
  serve_list_parse (&s.floating, r->m->config->serve_address);
  FOR_REQUIRED (r->list, "nfs", setting)
    if (strcmp (require_text (setting, 1), "nfsd port") == 0)
      s.port = strtoul (require_text (setting, 2), NULL, 10) ?: NFS_PORT;
  for (size_t i = 0; i < countof (tables); i++) {
    AUTO_FREE char *table = connections_load (host_path ("%s", tables[i]));

    connections_each (table ?: "", NULL, judge, &s);
  }
  if (r->m->unadopted)
    add_idle (&s);
  json_decref (s.seen);
}
