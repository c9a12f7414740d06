/* Notifies the NFSv3 lock holders.  A client heeds only the address that it has
 * mounted, and its record does not say which that is.  So every holder is
 * notified from every address, with one state number.  sm-notify deletes a
 * record on any answer, so each address but the first works on a copy of the
 * queue.
 */
#include "serve/nfs.h"
#include "lib/child.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/host.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define HOSTS SERVE_NFS_RUN "/hosts-%s"
#define COPY SERVE_NFS_RUN "/notify-%s"
#define EMPTY SERVE_NFS_RUN "/empty"
#define STATD SERVE_NFS_RUN "/statd"
#define DIRECTORY (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

/* sm-notify sends from an address only if the address has a name.  Unless
 * /etc/hosts has one, the name is the address itself, which needs no DNS.
 */
static bool
name_address (const struct serve_address *address)
{
  const char *path = host_path (HOSTS, address->text);
  AUTO_FCLOSE FILE *from = fopen ("/etc/hosts", "re");
  FILE *to = fopen (path, "we");
  int c;

  while (from && to && (c = getc (from)) != EOF)
    putc (c, to);
  if (!to)
    return false;
  fprintf (to, "\n%s %s\n", address->text, address->text);
  return fclose (to) == 0 &&
         mount (path, "/etc/hosts", NULL, MS_BIND, NULL) == 0;
}

/* sm-notify first moves all records from sm to sm.bak, and deletes each after
 * the notification.  The old records are in sm.bak already.  A record in sm is
 * from a client that has reached the new server, and must stay for the next
 * move.  The owner of sm is the user that sm-notify runs as.
 */
static bool
hide_new_records (void)
{
  struct stat real;

  mkdir (EMPTY, 0700);
  return stat (STATD "/sm", &real) == 0 &&
         chown (EMPTY, real.st_uid, real.st_gid) == 0 &&
         mount (EMPTY, STATD "/sm", NULL, MS_BIND, NULL) == 0;
}

static void
cannot_notify (const struct serve_address *address)
{
  serve_complain (
      TL_FAILED,
      "cannot run sm-notify: %m; the NFSv3 clients of %s lose their locks",
      address->text);
}

/* The child exits once it has the state number, which only the FIRST advances.
 */
static pid_t
notify_from (const struct serve_config *config,
             const struct serve_address *address, bool first)
{
  pid_t child;

  serve_announce (address); /* the answers must not go to the old machine */
  child = child_fork (CHILD_OUTLIVES);
  if (child > 0)
    return child;
  if (child == 0 && serve_state_mount (config) && name_address (address) &&
      hide_new_records () &&
      (first || mount (host_path (COPY "/sm.bak", address->text),
                       STATD "/sm.bak", NULL, MS_BIND, NULL) == 0))
    execlp ("sm-notify", "sm-notify", "-f", "-P", STATD, "-v", address->text,
            first ? NULL : "-n", (char *)NULL);
  cannot_notify (address);
  if (child == 0)
    _exit (TL_FAILED);
  return -1;
}

static bool
copy_queue (int state, const struct serve_address *address)
{
  const char *path = host_path (COPY, address->text);
  AUTO_CLOSE int from = openat (state, "statd", DIRECTORY), to = -1;

  if (from == -1)
    return false;
  mkdir (path, 0700);
  to = open (path, DIRECTORY);
  return to != -1 && nfs_copy_directory (from, to, "sm.bak");
}

void
nfs_notify_begin (struct nfs_notices *notices,
                  const struct serve_config *config,
                  const struct serve_address *first, int64_t began)
{
  int state = serve_state_open (config);
  char grace[16];

  host_line (NFS_NLM_GRACE, grace, sizeof grace);
  notices->until = began + 1000 * (strtol (grace, NULL, 10) ?: 90);
  SERVE_FOR (one, &config->addresses) {
    if (one == first)
      continue;
    if (copy_queue (state, one))
      notices->others.at[notices->others.n++] = *one;
    else
      cannot_notify (one);
  }
  if (state != -1)
    close (state);
  notices->first = notify_from (config, first, true);
}

/* A holder that the first address cannot reach would stay in the pool's queue,
 * and make every later grace period run out.
 */
static void
drop_notified (const struct nfs_notices *notices, int state)
{
  int fd = openat (state, "statd/sm.bak", DIRECTORY);
  AUTO_CLOSEDIR DIR *all = fd == -1 ? NULL : fdopendir (fd);
  const struct dirent *entry;

  if (!all)
    return;
  while ((entry = readdir (all)))
    SERVE_FOR (one, &notices->others)
      if (entry->d_name[0] != '.' &&
          access (host_path (COPY "/sm.bak/%s", one->text, entry->d_name),
                  F_OK) == -1 &&
          errno == ENOENT)
        unlinkat (fd, entry->d_name, 0);
}

void
nfs_notify_turn (struct nfs_notices *notices, const struct serve_config *config,
                 int state)
{
  if (notices->others.n == 0 || child_poll (notices->first) == CHILD_RUNS)
    return;
  notices->first = 0;
  for (unsigned i = 0; i < notices->others.n; i++)
    if (!notices->sent[i] && clock_since_boot () < notices->until &&
        serve_address_is_here (&notices->others.at[i])) {
      notices->sent[i] = true;
      notify_from (config, &notices->others.at[i], false);
    }
  drop_notified (notices, state);
}
