/* Whether the services could start on this machine. */
#include "serve/serve.h"

#include <libgen.h>
#include <mntent.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

struct checking {
  const struct serve_config *config;
  void (*problem) (void *opaque, const char *line);
  void *opaque;
  unsigned problems;
};

static void __attribute__ ((format (printf, 2, 3)))
report (struct checking *checking, const char *format, ...)
{
  char line[2 * PATH_MAX];
  va_list arguments;

  va_start (arguments, format);
  vsnprintf (line, sizeof line, format, arguments);
  va_end (arguments);
  checking->problem (checking->opaque, line);
  checking->problems++;
}

/* The units have the sbin directories in their PATH; a user may not. */
static bool
is_installed (const char *program)
{
  const char *path = getenv ("PATH");
  char all[4 * PATH_MAX], file[PATH_MAX], *rest = all;
  const char *directory;

  snprintf (all, sizeof all, "/usr/sbin:/sbin:%s", path ? path : "");
  while ((directory = strsep (&rest, ":")))
    if (snprintf (file, sizeof file, "%s/%s", directory, program) <
            (int)sizeof file &&
        access (file, X_OK) == 0)
      return true;
  return false;
}

static void
check_start (struct checking *checking)
{
  static const char *const programs[] = {"rpc.nfsd", "rpc.mountd", "exportfs",
                                         "nfsdcld",  "rpc.statd",  "sm-notify",
                                         "rpcbind"};
  const struct serve_config *config = checking->config;

  if (config->address.text[0] && !if_nametoindex (config->address.interface))
    report (checking,
            "%s: serve-address: this machine has no interface %s; see ip link",
            config->file, config->address.interface);
  if (!config->nfs[0])
    return;
  if (!config->address.text[0])
    report (checking,
            "%s: serve-nfs needs the address that the clients mount; add "
            "serve-address=ADDRESS/PREFIX INTERFACE",
            config->file);
  for (size_t i = 0; i < sizeof programs / sizeof *programs; i++)
    if (!is_installed (programs[i])) {
      report (checking,
              "%s: serve-nfs: %s is not installed; install nfs-kernel-server",
              config->file, programs[i]);
      break;
    }
}

static void
check_link (struct checking *checking)
{
  const struct serve_config *config = checking->config;
  int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  struct ifreq request = {0};
  char path[PATH_MAX], off[8];

  memcpy (request.ifr_name, config->address.interface, IF_NAMESIZE);
  if (ioctl (fd, SIOCGIFFLAGS, &request) == 0 &&
      !(request.ifr_flags & IFF_RUNNING))
    report (checking, "%s: serve-address: the link of %s is down; see ip link",
            config->file, request.ifr_name);
  if (fd != -1)
    close (fd);
  snprintf (path, sizeof path, "/proc/sys/net/ipv6/conf/%s/disable_ipv6",
            request.ifr_name);
  if (config->address.ip.any.sa_family == AF_INET6 &&
      if_nametoindex (request.ifr_name) &&
      (!serve_read (path, off, sizeof off) || strcmp (off, "0") != 0))
    report (checking, "%s: serve-address: IPv6 is off on %s; enable it",
            config->file, request.ifr_name);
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
    if (strcmp (mount->mnt_type, "nfs") == 0 && !hasmntopt (mount, "nolock"))
      report (checking,
              "%s: serve-nfs: %s is an NFSv3 mount with locking, which keeps "
              "clients from reclaiming their locks; mount it with nolock or "
              "vers=4",
              checking->config->file, mount->mnt_dir);
  endmntent (mounts);
}

unsigned
serve_check (const char *file, void (*problem) (void *opaque, const char *line),
             void *opaque)
{
  struct serve_config config;
  struct checking checking = {&config, problem, opaque, 0};
  char why[SERVE_WHY];

  if (!serve_configure (&config, file, why)) {
    problem (opaque, why);
    return 1;
  }
  check_start (&checking);
  if (config.address.text[0])
    check_link (&checking);
  if (config.nfs[0]) {
    check_other_volumes (&checking);
    check_client_mounts (&checking);
  }
  return checking.problems;
}

static void
complain_once (void *opaque, const char *line)
{
  int *status = opaque;

  if (*status == TL_DONE)
    *status = serve_complain (TL_FAILED, "%s", line);
}

int
serve_can_start (const struct serve_config *config)
{
  int status = TL_DONE;
  struct checking checking = {config, complain_once, &status, 0};

  check_start (&checking);
  return status;
}
