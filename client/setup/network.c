/* The nodes' names and addresses.  Nothing here sends a packet. */
#include "setup/setup.h"
#include "serve/serve.h"

#include "config/addresses.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/in6.h>
#include <sys/utsname.h>

#define PORT 10810

struct setup_peer
setup_parse_peer (const char *text)
{
  const char *equals = strchr (text, '='), *host = equals ? equals + 1 : text;
  char full[SETUP_LINE], error[SETUP_LINE];
  struct setup_peer peer = {0};

  if (equals) {
    snprintf (peer.name, sizeof peer.name, "%.*s", (int)(equals - text), text);
    if (equals - text >= TL_NAME_SIZE || !tl_name_valid (peer.name))
      GIVE_UP (TL_USAGE,
               "--peer %s: a name has 1 to 63 letters, digits, '.', '_' or '-'",
               text);
  }
  if (tl_address_parse (host, &peer.address, error, sizeof error) == 0)
    return peer;
  snprintf (full, sizeof full,
            host[0] != '[' && strchr (host, ':') ? "[%s]:1" : "%s:1", host);
  if (tl_address_parse (full, &peer.address, error, sizeof error) == -1)
    GIVE_UP (TL_USAGE,
             "--peer %s: expected the peer's name and its numeric address on "
             "the replication link, such as beta=10.0.0.2",
             text);
  tl_address_set_port (&peer.address, 0);
  return peer;
}

/* ---- The replication link ---- */

/* What this machine's other volumes tell. */
struct neighbours {
  struct setup_job *job;
  struct setup_peer *peer;
  unsigned port; /* above all of theirs */
};

static void
learn (void *opaque, const char *file, const char *volume)
{
  struct neighbours *known = opaque;
  struct tl_addresses listen, peers;
  struct tl_parameters p;
  char error[SETUP_LINE];

  if (strcmp (volume, known->job->volume) == 0)
    return; /* its file is being corrected */
  if (volume_read (&p, file, volume, false, error, sizeof error) &&
      tl_addresses_parse (p.config.listen, &listen, error, sizeof error) == 0 &&
      tl_addresses_parse (p.config.peer, &peers, error, sizeof error) == 0) {
    for (unsigned i = 0; i < listen.n; i++)
      if (tl_address_port (&listen.at[i]) >= known->port)
        known->port = tl_address_port (&listen.at[i]) + 1;
    if (!known->job->name[0])
      snprintf (known->job->name, TL_NAME_SIZE, "%s", p.config.node);
    if (!known->peer->name[0] &&
        tl_addresses_find (&peers, &known->peer->address) != -1)
      memcpy (known->peer->name, lines_of_peer (&p, p.config.node)->node,
              TL_NAME_SIZE);
  }
  tl_parameters_clear (&p);
}

/* The source address of the route to PEER, but not a temporary one. */
static struct tl_address
source_for (const struct tl_address *peer, const char *text)
{
  struct tl_address own = {.length = sizeof own.storage};
  int fd = socket (peer->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  int lasting = IPV6_PREFER_SRC_PUBLIC;

  if (peer->storage.ss_family == AF_INET6)
    setsockopt (fd, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &lasting,
                sizeof lasting);
  if (fd == -1 ||
      connect (fd, (const struct sockaddr *)&peer->storage, peer->length) ==
          -1 ||
      getsockname (fd, (struct sockaddr *)&own.storage, &own.length) == -1)
    GIVE_UP (TL_FAILED, "--peer %s: %m; bring the replication link up first",
             text);
  close (fd);
  if (tl_address_same_host (&own, peer))
    GIVE_UP (TL_USAGE,
             "--peer %s is this machine; give the other machine's address",
             text);
  if (tl_address_zone (&own))
    GIVE_UP (TL_FAILED,
             "--peer %s: this machine has only a link-local address there; "
             "configure another address first",
             text);
  tl_address_set_port (&own, tl_address_port (peer));
  return own;
}

/* Such as node-10.0.0.2, from ADDRESS:PORT. */
static void
name_after (const char *address, char name[TL_NAME_SIZE])
{
  bool six = address[0] == '[';

  snprintf (name, TL_NAME_SIZE, "node-%.*s",
            (int)strcspn (address + six, six ? "]" : ":"), address + six);
  for (char *colon; (colon = strchr (name, ':'));)
    *colon = '-';
}

void
setup_propose_link (struct setup_job *job)
{
  struct setup_peer peer = setup_parse_peer (job->peer);
  struct neighbours known = {job, &peer, PORT};
  char here[TL_ADDRESS_TEXT], there[TL_ADDRESS_TEXT];
  struct tl_address own;
  struct utsname host;

  if (tl_address_zone (&peer.address) || tl_address_homeless (&peer.address))
    GIVE_UP (TL_USAGE,
             "--peer %s: a link-local address needs each machine's interface; "
             "give listen@NODE= and peer@NODE= for both nodes instead",
             job->peer);
  volume_each_file (host_path (TL_CONFIG_DIRECTORY), "", ".conf", learn,
                    &known);
  if (tl_address_port (&peer.address) == 0)
    tl_address_set_port (&peer.address, known.port);
  own = source_for (&peer.address, job->peer);
  tl_address_format (&own, here);
  tl_address_format (&peer.address, there);
  if (!job->name[0] && uname (&host) == 0)
    sscanf (host.nodename, "%63[^.]", job->name);
  if (!tl_name_valid (job->name))
    name_after (here, job->name);
  if (!peer.name[0])
    name_after (there, peer.name);
  if (strcasecmp (job->name, peer.name) == 0)
    GIVE_UP (TL_USAGE,
             "--peer %s: this machine is %s; give the other machine's name",
             job->peer, job->name);
  lines_add (&job->lines, "listen", job->name, here);
  lines_add (&job->lines, "listen", peer.name, there);
}

/* ---- Which node this machine is ---- */

/* Does this machine have one of the addresses in LIST?  Those that every
 * machine has count only with COMMON.
 */
static bool
has_address (const char *list, bool common)
{
  struct tl_addresses all;
  char error[SETUP_LINE];

  if (!list || tl_addresses_parse (list, &all, error, sizeof error) == -1)
    return false;
  for (const struct tl_address *at = all.at; at < all.at + all.n; at++)
    if (tl_address_loopback (at) || tl_address_wildcard (at)
            ? common
            : tl_address_local (at))
      return true;
  return false;
}

void
setup_name_by_address (struct setup_job *job, const struct tl_side sides[2])
{
  bool first = has_address (sides[0].given[TL_KEY_LISTEN].text, false);
  bool second = has_address (sides[1].given[TL_KEY_LISTEN].text, false);

  if (first == second)
    GIVE_UP (TL_FAILED,
             "the addresses do not show whether this machine is %s or %s; give "
             "--node NAME",
             sides[0].node, sides[1].node);
  memcpy (job->name, sides[second].node, TL_NAME_SIZE);
}

void
setup_require_addresses (const struct setup_job *job)
{
  const struct tl_node_config *config = &job->parameters.config;

  if (has_address (config->peer, false))
    GIVE_UP (TL_REFUSED,
             "this machine has the peer's address %s, so it is not %s; run "
             "this on the other machine, or correct %s",
             config->peer, config->node,
             !job->parameters.sides[0].node[0] ? "node= and the addresses"
             : job->facts.named                ? TL_NODE_FILE
                                               : "--node");
  /* A node that runs already may have lost its link. */
  if (!(job->facts.named && job->facts.units) &&
      !has_address (config->listen, true))
    GIVE_UP (TL_FAILED,
             "this machine lacks the address of %s, %s; bring the replication "
             "link up first",
             config->node, config->listen);
}

/* ---- The floating address ---- */

static const unsigned char *
bytes_of (const void *address)
{
  const struct sockaddr_in6 *six = address;
  const struct sockaddr_in *four = address;

  return four->sin_family == AF_INET ? (const unsigned char *)&four->sin_addr
                                     : six->sin6_addr.s6_addr;
}

static bool
is_in_network (const struct sockaddr *own, const struct serve_address *floating)
{
  const struct sockaddr *other = &floating->ip.any;

  if (!own || own->sa_family != other->sa_family ||
      floating->prefix > (own->sa_family == AF_INET ? 32 : 128))
    return false;
  for (unsigned bit = 0; bit < floating->prefix; bit++)
    if ((bytes_of (own)[bit / 8] ^ bytes_of (other)[bit / 8]) & 0x80 >> bit % 8)
      return false;
  return true;
}

/* The only interface in the network of FLOATING, or empty. */
static void
find_interface (const struct serve_address *floating, char name[IF_NAMESIZE])
{
  struct ifaddrs *all;
  unsigned found = 0;

  name[0] = '\0';
  if (getifaddrs (&all) == -1)
    return;
  for (const struct ifaddrs *at = all; at; at = at->ifa_next)
    if (is_in_network (at->ifa_addr, floating)) {
      char own[IF_NAMESIZE] = "";

      sscanf (at->ifa_name, "%15[^:]", own); /* without a label */
      found += strcmp (own, name) != 0;
      memcpy (name, own, sizeof own);
    }
  freeifaddrs (all);
  if (found != 1)
    name[0] = '\0';
}

static void
want_address (struct setup_job *job, const char *entry)
{
  char value[SETUP_LINE], interface[IF_NAMESIZE];
  struct serve_address floating;

  if (strchr (entry, ' ')) {
    lines_add (&job->wanted, "serve-address", NULL, entry);
    return;
  }
  snprintf (value, sizeof value, "%s any", entry);
  if (!serve_parse_address (&floating, value))
    GIVE_UP (TL_USAGE,
             "--address %s: expected ADDRESS/PREFIX, such as 192.0.2.10/24",
             entry);
  find_interface (&floating, interface);
  if (!interface[0])
    GIVE_UP (TL_FAILED,
             "no single interface is in the network of %s; give --address '%s "
             "INTERFACE'",
             entry, entry);
  snprintf (value, sizeof value, "%s %s", entry, interface);
  lines_add (&job->wanted, "serve-address", NULL, value);
}

void
setup_want_address (struct setup_job *job)
{
  char *copy = allocated (strdup (job->address)), *rest = copy;
  const char *entry;

  while ((entry = strsep (&rest, ",")))
    want_address (job, entry + strspn (entry, " "));
  free (copy);
}

/* The first move would take such an address away from its machine. */
void
setup_require_unused (const struct tl_node_config *config)
{
  struct tl_address address = {.length = sizeof (struct sockaddr_in6)};
  struct serve_addresses floating;
  struct tl_addresses peers;
  char error[SETUP_LINE];

  serve_list_parse (&floating, config->serve_address);
  SERVE_FOR (one, &floating) {
    memcpy (&address.storage, &one->ip, sizeof one->ip);
    if (tl_address_local (&address) ||
        (tl_addresses_parse (config->peer, &peers, error, sizeof error) == 0 &&
         tl_addresses_find (&peers, &address) != -1))
      GIVE_UP (TL_REFUSED,
               "%s is a machine's own address; the address that moves with the "
               "pool must be unused",
               one->text);
  }
}
