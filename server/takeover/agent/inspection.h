/* What inspector.c needs of inspection.c. */
#ifndef TWINLOG_AGENT_INSPECTION_H
#define TWINLOG_AGENT_INSPECTION_H

#include "agent/watcher.h"

struct inspection_input {
  int64_t requests, peer_requests; /* as in struct inspector */
  bool changes_logs;               /* another job does */
  struct answers cache;
};

/* Its result is a struct inspection. */
extern const struct job_kind inspection_job;

/* Without requirements, neither machine can repeat its findings about the
 * pools.  These are the last ones, if they still stand; then it is REPORTED.
 */
struct tl_inspection inspection_kept (const struct watcher *w);

/* Set REQUIRED_AS of a new RESULT, and add those findings if it needs them. */
void inspection_complete (const struct watcher *w, struct inspection *result);

#endif
