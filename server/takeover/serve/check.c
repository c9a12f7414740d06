/* Whether the services could start on this machine. */
#include "serve/nfs.h"
#include "serve/exports.h"
#include "lib/host.h"
#include "lib/module.h"
#include "lib/run.h"
#include "file/mounts.h"
#include "lib/journal.h"
#include "lib/cleanup.h"

#include <libgen.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MODPROBE_TIME 20000 /* milliseconds */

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

  FORMAT_INTO (line, format);
  checking->problem (checking->opaque, line, checking->partial);
  checking->problems++;
}

static bool
is_masked (const char *unit)
{
  static const char *const places[] = {"etc", "run"};
  char target[PATH_MAX];

  for (size_t i = 0; i < countof (places); i++)
    if (realpath (host_path ("/%s/systemd/system/%s", places[i], unit),
                  target) &&
        strcmp (target, "/dev/null") == 0)
      return true;
  return false;
}

static bool
rpcbind_is_masked (void)
{
  return is_masked ("rpcbind.socket") || is_masked ("rpcbind.service");
}

enum fault { NO_FAULT, LINK_DOWN, NO_LISTENER, TAKEN, NO_IPV6, NO_INTERFACE };

static enum fault
fault_of (const struct serve_config *config,
          const struct serve_address *address, enum fault least)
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
  if (serve_address_is_taken (config, address))
    return TAKEN;
  if (least <= NO_LISTENER && config->nfs[0] &&
      !serve_nfs_would_listen (address))
    return NO_LISTENER;
  return flags & IFF_RUNNING && serve_carrier (address->interface) != TL_NO
             ? NO_FAULT
             : LINK_DOWN;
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
  else if (fault == TAKEN)
    report (checking, SERVE_ALREADY_HAS, file, address->text);
  else if (fault == NO_LISTENER)
    report (checking,
            "%s: serve-nfs: nfsd would not listen on %s; remove host= from "
            "nfs.conf, and limit the clients by the exports or a firewall",
            file, address->text);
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
    checking->partial |= fault_of (checking->config, one, least) < least;
  SERVE_FOR (one, all) {
    enum fault fault = fault_of (checking->config, one, least);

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

static bool
check_programs (struct checking *checking, const char *package,
                const char *const *programs)
{
  char file[PATH_MAX];

  for (; *programs; programs++)
    if (!serve_find_program (*programs, file)) {
      report (checking, "%s: serve-nfs: %s is not installed; install %s",
              checking->config->file, *programs, package);
      return false;
    }
  return true;
}

/* The kernel serves no NFSv3 without rpcbind.  A server of NFSv4 alone would
 * fail the cached writes of NFSv3 clients, which otherwise wait.
 */
static void
check_rpcbind (struct checking *checking)
{
  const struct serve_config *config = checking->config;
  char file[PATH_MAX];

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
check_settings (struct checking *checking)
{
  if (strtol (serve_setting ("nfsd threads", "8"), NULL, 10) == 0)
    report (checking,
            "nfsd would have no threads; correct threads= in nfs.conf");
  if (serve_nfs_has_v4 () ? !serve_nfs_port () : !serve_nfs_has_v3 ())
    report (checking, "rpc.nfsd would not start; correct vers3=, vers4=, tcp= "
                      "or port= in nfs.conf");
}

static bool
nfsd_is_stopped (void)
{
  char list[16];

  return host_text (host_path (NFS_PORTS), list, sizeof list) == 0;
}

/* The daemons start before nfsd. */
static bool
unit_is_stopped (void)
{
  char owner;

  return nfsd_is_stopped () && readlink (SERVE_NFS_OWNER, &owner, 1) == -1;
}

/* The clients would reach that program instead of their files. */
static void
check_port (struct checking *checking, uint16_t port, bool (*is_stopped) (void))
{
  const union serve_socket here = {
      .v4 = {.sin_family = AF_INET, .sin_addr = {htonl (INADDR_LOOPBACK)}}};

  if (port && is_stopped () && serve_accepts (here, port) == TL_YES &&
      is_stopped ())
    report (checking,
            "another program has the NFS port %u; find it with ss -ltnp, and "
            "disable it",
            port);
}

/* All for which the start of the NFS server refuses.  True if it would not. */
static bool
check_nfs (struct checking *checking)
{
  unsigned before = checking->problems;

  if (!check_programs (checking, "nfs-kernel-server",
                       WORDS ("rpc.nfsd", "rpc.mountd", "exportfs")))
    return false;
  if (host_has_systemd () && access (host_path (NFS_THREADS), F_OK) == -1 &&
      !module_load ("nfsd", MODPROBE_TIME))
    report (checking, "the running kernel loads no nfsd module; see modprobe "
                      "-bv nfsd and /etc/modprobe.d");
  check_rpcbind (checking);
  check_settings (checking);
  check_port (checking, serve_nfs_port (), nfsd_is_stopped);
  return checking->problems == before;
}

/* ---- What systemd would refuse ---- */

static void
check_unit (struct checking *checking, const char *unit)
{
  if (is_masked (unit))
    report (checking, "%s is masked; run systemctl unmask %s", unit, unit);
}

static void
check_units (struct checking *checking)
{
  static const char *const units[][2] = {
      {"attach", "service"},        {"serving", "target"},
      {"serving-start", "service"}, {"serving-stop", "service"},
      {"nfs", "service"},           {"address", "service"}};
  char unit[NAME_MAX + 64];
  /* Without an address, no client waits for the services. */
  size_t n = checking->config->addresses.n ? countof (units) : 1;

  for (size_t i = 0; i < 2 * n; i++) {
    snprintf (unit, sizeof unit, "twinlog-%s@%s.%s", units[i / 2][0],
              i % 2 ? "" : checking->config->volume, units[i / 2][1]);
    check_unit (checking, unit);
  }
}

/* ---- What would cost clients their service or their locks ---- */

static void
check_degraded (struct checking *checking)
{
  AUTO (exports_clear) struct export_lines all = exports_lines (false);
  char why[HEALTH_ADVICE_SIZE] = "";

  checking->partial = true;
  exports_try (&all);
  FOR_EXPORT_LINES (line, &all)
    if (line->bad && !why[0]) {
      exports_describe (line, why, sizeof why);
      report (checking, "%s", why);
    }
  check_programs (checking, "nfs-kernel-server", WORDS ("nfsdcld"));
  if (serve_nfs_has_v3 ()) {
    check_programs (checking, "nfs-common", WORDS ("rpc.statd", "sm-notify"));
    check_port (
        checking,
        (uint16_t)strtoul (serve_setting ("mountd port", "0"), NULL, 10),
        unit_is_stopped);
  }
  checking->partial = false;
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
            "volume only; see " SERVE_SEVERAL_POOLS,
            config->file, other);
}

/* The kernel's lock manager is shared with the NFS client.  While a mount uses
 * it, it starts no grace period for the server, and keeps the server's locks.
 */
static void
check_client_mounts (struct checking *checking)
{
  struct tl_mount_table mounts = tl_mounts_open (TL_MOUNT_TABLE);

  while (tl_mounts_next (&mounts))
    if (strcmp (mounts.type, "nfs") == 0 &&
        !tl_mounts_has_option (mounts.options, "nolock") && serve_nfs_has_v3 ())
      report (checking,
              "%s: serve-nfs: %s is an NFSv3 mount with locking, which keeps "
              "clients from reclaiming their locks; mount it with nolock or "
              "vers=4",
              checking->config->file, mounts.point);
  tl_mounts_close (&mounts);
}

unsigned
serve_check_config (const struct serve_config *config, serve_problem *problem,
                    void *opaque)
{
  struct checking checking = {config, problem, opaque, 0, false};

  check_addresses (&checking, LINK_DOWN);
  check_nfs_address (&checking);
  check_units (&checking);
  if (config->nfs[0]) {
    if (check_nfs (&checking))
      check_degraded (&checking);
    check_unit (&checking, "proc-fs-nfsd.mount");
    check_unit (&checking, "rpc_pipefs.target");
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
  check_nfs_address (&checking);
  return status;
}

int
serve_can_start_nfs (const struct serve_config *config)
{
  int status = serve_can_start (config);
  struct checking checking = {config, complain_once, &status, 0, false};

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
      report_fault (&checking, one, fault_of (config, one, LINK_DOWN));
  return status;
}
