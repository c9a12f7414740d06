/* Setup turns NFSv4.2 off for a pool with ACLs, but never under a client. */
#include "serve/serve.h"
#include "lib/cleanup.h"
#include "lib/host.h"

#include <glob.h>
#include <string.h>
#include <unistd.h>

#define NFSD "/proc/fs/nfsd/"

static bool
is_marked (const char *state)
{
  return state && access (host_path ("%s/" SERVE_NO_V42, state), F_OK) == 0;
}

bool
serve_nfs_has_v42 (const char *state)
{
  bool off =
      strcmp (serve_switch ("nfsd vers4", "y"), "n") == 0 || is_marked (state);

  return strcmp (serve_switch ("nfsd vers4.2", off ? "n" : "y"), "n") != 0;
}

static bool
file_has (const char *path, const char *words)
{
  char text[8192]; /* a client's name has up to 1,024 bytes, escaped */

  return host_text (path, text, sizeof text) > 0 && strstr (text, words);
}

enum serve_v42
serve_nfs_v42_use (void)
{
  AUTO (globfree) glob_t clients = {};
  char threads[16];
  bool knows_clients;

  if (!host_line (host_path (NFSD "threads"), threads, sizeof threads) ||
      strcmp (threads, "0") == 0)
    return SERVE_V42_STOPPED;
  if (!file_has (host_path (NFSD "versions"), "+4.2"))
    return SERVE_V42_OFF;
  knows_clients = file_has (host_path (NFSD "v4_end_grace"), "Y");
  glob (host_path (NFSD "clients/*/info"), 0, NULL, &clients);
  for (size_t i = 0; i < clients.gl_pathc; i++)
    if (file_has (clients.gl_pathv[i], "\nminor version: 2\n"))
      return SERVE_V42_USED;
  return knows_clients && file_has (host_path (NFSD "versions"), "+4.1")
             ? SERVE_V42_UNUSED
             : SERVE_V42_UNKNOWN;
}

void
serve_nfs_keep_v42 (const char *state)
{
  if (is_marked (state) && serve_nfs_v42_use () == SERVE_V42_USED &&
      unlink (host_path ("%s/" SERVE_NO_V42, state)) == 0)
    tl_log (TL_NOTICE, "NFSv4.2 stays on, because a client has mounted it");
}
