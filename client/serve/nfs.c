/* Starts and stops the kernel's NFS server and its daemons, with the clients'
 * state on the pool.  The daemons stay in the unit, which ends them before the
 * kernel's server stops: no record of a client is deleted on the way down.
 */
#include "serve/serve.h"

#include <errno.h>
#include <glob.h>
#include <sched.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define OWNER SERVE_NFS_RUN "/volume" /* a link whose text is the volume */
#define SLICE "/sys/fs/cgroup/system.slice"
#define THREADS "/proc/fs/nfsd/threads"

/* Seconds, unless nfs.conf says otherwise.  An idle client notices the move at
 * its next renewal, within two thirds of the lease.
 */
#define LEASE "30"
#define GRACE "60"

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* -1 after a complaint. */
static pid_t
start (const char *const *argv)
{
  pid_t pid;

  errno =
      posix_spawnp (&pid, argv[0], NULL, NULL, (char *const *)argv, environ);
  return errno == 0 ? pid : serve_complain (-1, "cannot run %s: %m", argv[0]);
}

static bool
succeeds (pid_t pid)
{
  int status;

  return pid != -1 && waitpid (pid, &status, 0) == pid && status == 0;
}

static int
failed (const struct serve_config *config, const char *what)
{
  return serve_complain (TL_FAILED,
                         "NFS is not served: %s failed; see journalctl -u "
                         "twinlog-nfs@%s",
                         what, config->volume);
}

static bool
exists (const char *path)
{
  return access (path, F_OK) == 0;
}

static const char *
read_owner (char owner[NAME_MAX + 1])
{
  ssize_t n = readlink (OWNER, owner, NAME_MAX);

  owner[n > 0 ? n : 0] = '\0';
  return owner;
}

/* The kernel has one server, with one name and one grace period. */
static int
claim (const struct serve_config *config)
{
  char owner[NAME_MAX + 1];

  mkdir (SERVE_NFS_RUN, 0755);
  if (symlink (config->volume, OWNER) == 0)
    return TL_DONE;
  if (errno != EEXIST)
    return serve_complain (TL_FAILED,
                           "cannot create " OWNER ": %m; run this as root");
  return serve_complain (TL_FAILED,
                         "%s: serve-nfs: this machine already serves NFS for "
                         "%s, and can do so for one volume only; move one of "
                         "the volumes to the peer",
                         config->file, read_owner (owner));
}

/* Cheaper than asking systemd.  Without the unified hierarchy of control groups
 * the answer is always yes.
 */
static bool
stock_server_may_run (void)
{
  static const char *const units[] = {SERVE_STOCK_UNITS};
  char path[PATH_MAX], threads[16];

  for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
    snprintf (path, sizeof path, SLICE "/%s", units[i]);
    if (exists (path))
      return true;
  }
  return !exists (SLICE) || (serve_read (THREADS, threads, sizeof threads) &&
                             strcmp (threads, "0") != 0);
}

/* It runs only if serve-nfs= was added after the boot. */
static int
replace_stock_server (const struct serve_config *config)
{
  if (!exists (
          "/run/systemd/generator/nfs-server.service.d/" SERVE_STOCK_DROP_IN) &&
      !succeeds (start (WORDS ("systemctl", "daemon-reload"))))
    return failed (config, "systemctl daemon-reload");
  /* nfsdcld floods the journal if the kernel's server stops before it. */
  if (stock_server_may_run () &&
      !(succeeds (start (WORDS ("systemctl", "stop", "nfsdcld.service"))) &&
        succeeds (start (WORDS ("systemctl", "stop", SERVE_STOCK_UNITS)))))
    return failed (config, "stopping nfs-server");
  return TL_DONE;
}

int
serve_nfs_prepare (const struct serve_config *config)
{
  char owner[NAME_MAX + 1];
  int status;

  if (!config->nfs[0] || read_owner (owner)[0])
    return TL_DONE;
  status = serve_can_start (config);
  return status == TL_DONE ? replace_stock_server (config) : status;
}

static int
start_prerequisites (const struct serve_config *config)
{
  if (exists (THREADS) && exists ("/run/rpcbind.sock") &&
      (exists ("/run/rpc_pipefs/nfsd") ||
       exists ("/var/lib/nfs/rpc_pipefs/nfsd")))
    return TL_DONE;
  return succeeds (start (WORDS ("systemctl", "start", "proc-fs-nfsd.mount",
                                 "rpc_pipefs.target", "rpcbind.socket")))
             ? TL_DONE
             : failed (config, "starting rpcbind or mounting /proc/fs/nfsd");
}

static bool
has_inotify (pid_t pid)
{
  static const char inotify[] = "anon_inode:inotify";
  char pattern[64], target[sizeof inotify];
  bool found = false;
  glob_t fds;

  snprintf (pattern, sizeof pattern, "/proc/%d/fd/*", pid);
  if (glob (pattern, GLOB_NOSORT, NULL, &fds) != 0)
    return false;
  for (size_t i = 0; i < fds.gl_pathc && !found; i++)
    found = readlink (fds.gl_pathv[i], target, sizeof target) ==
                sizeof inotify - 1 &&
            memcmp (target, inotify, sizeof inotify - 1) == 0;
  globfree (&fds);
  return found;
}

/* The kernel waits only a second for nfsdcld, and then starts without the
 * clients' records.  nfsdcld does not report that it is ready, but its last
 * step is to watch for the kernel's pipe.
 */
static bool
becomes_ready (pid_t nfsdcld)
{
  while (nfsdcld != -1 && waitpid (nfsdcld, NULL, WNOHANG) == 0) {
    if (has_inotify (nfsdcld))
      return true;
    usleep (10 * 1000);
  }
  return false;
}

/* The daemons start side by side.  rpc.mountd and exportfs hand paths to the
 * kernel, so they stay in the machine's mount namespace.
 */
static int
start_daemons (const struct serve_config *config)
{
  static const char cld_state[] = SERVE_NFS_RUN "/cld";
  static const char statd_state[] = SERVE_NFS_RUN "/statd";
  pid_t exportfs = start (WORDS ("exportfs", "-r"));
  pid_t mountd = start (WORDS ("rpc.mountd"));
  pid_t statd, nfsdcld;

  if (!serve_state_mount (config))
    return serve_complain (
        TL_FAILED, "cannot mount %s in " SERVE_NFS_RUN ": %m", config->nfs);
  nfsdcld = start (WORDS ("nfsdcld", "-F", "-s", cld_state));
  statd = start (WORDS ("rpc.statd", "-L", "-P", statd_state));
  /* One bad line must not stop the other exports. */
  if (!succeeds (exportfs))
    serve_complain (TL_DONE, "some exports are missing; run exportfs -r");
  if (!succeeds (mountd))
    return failed (config, "rpc.mountd");
  if (!succeeds (statd))
    return failed (config, "rpc.statd");
  return becomes_ready (nfsdcld) ? TL_DONE : failed (config, "nfsdcld");
}

/* The host name of the process that starts the threads becomes the NFSv4 server
 * owner and scope.  They must be equal on both machines, and differ from those
 * of every other server.
 */
static int
start_threads (const struct serve_config *config)
{
  char name[HOST_NAME_MAX + 1];

  snprintf (name, sizeof name, "twinlog-%s", config->address.text);
  if (unshare (CLONE_NEWUTS) == -1 || sethostname (name, strlen (name)) == -1)
    return serve_complain (TL_FAILED, "cannot name the NFS server: %m");
  /* Each is missing from a kernel without that version of NFS. */
  serve_write ("/proc/fs/nfsd/nfsv4leasetime", LEASE "\n");
  serve_write ("/proc/fs/nfsd/nfsv4gracetime", GRACE "\n");
  serve_write ("/proc/sys/fs/nfs/nlm_grace_period", GRACE "\n");
  return succeeds (start (WORDS ("rpc.nfsd"))) ? TL_DONE
                                               : failed (config, "rpc.nfsd");
}

/* Threads that run already would keep their name, and skip the grace period. */
static int
stop_threads (void)
{
  if (exists (THREADS) && !serve_write (THREADS, "0\n"))
    return serve_complain (TL_FAILED,
                           "cannot stop the NFS server: " THREADS ": %m");
  return TL_DONE;
}

static int
start_server (const struct serve_config *config)
{
  int status = replace_stock_server (config);

  if (status == TL_DONE)
    status = start_prerequisites (config);
  if (status == TL_DONE)
    status = stop_threads ();
  if (status == TL_DONE)
    status = start_daemons (config);
  return status == TL_DONE ? start_threads (config) : status;
}

int
serve_nfs_start (const struct serve_config *config)
{
  int status, directory = -1;
  pid_t caller;

  if (!config->nfs[0])
    return TL_DONE;
  status = serve_can_start (config);
  if (status == TL_DONE)
    status = claim (config);
  if (status == TL_DONE)
    status = serve_state_prepare (config, &directory);
  if (status == TL_DONE)
    status = start_server (config);
  if (status != TL_DONE)
    return status;
  caller = fork ();
  if (caller == 0)
    serve_clients (&config->address, directory);
  if (caller == -1)
    return serve_complain (TL_FAILED, "cannot notify the clients: %m");
  /* Only clients that send names instead of ids need it, so nothing waits. */
  start (WORDS ("rpc.idmapd", "-S"));
  return TL_DONE;
}

int
serve_nfs_stop (const struct serve_config *config)
{
  static const char *const caches[] = {"auth.unix.ip", "nfsd.fh",
                                       "nfsd.export"};
  char owner[NAME_MAX + 1], path[PATH_MAX];
  int status;

  if (strcmp (read_owner (owner), config->volume) != 0)
    return TL_DONE;
  status = stop_threads ();
  /* An entry of these caches keeps its dataset busy. */
  for (size_t i = 0; i < sizeof caches / sizeof *caches; i++) {
    snprintf (path, sizeof path, "/proc/net/rpc/%s/flush", caches[i]);
    serve_write (path, "%lld\n", (long long)time (NULL));
  }
  unlink (OWNER);
  return status;
}
