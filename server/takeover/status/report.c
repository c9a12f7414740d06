#include "status/report.h"

#include "rules/takeover.h"

#include <stdlib.h>
#include <string.h>

#define STANDS_STILL 10 /* seconds: a pool may be beginning to hang */

struct tl_findings
tl_report_findings (const json_t *object)
{
  struct tl_findings found = {0};
  const char *word;
  json_t *detail;

  json_object_foreach (json_object_get (object, "findings"), word, detail) {
    enum tl_finding finding = tl_finding_of_word (word);

    found.has[finding == TL_FINDINGS ? TL_FINDING_NEWER_AGENT : finding] = true;
  }
  json_object_foreach (json_object_get (object, "advisories"), word, detail) {
    enum tl_finding finding = tl_finding_of_word (word);

    if (tl_finding_is (finding, TL_IS_ADVISORY))
      found.has[finding] = true;
  }
  return found;
}

void
tl_report_facts (const json_t *report, uint64_t age, uint64_t view,
                 struct tl_machine_facts *facts)
{
  const json_t *inspection = json_object_get (report, "inspection");
  const json_t *requirements = json_object_get (report, "requirements");
  const json_t *its_view = json_object_get (report, "view");

  facts->report_age = age;
  facts->state = tl_report_findings (report);
  facts->inspected = status_is_true (inspection, "valid") &&
                     json_is_integer (its_view) &&
                     (uint64_t)json_integer_value (its_view) == view;
  facts->inspection_age = age + tl_json_age (inspection);
  facts->findings = tl_report_findings (inspection);
  facts->host_id = (uint32_t)number_in (inspection, "host-id");
  facts->disks = (unsigned)number_in (inspection, "disks");
  facts->disks_digest = decimal_in (inspection, "disks-digest");
  facts->multihost = status_is_true (inspection, "multihost");
  facts->compares = requirements != NULL;
  facts->required = decimal_in (requirements, "offered");
  facts->checked = decimal_in (inspection, "checked");
}

bool
tl_report_has_pool (const json_t *report)
{
  const json_t *pool;
  size_t i;

  json_array_foreach (json_object_get (report, "pools"), i, pool)
    if (!status_says (pool, "place", "away"))
      return true;
  return false;
}

uint64_t
tl_report_uptime (const json_t *report)
{
  return (uint64_t)milliseconds_in (report, "uptime-seconds");
}

struct tl_maintenance_order
tl_report_order (const json_t *order)
{
  return (struct tl_maintenance_order){
      .number = decimal_in (order, "number"),
      .left = (uint64_t)milliseconds_in (order, "seconds"),
      .estimated = status_is_true (order, "estimated")};
}

struct tl_rival
tl_report_rival (const json_t *report, uint64_t age, bool current, bool first)
{
  const json_t *hang = json_object_get (report, "hang");

  return (struct tl_rival){
      .has_pool = tl_report_has_pool (report),
      .hangs = number_in (hang, "pool-seconds") >= STANDS_STILL,
      .announced =
          decimal_in (json_object_get (report, "reset"), "announced") != 0,
      .earlier = !json_object_get (report, "reset"),
      .current = current,
      .age = age,
      .uptime = tl_report_uptime (report),
      .first = first};
}

static struct clients_report
clients_of (const json_t *clients, int64_t age)
{
  struct clients_report is = {.reported = clients != NULL,
                              .text = text_in (clients, "text"),
                              .dataset = text_in (clients, "dataset")};
  const json_t *word;
  size_t i;

  for (enum tl_clients state = 0; state < TL_CLIENTS_STATES; state++)
    if (status_says (clients, "state", tl_clients_word (state)))
      is.state = state;
  json_array_foreach (json_object_get (clients, "missing"), i, word)
    for (enum tl_part part = 0; part < TL_PARTS; part++)
      if (strcmp (json_string_value (word) ?: "", tl_part_word (part)) == 0)
        is.missing |= 1u << part;
  if (is.missing || is.state == TL_CLIENTS_STOPPED ||
      is.state == TL_CLIENTS_CHANGING)
    is.lasts = milliseconds_in (clients, "seconds") + age + 1;
  return is;
}

static enum tl_reason
reason_of (const char *word)
{
  for (enum tl_reason reason = 0; word[0] && reason < TL_REASONS; reason++)
    if (strcmp (word, tl_reason_word (reason)) == 0)
      return reason;
  return TL_BECAUSE_NONE;
}

struct machine_report
machine_report_of (const json_t *report)
{
  bool fresh = tl_json_age (report) < TL_REPORT_VALID &&
               !json_is_false (json_object_get (report, "current"));
  const json_t *events = fresh ? json_object_get (report, "events") : NULL;
  const json_t *through =
      fresh ? json_object_get (report, "write-through") : NULL;
  const json_t *grace = json_object_get (report, "nfs-grace");
  const json_t *hang = json_object_get (report, "hang");
  const json_t *imports = json_object_get (report, "imports");
  int64_t pool = milliseconds_in (hang, "pool-seconds");
  int64_t nfs = milliseconds_in (hang, "nfs-seconds");
  int64_t age = milliseconds_in (report, "seconds-old");
  int64_t maintenance =
      milliseconds_in (json_object_get (report, "maintenance"), "seconds");

  return (struct machine_report){
      .json = json_is_object (report) ? (json_t *)report : NULL,
      .age = age,
      .current = status_is_true (report, "current"),
      .fresh = fresh,
      .has_step = json_object_get (report, "next") != NULL,
      .resets = status_says (report, "next", "reset"),
      .reason = reason_of (text_in (report, "reason")),
      .view = (uint64_t)number_in (report, "view"),
      .leaving = status_is_true (report, "leaving"),
      .clients = clients_of (json_object_get (report, "clients"), age),
      .failed = status_is_true (report, "failed"),
      .quiet = status_is_true (report, "quiet"),
      .lists_imports = imports != NULL,
      .imports_complete = status_is_true (imports, "complete"),
      .tried = status_is_true (report, "tried"),
      .served = status_is_true (report, "served"),
      .link_down = status_is_true (report, "link-down"),
      .has_pools = json_array_size (json_object_get (report, "pools")) > 0,
      .hangs = status_is_true (hang, "active"),
      .hung_for = pool > nfs ? pool : nfs,
      .nfs_off = status_says (report, "nfs", "off"),
      .grace_ended = json_is_false (json_object_get (grace, "active")),
      .text = text_in (report, "text"),
      .moving = text_in (report, "moving"),
      .log_loss = text_in (report, "log-loss"),
      .events = events,
      .sends_alerts = status_is_true (events, "alerts"),
      .knows_loss = fresh && status_is_true (report, "loss-known"),
      .maintenance = fresh && maintenance > age ? maintenance - age : 0,
      .knows_write_through = through != NULL,
      .request = decimal_in (through, "request"),
      .peer_request = decimal_in (through, "peer-request"),
  };
}
