/* The kernel's NFSv4 clients.  Linux keeps a silent client without a time
 * limit, and the next server would wait for it for a whole grace period.
 */
#include "serve/nfs.h"
#include "lib/cleanup.h"
#include "lib/clock.h"
#include "lib/host.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <glob.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

struct client {
  struct tl_nfs_client is;
  char id[NFS_ID_SIZE];
  char address[INET6_ADDRSTRLEN]; /* empty: unknown */
};

int
nfs_lock_clients (void)
{
  int fd = open (SERVE_NFS_RUN "/lock", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

  if (fd == -1 || flock (fd, LOCK_EX) == 0)
    return fd;
  close (fd);
  return -1;
}

static struct tl_nfs_server
look_at_server (const struct serve_config *config)
{
  return (struct tl_nfs_server){.now = clock_since_boot () / 1000,
                                .lease = nfs_lease (),
                                .grace_ended = nfs_grace_has_ended () == TL_YES,
                                .has_address =
                                    serve_count_here (&config->addresses) ==
                                    config->addresses.n,
                                .records_on_pool = !nfs_is_in_ram ()};
}

static const char *
after (const char *text, const char *key)
{
  const char *found = strstr (text, key);

  return found ? found + strlen (key) : "";
}

/* TEXT begins with "192.0.2.7:700" or "[fd00::7]:700". */
static void
read_address (struct client *client, const char *text)
{
  sscanf (text, text[0] == '[' ? "[%45[0-9a-f:.]" : "%45[0-9.]",
          client->address);
}

/* OURS is NULL if this machine's addresses are unknown. */
static bool
is_remote (const char *address, const struct ifaddrs *ours)
{
  int family = strchr (address, ':') ? AF_INET6 : AF_INET;
  struct in6_addr bytes;

  if (!ours || inet_pton (family, address, &bytes) != 1)
    return false;
  for (; ours; ours = ours->ifa_next) {
    const union serve_socket *ip = (const void *)ours->ifa_addr;

    if (ip && ip->any.sa_family == family &&
        (family == AF_INET ? memcmp (&ip->v4.sin_addr, &bytes, 4) == 0
                           : IN6_ARE_ADDR_EQUAL (&ip->v6.sin6_addr, &bytes)))
      return false;
  }
  return true;
}

/* Does the client hold more than open files?  The format is that of states_show
 * in fs/nfsd/nfs4state.c.  Each line begins with "- 0xSTATEID: ".  A file name
 * can add lines, but cannot hide one.
 */
static enum tl_fact
read_holdings (const char *directory)
{
  char path[PATH_MAX];
  AUTO_FREE char *line = NULL;
  size_t size;
  AUTO_FCLOSE FILE *states = NULL;

  snprintf (path, sizeof path, "%s/states", directory);
  states = fopen (path, "re");
  if (!states)
    return TL_UNKNOWN;
  while (getline (&line, &size, states) > 0) {
    int end = 0;

    sscanf (line, "- %*s { type: open, access: %*[-rw], deny: --,%n", &end);
    if (end == 0)
      return TL_YES;
  }
  return feof (states) ? TL_NO : TL_UNKNOWN;
}

/* The format is that of client_info_show in fs/nfsd/nfs4state.c, which escapes
 * newlines and quotes in a client's own words.
 */
static void
read_client (struct client *client, const char *directory)
{
  char path[PATH_MAX], info[NFS_ID_SIZE + 512], *end;
  int64_t before = clock_since_boot () / 1000;
  const char *id, *seconds;

  *client = (struct client){0};
  snprintf (path, sizeof path, "%s/info", directory);
  host_text (path, info, sizeof info);
  id = after (info, "\nname: \"");
  snprintf (client->id, sizeof client->id, "%.*s", (int)strcspn (id, "\"\n"),
            id);
  read_address (client, after (info, "\naddress: \""));
  seconds = after (info, "\nseconds from last renew: ");
  client->is.renewed = before - strtoll (seconds, &end, 10);
  /* After a standstill it is not known when the kernel counted the seconds. */
  if (end == seconds || clock_since_boot () / 1000 > before + 1)
    return;
  if (strstr (info, "\nstatus: confirmed\n"))
    client->is.lease = TL_LEASE_CONFIRMED;
  else if (strstr (info, "\nstatus: courtesy\n")) {
    client->is.lease = TL_LEASE_COURTESY;
    client->is.holds = read_holdings (directory);
  }
}

/* SQLite commits by deleting its journal, and does not flush the deletion. */
static void
flush_records (int state)
{
  AUTO_CLOSE int fd = openat (state, "cld", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  if (fd != -1)
    fsync (fd);
}

/* The kernel expires unconditionally, and the previous expiry may have waited
 * for the pool, so decide again at the last moment.  The open file refers to
 * this client even if a new server reuses the number.
 */
static void
expire (const struct serve_config *config, const struct tl_expiry *expiry,
        const char *directory, int state)
{
  char path[PATH_MAX], name[HEALTH_NAME_SIZE];
  int lock = nfs_lock_clients (), control;
  struct tl_nfs_server server;
  struct client client;
  bool expired;

  if (lock == -1)
    return;
  snprintf (path, sizeof path, "%s/ctl", directory);
  control = open (path, O_WRONLY | O_CLOEXEC);
  server = look_at_server (config);
  read_client (&client, directory);
  expired = control != -1 && tl_expiry_is_due (expiry, &server, &client.is) &&
            write (control, "expire\n", 7) == 7;
  if (control != -1)
    close (control);
  close (lock);
  if (!expired)
    return;
  flush_records (state);
  nfs_name_client (name, client.id, client.address);
  tl_log (TL_INFO,
          "expired the NFSv4 client %s after %lld s of silence; it "
          "held no lock",
          name, (long long)(server.now - client.is.renewed));
}

/* Fills ALL and SILENT.  The text of NFS_ADDRESSES, to be freed; or NULL. */
static char *
read_clients (const glob_t *found, struct tl_nfs_client *all,
              struct health_silent *silent)
{
  char *text = NULL;
  struct ifaddrs *ours;
  size_t size;
  FILE *list = open_memstream (&text, &size);

  if (!list)
    return NULL;
  if (getifaddrs (&ours) == -1)
    ours = NULL;
  for (size_t i = 0; i < found->gl_pathc; i++) {
    struct client client;

    read_client (&client, found->gl_pathv[i]);
    all[i] = client.is;
    all[i].remote = is_remote (client.address, ours);
    if (tl_expiry_is_spared (&client.is) && silent->count++ < HEALTH_NAMES)
      nfs_name_client (silent->names[silent->count - 1], client.id,
                       client.address);
    if (client.address[0])
      fprintf (list, "%s %s\n", client.address, client.id);
  }
  if (ours)
    freeifaddrs (ours);
  fclose (list);
  return text;
}

char *
nfs_check_leases (const struct serve_config *config, struct tl_expiry *expiry,
                  int state, struct health_silent *silent)
{
  struct tl_nfs_server server = look_at_server (config);
  AUTO_FREE struct tl_nfs_client *all = NULL;
  AUTO (globfree) glob_t found = {0};
  char *text = NULL;

  silent->count = 0;
  glob ("/proc/fs/nfsd/clients/*", 0, NULL, &found);
  all = calloc (found.gl_pathc + 1, sizeof *all);
  if (all) {
    /* In a grace period the old list has the awaited clients' addresses. */
    if (server.grace_ended)
      text = read_clients (&found, all, silent);
    server.now = clock_since_boot () / 1000;
    tl_expiry_note (expiry, &server, all, found.gl_pathc);
    for (size_t i = 0; i < found.gl_pathc; i++)
      if (tl_expiry_is_due (expiry, &server, &all[i]))
        expire (config, expiry, found.gl_pathv[i], state);
  }
  return text;
}
