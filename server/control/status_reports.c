/* The keys of the status that come from reports, and the next step. */
#include "control/status_json.h"

/* A machine whose agent has been silent for so long no longer says what comes
 * next; microseconds.
 */
#define FRESH 5000000

/* MACHINE with its age, or null. */
static json_t *
aged (json_t *machine, uint64_t age)
{
  json_t *copy = json_copy (machine);

  if (!copy)
    return json_null ();
  json_object_set_new (copy, "seconds-old", json_real ((double)age / 1e6));
  return copy;
}

static const char *
text_at (const json_t *machine, const char *key)
{
  const char *text = json_string_value (json_object_get (machine, key));

  return text ? text : "";
}

static void
set_next (json_t *node, const struct tl_status_more *more)
{
  const char *next = text_at (more->machine, "next");
  const char *reason = text_at (more->machine, "reason");
  const char *text = text_at (more->machine, "text");

  if (!next[0] || more->machine_age >= FRESH) {
    next = tl_step_word (more->advice.step);
    reason = tl_reason_word (more->advice.reason);
    text = tl_reason_text (more->advice.reason);
  }
  json_object_set_new (node, "next", tl_json_string (next));
  json_object_set_new (node, "next-reason", tl_json_string (reason));
  json_object_set_new (node, "next-text", tl_json_string (text));
}

static void
set_hold (json_t *node, const struct tl_status_more *more)
{
  json_object_set_new (node, "log-waits",
                       json_boolean (tl_hold_waits (more->hold)));
  json_object_set_new (node, "log-reason",
                       json_string (tl_hold_word (more->hold)));
  json_object_set_new (node, "nbd-client-device",
                       more->plain_device == -1
                           ? json_null ()
                           : json_integer (more->plain_device));
}

void
tl_status_reports (json_t *node, const struct tl_status_more *more)
{
  const struct tl_report *peer = &more->peer_report;
  json_t *theirs = aged (peer->machine, peer->age);

  set_next (node, more);
  set_hold (node, more);
  json_object_set_new (node, "machine",
                       aged (more->machine, more->machine_age));
  if (json_is_object (theirs))
    json_object_set_new (theirs, "current", json_boolean (more->peer_current));
  json_object_set_new (node, "peer-machine", theirs);
  json_object_set_new (node, "parameters", tl_parameters_json (more->config));
  json_object_set (node, "peer-parameters",
                   peer->parameters ? peer->parameters : json_null ());
}
