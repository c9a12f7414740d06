#include "machine/node_status.h"
#include "lib/facts.h"
#include "machine/disks/leftover.h"
#include "state/report.h"
#include "state/state.h"

static int64_t
milliseconds (const json_t *node, const char *key)
{
  return (int64_t)(json_number_value (json_object_get (node, key)) * 1000);
}

static struct held_report
report_at (const json_t *node, const char *key)
{
  json_t *report = json_object_get (node, key);

  return (struct held_report){
      json_is_object (report) ? json_incref (report) : NULL,
      tl_json_age (report), status_is_true (report, "current")};
}

/* TL_FINDING_TWO_ARBITERS replaces the findings about the peer's arbiter. */
static void
read_findings (const json_t *node, bool warnings, struct node_status *status)
{
  const json_t *list = json_object_get (node, warnings ? "takeover-warnings"
                                                       : "takeover-problems"),
               *entry;
  size_t i;

  if (!list && !warnings)
    status->peer_findings.has[TL_FINDING_NOT_INSPECTED] = true;
  json_array_foreach (list, i, entry) {
    enum tl_finding finding =
        tl_finding_of_word (command_word (entry, "reason"));

    if (warnings && finding != TL_FINDING_MOVE_ONLY)
      continue;
    if (finding == TL_FINDINGS)
      finding = TL_FINDING_NEWER_AGENT;
    if (finding != TL_FINDING_TWO_ARBITERS &&
        !status_says (entry, "node", command_word (node, "peer-node"))) {
      status->own_findings.has[finding] = true;
      continue;
    }
    status->peer_findings.has[finding] = true;
    status->peer_texts[finding] = command_word (entry, "text");
  }
}

/* Root opens the device, so it takes only a number from the node. */
static int
watchdog_of (const char *value)
{
  static const char device[] = "/dev/watchdog";

  if (strncmp (value, device, strlen (device)) == 0)
    return (uint8_t)strtoul (value + strlen (device), NULL, 10);
  return strcmp (value, "auto") == 0 ? WATCHDOG_AUTO : WATCHDOG_OFF;
}

static void
read_parameters (const json_t *node, struct node_status *status)
{
  const json_t *own = json_object_get (node, "parameters");
  const json_t *peer = json_object_get (node, "peer-parameters");

  status->fence = fence_of_status (node);
  status->peer_fence = fence_of_status (peer);
  status->has_peer_parameters = json_is_object (peer);
  status->accepts_loss = status_says (own, "on-log-loss", "accept");
  status->moves_on_hang = status_says (own, "on-hang", "move");
  status->hang_timeout = milliseconds (own, "hang-timeout");
  status->watchdog = watchdog_of (command_word (own, "watchdog"));
  for (enum tl_write_through_mode mode = 0; mode <= TL_WRITE_THROUGH_OFF;
       mode++)
    if (status_says (own, "write-through", tl_write_through_word (mode)))
      status->mode = mode;
}

void
node_status_parse (json_t *node, struct node_status *status)
{
  const json_t *spool = json_object_get (node, "spool");
  const json_t *mark = json_object_get (node, "mark");

  node_status_clear (status);
  read_findings (node, false, status);
  if (!node)
    return;
  read_findings (node, true, status);
  read_parameters (node, status);
  facts_of_status (node, &status->facts);
  tl_uuid_parse (command_word (node, "uuid"), &status->uuid);
  status->answers = true;
  status->json = json_incref (node);
  status->view_id =
      strtoull (command_word (json_object_get (node, "view"), "id"), NULL, 16);
  status->size = (uint64_t)json_integer_value (json_object_get (node, "size"));
  status->keys = keys_of_status (node);
  status->clients =
      (unsigned)json_integer_value (json_object_get (node, "clients"));
  status->deadline = milliseconds (node, "deadline-seconds");
  status->since_peer = milliseconds (node, "seconds-since-peer");
  status->spool_protects = status_says (spool, "state", "follows") &&
                           !status_is_true (spool, "ram-only");
  status->sealed = status_is_true (mark, "sealed");
  status->knows_marks = mark != NULL;
  status->takes_reports = json_object_get (node, "machine") != NULL;
  status->own = report_at (node, "machine");
  status->own.current = true;
  status->peer = report_at (node, "peer-machine");
}
