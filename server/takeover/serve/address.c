/* The floating addresses.  A note in /run says what was added, since the
 * configuration may have changed by the time of the stop.
 */
#include "serve/health.h"
#include "serve/serve.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/cleanup.h"
#include "lib/host.h"

#include <errno.h>
#include <fcntl.h>
#include <netlink/route/addr.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char *
note_of (const struct serve_config *config)
{
  return host_path (SERVE_ADDRESS_NOTE, config->volume);
}

static const char *
list_of (const struct serve_config *config)
{
  return host_path (SERVE_ADDRESS_LIST, config->volume);
}

static struct nl_addr *
local_of (const struct serve_address *address)
{
  return allocated (
      address->ip.any.sa_family == AF_INET6
          ? nl_addr_build (AF_INET6, &address->ip.v6.sin6_addr, 16)
          : nl_addr_build (AF_INET, &address->ip.v4.sin_addr, 4));
}

int
serve_address_add (const struct serve_address *address)
{
  struct nl_addr *local = local_of (address);
  struct rtnl_addr *entry = allocated (rtnl_addr_alloc ());
  struct nl_sock *kernel = allocated (nl_socket_alloc ());
  int r;

  rtnl_addr_set_local (entry, local);
  rtnl_addr_set_prefixlen (entry, (int)address->prefix);
  rtnl_addr_set_ifindex (entry, (int)if_nametoindex (address->interface));
  if (address->ip.any.sa_family == AF_INET6) {
    rtnl_addr_set_flags (entry, IFA_F_NODAD);
    /* Deprecated, so that this machine's own connections do not use it. */
    rtnl_addr_set_preferred_lifetime (entry, 0);
    rtnl_addr_set_valid_lifetime (entry, UINT32_MAX);
  }
  r = nl_connect (kernel, NETLINK_ROUTE)
          ?: rtnl_addr_add (kernel, entry, NLM_F_REPLACE);
  nl_addr_put (local);
  rtnl_addr_put (entry);
  nl_socket_free (kernel);
  return r;
}

/* The peer is about to add ADDRESS, so it must go whatever its prefix is now.
 * rtnl_addr_delete would add IFA_ADDRESS, which makes the kernel compare that.
 */
static int
delete_entry (const struct serve_address *address)
{
  struct ifaddrmsg head = {.ifa_family = address->ip.any.sa_family,
                           .ifa_prefixlen = address->prefix,
                           .ifa_index = if_nametoindex (address->interface)};
  struct nl_addr *local = local_of (address);
  struct nl_msg *message = allocated (nlmsg_alloc_simple (RTM_DELADDR, 0));
  struct nl_sock *kernel = allocated (nl_socket_alloc ());
  int r;

  nlmsg_append (message, &head, sizeof head, NLMSG_ALIGNTO);
  nla_put_addr (message, IFA_LOCAL, local);
  r = nl_connect (kernel, NETLINK_ROUTE) ?: nl_send_sync (kernel, message);
  nl_addr_put (local);
  nl_socket_free (kernel);
  return r;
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
  AUTO_CLOSE int fd = -1;
  int r;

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
  r = delete_entry (address);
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
