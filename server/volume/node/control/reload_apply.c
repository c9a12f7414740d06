/* The steps of a reload once the core has decided: reload.h. */
#include "node/shared.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- With the core's step ---- */

void
tl_reload_execute (struct tl_node *node, const struct tl_action *action)
{
  struct tl_reload *reload = &node->reload;

  if (action->type == TL_DO_RELOAD) {
    reload->taken = reload->due = true;
    reload->staged = &reload->reading->config;
    reload->staged_at = reload->read_at;
    if (reload->change.other_spool)
      tl_follow_change (node, &reload->spool);
  } else if (action->type == TL_DO_ARBITRATE) {
    if (reload->staged) {
      reload->arbitration = reload->staged;
      reload->arbitration_at = reload->staged_at;
    }
    reload->staged = NULL;
    reload->other_arbiter |= action->other;
  } else {
    reload->replied = true;
    reload->status = action->status;
    snprintf (reload->reply, sizeof reload->reply, "%s", action->text);
  }
  tl_poke (node);
}

void
tl_reload_settle (struct tl_node *node)
{
  struct tl_reload *reload = &node->reload;

  if (reload->due)
    tl_config_take (&node->config, &reload->reading->config, false);
  if (reload->arbitration) {
    tl_config_take (&node->config, reload->arbitration, true);
    reload->arbiter_read_at = reload->arbitration_at;
  }
  if (reload->other_arbiter)
    tl_arbiter_forget (node);
  if (reload->due || reload->arbitration)
    node->reports.due = node->reports.owed = true;
  reload->due = reload->other_arbiter = false;
  reload->arbitration = NULL;
}

/* ---- On the loop ---- */

/* What depends on node->config, which has the new parameters. */
static void
apply (struct tl_node *node)
{
  struct tl_reload *reload = &node->reload;
  const struct tl_node_config *before = &reload->before;
  bool other_peer = tl_text_differs (before->peer, node->config.peer);

  if (other_peer || tl_text_differs (before->listen, node->config.listen)) {
    tl_listen_take (node, &reload->listen, &reload->listeners);
    tl_renew_addresses (node, other_peer ? &reload->peer : NULL);
  }
  if (before->deadline != node->config.deadline) {
    tl_conn_retime (node);
    tl_nbd_retime (node);
  }
  node->nbd.busy.most = node->config.busy_poll;
  tl_lock (node);
  node->rdma.pause = node->rdma.retry_at = 0;
  node->rdma.due = true;
  if (!before->rdma)
    node->rdma.reason[0] = '\0';
  if (!before->notify && !node->notify.busy)
    tl_core_status (node->core, tl_now (), &node->notify.told);
  tl_unlock (node);
  reload->had_tls = node->gate.keys;
  reload->had_own = tl_keys_fingerprint (node->gate.keys);
  tl_renew_keys (node, reload->keys, &reload->reading->config.tls);
  reload->keys = NULL;
}

/* The reply of a reload that was taken. */
static void
report (struct tl_node *node, char *text, size_t size)
{
  const struct tl_reload *reload = &node->reload;
  const struct tl_node_config *config = &reload->reading->config;
  const char *keys = "";
  char took[TL_CONFIG_NAMES];

  tl_config_differences (&reload->before, config, took);
  if (config->tls.own)
    keys = reload->had_own ? "" : "; the node now uses its own key";
  else if (config->tls.mode != TL_TLS_OFF)
    keys = "; the keys were read";
  else if (reload->had_tls)
    keys = "; TLS is off from the next connection";
  snprintf (text, size, "reloaded%s%s%s%s%s%s%s",
            took[0]                       ? "; changed "
            : keys[0] || reload->reply[0] ? ""
                                          : "; nothing changed",
            took, keys,
            reload->before.compress != config->compress
                ? "; compress= applies from the next connection"
                : "",
            reload->reply[0] ? "; " : "", reload->reply, reload->text);
}

void
tl_reload_end (struct tl_node *node, int status, const char *text)
{
  struct tl_reload *reload = &node->reload;
  struct tl_reading *reading = reload->reading;
  bool used;

  tl_listen_drop (node, &reload->listeners);
  tl_spooling_unmake (&reload->spool);
  tl_keys_release (reload->keys);
  reload->keys = NULL;
  tl_lock (node);
  tl_reload_settle (node);
  used = reload->staged == &reading->config ||
         tl_config_shares (&node->config, &reading->config);
  tl_log_add (node, status == TL_DONE ? TL_INFO : TL_ERROR, "reload: %s", text);
  tl_control_reply (node, reload->token, status, text);
  reload->token = reload->command = 0;
  reload->taken = reload->applied = reload->replied = false;
  reload->reading = NULL;
  tl_unlock (node);
  if (used) {
    reading->next = reload->kept;
    reload->kept = reading;
  } else {
    tl_config_clear (&reading->config);
    free (reading);
  }
}

void
tl_reload_turn (struct tl_node *node)
{
  struct tl_reload *reload = &node->reload;
  char text[2 * TL_CONTROL_TEXT + TL_CONFIG_NAMES];
  bool taken, replied;

  tl_lock (node);
  tl_reload_settle (node);
  taken = reload->taken;
  replied = reload->replied;
  tl_unlock (node);
  if (taken && !reload->applied && !node->ending)
    apply (node);
  reload->applied = taken;
  if (!replied)
    return;
  if (taken)
    report (node, text, sizeof text);
  tl_reload_end (node, reload->status, taken ? text : reload->reply);
}

void
tl_reload_free (struct tl_node *node)
{
  struct tl_reading *next;

  for (struct tl_reading *at = node->reload.kept; at; at = next) {
    next = at->next;
    tl_config_clear (&at->config);
    free (at);
  }
}
