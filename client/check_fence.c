#include "check_fence.h"
#include "check_takeover.h"
#include "lib/control.h"
#include "lib/facts.h"
#include "lib/clock.h"
#include "agent/proof.h"

#include "control/status_json.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Milliseconds. */
#define INTERVAL 100
#define FOR_REQUEST 3000 /* the agent removes the file of a killed command */

#define NO_AGENT "twinlog-pools does not report on this machine; start it"

static json_t *
ask (const struct tl_node_config *config, struct tl_node_facts *facts)
{
  json_t *node = NULL;
  char error[1024];

  node_ask (config->volume, config->control, &node, facts, error);
  return node;
}

static bool
reports (const json_t *node, const char *key)
{
  const json_t *report = json_object_get (node, key);

  return json_is_object (report) && tl_json_age (report) < TL_REPORT_VALID;
}

/* Why there is no point in asking the agent, or NULL. */
static const char *
refusal (const struct tl_node_config *config)
{
  struct tl_takeover t = {0};
  json_t *node = ask (config, &t.node);
  enum tl_proof_objection objection;
  const char *why = NULL;

  t.fence = fence_of_status (node);
  objection = tl_proof_objection (&t, true);
  if (!node)
    why = "the node does not answer; run this as root on the serving machine";
  else if (objection != TL_PROOF_NO_PEER_AGENT || /* T has no report */
           !reports (node, "peer-machine"))
    why = proof_objection_text (objection);
  else if (!reports (node, "machine"))
    why = NO_AGENT;
  else if (!proof_is_spoken (json_object_get (node, "machine")) ||
           !proof_is_spoken (json_object_get (node, "peer-machine")))
    why = "a machine runs twinlog-pools of another release; upgrade both "
          "machines, and restart each while it is the standby";
  json_decref (node);
  return why;
}

/* A new and locked request; or NULL, and *WHY. */
static FILE *
request (const char *volume, const char **why)
{
  int64_t end = clock_milliseconds () + FOR_REQUEST;

  for (; clock_milliseconds () < end; poll (NULL, 0, INTERVAL)) {
    int fd = open (host_path (PROOF_REQUEST, volume),
                   O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    struct stat st;

    if (fd == -1) {
      *why = "cannot write to /run; run this as root";
      return NULL;
    }
    if (flock (fd, LOCK_EX | LOCK_NB) == 0 && fstat (fd, &st) == 0 &&
        st.st_size == 0 && st.st_nlink > 0)
      return allocated (fdopen (fd, "r"));
    close (fd);
  }
  *why = "another proof is in progress; wait until it has ended";
  return NULL;
}

/* The agent's next line; NULL if the agent is gone. */
static json_t *
await_line (const struct tl_node_config *config, FILE *file)
{
  long at = ftell (file);

  for (bool lives = true;; poll (NULL, 0, INTERVAL)) {
    json_t *node, *line = json_loadf (file, JSON_DISABLE_EOF_CHECK, NULL);
    struct tl_node_facts facts;
    struct stat st;

    if (line || !lives || fseek (file, at, SEEK_SET) == -1)
      return line;
    node = ask (config, &facts);
    lives = reports (node, "machine") && fstat (fileno (file), &st) == 0 &&
            st.st_nlink > 0;
    json_decref (node);
  }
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
  const char *why = refusal (config);
  FILE *file = NULL;

  if (!why) {
    json_decref (check_takeover (config, true)); /* both scan their disks */
    file = request (config->volume, &why);
  }
  if (!file)
    return conclude (disks, why);
  while ((line = await_line (config, file)) &&
         !json_object_get (line, "stopped")) {
    if (json_object_get (line, "result")) {
      json_array_append (disks, line);
      if (show)
        show_disk (line);
    }
    json_decref (line);
  }
  fclose (file);
  proof = conclude (disks,
                    line ? json_string_value (json_object_get (line, "stopped"))
                         : NO_AGENT);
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
