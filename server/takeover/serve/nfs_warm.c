/* nfsd has one thread, or one for each NUMA node, until its caches are warm.
 *
 * While rpc.mountd is slow, nfsd closes the connection of a write that it
 * cannot defer.  An NFSv3 client then resends all its requests.  nfsd drops
 * those that another thread is still working on, and answers them on the old
 * connection, so the client waits for its timeout.  A single thread meets no
 * such duplicate.
 */
#include "serve/nfs.h"
#include "serve/connections.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/host.h"

#include <fcntl.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A write to NFS_THREADS would rename the server, or start a stopped one. */
#define POOL_THREADS "/proc/fs/nfsd/pool_threads"
#define MAX_CONNECTIONS "/proc/fs/nfsd/max_connections"
#define RECORD                                                                 \
  SERVE_NFS_RUN "/cold" /* CONNECTIONS MAX-CONNECTIONS THREADS... */
#define LIST 2048       /* bytes, for the threads of each pool */

/* Milliseconds. */
#define QUIET 2000
#define FOR_CLIENTS 10000
#define FOR_MOUNTD 45000

/* The sum of the numbers in LIST.  FEWEST gets a 1 for each. */
static long
count_threads (const char *list, char fewest[LIST])
{
  long sum = 0;

  fewest[0] = '\0';
  for (char *end; sum += strtol (list, &end, 10), end != list; list = end)
    fewest = stpcpy (fewest, *end ? "1 " : "1");
  return sum;
}

void
nfs_warm_begin (const struct serve_config *config)
{
  char list[LIST], fewest[LIST], most[24];
  AUTO_CLOSE int state = serve_state_open (config);
  unsigned connections = nfs_count_recorded (&config->addresses, state);
  long threads;

  host_line (POOL_THREADS, list, sizeof list);
  threads = count_threads (list, fewest);
  if (!host_line (MAX_CONNECTIONS, most, sizeof most))
    strcpy (most, "-1");
  if (connections == 0 || threads <= 1 ||
      !serve_write (RECORD, "%u %s %s\n", connections, most, list))
    return;
  if (strcmp (most, "0") == 0) /* the kernel's default depends on the threads */
    serve_write (MAX_CONNECTIONS, "%ld\n", (threads + 3) * 20);
  serve_write (POOL_THREADS, "%s\n", fewest);
}

/* A new reader of a channel sees the requests that have no answer yet. */
static bool
awaits_mountd (void)
{
  static const char *const caches[] = {"auth.unix.gid", "auth.unix.ip",
                                       "nfsd.fh", "nfsd.export"};
  bool awaits = false;

  for (size_t i = 0; i < countof (caches) && !awaits; i++) {
    AUTO_CLOSE int fd = open (host_path ("/proc/net/rpc/%s/channel", caches[i]),
                              O_RDONLY | O_CLOEXEC);

    awaits = poll (&(struct pollfd){fd, POLLIN, 0}, 1, 0) == 1;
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
  char text[LIST + 64], *rest = text, list[LIST], fewest[LIST];
  long recorded, most;

  if (!host_line (RECORD, text, sizeof text))
    return false;
  recorded = strtol (rest, &rest, 10);
  most = strtol (rest, &rest, 10);
  if (warming && is_cold (warming, config, recorded))
    return true;
  /* An administrator may have chosen another number meanwhile. */
  host_line (POOL_THREADS, list, sizeof list);
  if (count_threads (list, fewest) > 0 && strcmp (list, fewest) == 0 &&
      !serve_write (POOL_THREADS, "%s\n", rest + (*rest == ' ')))
    return true;
  if (most == 0)
    serve_write (MAX_CONNECTIONS, "0\n");
  unlink (RECORD);
  if (warming)
    warming->began = 0;
  return false;
}
