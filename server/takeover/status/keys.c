/* The keys of the status for the next step and for the services. */
#include "status/keys.h"

/* A machine whose agent has been silent for so long no longer says what comes
 * next.
 */
#define FRESH (5 * TL_SECOND_MS)

static void
set_next (json_t *node, const struct tl_status_input *in,
          const struct tl_agent_report *own)
{
  const char *next = own->next, *reason = own->reason_word, *text = own->text;

  if (!next[0] || own->age >= FRESH) {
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
word_json (const char *word)
{
  return tl_json_string (word[0] ? word : "unknown");
}

static json_t *
clients_json (const struct tl_reported_clients *clients)
{
  json_t *missing = json_array ();

  for (enum tl_part part = 0; part < TL_PARTS; part++)
    if (clients->missing >> part & 1)
      json_array_append_new (missing, json_string (tl_part_word (part)));
  return json_pack ("{s:s, s:o, s:o, s:I}", "state",
                    tl_clients_word (clients->state), "missing", missing,
                    "text", tl_json_string (clients->text), "seconds",
                    (json_int_t)(clients->state_for / TL_SECOND_MS));
}

static json_t *
maintenance_json (const struct tl_agent_report *report)
{
  if (!report->maintenance.reported)
    return json_null ();
  return json_pack ("{s:I, s:b}", "seconds",
                    (json_int_t)(report->maintenance.left / TL_SECOND_MS),
                    "peer", report->maintenance.peer);
}

static json_t *
pools_json (const struct tl_agent_report *report)
{
  json_t *pools = report->json ? json_array () : json_null ();

  for (const struct tl_reported_pool *pool = report->pools;
       pool < report->pools + report->n_pools; pool++)
    json_array_append_new (
        pools, json_pack ("{s:o, s:o, s:o}", "name", word_json (pool->name),
                          "place", word_json (pool->place_word), "health",
                          word_json (pool->health)));
  return pools;
}

/* The status repeats this object of the report. */
static json_t *
repeat (const struct tl_agent_report *report, const char *key)
{
  json_t *object = json_object_get (report->json, key);

  return json_is_object (object) ? json_incref (object) : json_null ();
}

static json_t *
service_json (const struct tl_agent_report *report)
{
  const struct tl_reported_services *is;
  struct tl_agent_report none;

  /* An old report says nothing about now, and only an agent's has "nfs". */
  if (!report_is_fresh (report) || !report->services.nfs[0]) {
    agent_report_decode (NULL, &none);
    report = &none;
  }
  is = &report->services;
  return json_pack (
      "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "clients",
      clients_json (&report->clients), "maintenance", maintenance_json (report),
      "pools", pools_json (report), "address", word_json (is->address),
      "address-text", tl_json_string (is->address_text), "nfs",
      word_json (is->nfs), "nfs-text", tl_json_string (is->nfs_text),
      "nfs-grace", repeat (report, "nfs-grace"), "nfs-silent",
      repeat (report, "nfs-silent"));
}

static void
set_services (json_t *node, const struct tl_status_input *in,
              const struct status_reports *reports)
{
  bool expected = in->own.json || in->peer.json || in->config->serve_address ||
                  in->config->fence != TL_FENCE_OFF;

  json_object_set_new (node, "service",
                       expected ? service_json (&reports->own) : json_null ());
  json_object_set_new (node, "peer-service",
                       expected ? service_json (&reports->peer) : json_null ());
}

static void
report_of_held (const struct held_report *held, struct tl_agent_report *report)
{
  agent_report_decode (held->json, report);
  if (!held->json)
    return;
  report->age = held->age;
  report->current = held->current;
}

void
tl_status_takeover (json_t *node, const struct tl_status_input *in)
{
  struct status_reports reports;

  report_of_held (&in->own, &reports.own);
  report_of_held (&in->peer, &reports.peer);
  set_next (node, in, &reports.own);
  set_services (node, in, &reports);
  tl_status_write_through (node, in, &reports);
  tl_status_detection (node, in, &reports);
  tl_status_readiness (node, in, &reports);
}
