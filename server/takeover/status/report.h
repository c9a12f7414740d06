/* Reads the report of a machine's agent.  Pure functions, any thread.  They
 * need only jansson and the core, so a program can link them without the node.
 */
#ifndef TWINLOG_STATUS_REPORT_H
#define TWINLOG_STATUS_REPORT_H

#include "rules/readiness.h"
#include "rules/served.h"
#include "lib/fields.h"

#include <jansson.h>

#define TL_ORDER_KEY "maintenance-order" /* an earlier release lacks it */

/* The key "clients" of a report. */
struct clients_report {
  bool reported; /* release 0.11.0 has no such key */
  enum tl_clients state;
  unsigned missing; /* a set of parts */
  int64_t lasts;    /* milliseconds; 0: unknown */
  const char *text, *dataset;
};

/* An agent's last report, however old.  A missing text is empty. */
struct machine_report {
  json_t *json;          /* NULL: there is none */
  int64_t age;           /* milliseconds */
  bool current;          /* the peer's has come in this session */
  bool fresh;            /* it describes the present */
  bool has_step, resets; /* what the agent does next */
  enum tl_reason reason; /* for that; TL_BECAUSE_NONE if it is unknown here */
  uint64_t view;
  bool tried, served, failed, quiet, link_down, leaving;
  struct clients_report clients;
  bool lists_imports, imports_complete;
  bool has_pools;
  bool hangs;
  int64_t hung_for; /* milliseconds */
  bool nfs_off, grace_ended;
  const char *text, *moving, *log_loss;

  /* These are set only if it is fresh. */
  const json_t *events; /* the offer of history/exchange.h, or NULL */
  bool sends_alerts;
  bool knows_loss;     /* its node has the better copy, and that lacks writes */
  int64_t maintenance; /* milliseconds that remain */
  bool knows_write_through;
  uint64_t request, peer_request; /* for write-through, as it has seen them */
};

/* The result points into REPORT, which may be NULL. */
struct machine_report machine_report_of (const json_t *report);

/* Fill FACTS from a REPORT that is AGE milliseconds old, and may be NULL or
 * malformed.  Its inspection is valid only if the report is of the view with
 * the number VIEW.  The fields primary, distant and reports are left to the
 * caller.
 */
void tl_report_facts (const json_t *report, uint64_t age, uint64_t view,
                      struct tl_machine_facts *facts);

/* The findings of OBJECT, which is a report or its inspection. */
struct tl_findings tl_report_findings (const json_t *object);

/* Has its machine a pool of the volume, or is it importing one? */
bool tl_report_has_pool (const json_t *report);

/* T15, from the peer's REPORT about another volume; it may be NULL. */
struct tl_rival tl_report_rival (const json_t *report, uint64_t age,
                                 bool current, bool first);

/* T16, from the value of TL_ORDER_KEY; all 0 for NULL. */
struct tl_maintenance_order tl_report_order (const json_t *order);

/* Of the machine, when it made REPORT, in milliseconds; 0: unknown. */
uint64_t tl_report_uptime (const json_t *report);

#endif
