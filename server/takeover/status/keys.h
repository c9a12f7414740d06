/* The takeover's keys in a node's status.  Pure; the node's loop thread runs
 * them.
 */
#ifndef TWINLOG_STATUS_KEYS_H
#define TWINLOG_STATUS_KEYS_H

#include "report/status_input.h"
#include "status/report.h"

/* Add all of them to NODE.  The plugin gives this to its node. */
void tl_status_takeover (json_t *node, const struct tl_status_input *in);

/* Its parts: the state of write-through and an accepted loss, how each machine
 * would notice the other's death, and whether a crash would be taken over.
 */
void tl_status_write_through (json_t *node, const struct tl_status_input *in);
void tl_status_detection (json_t *node, const struct tl_status_input *in);
void tl_status_readiness (json_t *node, const struct tl_status_input *in);

/* NULL if REPORT is missing, old, or from an earlier connection. */
static inline const json_t *
held_fresh (const struct held_report *report)
{
  return report->current && report->age < TL_REPORT_VALID ? report->json : NULL;
}

#endif
