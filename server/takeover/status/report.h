/* Reads the report of a machine's agent.  Pure functions, any thread.  They
 * need only jansson and the core, so a program can link them without the node.
 */
#ifndef TWINLOG_STATUS_REPORT_H
#define TWINLOG_STATUS_REPORT_H

#include "rules/readiness.h"
#include "lib/fields.h"

#include <jansson.h>

/* Fill FACTS from a REPORT that is AGE microseconds old, and may be NULL or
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

#endif
