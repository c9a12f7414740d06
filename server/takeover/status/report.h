/* The report of a machine's agent: its JSON, and what follows from it.  Pure
 * functions, any thread.  They need only jansson and the core, so a program can
 * link them without the node.
 */
#ifndef TWINLOG_STATUS_REPORT_H
#define TWINLOG_STATUS_REPORT_H

#include "rules/readiness.h"
#include "lib/fields.h"

#include <jansson.h>

/* ---- report_encode.c, report_fit.c and report_decode.c ---- */

json_t *agent_report_encode (const struct tl_agent_report *report);

/* The same, shortened for the node.  TROUBLE says how, or is empty. */
json_t *agent_report_fit (const struct tl_agent_report *report,
                          char trouble[1024]);

/* REPORT points into JSON, which may be NULL or malformed. */
void agent_report_decode (const json_t *json, struct tl_agent_report *report);

/* ---- report.c ---- */

/* Does it describe the present? */
static inline bool
report_is_fresh (const struct tl_agent_report *report)
{
  return report->current && report->age < TL_REPORT_VALID;
}

/* The time that remains of the maintenance now; 0 unless the report is fresh.
 */
uint64_t report_maintenance_left (const struct tl_agent_report *report);

/* How long the clients' fault, change or stop has lasted now; 0: unknown. */
int64_t report_clients_since (const struct tl_agent_report *report);

/* The offer of history/exchange.h; NULL unless the report is fresh. */
static inline const json_t *
report_events (const struct tl_agent_report *report)
{
  return report_is_fresh (report) ? report->events : NULL;
}

static inline bool
report_sends_alerts (const struct tl_agent_report *report)
{
  return status_is_true (report_events (report), "alerts");
}

/* Of its inspection, now. */
static inline uint64_t
report_inspection_age (const struct tl_agent_report *report)
{
  return report->age + report->inspection.age;
}

/* Its inspection is valid only if the report is of the view with the number
 * VIEW.  The fields primary and distant are left to the caller.
 */
void report_facts (const struct tl_agent_report *report, uint64_t view,
                   struct tl_machine_facts *facts);

/* T15, from the peer's REPORT about another volume. */
struct tl_rival report_rival (const struct tl_agent_report *report, bool first);

#endif
