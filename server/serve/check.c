/* Whether the services could start on this machine. */
#include "serve/serve.h"
#include "lib/run.h"
#include "lib/host.h"

#include <errno.h>
#include <ifaddrs.h>
#include <libgen.h>
#include <mntent.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/un.h>
#include <unistd.h>

struct checking {
  const struct serve_config *config;
  serve_problem *problem;
  void *opaque;
  unsigned problems;
  bool partial; /* the next problem is */
};

static void __attribute__ ((format (printf, 2, 3)))
report (struct checking *checking, const char *format, ...)
{
  char line[2 * PATH_MAX];
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (line, sizeof line, format, arguments);
  va_end (arguments);
  checking->problem (checking->opaque, line, checking->partial);
  checking->problems++;
}

static bool
rpcbind_is_masked (void)
{
  static const char *const units[] = {"/etc/systemd/system/rpcbind.socket",
                                      "/etc/systemd/system/rpcbind.service",
                                      "/run/systemd/system/rpcbind.socket",
                                      "/run/systemd/system/rpcbind.service"};
  char target[PATH_MAX];

  for (size_t i = 0; i < sizeof units / sizeof *units; i++)
    if (realpath (units[i], target) && strcmp (target, "/dev/null") == 0)
      return true;
  return false;
}

bool
serve_rpcbind_listens (void)
{
  const struct sockaddr_un name = {AF_UNIX, "/run/rpcbind.sock"};
  int fd = socket (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  bool listens;

  if (fd == -1)
    return false;
  listens = connect (fd, (const struct sockaddr *)&name, sizeof name) == 0 ||
            errno == EAGAIN;
  close (fd);
  return listens;
}

int
serve_link_flags (const struct serve_address *address)
{
  int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), flags = -1;
  struct ifreq request = {0};

  if (fd == -1)
    return -1;
  memcpy (request.ifr_name, address->interface, IF_NAMESIZE);
  if (ioctl (fd, SIOCGIFFLAGS, &request) == 0)
    flags = (unsigned short)request.ifr_flags;
  close (fd);
  return flags;
}

bool
serve_address_is_here (const struct serve_address *address)
{
  const union serve_socket *ours = &address->ip;
  struct ifaddrs *all;
  bool found = false;

  if (getifaddrs (&all) == -1)
    return false;
  for (const struct ifaddrs *one = all; one && !found; one = one->ifa_next) {
    const union serve_socket *ip = (const void *)one->ifa_addr;

    if (ip && ip->any.sa_family == ours->any.sa_family)
      found = ip->any.sa_family == AF_INET
                  ? ip->v4.sin_addr.s_addr == ours->v4.sin_addr.s_addr
                  : IN6_ARE_ADDR_EQUAL (&ip->v6.sin6_addr, &ours->v6.sin6_addr);
  }
  freeifaddrs (all);
  return found;
}

unsigned
serve_count_here (const struct serve_addresses *list)
{
  unsigned n = 0;

  SERVE_FOR (one, list)
    n += serve_address_is_here (one);
  return n;
}

enum fault { NO_FAULT, LINK_DOWN, NO_IPV6, NO_INTERFACE };

static enum fault
fault_of (const struct serve_address *address)
{
  int flags = serve_link_flags (address);
  char path[PATH_MAX], off[8];

  if (flags == -1)
    return NO_INTERFACE;
  snprintf (path, sizeof path, "/proc/sys/net/ipv6/conf/%s/disable_ipv6",
            address->interface);
  if (address->ip.any.sa_family == AF_INET6 &&
      (!host_line (path, off, sizeof off) || strcmp (off, "0") != 0))
    return NO_IPV6;
  return flags & IFF_RUNNING ? NO_FAULT : LINK_DOWN;
}

static void
report_fault (struct checking *checking, const struct serve_address *address,
              enum fault fault)
{
  const char *file = checking->config->file;

  if (fault == NO_INTERFACE)
    report (
        checking,
        "%s: serve-address %s: this machine has no interface %s; see ip link",
        file, address->text, address->interface);
  else if (fault == NO_IPV6)
    report (checking, "%s: serve-address %s: IPv6 is off on %s; enable it",
            file, address->text, address->interface);
  else if (fault == LINK_DOWN)
    report (checking,
            "%s: serve-address %s: the link of %s is down; see ip link", file,
            address->text, address->interface);
}

/* Report the faults from LEAST on. */
static void
check_addresses (struct checking *checking, enum fault least)
{
  const struct serve_addresses *all = &checking->config->addresses;

  SERVE_FOR (one, all)
    checking->partial |= fault_of (one) < least;
  SERVE_FOR (one, all) {
    enum fault fault = fault_of (one);

    if (fault >= least)
      report_fault (checking, one, fault);
  }
  checking->partial = false;
}

static void
check_nfs_address (struct checking *checking)
{
  if (checking->config->nfs[0] && checking->config->addresses.n == 0)
    report (checking,
            "%s: serve-nfs needs the address that the clients mount; add "
            "serve-address=ADDRESS/PREFIX INTERFACE",
            checking->config->file);
}

static void
check_nfs (struct checking *checking)
{
  static const char *const programs[] = {"rpc.nfsd", "rpc.mountd", "exportfs",
                                         "nfsdcld",  "rpc.statd",  "sm-notify"};
  const struct serve_config *config = checking->config;
  char file[PATH_MAX];

  if (!config->nfs[0])
    return;
  check_nfs_address (checking);
  for (size_t i = 0; i < sizeof programs / sizeof *programs; i++)
    if (!serve_find_program (programs[i], file)) {
      report (checking,
              "%s: serve-nfs: %s is not installed; install nfs-kernel-server",
              config->file, programs[i]);
      return;
    }
  if ((!serve_find_program ("rpcbind", file) || rpcbind_is_masked ()) &&
      !serve_rpcbind_listens () && serve_nfs_has_v3 ())
    report (
        checking,
        "%s: serve-nfs: NFSv3 needs rpcbind; %s, or set vers3=n in nfs.conf",
        config->file,
        rpcbind_is_masked () ? "run systemctl unmask rpcbind.socket rpcbind"
                             : "install it");
}

static void
check_other_volumes (struct checking *checking)
{
  const struct serve_config *config = checking->config;
  char directory[PATH_MAX], other[PATH_MAX];

  snprintf (directory, sizeof directory, "%s", config->file);
  if (serve_find_nfs (dirname (directory), config->volume, other))
    report (checking,
            "%s: serve-nfs is also in %s, but a machine can serve NFS for one "
            "volume only; remove one of the two",
            config->file, other);
}

/* The kernel's lock manager is shared with the NFS client.  While a mount uses
 * it, it starts no grace period for the server, and keeps the server's locks.
 */
static void
check_client_mounts (struct checking *checking)
{
  FILE *mounts = setmntent ("/proc/self/mounts", "re");
  const struct mntent *mount;

  if (!mounts)
    return;
  while ((mount = getmntent (mounts)))
    if (strcmp (mount->mnt_type, "nfs") == 0 && !hasmntopt (mount, "nolock") &&
        serve_nfs_has_v3 ())
      report (checking,
              "%s: serve-nfs: %s is an NFSv3 mount with locking, which keeps "
              "clients from reclaiming their locks; mount it with nolock or "
              "vers=4",
              checking->config->file, mount->mnt_dir);
  endmntent (mounts);
}

unsigned
serve_check_config (const struct serve_config *config, serve_problem *problem,
                    void *opaque)
{
  struct checking checking = {config, problem, opaque, 0, false};

  check_addresses (&checking, LINK_DOWN);
  check_nfs (&checking);
  if (config->nfs[0]) {
    check_other_volumes (&checking);
    check_client_mounts (&checking);
  }
  return checking.problems;
}

unsigned
serve_check (const char *file, serve_problem *problem, void *opaque)
{
  struct serve_config config;
  char why[SERVE_WHY];

  if (!serve_configure (&config, file, why)) {
    problem (opaque, why, false);
    return 1;
  }
  return serve_check_config (&config, problem, opaque);
}

static void
complain_once (void *opaque, const char *line, bool partial)
{
  int *status = opaque;

  if (*status == TL_DONE && !partial)
    *status = serve_complain (TL_FAILED, "%s", line);
}

int
serve_can_start (const struct serve_config *config)
{
  int status = TL_DONE;
  struct checking checking = {config, complain_once, &status, 0, false};

  check_addresses (&checking, NO_INTERFACE);
  check_nfs (&checking);
  return status;
}

int
serve_can_change (const struct serve_config *config,
                  const struct serve_addresses *before)
{
  int status = TL_DONE;
  struct checking checking = {config, complain_once, &status, 0, false};

  check_nfs_address (&checking);
  SERVE_FOR (one, &config->addresses)
    if (!serve_list_find (before, one) && serve_address_is_here (one))
      report (&checking, SERVE_ALREADY_HAS, config->file, one->text);
    else if (!serve_list_has (before, one))
      report_fault (&checking, one, fault_of (one));
  return status;
}
