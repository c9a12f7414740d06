/* What a machine finds out about itself, for the verdict of
 * server/core/takeover/readiness.h.  Nothing here changes the machine or its
 * disks.
 *
 * inspect.c checks the machine, and inspect_pools.c its pools and their disks.
 * inspector.c runs these checks beside the watcher, and reports them.
 */
#ifndef TWINLOG_MACHINE_INSPECT_INSPECT_H
#define TWINLOG_MACHINE_INSPECT_INSPECT_H

#include "machine/inspect/require.h"

#include "core/takeover/readiness.h"

#define INSPECT_LIMIT 20000 /* milliseconds for a program */

/* Add a finding to the object "findings" of INTO, unless that has it already.
 * The format is that of its detail.
 */
void inspect_found (json_t *into, enum tl_finding finding, const char *format,
                    ...) __attribute__ ((format (printf, 3, 4)));

void inspect_withdraw (json_t *into, enum tl_finding finding);

/* ZFS may refuse to take the log offline.  That is no finding: it prevents no
 * takeover, and a node of an earlier release would take it for one that might.
 */
void inspect_offline_warning (json_t *into, const char *what, const char *name,
                              const char *remedy);

/* Everything, as the object "inspection" of twinlog-status(5).  It takes
 * seconds, and changes M, so the watcher calls it in a child.  REQUIRED is the
 * serving machine's list, or NULL.  Two keys are not for the report: this
 * machine's own "requirements", and the "cache" for the next call.
 */
json_t *inspect_all (struct machine *m, json_t *required, const json_t *cache);

/* As ZFS reads it; 0: none. */
uint32_t inspect_host_id (void);

/* The checks that need neither a node nor the pools. */
void inspect_zfs (json_t *into);
void inspect_host (const struct tl_node_config *config, json_t *into);
void inspect_arbiter (const struct tl_node_config *config,
                      const struct ucred *who, bool created, json_t *into);

/* ---- inspect_pools.c ---- */

void inspect_pools (struct machine *m, json_t *required, const json_t *cache,
                    json_t *into);

/* A1.  POOLS lists the pools that another volume reserves. */
void inspect_arbiter_place (const struct machine *m, const json_t *pools,
                            json_t *into);

/* ---- inspect_importers.c ---- */

void inspect_importers (const struct labelled *pool, json_t *into);

/* ---- inspect_request.c ---- */

/* Ask the agent of VOLUME, and through it the peer's, for a new inspection.
 * The number of this request, or -1.  An inspection that began later has at
 * least that number in "requests", or on the peer in "peer-requests".
 */
int64_t inspect_request (const char *volume);
int64_t inspect_last_request (const char *volume);

/* By a node's STATUS: do the agents that run owe an inspection for REQUEST? */
bool inspect_is_awaited (const json_t *status, int64_t request);
bool inspect_peer_owes (const json_t *status, int64_t request);

/* Is REPORT from an agent that runs and takes requests? */
bool inspect_is_offered (const json_t *report);

#endif
