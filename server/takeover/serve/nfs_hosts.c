/* The addresses of the host names in the exports.  They are kept beside the
 * clients' records, so the other machine has them too.
 */
#include "serve/nfs.h"
#include "serve/exports.h"
#include "lib/cleanup.h"
#include "lib/run.h"

#include <fcntl.h>
#include <netdb.h>
#include <resolv.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define AT_ONCE 64

enum { FOUND, NO_ANSWER, NO_SUCH_NAME };

/* getaddrinfo reports only the last source of nsswitch.conf.  If another one
 * follows dns, only the resolver's own state shows a name server's failure.
 */
static bool
is_deleted (int error)
{
  return (error == EAI_NONAME || error == EAI_NODATA) &&
         _res.res_h_errno != TRY_AGAIN;
}

static int
print_addresses (const char *const *argv)
{
  struct addrinfo *found, hints = {.ai_socktype = SOCK_STREAM};
  int error = getaddrinfo (argv[0], NULL, &hints, &found);
  char text[NI_MAXHOST];

  if (error != 0)
    return is_deleted (error) ? NO_SUCH_NAME : NO_ANSWER;
  for (; found; found = found->ai_next)
    if (getnameinfo (found->ai_addr, found->ai_addrlen, text, sizeof text, NULL,
                     0, NI_NUMERICHOST) == 0)
      dprintf (STDOUT_FILENO, "%s ", text);
  _exit (FOUND);
}

/* A name server may rotate the addresses, which is no change. */
static void
learn (struct nfs_hosts *hosts, const char *name, char *output)
{
  json_auto_t *addresses = json_object ();

  for (const char *address; (address = strsep (&output, " ")) && address[0];)
    json_object_set_new (addresses, address, json_true ());
  if (!json_equal (addresses, json_object_get (hosts->known, name)))
    json_object_set (hosts->known, name, addresses);
  json_object_del (hosts->unresolved, name);
}

static json_t *
configured_names (void)
{
  AUTO (exports_clear) struct export_lines lines = exports_lines (true);
  json_t *names = json_object (), *options;
  const char *client;

  FOR_EXPORT_LINES (line, &lines)
    json_object_foreach (line->clients, client, options)
      if (exports_is_name (client) && client[0] != '@')
        json_object_set_new (names, client, json_true ());
  return names;
}

/* Side by side.  After a batch without any answer, the rest is not asked. */
static void
look_up (struct nfs_hosts *hosts, struct run how)
{
  json_t *names = hosts->names;
  void *next = json_object_iter (names);

  hosts->unresolved = json_copy (names);
  for (bool answers = true; next && answers;) {
    const char *argv[AT_ONCE][2] = {0};
    struct run runs[AT_ONCE];
    unsigned n = 0;

    for (; next && n < AT_ONCE;
         next = json_object_iter_next (names, next), n++) {
      argv[n][0] = json_object_iter_key (next);
      runs[n] = how;
      runs[n].argv = argv[n];
      runs[n].function = print_addresses;
      runs[n].stderr_apart = true;
    }
    run_all (runs, n);
    for (answers = false; n-- > 0; run_clear (&runs[n])) {
      bool answered = runs[n].status == FOUND || runs[n].status == NO_SUCH_NAME;

      answers |= answered;
      hosts->silent |= !answered;
      if (runs[n].status == FOUND)
        learn (hosts, argv[n][0], runs[n].output);
      else if (answered) /* its address may belong to another host now */
        hosts->forgot |= json_object_del (hosts->known, argv[n][0]) == 0;
    }
  }
}

/* Drop the names that have left the exports.  Their dataset may only be late,
 * so a name goes only if the name service would answer for it now.
 */
static void
prune (const struct nfs_hosts *hosts)
{
  AUTO (nfs_hosts_clear)
  struct nfs_hosts left = {.names = json_object (),
                           .known = json_incref (hosts->known)};
  const char *name;
  json_t *value;

  json_object_foreach (hosts->known, name, value)
    if (!json_object_get (hosts->names, name))
      json_object_set_new (left.names, name, json_true ());
  look_up (&left, (struct run){.limit = NFS_DNS_LIMIT});
  json_object_foreach (left.names, name, value)
    if (!json_object_get (left.unresolved, name))
      json_object_del (hosts->known, name);
}

static json_t *
load_known (int state)
{
  AUTO_FCLOSE FILE *file = fdopen (
      openat (state, NFS_HOSTS, O_RDONLY | O_NOFOLLOW | O_CLOEXEC), "r");
  json_t *known = file ? json_loadf (file, 0, NULL) : NULL;

  return known ?: json_object ();
}

struct nfs_hosts
nfs_hosts_look_up (const struct serve_config *config, bool hurry)
{
  AUTO_CLOSE int state = serve_state_open (config);
  json_auto_t *before = load_known (state);
  struct nfs_hosts hosts = {.names = configured_names (),
                            .known = json_copy (before)};
  AUTO_FREE char *text = NULL;

  look_up (&hosts, hurry ? (struct run){.env = NFS_QUICK_DNS, .limit = 12000}
                         : (struct run){.limit = NFS_DNS_LIMIT});
  if (!hurry && !hosts.silent)
    prune (&hosts);
  text = json_dumps (hosts.known, 0);
  /* After a failure the file still differs, so the next call writes it. */
  if (text && !json_equal (before, hosts.known))
    (void)nfs_store (state, NFS_HOSTS, text);
  return hosts;
}

void
nfs_hosts_clear (struct nfs_hosts *hosts)
{
  json_decref (hosts->names);
  json_decref (hosts->known);
  json_decref (hosts->unresolved);
}
