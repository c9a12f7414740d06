/* Calls the NFS clients back after a move.  This belongs to the start of the
 * server, not to that of the address: a client that is notified outside of the
 * grace period loses its locks.
 */
#include "serve/nfs.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define LIST SERVE_CONNECTIONS /* lines of SERVER-PORT CLIENT CLIENT-PORT */
#define TICKLES 3              /* one a second */
#define RECORD_SECONDS 5
#define LEASE_SECONDS 2
#define LONG_GRACE 15 /* seconds */
#define FORGET_SECONDS 60
#define FRESH LIST ".new" /* any of our files, while it is written */
#define HOSTS SERVE_NFS_RUN "/hosts"
#define EMPTY SERVE_NFS_RUN "/empty"
#define STATD SERVE_NFS_RUN "/statd"

/* sm-notify sends from an address only if the address has a name.  Unless
 * /etc/hosts has one, the name is the address itself, which needs no DNS.
 */
static bool
name_address (const struct serve_address *address)
{
  FILE *from = fopen ("/etc/hosts", "re"), *to = fopen (HOSTS, "we");
  int c;

  while (from && to && (c = getc (from)) != EOF)
    putc (c, to);
  if (from)
    fclose (from);
  if (!to)
    return false;
  fprintf (to, "\n%s %s\n", address->text, address->text);
  return fclose (to) == 0 &&
         mount (HOSTS, "/etc/hosts", NULL, MS_BIND, NULL) == 0;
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
notify_lock_holders (const struct serve_config *config)
{
  const struct serve_address *address = &config->address;
  pid_t child = fork ();

  if (child > 0)
    return;
  if (child == 0 && serve_state_mount (config) && name_address (address) &&
      hide_new_records ())
    execlp ("sm-notify", "sm-notify", "-f", "-P", STATD, "-v", address->text,
            (char *)NULL);
  serve_complain (TL_FAILED, "cannot run sm-notify: %m; NFSv3 clients lose "
                             "their locks");
  if (child == 0)
    _exit (TL_FAILED);
}

static void *
bytes_of (union serve_socket *ip)
{
  return ip->any.sa_family == AF_INET ? (void *)&ip->v4.sin_addr
                                      : (void *)&ip->v6.sin6_addr;
}

static void
tickle_all (const struct serve_address *address, int directory)
{
  int fd = openat (directory, LIST, O_RDONLY | O_CLOEXEC);
  FILE *list = fd == -1 ? NULL : fdopen (fd, "r");
  union serve_socket server = address->ip, client = address->ip;
  char ours[6], ip[INET6_ADDRSTRLEN], theirs[6];

  if (!list)
    return;
  while (fscanf (list, "%5s %45s %5s", ours, ip, theirs) == 3) {
    server.v4.sin_port = htons ((uint16_t)strtoul (ours, NULL, 10));
    client.v4.sin_port = htons ((uint16_t)strtoul (theirs, NULL, 10));
    if (inet_pton (client.any.sa_family, ip, bytes_of (&client)) == 1)
      serve_tickle (&server, &client);
  }
  fclose (list);
}

/* The kernel prints an address as words of 32 bits in the machine's order. */
static void
parse_words (const char *hex, uint32_t words[4])
{
  memset (words, 0, 4 * sizeof *words);
  for (size_t i = 0; i < strlen (hex) / 8; i++) {
    char word[9] = "";

    memcpy (word, hex + 8 * i, 8);
    words[i] = (uint32_t)strtoul (word, NULL, 16);
  }
}

/* The established connections to ADDRESS, to be freed; or NULL. */
static char *
list_connections (const struct serve_address *address)
{
  union serve_socket server = address->ip;
  int family = server.any.sa_family;
  FILE *table =
      fopen (family == AF_INET ? "/proc/net/tcp" : "/proc/net/tcp6", "re");
  char line[256], local[33], ours[5], remote[33], theirs[5], state[3];
  char ip[INET6_ADDRSTRLEN], *text = NULL;
  uint32_t words[4];
  size_t size;
  FILE *list = table ? open_memstream (&text, &size) : NULL;

  while (list && fgets (line, sizeof line, table)) {
    if (sscanf (line, "%*s %32[^:]:%4s %32[^:]:%4s %2s", local, ours, remote,
                theirs, state) != 5 ||
        strtoul (state, NULL, 16) != TCP_ESTABLISHED)
      continue;
    parse_words (local, words);
    if (memcmp (words, bytes_of (&server), family == AF_INET ? 4 : 16) != 0)
      continue;
    parse_words (remote, words);
    fprintf (list, "%lu %s %lu\n", strtoul (ours, NULL, 16),
             inet_ntop (family, words, ip, sizeof ip),
             strtoul (theirs, NULL, 16));
  }
  if (list)
    fclose (list);
  if (table)
    fclose (table);
  return text;
}

bool
nfs_store (int directory, const char *name, const char *text)
{
  int fd =
      openat (directory, FRESH, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  bool good = fd != -1 && dprintf (fd, "%s", text) >= 0 &&
              renameat (directory, FRESH, directory, name) == 0 &&
              fsync (fd) == 0;

  if (fd != -1)
    close (fd);
  return good;
}

/* Takes over TEXT, which may be NULL. */
static void
record (const struct serve_address *address, int directory, const char *name,
        char *text, char **stored)
{
  /* The removal of the address closes the connections, but only here. */
  if (text && (!*stored || strcmp (text, *stored) != 0) &&
      serve_address_is_here (address) && nfs_store (directory, name, text)) {
    free (*stored);
    *stored = text;
  } else
    free (text);
}

static bool
has_new_holders (int directory)
{
  struct stat is;

  return fstatat (directory, "statd/sm", &is, 0) == 0 &&
         is.st_mtime >= time (NULL) - RECORD_SECONDS;
}

/* Has it ended? */
static bool
report_grace (int directory, const struct health_silent *silent, bool aloud)
{
  struct health_grace grace = nfs_look_at_grace (directory);
  char text[HEALTH_GRACE_SIZE];

  health_write_grace (&grace, silent);
  if (aloud && grace.awaited > 0) {
    health_grace_text (&grace, text);
    serve_complain (TL_DONE, "%s", text);
  }
  return grace.ended == TL_YES;
}

void
serve_clients (const struct serve_config *config, bool notify)
{
  const struct serve_address *address = &config->address;
  char *connections = NULL, *addresses = NULL;
  struct health_silent silent = {0};
  struct tl_expiry expiry = {0};
  bool settled = false;

  signal (SIGCHLD, SIG_IGN);
  while (!serve_address_is_here (address))
    usleep (50 * 1000);
  serve_announce (address); /* the answers must not go to the old machine */
  if (notify)
    notify_lock_holders (config);
  for (unsigned second = 0;; second++, sleep (1)) {
    int directory = serve_state_open (config);

    if (directory == -1)
      continue;
    if (second < TICKLES)
      tickle_all (address, directory);
    if (report_grace (directory, &silent, second == LONG_GRACE) && !settled) {
      nfs_times_settle (config, directory);
      settled = true;
    }
    if (second % FORGET_SECONDS == 0)
      serve_state_forget (directory);
    if (second % FORGET_SECONDS == 0 || has_new_holders (directory))
      serve_state_remember (directory);
    if (second % RECORD_SECONDS == TICKLES)
      record (address, directory, LIST, list_connections (address),
              &connections);
    if (second % LEASE_SECONDS == 1)
      record (address, directory, NFS_ADDRESSES,
              nfs_check_leases (config, &expiry, directory, &silent),
              &addresses);
    close (directory);
    serve_state_measure (config);
  }
}
