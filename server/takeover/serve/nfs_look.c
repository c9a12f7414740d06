/* Finds the lost parts of the NFS server.  It sends no NFS request, whose delay
 * could be the pool's: only a part that is known to be gone is lost.
 */
#include "serve/nfs.h"
#include "serve/exports.h"
#include "lib/cleanup.h"
#include "lib/host.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define TERM_POLLS 500 /* of 20 ms, before SIGKILL */

static const struct {
  const char *name, *lost;
} daemons[NFS_DAEMONS] = {
    [NFS_MOUNTD] = {"rpc.mountd", "rpc.mountd is not running"},
    [NFS_STATD] = {"rpc.statd", "rpc.statd is not running"},
    [NFS_NFSDCLD] = {"nfsdcld", "nfsdcld is not running"},
    [NFS_IDMAPD] = {"rpc.idmapd", "rpc.idmapd is not running"}};

static const struct {
  uint32_t number, version;
  enum nfs_part owner;
} programs[NFS_PROGRAMS] = {{100003, 3, NFS_SERVER},
                            {100021, 4, NFS_SERVER},
                            {100005, 3, NFS_MOUNTD},
                            {100024, 1, NFS_STATD}};

/* ---- The daemons ---- */

const char *
nfs_daemon_name (enum nfs_part daemon)
{
  return daemons[daemon].name;
}

/* The letter of proc(5); 0 unless PID is a living process of DAEMON. */
static int
state_of (pid_t pid, enum nfs_part daemon)
{
  char path[32], line[64], start[48];
  int n = snprintf (start, sizeof start, "%d (%s) ", pid, daemons[daemon].name);

  snprintf (path, sizeof path, "/proc/%d/stat", pid);
  return host_line (path, line, sizeof line) &&
                 strncmp (line, start, (size_t)n) == 0 && line[n] != 'Z'
             ? line[n]
             : 0;
}

static bool
is_in_this_unit (pid_t pid)
{
  char path[32], ours[PATH_MAX], theirs[PATH_MAX];

  snprintf (path, sizeof path, "/proc/%d/cgroup", pid);
  host_text ("/proc/self/cgroup", ours, PATH_MAX);
  host_text (path, theirs, PATH_MAX);
  return strcmp (ours, theirs) == 0;
}

/* The daemons detach themselves, and most write no pid file.  0: none runs. */
static pid_t
find (enum nfs_part daemon)
{
  AUTO_CLOSEDIR DIR *all = opendir ("/proc");
  const struct dirent *entry;

  while (all && (entry = readdir (all))) {
    pid_t pid = (pid_t)strtol (entry->d_name, NULL, 10);

    if (pid > 0 && state_of (pid, daemon) && is_in_this_unit (pid))
      return pid;
  }
  return 0;
}

bool
nfs_daemon_runs (enum nfs_part daemon)
{
  return find (daemon) != 0;
}

/* After SIGTERM, nfsdcld still answers the upcall that it has read. */
void
nfs_end_daemon (enum nfs_part daemon)
{
  pid_t pid;

  while ((pid = find (daemon))) {
    kill (pid, SIGTERM);
    kill (pid, SIGCONT);
    for (unsigned i = 0; state_of (pid, daemon); i++, poll (NULL, 0, 20))
      if (i == TERM_POLLS)
        kill (pid, SIGKILL);
  }
}

/* rpc.idmapd is optional, and is missed only once after it has run. */
static bool
is_lost (struct nfs_known *known, enum nfs_part daemon)
{
  pid_t *pid = &known->daemons[daemon];
  int state;

  if ((daemon == NFS_STATD && !known->v3) || (daemon == NFS_IDMAPD && !*pid))
    return false;
  state = state_of (*pid, daemon);
  if (!state)
    *pid = find (daemon);
  return !*pid || state == 'T';
}

/* ---- rpcbind ---- */

enum { SILENT = -1, REFUSED = -2 };

/* PMAPPROC_GETPORT of RFC 1833, section 3.2.  0: it is not registered. */
static int
ask_port (unsigned program)
{
  const struct sockaddr_in rpcbind = {.sin_family = AF_INET,
                                      .sin_port = htons (111),
                                      .sin_addr = {htonl (INADDR_LOOPBACK)}};
  const uint32_t call[] = {[2] = htonl (2), /* the version of RPC */
                           htonl (100000),
                           htonl (2),
                           htonl (3),
                           [10] = htonl (programs[program].number),
                           htonl (programs[program].version),
                           htonl (IPPROTO_TCP),
                           0};
  AUTO_CLOSE int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  struct pollfd answer = {.fd = fd, .events = POLLIN};
  uint32_t reply[7];

  if (fd == -1)
    return SILENT;
  if (connect (fd, (const struct sockaddr *)&rpcbind, sizeof rpcbind) == 0 &&
      send (fd, call, sizeof call, 0) != -1 && poll (&answer, 1, 250) == 1) {
    ssize_t n = recv (fd, reply, sizeof reply, MSG_DONTWAIT);

    if (n == -1 && errno == ECONNREFUSED && !serve_rpcbind_listens ())
      return REFUSED;
    if (n == sizeof reply && reply[2] == 0 && reply[5] == 0)
      return (uint16_t)ntohl (reply[6]);
  }
  return SILENT;
}

/* An rpcbind that was killed returns with no registrations, or with old ones.
 */
static enum nfs_part
look_at_rpcbind (struct nfs_known *known)
{
  for (unsigned i = 0; known->v3 && i < NFS_PROGRAMS; i++) {
    int port = ask_port (i);

    if (port < 0)
      return port == REFUSED && known->ports[i] ? NFS_RPCBIND : NFS_PARTS;
    if (known->ports[i] && port != known->ports[i])
      return programs[i].owner;
    known->ports[i] = port;
  }
  return NFS_PARTS;
}

/* ---- The kernel's server ---- */

/* Each start creates the pipe to nfsdcld again.  0: there is none. */
static ino_t
instance (void)
{
  struct stat is;

  return stat ("/run/rpc_pipefs/nfsd/cld", &is) == 0 ||
                 stat ("/var/lib/nfs/rpc_pipefs/nfsd/cld", &is) == 0
             ? is.st_ino
             : 0;
}

static ssize_t
listeners (void)
{
  char list[PATH_MAX];

  return host_text (NFS_PORTS, list, PATH_MAX);
}

/* Threads that another program has started have the wrong server scope, and
 * their lock holders were not notified.
 */
static const char *
fault_of_server (const struct nfs_known *known)
{
  ssize_t length = listeners ();
  ino_t now = instance ();
  char threads[16];

  if (!host_line (NFS_THREADS, threads, sizeof threads))
    return errno == ENOENT ? "/proc/fs/nfsd is not mounted" : NULL;
  if (strcmp (threads, "0") == 0)
    return "nfsd has no threads";
  if (length != -1 && length < known->listeners)
    return "nfsd has lost a listener";
  return now && known->instance && now != known->instance
             ? "another program has restarted nfsd"
             : NULL;
}

/* ZFS applies its file at once, but a bad line may leave the table as it is. */
int64_t
nfs_table_stamp (void)
{
  struct stat table = {0}, zfs = {0};

  stat (serve_nfs_table ("etab"), &table);
  stat (ZFS_EXPORTS, &zfs);
  return table.st_mtim.tv_sec + table.st_mtim.tv_nsec + table.st_size +
         zfs.st_mtim.tv_sec + zfs.st_mtim.tv_nsec;
}

static bool
has_exports (struct nfs_known *known)
{
  struct stat table = {0};

  known->table = nfs_table_stamp ();
  stat (serve_nfs_table ("etab"), &table);
  return table.st_size > 0;
}

void
nfs_learn (struct nfs_known *known, enum nfs_part part)
{
  if (part == NFS_SERVER)
    *known = (struct nfs_known){.v3 = known->v3,
                                .daemons[NFS_IDMAPD] = -1,
                                .listeners = listeners (),
                                .instance = instance ()};
  if (part == NFS_SERVER || part == NFS_EXPORTS)
    known->exports = has_exports (known);
  if (part == NFS_IDMAPD)
    known->daemons[part] = find (part);
  for (unsigned i = 0; i < NFS_PROGRAMS; i++)
    if (programs[i].owner == (part == NFS_STATE ? NFS_STATD : part))
      known->ports[i] = 0;
  look_at_rpcbind (known);
}

enum nfs_part
nfs_look (struct nfs_known *known, unsigned skip, const char **why)
{
  enum nfs_part unregistered = look_at_rpcbind (known);
  bool had_exports = known->exports;

  if (skip & PART (unregistered))
    unregistered = NFS_PARTS;
  *why = "rpcbind is not running";
  if (unregistered == NFS_RPCBIND)
    return NFS_RPCBIND;
  *why = fault_of_server (known);
  if (*why)
    return NFS_SERVER;
  for (enum nfs_part daemon = 0; daemon < NFS_DAEMONS; daemon++)
    if (!(skip & PART (daemon)) && is_lost (known, daemon)) {
      *why = daemons[daemon].lost;
      return daemon;
    }
  *why = "rpcbind has lost a registration";
  if (unregistered != NFS_PARTS)
    return unregistered;
  *why = "nothing is exported";
  known->exports = has_exports (known);
  return had_exports && !known->exports ? NFS_EXPORTS : NFS_PARTS;
}
