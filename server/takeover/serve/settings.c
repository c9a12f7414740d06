/* The settings of nfs.conf(5), as nfsconf(8) merges them. */
#include "serve/serve.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"

#include <netdb.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#define LIMIT 20000 /* milliseconds */

static struct run dump;

/* The units have the sbin directories in their PATH; a user may not. */
bool
serve_find_program (const char *program, char file[PATH_MAX])
{
  return host_find_program (program, "/usr/sbin:/sbin", file);
}

static struct run
nfsconf (const char *verb, const char *section, const char *key)
{
  char file[PATH_MAX];
  const char *program = serve_find_program ("nfsconf", file) ? file : "nfsconf";

  return run_ask (LIMIT, WORDS (program, verb, section, key));
}

int
serve_settings_read (bool again)
{
  if (dump.output && !again)
    return dump.status;
  run_clear (&dump);
  dump = nfsconf ("--dump", NULL, NULL);
  return dump.status;
}

const char *
serve_setting (const char *name, const char *preset)
{
  static char value[1024];
  char section[32] = "", key[32], found[64];

  serve_settings_read (false);
  for (const char *line = dump.output; *(line += strspn (line, " \n"));
       line = strchrnul (line, '\n')) {
    if (sscanf (line, "[%31[^]]", section) == 1 ||
        sscanf (line, "%31s =%*[ \"]%1023[^\"\n]", key, value) != 2)
      continue;
    snprintf (found, sizeof found, "%s %s", section, key);
    if (strcasecmp (found, name) != 0)
      continue;
    if (value[0] == '$') { /* only --get expands a variable */
      AUTO (run_clear) struct run run = nfsconf ("--get", section, key);

      snprintf (value, sizeof value, "%.*s", (int)strcspn (run.output, "\n"),
                run.output);
    }
    return value[0] ? value : preset;
  }
  return preset;
}

const char *
serve_switch (const char *name, const char *preset)
{
  static const char *const words[] = {"n",     "y",    "no",  "yes", "f", "t",
                                      "false", "true", "off", "on",  "0", "1"};
  const char *value = serve_setting (name, preset);

  for (size_t i = 0; i < countof (words); i++)
    if (strcasecmp (value, words[i]) == 0)
      return words[i % 2];
  return value;
}

const char *
serve_nfs_table (const char *name)
{
  return host_path (
      "%s/%s", serve_setting ("mountd state-directory-path", "/var/lib/nfs"),
      name);
}

bool
serve_nfs_has_v3 (void)
{
  return strcmp (serve_switch ("nfsd vers3", "y"), "n") != 0;
}

/* The line of a minor version overrides vers4=. */
bool
serve_nfs_has_v4 (void)
{
  const char *all = strcmp (serve_switch ("nfsd vers4", "y"), "n") ? "y" : "n";

  return strcmp (serve_switch ("nfsd vers4.0", all), "n") != 0 ||
         strcmp (serve_switch ("nfsd vers4.1", all), "n") != 0 ||
         strcmp (serve_switch ("nfsd vers4.2", all), "n") != 0;
}

uint16_t
serve_nfs_port (void)
{
  const char *port;
  const struct servent *service;

  if (strcmp (serve_switch ("nfsd tcp", "y"), "n") == 0)
    return 0;
  port = serve_setting ("nfsd port", "2049");
  if (strtoul (port, NULL, 10) != 0)
    return (uint16_t)strtoul (port, NULL, 10);
  service = getservbyname (port, "tcp");
  if (service)
    return ntohs ((uint16_t)service->s_port);
  return strcmp (port, "nfs") == 0 ? 2049 : 0;
}

/* nfsd starts before the address exists, which only ip_nonlocal_bind allows.
 * A host name may stand for the address.
 */
bool
serve_nfs_would_listen (const struct serve_address *address)
{
  bool v6 = address->ip.any.sa_family == AF_INET6, listens = false;
  const char *any = v6 ? "::" : "0.0.0.0";
  AUTO_FREE char *list = allocated (strdup (serve_setting ("nfsd host", any)));
  char *rest = list, early[8];

  host_line (host_path ("/proc/sys/net/ipv%d/ip_nonlocal_bind", v6 ? 6 : 4),
             early, sizeof early);
  for (const char *host; (host = strsep (&rest, ", \t"));) {
    bool name = !strchr (host, ':') && host[strspn (host, "0123456789.")];

    listens |=
        strcmp (host, any) == 0 ||
        (early[0] == '1' && (name || strcasecmp (host, address->text) == 0));
  }
  return listens;
}
