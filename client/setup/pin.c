/* The second machine's node knows the first one's key before it ever connects.
 */
#include "setup/setup.h"

#include "resources/paths.h"
#include "state/state.h"

void
setup_print_fingerprint (const struct setup_job *job)
{
  const struct tl_node_config *config = &job->parameters.config;
  char error[SETUP_LINE];
  struct tl_keys *key;

  if (!config->tls.own ||
      tl_own_key_read (&key, config->state, error, sizeof error) != 0)
    return;
  printf (" \\\n    --fingerprint %s", tl_keys_fingerprint (key));
  tl_keys_release (key);
}

void
setup_pin (struct setup_job *job)
{
  const struct tl_node_config *config = &job->parameters.config;
  struct tl_record record = {.size = config->size};
  char error[SETUP_LINE];

  if (!job->fingerprint ||
      volume_listener (config->control, NULL) != LISTENER_NO)
    return;
  snprintf (record.volume, sizeof record.volume, "%s", config->volume);
  snprintf (record.node, sizeof record.node, "%s", config->node);
  if (tl_path_make_parent ("state", config->state, error, sizeof error) == -1)
    GIVE_UP (TL_FAILED, "%s", error);

  AUTO_CLOSE int lock = tl_state_lock (config->state, error, sizeof error);
  if (lock == -1 ||
      tl_state_load (config->state, &record, error, sizeof error) == -1)
    GIVE_UP (TL_FAILED, "%s", error);
  if (!tl_record_blank (&record))
    return; /* only its node changes that */
  record.pin = (struct tl_pin){0};
  strcpy (record.pin.key, job->fingerprint);
  if (tl_state_save (config->state, &record, error, sizeof error) == -1)
    GIVE_UP (TL_FAILED, "%s", error);
}

void
setup_require_pin (const struct setup_job *job)
{
  static bool told;
  json_auto_t *status =
      status_of (job->parameters.config.control, job->volume, NULL);
  const json_t *tls = json_object_get (status, "tls");
  const char *pinned = text_in (tls, "peer-fingerprint");
  bool here = status_says (tls, "refused", "here");

  if (job->fingerprint && pinned[0] && strcmp (pinned, job->fingerprint) != 0)
    GIVE_UP (TL_REFUSED,
             "this node has pinned the key %s, and not that of --fingerprint; "
             "see \"The peer has another key\" in twinlog-recovery(7)",
             pinned);
  if (told || !(here || status_says (tls, "refused", "there")))
    return;
  told = true;
  printf ("%s refuses the key %s.\nIf twinlog status on the peer has the same "
          "key, run %s:\n  twinlog forget-peer %s\n",
          here ? "This node" : "The peer",
          text_in (tls, here ? "refused-fingerprint" : "fingerprint"),
          here ? "here" : "there", job->volume);
}
