/* The takeover's keys in a node's status.  Pure; the node's loop thread runs
 * them.
 */
#ifndef TWINLOG_STATUS_KEYS_H
#define TWINLOG_STATUS_KEYS_H

#include "report/status_input.h"
#include "status/report.h"

/* Add all of them to NODE.  The plugin gives this to its node. */
void tl_status_takeover (json_t *node, const struct tl_status_input *in);

/* The reports of that input. */
struct status_reports {
  struct tl_agent_report own, peer;
};

/* Its parts: the state of write-through and an accepted loss, how each machine
 * would notice the other's death, and whether a crash would be taken over.
 */
void tl_status_write_through (json_t *node, const struct tl_status_input *in,
                              const struct status_reports *reports);
void tl_status_detection (json_t *node, const struct tl_status_input *in,
                          const struct status_reports *reports);
void tl_status_readiness (json_t *node, const struct tl_status_input *in,
                          const struct status_reports *reports);

#endif
