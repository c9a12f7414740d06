/* The keys of the status that come from reports, and the next step. */
#include "control/status_json.h"
#include "control/status_read.h"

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

static json_t *
word_at (const json_t *object, const char *key)
{
  const char *word = text_at (object, key);

  return tl_json_string (word[0] ? word : "unknown");
}

/* An old report says nothing about now.  One of an earlier release has no
 * "nfs", and may omit an imported pool.
 */
static json_t *
service_json (const json_t *report, bool current, uint64_t age)
{
  const json_t *known =
      current && age < TL_REPORT_VALID && text_at (report, "nfs")[0] ? report
                                                                     : NULL;
  json_t *pools = known ? json_array () : json_null (), *pool;
  json_t *grace = json_object_get (known, "nfs-grace");
  json_t *silent = json_object_get (known, "nfs-silent");
  size_t i;

  json_array_foreach (json_object_get (known, "pools"), i, pool)
    if (i < TL_POOLS_MAX)
      json_array_append_new (
          pools, json_pack ("{s:o, s:o, s:o}", "name", word_at (pool, "name"),
                            "place", word_at (pool, "place"), "health",
                            word_at (pool, "health")));
  return json_pack ("{s:o, s:o, s:o, s:o, s:o, s:O?, s:O?}", "pools", pools,
                    "address", word_at (known, "address"), "address-text",
                    tl_json_string (text_at (known, "address-text")), "nfs",
                    word_at (known, "nfs"), "nfs-text",
                    tl_json_string (text_at (known, "nfs-text")), "nfs-grace",
                    json_is_object (grace) ? grace : NULL, "nfs-silent",
                    json_is_object (silent) ? silent : NULL);
}

static void
set_services (json_t *node, const struct tl_status_more *more)
{
  const struct tl_report *peer = &more->peer_report;
  bool expected = more->machine || peer->machine ||
                  more->config->serve_address ||
                  more->config->fence != TL_FENCE_OFF;

  json_object_set_new (
      node, "service",
      expected ? service_json (more->machine, true, more->machine_age)
               : json_null ());
  json_object_set_new (
      node, "peer-service",
      expected ? service_json (peer->machine, more->peer_current, peer->age)
               : json_null ());
}

void
tl_status_reports (json_t *node, const struct tl_status_more *more)
{
  const struct tl_report *peer = &more->peer_report;
  json_t *theirs = aged (peer->machine, peer->age);

  set_next (node, more);
  set_hold (node, more);
  set_services (node, more);
  json_object_set_new (node, "version", json_string (TWINLOG_VERSION));
  json_object_set_new (node, "peer-version",
                       json_pack ("s?", more->peer_version));
  json_object_set_new (node, "machine",
                       aged (more->machine, more->machine_age));
  if (json_is_object (theirs))
    json_object_set_new (theirs, "current", json_boolean (more->peer_current));
  json_object_set_new (node, "peer-machine", theirs);
  json_object_set_new (node, "parameters", tl_parameters_json (more->config));
  json_object_set (node, "peer-parameters",
                   peer->parameters ? peer->parameters : json_null ());
}
