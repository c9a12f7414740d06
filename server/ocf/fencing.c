#include "ocf/fencing.h"
#include "lib/cleanup.h"

#include <expat.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define SEPARATORS ";, \t"

bool
fencing_host (const char *map, const char *node, char host[FENCING_HOST_SIZE])
{
  snprintf (host, FENCING_HOST_SIZE, "%s", node);
  while (map && *(map += strspn (map, SEPARATORS))) {
    size_t length = strcspn (map, SEPARATORS), name = strcspn (map, ":=");

    if (name == 0 || name + 1 >= length || length - name > FENCING_HOST_SIZE)
      return false;
    if (strlen (node) == name && strncmp (map, node, name) == 0)
      snprintf (host, FENCING_HOST_SIZE, "%.*s", (int)(length - name - 1),
                map + name + 1);
    map += length;
  }
  return true;
}

struct history {
  const char *host;
  struct tl_fencing fencing;
  bool strange; /* an entry was not understood */
};

static const char *
attribute (const char **attributes, const char *name)
{
  for (; *attributes; attributes += 2)
    if (strcmp (attributes[0], name) == 0)
      return attributes[1];
  return "";
}

/* Such as "2026-01-31 12:00:00Z"; later releases add microseconds. */
static bool
parse_time (const char *text, int64_t *seconds)
{
  struct tm parts = {0};
  const char *rest = strptime (text, "%Y-%m-%d %H:%M:%S", &parts);

  if (!rest)
    return false;
  if (*rest == '.')
    rest += 1 + strspn (rest + 1, "0123456789");
  rest += strspn (rest, " ");
  *seconds = timegm (&parts);
  return strcmp (rest, "Z") == 0 || strcmp (rest, "+00:00") == 0;
}

static void
element (void *opaque, const char *name, const char **attributes)
{
  struct history *history = opaque;
  struct tl_fencing *fencing = &history->fencing;
  const char *status = attribute (attributes, "status");
  const char *action = attribute (attributes, "action");
  int64_t ended;

  if (strcmp (name, "status") == 0)
    fencing->known = strcmp (attribute (attributes, "code"), "0") == 0;
  if (strcmp (name, "fence_event") != 0 ||
      strcasecmp (attribute (attributes, "target"), history->host) != 0)
    return;
  if (strcmp (status, "pending") == 0) {
    fencing->pending = true;
    return;
  }
  if (!parse_time (attribute (attributes, "completed"), &ended)) {
    history->strange = true;
    return;
  }
  if (ended > fencing->ended)
    fencing->ended = ended;
  if (ended > fencing->off && strcmp (status, "success") == 0 &&
      (strcmp (action, "reboot") == 0 || strcmp (action, "off") == 0))
    fencing->off = ended;
}

static bool
parse (const char *xml, XML_StartElementHandler each, void *opaque)
{
  XML_Parser parser = XML_ParserCreate (NULL);
  bool parsed = false;

  if (parser) {
    XML_SetUserData (parser, opaque);
    XML_SetStartElementHandler (parser, each);
    parsed = XML_Parse (parser, xml, (int)strlen (xml), true) == XML_STATUS_OK;
    XML_ParserFree (parser);
  }
  return parsed;
}

struct tl_fencing
fencing_parse (const char *xml, const char *host)
{
  struct history history = {.host = host};

  return parse (xml, element, &history) && !history.strange &&
                 history.fencing.known
             ? history.fencing
             : (struct tl_fencing){0};
}

struct tl_fencing
fencing_read (const char *host)
{
  AUTO (run_clear)
  struct run run = {.argv =
                        (const char *[]){"stonith_admin", "--history", "*",
                                         "--verbose", "--output-as=xml", NULL},
                    .env = "TZ=UTC0",
                    .stderr_apart = true,
                    .limit = ocf_time_left ()};

  return run_one (&run) == 0 ? fencing_parse (run.output, host)
                             : (struct tl_fencing){0};
}

struct cluster {
  const char *peer;
  struct tl_cluster_facts facts;
};

static bool
says (const char **attributes, const char *name, const char *value)
{
  return strcmp (attribute (attributes, name), value) == 0;
}

static void
note_cluster (void *opaque, const char *name, const char **attributes)
{
  struct cluster *cluster = opaque;
  struct tl_cluster_facts *facts = &cluster->facts;

  if (strcmp (name, "resource") == 0 && facts->all_managed != TL_NO)
    facts->all_managed = says (attributes, "managed", "true") ? TL_YES : TL_NO;
  /* Pacemaker 3 deprecates the first name. */
  if (strcmp (name, "cluster_options") == 0)
    facts->fences = says (attributes, "stonith-enabled", "true") ||
                    says (attributes, "fencing-enabled", "true");
  /* A machine where only corosync runs is online, and in standby. */
  if (strcmp (name, "node") == 0 &&
      strcasecmp (attribute (attributes, "name"), cluster->peer) == 0 &&
      says (attributes, "online", "true"))
    facts->peer_available = says (attributes, "standby", "false") &&
                            says (attributes, "shutdown", "false");
}

struct tl_cluster_facts
fencing_parse_cluster (const char *xml, const char *peer)
{
  struct cluster cluster = {peer, {.all_managed = TL_UNKNOWN}};

  return parse (xml, note_cluster, &cluster) ? cluster.facts
                                             : (struct tl_cluster_facts){0};
}

/* Pacemaker 3.0.2 renames the option, and falls back to the old name.  After a
 * failed query the default applies: either action protects the data, and
 * without a fence writes would wait.
 */
static bool
action_is_off (void)
{
  static const char *const names[] = {"--name=fencing-action",
                                      "--name=stonith-action"};
  char value[OCF_LINE];

  for (unsigned i = 0; i < 2; i++) {
    const char *query[] = {
        "crm_attribute",   "--type=crm_config", "--query", names[i],
        "--default=unset", "--quiet",           NULL};

    if (ocf_run (query, 0, value) == 0 && strcmp (value, "unset") != 0)
      return strcmp (value, "off") == 0 || strcmp (value, "poweroff") == 0;
  }
  return false;
}

bool
fencing_request (const char *host, char why[OCF_LINE])
{
  bool off = action_is_off ();

  return ocf_run ((const char *[]){"stonith_admin",
                                   off ? "--fence" : "--reboot", host,
                                   "--tag=twinlog", NULL},
                  0, why) == 0;
}
