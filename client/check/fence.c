#include "check/fence.h"
#include "check/takeover.h"
#include "agent/run.h"
#include "query/control.h"
#include "machine/node_status.h"
#include "machine/requests.h"

#include <errno.h>
#include <unistd.h>

#define INTERVAL 1000 /* milliseconds */

static void
ask (const struct tl_node_config *config, struct node_status *status)
{
  json_auto_t *node = status_of (config->control, config->volume, NULL);

  node_status_parse (node, status);
}

/* The agent's next line; NULL if the agent is gone. */
static json_t *
await_line (const struct tl_node_config *config, int agent)
{
  struct node_status status = {0};
  json_t *line = NULL;

  for (bool open = true; open && !line && status.own.age < TL_REPORT_VALID;) {
    line = request_receive (agent, INTERVAL, &open);
    ask (config, &status);
  }
  node_status_clear (&status);
  return line;
}

/* The connection to the agent; or -1, and *WHY. */
static int
request (const struct tl_node_config *config, const char **why)
{
  struct node_status status = {0};
  int agent;

  ask (config, &status);
  *why = proof_refusal (&status);
  node_status_clear (&status);
  if (*why)
    return -1;
  json_decref (check_takeover (config, true)); /* both scan their disks */
  agent = request_send (config->volume, REQUEST_PROOF, 0);
  *why = errno == EACCES
             ? "cannot reach twinlog-pools; run this as root"
             : "twinlog-pools does not listen on this machine; see its log";
  return agent;
}

static void
show_line (const char *prefix, const json_t *entry)
{
  const char *device = command_word (entry, "device");
  char name[DISK_PATH_SIZE], text[1024];

  printf ("%s%s: %s: %s\n", prefix,
          control_clean (device[0] ? device : command_word (entry, "guid"),
                         name, sizeof name),
          command_word (entry, "result"),
          control_clean (command_word (entry, "text"), text, sizeof text));
}

static void
show_disk (const json_t *disk)
{
  const json_t *path;
  size_t i;

  show_line ("", disk);
  json_array_foreach (json_object_get (disk, "paths"), i, path)
    show_line ("  path ", path);
  fflush (stdout);
}

static unsigned
count (const json_t *disks, const char *result)
{
  const json_t *disk;
  unsigned n = 0;
  size_t i;

  json_array_foreach (disks, i, disk)
    n += status_says (disk, "result", result);
  return n;
}

/* Takes the reference to DISKS.  STOPPED says why some are missing. */
static json_t *
conclude (json_t *disks, const char *stopped)
{
  unsigned proven = count (disks, "proven"), failed = count (disks, "failed");
  unsigned all = proven + failed + count (disks, "unproven");
  json_t *text;

  if (stopped)
    text = json_string (stopped);
  else if (failed > 0)
    text = json_sprintf ("%u of %u disks ignored the reservation; replace "
                         "them, or set takeover=COMMAND",
                         failed, all);
  else
    text = json_sprintf ("%u of %u disks refused the standby on every path",
                         proven, all);
  return json_pack ("{s:b, s:b, s:o, s:o}", "proven",
                    !stopped && all > 0 && proven == all, "complete", !stopped,
                    "text", text, "disks", disks);
}

json_t *
check_fence (const struct tl_node_config *config, bool show)
{
  json_t *disks = json_array (), *line, *proof;
  const char *why;
  int agent = request (config, &why);

  if (agent == -1)
    return conclude (disks, why);
  while ((line = await_line (config, agent)) &&
         !json_object_get (line, "stopped")) {
    json_array_append_new (disks, line);
    if (show)
      show_disk (line);
  }
  close (agent);
  proof = conclude (disks,
                    line ? string_in (line, "stopped")
                         : "twinlog-pools has restarted, or does not report; "
                           "see its log, and run this again");
  json_decref (line);
  return proof;
}

bool
check_fence_ran (const json_t *proof)
{
  return json_array_size (json_object_get (proof, "disks")) > 0;
}

void
check_fence_show (const json_t *proof)
{
  const char *text = command_word (proof, "text");

  if (check_fence_ran (proof))
    printf ("# The fence is %sproven: %s\n",
            status_is_true (proof, "proven") ? "" : "NOT ", text);
  else
    command_complain (TL_FAILED, "cannot prove the fence: %s", text);
}
