/* The floating addresses.  A note in /run says what was added, since the
 * configuration may have changed by the time of the stop.
 */
#include "serve/health.h"
#include "serve/serve.h"
#include "lib/child.h"
#include "lib/host.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char *
note_of (const struct serve_config *config)
{
  return host_path (SERVE_ADDRESS_NOTE, config->volume);
}

/* It outlasts the note, because a note alone means an earlier release. */
static const char *
list_of (const struct serve_config *config)
{
  return host_path (SERVE_ADDRESS_LIST, config->volume);
}

static int
describe (struct nl_msg *message, const struct serve_address *address)
{
  /* Deprecated, so that this machine's own connections do not use it. */
  const struct ifa_cacheinfo life = {.ifa_prefered = 0, .ifa_valid = ~0U};
  bool v6 = address->ip.any.sa_family == AF_INET6;
  struct ifaddrmsg head = {.ifa_family = address->ip.any.sa_family,
                           .ifa_prefixlen = address->prefix,
                           .ifa_flags = v6 ? IFA_F_NODAD : 0,
                           .ifa_index = if_nametoindex (address->interface)};
  int r = nlmsg_append (message, &head, sizeof head, NLMSG_ALIGNTO);

  if (r < 0)
    return r;
  if (!v6)
    return nla_put (message, IFA_LOCAL, 4, &address->ip.v4.sin_addr);
  r = nla_put (message, IFA_LOCAL, 16, &address->ip.v6.sin6_addr);
  return r < 0 ? r : nla_put (message, IFA_CACHEINFO, sizeof life, &life);
}

/* 0, or an error of libnl. */
static int
change (const struct serve_address *address, int type, int flags)
{
  struct nl_msg *message = nlmsg_alloc_simple (type, flags);
  struct nl_sock *kernel = nl_socket_alloc ();
  int r = message && kernel ? describe (message, address) : -NLE_NOMEM;

  if (r >= 0)
    r = nl_connect (kernel, NETLINK_ROUTE);
  if (r >= 0)
    r = nl_send_auto (kernel, message);
  if (r >= 0)
    r = nl_wait_for_ack (kernel);
  nlmsg_free (message);
  nl_socket_free (kernel);
  return r;
}

int
serve_address_add (const struct serve_address *address)
{
  return change (address, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE);
}

/* The stop must not remove an address that this machine needs. */
static void
select_unused (const struct serve_config *config, struct serve_addresses *ours)
{
  ours->n = 0;
  SERVE_FOR (one, &config->addresses)
    if (serve_address_is_taken (config, one))
      serve_complain (TL_FAILED, SERVE_ALREADY_HAS, config->file, one->text);
    else
      ours->at[ours->n++] = *one;
}

static bool
add_and_announce (const struct serve_config *config,
                  const struct serve_address *address)
{
  int r = serve_address_add (address);

  if (r < 0)
    serve_complain (
        TL_FAILED, "cannot add %s to %s: %s; run twinlog check %s --services",
        address->text, address->interface, nl_geterror (r), config->file);
  else if (!serve_announce (address))
    serve_complain (TL_DONE,
                    "cannot announce %s on %s: %m; clients will find it when "
                    "their neighbour caches expire",
                    address->text, address->interface);
  return r >= 0;
}

/* One address is enough; the keeper adds the others when it can. */
int
serve_address_start (const struct serve_config *config)
{
  struct serve_addresses ours;
  bool any = false;
  int r, fd;

  if (config->addresses.n == 0)
    return TL_DONE;
  r = serve_can_start (config);
  if (r == TL_DONE)
    r = serve_address_stop (config);
  if (r != TL_DONE)
    return r;
  select_unused (config, &ours);
  if (ours.n == 0)
    return TL_FAILED;
  if (!serve_list_store (&config->addresses, list_of (config), true) ||
      !serve_list_store (&ours, note_of (config), true))
    return serve_complain (TL_FAILED, "cannot write %s: %m; run this as root",
                           note_of (config));
  SERVE_FOR (one, &ours)
    any |= add_and_announce (config, one);
  if (!any) {
    serve_address_stop (config);
    return TL_FAILED;
  }
  fd = open (note_of (config), O_PATH | O_CLOEXEC);
  if (fd == -1)
    return serve_complain (TL_FAILED, "cannot open %s: %m", note_of (config));
  if (child_fork (CHILD_OUTLIVES) == 0)
    serve_keep (config, &ours, fd);
  close (fd);
  return TL_DONE;
}

/* By default, the removal of the first IPv4 address of a subnet also removes
 * the others, such as the address of another volume.
 */
int
serve_address_remove (const struct serve_address *address)
{
  char path[PATH_MAX], before[8];
  bool changed;
  int r;

  snprintf (path, sizeof path, "/proc/sys/net/ipv4/conf/%s/promote_secondaries",
            address->interface);
  changed = host_line (path, before, sizeof before) &&
            strcmp (before, "0") == 0 && serve_write (path, "1");
  r = change (address, RTM_DELADDR, 0);
  if (changed)
    serve_write (path, "0");
  return r;
}

int
serve_address_stop (const struct serve_config *config)
{
  struct serve_addresses ours = {0};
  int status = TL_DONE;

  if (!serve_list_load (&ours, note_of (config)) && errno != EINVAL)
    return errno == ENOENT ? TL_DONE
                           : serve_complain (TL_FAILED, "cannot read %s: %m",
                                             note_of (config));
  SERVE_FOR (one, &ours) {
    int r = serve_address_remove (one);

    if (r < 0 && serve_address_is_here (one))
      status = serve_complain (
          TL_FAILED, "cannot remove %s from %s: %s; use ip address del",
          one->text, one->interface, nl_geterror (r));
  }
  if (status != TL_DONE)
    return status;
  unlink (note_of (config));
  unlink (list_of (config));
  /* A keeper that still runs may have added one before the note was gone. */
  SERVE_FOR (one, &ours)
    if (serve_address_is_here (one))
      serve_address_remove (one);
  health_remove (config->volume, SERVICE_ADDRESS);
  return TL_DONE;
}
