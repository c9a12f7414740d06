/* The steps of a reload up to the core's command: reload.h. */
#include "node/shared.h"
#include "resources/paths.h"
#include "lib/cleanup.h"

#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static void
queue (struct tl_node *node, uv_work_cb run, uv_after_work_cb after)
{
  node->reload.work.data = node;
  uv_queue_work (&node->loop, &node->reload.work, run, after);
}

/* After a work.  True: the reload has ended. */
static bool
has_failed (struct tl_node *node)
{
  bool over;

  tl_lock (node);
  over = node->over;
  tl_unlock (node);
  if (over)
    tl_reload_end (node, TL_FAILED, "the node is shutting down");
  else if (node->reload.failed)
    tl_reload_end (node, TL_FAILED, node->reload.text);
  return over || node->reload.failed;
}

/* ---- The command ---- */

/* What the core is to know.  Lock held. */
static void
describe (struct tl_node *node)
{
  const struct tl_node_config *config = &node->reload.reading->config;
  struct tl_change *change = &node->reload.change;

  tl_reload_settle (node); /* a staged arbiter may be in use by now */
  change->arbiter = config->arbiter != NULL;
  change->policy = config->policy;
  change->auto_promote = config->auto_promote;
  change->arbiter_timeout = config->arbiter_timeout;
  change->reads_local = config->reads_local;
  change->resync_rate = config->resync_rate;
  change->deadline = config->deadline;
  change->spool = config->spool != NULL;
  change->spool_lag = config->spool_lag;
  change->spool_required = config->spool_required;
  change->spool_freezes = config->spool_freezes;
  change->other_spool = tl_text_differs (config->spool, node->config.spool);
  change->other_arbiter =
      tl_text_differs (config->arbiter, node->config.arbiter);
}

static void
command (struct tl_node *node)
{
  struct tl_reload *reload = &node->reload;
  struct tl_event event = {.type = TL_EV_COMMAND};
  bool over;

  tl_lock (node);
  over = node->over;
  describe (node);
  event.command.command = TL_CMD_RELOAD;
  event.command.token = reload->command = ++node->token;
  event.command.change = &reload->change;
  tl_step (node, &event);
  tl_send_and_unlock (node);
  if (over)
    tl_reload_end (node, TL_FAILED, "the node is shutting down");
}

/* ---- The new spool ---- */

/* May the node's user not open PATH, or not make it? */
static bool
is_denied (const char *path)
{
  AUTO_FREE char *copy = strdup (path);

  return copy && access (path, R_OK | W_OK) == -1 &&
         (errno != ENOENT || access (dirname (copy), W_OK) == -1) &&
         (errno == EACCES || errno == EROFS);
}

static void
open_spool (uv_work_t *work)
{
  struct tl_node *node = work->data;
  struct tl_reload *reload = &node->reload;
  const struct tl_node_config *config = &reload->reading->config;
  char error[sizeof reload->text / 2];

  reload->failed = tl_spooling_make (&reload->spool, config, &reload->uuid,
                                     error, sizeof error) == -1;
  if (!reload->failed)
    tl_review_private (node, config->spool);
  else
    snprintf (reload->text, sizeof reload->text, "%s%s", error,
              is_denied (config->spool)
                  ? "; under systemd, use systemctl reload: see RELOADING in "
                    "twinlog.conf(5)"
                  : "");
}

static void
after_open (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;

  if (!has_failed (node))
    command (node);
  tl_turn (node);
}

/* ---- Admission ---- */

/* No file is made for a spool that the core would refuse. */
static void
admit (struct tl_node *node)
{
  struct tl_reload *reload = &node->reload;
  char error[sizeof reload->text];
  const char *refusal;
  bool opens;

  tl_lock (node);
  describe (node);
  refusal = tl_core_refuses (node->core, &reload->change);
  opens = reload->change.other_spool && reload->change.spool;
  if (opens && node->follow.next.due)
    refusal = "spool= cannot change while a write to the previous spool hangs: "
              "wait until that write fails";
  tl_unlock (node);
  if (refusal)
    tl_reload_end (node, TL_REFUSED, refusal);
  else if (tl_listen_prepare (node, &reload->listen, &reload->listeners, error,
                              sizeof error) == -1 ||
           (opens && tl_follow_ready (node, error, sizeof error) == -1))
    tl_reload_end (node, TL_FAILED, error);
  else if (opens)
    queue (node, open_spool, after_open);
  else
    command (node);
}

/* ---- Reading ---- */

/* A node starts with an address that is still to come.  A new one that is
 * missing is more likely a typing error.
 */
static int
read_addresses (struct tl_reload *reload, char *error, size_t error_size)
{
  const struct tl_node_config *config = &reload->reading->config;
  char text[TL_ADDRESS_TEXT];
  struct tl_addresses old;

  if (tl_addresses_parse (reload->before.listen, &old, error, error_size) ||
      tl_addresses_parse (config->listen, &reload->listen, error, error_size) ||
      tl_addresses_parse (config->peer, &reload->peer, error, error_size) ||
      tl_addresses_meet (&reload->listen, &reload->peer, error, error_size))
    return -1;
  for (unsigned i = 0; i < reload->listen.n; i++)
    if (tl_addresses_find (&old, &reload->listen.at[i]) == -1 &&
        tl_address_missing (&reload->listen.at[i])) {
      tl_address_format (&reload->listen.at[i], text);
      snprintf (error, error_size,
                "listen=%s: this machine does not have the address; add it to "
                "its interface first",
                text);
      return -1;
    }
  return 0;
}

/* The node has its spool locked, so it cannot open it by a second name. */
static int
keep_spool_name (struct tl_reload *reload, char *error, size_t error_size)
{
  struct tl_node_config *config = &reload->reading->config;
  const char *old = reload->before.spool;
  size_t used = strlen (reload->text);

  if (!old || !config->spool || strcmp (old, config->spool) == 0 ||
      !tl_is_same_file (old, config->spool))
    return 0;
  free ((void *)(uintptr_t)config->spool);
  config->spool = strdup (old);
  snprintf (reload->text + used, sizeof reload->text - used,
            "; only a restart changes the name of the same spool=");
  snprintf (error, error_size, "no memory for the parameters");
  return config->spool ? 0 : -1;
}

/* The new connection replaces the old one before its key is pinned, so a state
 * file that cannot be written would leave the pair without any.
 */
static int
prepare_own_key (struct tl_node *node, char *error, size_t error_size)
{
  struct tl_reload *reload = &node->reload;
  const char *state = reload->before.state;

  if (!reload->reading->config.tls.own || tl_keys_fingerprint (node->gate.keys))
    return 0;
  if (tl_path_check_writable ("state", state, error, error_size) == -1)
    return -1;
  return node->gate.own
             ? 0
             : tl_gate_own_key (state, &reload->keys, error, error_size);
}

static void
read_all (uv_work_t *work)
{
  struct tl_node *node = work->data;
  struct tl_reload *reload = &node->reload;
  const struct tl_node_config *before = &reload->before;
  struct tl_node_config *config = &reload->reading->config;
  char error[sizeof reload->text];
  struct timespec now;

  clock_gettime (CLOCK_REALTIME, &now);
  reload->read_at = now.tv_sec * INT64_C (1000000000) + now.tv_nsec;
  reload->failed = before->reload (before->opaque, config, &reload->keys,
                                   reload->text, sizeof reload->text) == -1;
  if (reload->failed)
    return;
  reload->failed =
      read_addresses (reload, error, sizeof error) == -1 ||
      keep_spool_name (reload, error, sizeof error) == -1 ||
      prepare_own_key (node, error, sizeof error) == -1 ||
      (config->arbiter && tl_text_differs (config->arbiter, before->arbiter) &&
       tl_arbiter_check (config, &reload->change, error, sizeof error) == -1);
  if (reload->failed)
    strcpy (reload->text, error);
}

static void
after_read (uv_work_t *work, int status)
{
  struct tl_node *node = work->data;

  if (!has_failed (node))
    admit (node);
  tl_turn (node);
}

void
tl_reload_begin (struct tl_node *node, uint64_t token, unsigned flags)
{
  struct tl_reload *reload = &node->reload;
  struct tl_status status;

  if (!node->config.reload || reload->token) {
    tl_control_reply (node, token, TL_FAILED,
                      reload->token ? "another command is in progress: a reload"
                                    : "this node has no parameters to read");
    return;
  }
  reload->reading = calloc (1, sizeof *reload->reading);
  if (!reload->reading) {
    tl_control_reply (node, token, TL_FAILED, "no memory for the parameters");
    return;
  }
  tl_reload_settle (node);
  tl_core_status (node->core, tl_now (), &status);
  reload->token = token;
  reload->uuid = status.uuid;
  reload->before = node->config;
  reload->change = (struct tl_change){.forced = flags & TL_FORCE};
  queue (node, read_all, after_read);
}
