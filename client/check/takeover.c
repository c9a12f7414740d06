#include "check/takeover.h"
#include "machine/inspect/acks.h"
#include "lib/clock.h"
#include "query/control.h"
#include "status/show.h"
#include "status/read.h"
#include "query/wake.h"
#include "agent/run.h"
#include "machine/inspect/inspect.h"
#include "machine/node_status.h"
#include "machine/requests.h"

#include "lib/fields.h"

#include <string.h>
#include <unistd.h>

/* Milliseconds. */
#define MOST 60000  /* for the inspections */
#define SETTLE 5000 /* ... and for those that their results cause */

static json_t *
ask (const struct tl_node_config *config)
{
  return status_of (config->control, config->volume, NULL);
}

/* The status of the node after the inspections; *FRESH: they have ended. */
static json_t *
await_inspections (const struct tl_node_config *config, int64_t request,
                   bool *fresh)
{
  int64_t end = clock_milliseconds () + MOST;

  for (;; wake_for_node (config->control, config->volume, WAKE_PATIENCE)) {
    int64_t now = clock_milliseconds ();
    struct node_status status = {0};
    json_t *node = ask (config);

    node_status_parse (node, &status);
    *fresh = !inspect_is_awaited (&status, request);
    node_status_clear (&status);
    if (now >= end ||
        (*fresh && takeover_status_of (node).verdict != VERDICT_UNKNOWN))
      return node;
    if (*fresh && end > now + SETTLE)
      end = now + SETTLE;
    json_decref (node);
  }
}

static void
set_verdict (json_t *takeover, const char *verdict, const char *reason,
             const char *text)
{
  json_object_set_new (takeover, "ready",
                       json_boolean (strcmp (verdict, "ready") == 0));
  json_object_set_new (takeover, "verdict", json_string (verdict));
  json_object_set_new (takeover, "reason", json_string (reason));
  json_object_set_new (takeover, "text", json_string (text));
}

/* Without an agent, this process inspects what it can. */
static void
add_own_warnings (const struct tl_node_config *config, json_t *takeover)
{
  struct inspection *found = allocate (1, sizeof *found);
  struct others others;
  struct ucred who;
  char line[1024];

  if (config->arbiter_disks && in_force_user (config, &who, line))
    inspect_arbiter (config, &who, false, found);
  if (config->fence != TL_FENCE_OFF) {
    inspect_zfs (found);
    inspect_host (config, found);
    others_find (&others, config->volume, NULL);
    if (others.unknown[0])
      inspect_found (found, TL_FINDING_UNKNOWN_VOLUME, "%s", others.unknown);
    if (found->is.host_id == 0)
      inspect_found (found, TL_FINDING_NO_HOST_ID, "%s", "");
  }
  TL_FOR_FINDINGS (finding, &found->is.found.set) {
    const char *word = tl_finding_word (finding);

    if (finding == TL_FINDING_ARBITER_LOST)
      continue; /* the check of the node's start has said so */
    tl_finding_line (finding, config->volume, config->node,
                     found->details[finding], line, sizeof line);
    json_array_append_new (json_object_get (takeover, "warnings"),
                           json_pack ("{s:s, s:s, s:o}", "reason", word, "node",
                                      config->node, "text",
                                      tl_json_string (line)));
  }
  free (found);
}

static void
take_write_through (const json_t *node, json_t *takeover)
{
  json_t *is = json_object_get (node, "write-through");
  const char *warning = takeover_status_of (node).write_through.warning;

  json_object_set (takeover, "write-through", is);
  json_object_set (takeover, "log-loss", json_object_get (node, "log-loss"));
  if (warning[0])
    json_array_append_new (
        json_object_get (takeover, "warnings"),
        json_pack ("{s:s, s:n, s:s}", "reason",
                   tl_finding_word (TL_FINDING_NO_WRITE_THROUGH), "node",
                   "text", warning));
}

static void
take_verdict (const json_t *node, bool fresh, json_t *takeover)
{
  json_array_extend (json_object_get (takeover, "problems"),
                     json_object_get (node, "takeover-problems"));
  json_array_extend (json_object_get (takeover, "warnings"),
                     json_object_get (node, "takeover-warnings"));
  json_object_set_new (takeover, "fresh", json_boolean (fresh));
  json_object_set (takeover, "detection", json_object_get (node, "detection"));
  json_object_set (takeover, "service", json_object_get (node, "service"));
  json_object_set (takeover, "peer-service",
                   json_object_get (node, "peer-service"));
  if (!node)
    set_verdict (takeover, "unknown", "no-node",
                 "the node does not answer; see twinlog-recovery(7)");
  else if (takeover_status_of (node).verdict == VERDICT_OFF)
    set_verdict (takeover, "not-ready", "off",
                 "the node runs without takeover=; restart each node while it "
                 "is the standby");
  else
    set_verdict (takeover, command_word (node, "takeover-verdict"),
                 command_word (node, "takeover-reason"),
                 command_word (node, "takeover-text"));
}

static void
add_not_fresh (const struct tl_node_config *config, json_t *takeover)
{
  char line[1024];

  tl_finding_line (TL_FINDING_NOT_FRESH, config->volume, NULL, "", line,
                   sizeof line);
  json_array_append_new (json_object_get (takeover, "warnings"),
                         json_pack ("{s:s, s:n, s:s}", "reason",
                                    tl_finding_word (TL_FINDING_NOT_FRESH),
                                    "node", "text", line));
}

static bool
has_agent (json_t *node)
{
  struct node_status status = {0};
  bool has;

  node_status_parse (node, &status);
  has = inspect_is_offered (&status.own);
  node_status_clear (&status);
  return has;
}

static void
check_pair (const struct tl_node_config *config, json_t *takeover)
{
  json_t *node = ask (config);
  bool fresh = false, on = fence_of_status (node) != TL_FENCE_OFF;
  int64_t request =
      on && has_agent (node) ? request_inspection (config->volume) : -1;

  if (request != -1) {
    json_decref (node);
    node = await_inspections (config, request, &fresh);
  }
  show_add_headline (node);
  json_object_set (takeover, "headline", json_object_get (node, "headline"));
  take_verdict (node, fresh, takeover);
  take_write_through (node, takeover);
  if (on)
    acks_expand (config, node, json_object_get (takeover, "warnings"));
  if (!on || !has_agent (node))
    add_own_warnings (config, takeover);
  else if (!fresh)
    add_not_fresh (config, takeover);
  json_decref (node);
}

json_t *
check_takeover (const struct tl_node_config *config, bool runs)
{
  json_t *takeover,
      *node = runs && config->fence == TL_FENCE_OFF ? ask (config) : NULL;
  bool on =
      config->fence != TL_FENCE_OFF || fence_of_status (node) != TL_FENCE_OFF;

  json_decref (node);
  if (!on && !config->arbiter_disks)
    return NULL;
  takeover = json_pack ("{s:n, s:s, s:s, s:s, s:b, s:[], s:[]}", "ready",
                        "verdict", "off", "reason", "", "text", "", "fresh",
                        true, "problems", "warnings");
  if (on && runs) {
    check_pair (config, takeover);
    return takeover;
  }
  add_own_warnings (config, takeover);
  if (config->fence != TL_FENCE_OFF)
    set_verdict (takeover, "not-ready", "no-node",
                 "the node does not run; start it, and run this again");
  return takeover;
}

static void
show_detection (json_t *detection)
{
  const char *role;
  json_t *way;
  char clean[1024];

  json_object_foreach (detection, role, way) {
    printf ("# detection of a dead %s: %s\n", role,
            control_clean (command_word (way, "text"), clean, sizeof clean));
  }
}

/* The name comes first, because the text may end with a command to paste. */
static const char *
line_of (const json_t *finding, bool named, char line[1024])
{
  const char *text = command_word (finding, "text");

  snprintf (line, 1024, "[%s] %s", command_word (finding, "reason"), text);
  return control_clean (named ? line : text, line, 1024);
}

/* Would the headline's status print the first finding again? */
static bool
repeats_finding (const json_t *takeover)
{
  const char *status =
      text_in (json_object_get (takeover, "headline"), "status-text");
  const json_t *first =
      json_array_get (json_object_get (takeover, "problems"), 0)
          ?: json_array_get (json_object_get (takeover, "warnings"), 0);

  return status[0] && strstr (text_in (first, "text"), status);
}

bool
check_loses_writes (const json_t *takeover, const char *node)
{
  const json_t *entry;
  size_t i;

  json_array_foreach (json_object_get (takeover, "warnings"), i, entry)
    if (status_says (entry, "reason",
                     tl_finding_word (TL_FINDING_LOSES_WRITES)) &&
        (!node || status_says (entry, "node", node)))
      return true;
  return false;
}

void
check_takeover_findings (const json_t *takeover, bool quiet)
{
  const char *margin = quiet ? "" : "# ";
  const char *answer = "A crash now would NOT be taken over";
  const json_t *entry;
  char clean[1024];
  size_t i;

  fflush (stdout);
  json_array_foreach (json_object_get (takeover, "problems"), i, entry)
    command_complain (TL_FAILED, "%s", line_of (entry, quiet, clean));
  json_array_foreach (json_object_get (takeover, "warnings"), i, entry)
    printf ("%swarning: %s\n", margin, line_of (entry, quiet, clean));
  if (!takeover || status_says (takeover, "verdict", "off"))
    return;
  if (status_says (takeover, "verdict", "ready"))
    answer = check_loses_writes (takeover, NULL)
                 ? "A crash now would be taken over, but would LOSE WRITES"
                 : "A crash now would be taken over";
  else if (status_says (takeover, "verdict", "unknown"))
    answer = "It is not known whether a crash now would be taken over";
  else if (tl_finding_is (tl_finding_of_word (text_in (takeover, "reason")),
                          TL_IS_PARTIAL))
    answer = "A takeover now would change client access, so moves are refused";
  if (repeats_finding (takeover))
    printf ("%s%s\n", margin,
            text_in (json_object_get (takeover, "headline"), "text"));
  else
    show_headline (takeover, margin, stdout);
  /* The text is the first problem, which a terminal shows already. */
  if (json_array_size (json_object_get (takeover, "problems")) > 0 &&
      isatty (STDOUT_FILENO) && isatty (STDERR_FILENO))
    printf ("%s%s.\n", margin, answer);
  else
    printf (
        "%s%s: %s\n", margin, answer,
        control_clean (command_word (takeover, "text"), clean, sizeof clean));
}

void
check_takeover_show (const json_t *takeover)
{
  show_services (takeover, "# ", stdout);
  show_write_through (takeover, "# ", stdout);
  show_detection (json_object_get (takeover, "detection"));
  check_takeover_findings (takeover, false);
}
