/* nfsd has one thread until its caches are warm.
 *
 * While rpc.mountd is slow, nfsd closes the connection of a write that it
 * cannot defer.  An NFSv3 client then resends all its requests.  nfsd drops
 * those that another thread is still working on, and answers them on the old
 * connection, so the client waits for its timeout.  A single thread meets no
 * such duplicate.
 */
#include "serve/nfs.h"
#include "serve/connections.h"
#include "lib/clock.h"
#include "lib/host.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A write to NFS_THREADS would rename the server, or start a stopped one. */
#define POOL_THREADS "/proc/fs/nfsd/pool_threads"
#define MAX_CONNECTIONS "/proc/fs/nfsd/max_connections"
#define RECORD SERVE_NFS_RUN "/cold" /* CONNECTIONS THREADS MAX-CONNECTIONS */

/* Milliseconds. */
#define QUIET 2000
#define FOR_CLIENTS 10000
#define FOR_MOUNTD 45000

/* -1 unless the file has exactly one, as with a single pool of threads. */
static long
number_in (const char *path)
{
  char text[64], *end = text;
  long number =
      host_line (path, text, sizeof text) ? strtol (text, &end, 10) : -1;

  return *end ? -1 : number;
}

void
nfs_warm_begin (const struct serve_config *config)
{
  long threads = number_in (POOL_THREADS), most = number_in (MAX_CONNECTIONS);
  int state = serve_state_open (config);
  unsigned connections = nfs_count_recorded (&config->addresses, state);
  FILE *record = connections > 0 && threads > 1 ? fopen (RECORD, "we") : NULL;

  if (state != -1)
    close (state);
  if (!record)
    return;
  fprintf (record, "%u %ld %ld\n", connections, threads, most);
  if (fclose (record) != 0)
    return;
  if (most == 0) /* the kernel's default, which depends on the threads */
    serve_write (MAX_CONNECTIONS, "%ld\n", (threads + 3) * 20);
  serve_write (POOL_THREADS, "1\n");
}

/* A new reader of a channel sees the requests that have no answer yet. */
static bool
awaits_mountd (void)
{
  static const char *const caches[] = {"auth.unix.gid", "auth.unix.ip",
                                       "nfsd.fh", "nfsd.export"};
  bool awaits = false;

  for (size_t i = 0; i < sizeof caches / sizeof *caches && !awaits; i++) {
    int fd = open (host_path ("/proc/net/rpc/%s/channel", caches[i]),
                   O_RDONLY | O_CLOEXEC);

    awaits = poll (&(struct pollfd){fd, POLLIN, 0}, 1, 0) == 1;
    if (fd != -1)
      close (fd);
  }
  return awaits;
}

static bool
is_cold (struct nfs_warming *w, const struct serve_config *config,
         long recorded)
{
  int64_t now = clock_milliseconds ();

  if (w->began == 0)
    *w = (struct nfs_warming){now, now};
  if (awaits_mountd () || (now < w->began + FOR_CLIENTS &&
                           nfs_count_connected (&config->addresses) < recorded))
    w->busy_at = now;
  return now < w->busy_at + QUIET && now < w->began + FOR_MOUNTD;
}

bool
nfs_warm_turn (struct nfs_warming *warming, const struct serve_config *config)
{
  char text[64], *rest = text;
  long recorded, threads;

  if (!host_line (RECORD, text, sizeof text))
    return false;
  recorded = strtol (rest, &rest, 10);
  threads = strtol (rest, &rest, 10);
  if (warming && is_cold (warming, config, recorded))
    return true;
  /* An administrator may have chosen another number meanwhile. */
  if (number_in (POOL_THREADS) == 1 &&
      !serve_write (POOL_THREADS, "%ld\n", threads))
    return true;
  if (strtol (rest, NULL, 10) == 0)
    serve_write (MAX_CONNECTIONS, "0\n");
  unlink (RECORD);
  if (warming)
    warming->began = 0;
  return false;
}
