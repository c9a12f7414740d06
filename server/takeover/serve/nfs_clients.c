/* Calls the NFS clients back after a move.  This belongs to the start of the
 * server, not to that of the address: a client that is notified outside of the
 * grace period loses its locks.
 */
#include "serve/nfs.h"
#include "lib/clock.h"
#include "file/replace.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define RECORD_SECONDS 5
#define LEASE_SECONDS 2
#define LONG_GRACE 15 /* seconds */
#define FORGET_SECONDS 60

bool
nfs_store (int directory, const char *name, const char *text)
{
  struct tl_replacement with = {
      .text = text, .mode = 0600, .durability = TL_DURABLE_FULLY};

  return tl_file_replace (directory, name, &with) == TL_REPLACE_DONE;
}

/* Takes over TEXT, which may be NULL. */
static void
record (const struct serve_config *config, int directory, const char *name,
        char *text, char **stored)
{
  /* The removal of the addresses closes the connections, but only here. */
  if (text && (!*stored || strcmp (text, *stored) != 0) &&
      serve_count_here (&config->addresses) > 0 &&
      nfs_store (directory, name, text)) {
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
    tl_log (TL_INFO, "%s", text);
  }
  return grace.ended == TL_YES;
}

static const struct serve_address *
await_address (struct serve_config *config)
{
  for (;; usleep (50 * 1000)) {
    serve_refresh (config);
    SERVE_FOR (one, &config->addresses)
      if (serve_address_is_here (one))
        return one;
  }
}

void
serve_clients (const struct serve_config *at_start, bool notify)
{
  struct serve_config present = *at_start, *config = &present;
  int64_t began = clock_since_boot ();
  const struct serve_address *first = await_address (config);
  struct nfs_tickles tickles = {.addresses = config->addresses};
  struct nfs_notices notices = {0};
  char *connections = NULL, *addresses = NULL;
  struct health_silent silent = {0};
  struct tl_expiry expiry = {0};
  bool settled = false;

  signal (SIGCHLD, SIG_IGN);
  if (notify)
    nfs_notify_begin (&notices, config, first, began);
  for (unsigned second = 0;; second++, sleep (1)) {
    int directory = serve_state_open (config);

    if (directory == -1) {
      serve_state_measure (config);
      continue;
    }
    serve_refresh (config);
    nfs_tickle (&tickles, directory);
    nfs_notify_turn (&notices, config, directory);
    nfs_name_record (config, directory);
    serve_nfs_keep_v42 (config->nfs);
    if (report_grace (directory, &silent, second == LONG_GRACE) && !settled) {
      nfs_times_settle (directory);
      settled = true;
    }
    if (second % FORGET_SECONDS == 0)
      serve_state_forget (directory);
    if (second % FORGET_SECONDS == 0 || has_new_holders (directory))
      serve_state_remember (directory);
    if (second % RECORD_SECONDS == NFS_TICKLES)
      record (config, directory, SERVE_CONNECTIONS,
              nfs_list_connections (&tickles, &config->addresses, directory),
              &connections);
    if (second % LEASE_SECONDS == 1)
      record (config, directory, NFS_ADDRESSES,
              nfs_check_leases (config, &expiry, directory, &silent),
              &addresses);
    close (directory);
    serve_state_measure (config);
  }
}
