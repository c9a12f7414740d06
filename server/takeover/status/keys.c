/* The keys of the status for the next step and for the services. */
#include "status/keys.h"

/* A machine whose agent has been silent for so long no longer says what comes
 * next.
 */
#define FRESH (5 * TL_SECOND_MS)

static void
set_next (json_t *node, const struct tl_status_input *in)
{
  const char *next = text_in (in->own.json, "next");
  const char *reason = text_in (in->own.json, "reason");
  const char *text = text_in (in->own.json, "text");

  if (!next[0] || in->own.age >= FRESH) {
    struct tl_decision advice =
        tl_takeover_advice (in->facts, in->config->fence);

    next = tl_step_word (advice.step);
    reason = tl_reason_word (advice.reason);
    text = tl_reason_text (advice.reason);
  }
  json_object_set_new (node, "next", tl_json_string (next));
  json_object_set_new (node, "next-reason", tl_json_string (reason));
  json_object_set_new (node, "next-text", tl_json_string (text));
}

static json_t *
word_at (const json_t *object, const char *key)
{
  const char *word = text_in (object, key);

  return tl_json_string (word[0] ? word : "unknown");
}

static json_t *
clients_json (const json_t *clients)
{
  json_t *missing = json_array (), *word;
  size_t i;

  json_array_foreach (json_object_get (clients, "missing"), i, word)
    if (i < TL_PARTS && json_is_string (word))
      json_array_append (missing, word);
  return json_pack ("{s:o, s:o, s:o, s:I}", "state", word_at (clients, "state"),
                    "missing", missing, "text",
                    tl_json_string (text_in (clients, "text")), "seconds",
                    (json_int_t)number_in (clients, "seconds"));
}

static json_t *
maintenance_json (const json_t *maintenance)
{
  if (!json_is_object (maintenance))
    return json_null ();
  return json_pack ("{s:I, s:b}", "seconds",
                    (json_int_t)number_in (maintenance, "seconds"), "peer",
                    status_is_true (maintenance, "peer"));
}

/* An old report says nothing about now.  One of an earlier release has no
 * "nfs", and may omit an imported pool.
 */
static json_t *
service_json (const struct held_report *report)
{
  const json_t *known =
      text_in (report->json, "nfs")[0] ? held_fresh (report) : NULL;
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
  return json_pack (
      "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:O?, s:O?}", "clients",
      clients_json (json_object_get (known, "clients")), "maintenance",
      maintenance_json (json_object_get (known, "maintenance")), "pools", pools,
      "address", word_at (known, "address"), "address-text",
      tl_json_string (text_in (known, "address-text")), "nfs",
      word_at (known, "nfs"), "nfs-text",
      tl_json_string (text_in (known, "nfs-text")), "nfs-grace",
      json_is_object (grace) ? grace : NULL, "nfs-silent",
      json_is_object (silent) ? silent : NULL);
}

static void
set_services (json_t *node, const struct tl_status_input *in)
{
  bool expected = in->own.json || in->peer.json || in->config->serve_address ||
                  in->config->fence != TL_FENCE_OFF;

  json_object_set_new (node, "service",
                       expected ? service_json (&in->own) : json_null ());
  json_object_set_new (node, "peer-service",
                       expected ? service_json (&in->peer) : json_null ());
}

void
tl_status_takeover (json_t *node, const struct tl_status_input *in)
{
  set_next (node, in);
  set_services (node, in);
  tl_status_write_through (node, in);
  tl_status_detection (node, in);
  tl_status_readiness (node, in);
}
