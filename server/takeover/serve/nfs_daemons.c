/* Starts and ends the daemons of the NFS server. */
#include "serve/nfs.h"
#include "lib/child.h"
#include "lib/run.h"
#include "lib/cleanup.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

pid_t
nfs_spawn (const char *const *argv)
{
  pid_t pid = child_spawn (argv[0], argv);

  return pid != -1 ? pid : serve_complain (-1, "cannot run %s: %m", argv[0]);
}

int
nfs_failed (const struct serve_config *config, const char *what)
{
  return serve_complain (TL_FAILED,
                         "NFS is not served: %s failed; see journalctl -u "
                         "twinlog-nfs@%s",
                         what, config->volume);
}

static bool
has_inotify (pid_t pid)
{
  static const char inotify[] = "anon_inode:inotify";
  char pattern[64], target[sizeof inotify];
  bool found = false;
  AUTO (globfree) glob_t fds = {0};

  snprintf (pattern, sizeof pattern, "/proc/%d/fd/*", pid);
  glob (pattern, GLOB_NOSORT, NULL, &fds);
  for (size_t i = 0; i < fds.gl_pathc && !found; i++)
    found = readlink (fds.gl_pathv[i], target, sizeof target) ==
                sizeof inotify - 1 &&
            memcmp (target, inotify, sizeof inotify - 1) == 0;
  return found;
}

/* The kernel waits only a second for nfsdcld, and then starts without the
 * clients' records.  nfsdcld does not report that it is ready, but its last
 * step is to watch for the kernel's pipe.
 */
static bool
becomes_ready (pid_t nfsdcld)
{
  while (child_poll (nfsdcld) == CHILD_RUNS) {
    if (has_inotify (nfsdcld))
      return true;
    usleep (10 * 1000);
  }
  return false;
}

/* rpc.mountd and exportfs hand paths to
 * the kernel, so they stay in the machine's mount namespace.
 */
int
nfs_start_daemons (const struct serve_config *config, unsigned parts)
{
  static const char cld_state[] = SERVE_NFS_RUN "/cld";
  static const char statd_state[] = SERVE_NFS_RUN "/statd";
  pid_t pids[NFS_PARTS] = {0};
  int status = TL_DONE;

  if (parts & PART (NFS_EXPORTS) &&
      (pids[NFS_EXPORTS] = child_fork (CHILD_OUTLIVES)) == 0)
    _exit (nfs_exports_apply (config));
  if (parts & PART (NFS_MOUNTD))
    pids[NFS_MOUNTD] = nfs_spawn (WORDS ("rpc.mountd"));
  if (parts & PART (NFS_IDMAPD))
    pids[NFS_IDMAPD] = nfs_spawn (WORDS ("rpc.idmapd", "-S"));
  if (parts & NFS_RECORDERS (true) && !serve_state_mount (config)) {
    status = serve_complain (
        TL_FAILED, "cannot mount %s in " SERVE_NFS_RUN ": %m", config->nfs);
    parts &= ~NFS_RECORDERS (true);
  }
  if (parts & PART (NFS_NFSDCLD))
    pids[NFS_NFSDCLD] = nfs_spawn (WORDS ("nfsdcld", "-F", "-s", cld_state));
  if (parts & PART (NFS_STATD))
    pids[NFS_STATD] = nfs_spawn (WORDS ("rpc.statd", "-L", "-P", statd_state));
  /* A missing export is reported, and must not stop the others. */
  child_wait (pids[NFS_EXPORTS]);
  for (enum nfs_part d = 0; d < NFS_DAEMONS; d++)
    if (pids[d] &&
        (d == NFS_NFSDCLD ? !becomes_ready (pids[d])
                          : child_wait (pids[d]) != 0) &&
        d != NFS_IDMAPD)
      status = d == NFS_MOUNTD
                   ? nfs_failed (config, nfs_daemon_name (d))
                   : serve_complain (
                         TL_FAILED,
                         "%s does not start, so clients can lose their locks",
                         nfs_daemon_name (d));
  return status;
}

void
nfs_end_daemons (unsigned parts)
{
  for (enum nfs_part daemon = 0; daemon < NFS_DAEMONS; daemon++)
    if (parts & PART (daemon))
      nfs_end_daemon (daemon);
}

/* A damaged database would keep nfsdcld from starting on either machine. */
static void
retry_nfsdcld (const struct serve_config *config, bool v3)
{
  bool on_pool = !nfs_is_in_ram ();

  nfs_end_daemons (NFS_RECORDERS (true));
  if (nfs_state_drop_database (config))
    nfs_start_daemons (config, NFS_RECORDERS (v3));
  if (nfs_daemon_runs (NFS_NFSDCLD))
    return;
  nfs_end_daemons (NFS_RECORDERS (true));
  if (on_pool)
    nfs_ram_discard ();
  if (v3)
    nfs_start_daemons (config, PART (NFS_STATD));
}

int
nfs_start_all_daemons (const struct serve_config *config, bool v3)
{
  if (nfs_start_daemons (config, PART (NFS_EXPORTS) | PART (NFS_MOUNTD) |
                                     NFS_RECORDERS (v3)) == TL_DONE)
    return TL_DONE;
  if (!nfs_daemon_runs (NFS_MOUNTD))
    return TL_FAILED;
  if (!nfs_daemon_runs (NFS_NFSDCLD))
    retry_nfsdcld (config, v3);
  return TL_DONE;
}
