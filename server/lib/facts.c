#include "facts.h"
#include "lib/status.h"
#include "lib/volume.h"

#include "state/mark.h"

#include "control/report_json.h"

#include <string.h>

enum tl_fence
fence_of_status (const json_t *node)
{
  if (status_says (node, "takeover", "reservation"))
    return TL_FENCE_RESERVATION;
  return status_says (node, "takeover", "command") ? TL_FENCE_COMMAND
                                                   : TL_FENCE_OFF;
}

static enum tl_disk
disk_of (const json_t *node, const char *key)
{
  for (enum tl_disk disk = TL_DISK_EMPTY; disk <= TL_DISK_UPTODATE; disk++)
    if (status_says (node, key, tl_disk_name (disk)))
      return disk;
  return TL_DISK_UNKNOWN;
}

/* A node of an earlier release runs until it is restarted, and says less. */
static void
add_earlier_facts (const json_t *node, struct tl_node_facts *facts)
{
  if (!json_object_get (node, "may-promote-fenced"))
    facts->may_promote_fenced =
        facts->disk == TL_DISK_CONSISTENT || facts->disk == TL_DISK_UPTODATE;
  if (!json_object_get (node, "peer-stopped"))
    facts->peer_stopped = strstr (command_word (node, "disconnect-reason"),
                                  "the node is shutting down") != NULL;
}

void
facts_of_status (const json_t *node, struct tl_node_facts *facts)
{
  const json_t *view = json_object_get (node, "view");
  const json_t *spool = json_object_get (node, "spool");
  const json_t *restored = json_object_get (spool, "restored");
  const json_t *mark = json_object_get (node, "mark");

  *facts = (struct tl_node_facts){
      .presence = TL_NODE_ANSWERS,
      .view = (uint64_t)json_integer_value (json_object_get (view, "number")),
      .members = (unsigned)json_array_size (json_object_get (view, "members")),
      .named_primary =
          status_says (view, "primary", command_word (node, "node")),
      .role = status_says (node, "role", "Primary") ? TL_PRIMARY : TL_SECONDARY,
      .disk = disk_of (node, "disk-state"),
      .copies = (unsigned)json_integer_value (json_object_get (node, "copies")),
      .suspended = status_is_true (node, "suspended"),
      .handed_over = status_is_true (node, "handed-over"),
      .arbiter = status_is_true (node, "arbiter"),
      .arbiter_fails =
          json_is_false (json_object_get (node, "arbiter-answers")),
      .may_promote = status_is_true (node, "may-promote"),
      .may_promote_fenced = status_is_true (node, "may-promote-fenced"),
      .may_promote_restored = status_is_true (node, "may-promote-restored"),
      .may_promote_unknown = status_is_true (node, "may-promote-unknown"),
      .restored_confirmed = status_is_true (restored, "counts") &&
                            status_is_true (restored, "confirmed"),
      .restored_lossless = status_is_true (restored, "lossless"),
      .spool_in_sync =
          status_says (spool, "state", "follows") &&
          !status_is_true (spool, "ram-only") &&
          json_number_value (json_object_get (spool, "seconds-behind")) == 0,
      .reads_spool = status_says (spool, "state", "reading"),
      .drained = status_is_true (mark, "drained"),
      .may_accept_loss = status_is_true (node, "may-accept-loss"),
      .peer_is_earlier = status_is_true (mark, "peer-is-earlier"),
      .connected = !status_says (node, "peer-role", "Unknown"),
      .peer_role = status_says (node, "peer-role", "Primary") ? TL_PRIMARY
                                                              : TL_SECONDARY,
      .peer_disk = disk_of (node, "peer-disk-state"),
      .peer_spool_fills = status_says (node, "peer-spool-state", "waiting") ||
                          status_says (node, "peer-spool-state", "filling"),
      .peer_reads_spool = status_says (node, "peer-spool-state", "reading"),
      .peer_stopped = status_is_true (node, "peer-stopped"),
  };
  for (enum tl_policy p = TL_POLICY_ERROR; p <= TL_POLICY_CONTINUE; p++)
    if (status_says (node, "policy", tl_policy_name (p)))
      facts->policy = p;
  tl_mark_parse (mark, &facts->mark);
  tl_decimal_parse (json_object_get (mark, "renewals"), &facts->mark.renewals);
  tl_decimal_parse (json_object_get (mark, "stamp"), &facts->stamp);
  add_earlier_facts (node, facts);
}

const char *
version_of_status (const json_t *node, bool peer)
{
  const json_t *version =
      json_object_get (node, peer ? "peer-version" : "version");

  if (!version && !peer)
    return TL_VERSION_UNSENT;
  return json_string_value (version) ?: "unknown";
}

int
node_ask (const char *volume, const char *control, json_t **node,
          struct tl_node_facts *facts, char error[1024])
{
  int status = status_ask (control, volume, NULL, CONTROL_ASK_TIMEOUT, node,
                           error, 1024);

  if (status == TL_DONE)
    facts_of_status (*node, facts);
  else
    *facts = (struct tl_node_facts){
        .presence = status == TL_UNREACHABLE &&
                            volume_listener (control, NULL) == LISTENER_NO
                        ? TL_NODE_ABSENT
                        : TL_NODE_SILENT};
  return status;
}
