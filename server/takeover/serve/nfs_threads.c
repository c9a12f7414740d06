/* Stops the kernel's NFS server. */
#include "serve/nfs.h"
#include "lib/child.h"
#include "lib/host.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#define PATIENCE 100000 /* microseconds, until the signal */
#define TRIES 20        /* in case the signal precedes the write */

bool
nfs_threads_may_run (void)
{
  char text[16];

  return access (NFS_THREADS, F_OK) == 0 &&
         !(host_line (NFS_THREADS, text, sizeof text) &&
           strcmp (text, "0") == 0 &&
           host_text (NFS_PORTS, text, sizeof text) == 0);
}

/* During this write, lockd asks rpc.statd to forget its clients one by one, and
 * waits minutes for the absent daemon each time.  A fatal signal makes these
 * calls fail at once, and the kernel still completes the stop.  0, or an errno.
 */
static int
write_zero (void)
{
  pid_t child = child_fork (CHILD_OUTLIVES);
  int status;

  if (child == 0) {
    signal (SIGALRM, SIG_DFL);
    ualarm (PATIENCE, 0);
    _exit (serve_write (NFS_THREADS, "0\n") ? 0 : errno);
  }
  status = child_wait (child);
  return status == CHILD_LOST ? errno : child_exit_code (status, EINTR);
}

/* If no server runs, Linux 6.12 would first start one, and wait a second for
 * nfsdcld.
 */
int
nfs_threads_stop (void)
{
  int lock = nfs_lock_clients (), error = EINTR;

  health_remove_grace ();
  for (unsigned i = 0; i < TRIES && error == EINTR; i++)
    error = nfs_threads_may_run () ? write_zero () : 0;
  if (lock != -1)
    close (lock);
  nfs_warm_turn (NULL, NULL);
  if (error == 0)
    return TL_DONE;
  return serve_complain (TL_FAILED,
                         "cannot stop the NFS server: " NFS_THREADS ": %s",
                         strerror (error));
}
