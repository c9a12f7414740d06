/* What a machine finds out about itself, for the verdict of
 * server/takeover/rules/readiness.h.  Nothing here changes the machine or its
 * disks.
 *
 * inspect.c checks the machine, and pools.c its pools and their disks.
 * The agent runs these checks beside the watcher, and reports them.
 */
#ifndef TWINLOG_MACHINE_INSPECT_INSPECT_H
#define TWINLOG_MACHINE_INSPECT_INSPECT_H

#include "machine/inspect/require.h"

#include "rules/readiness.h"

/* ZFS may refuse to take the log offline.  That is no finding: it prevents no
 * takeover.
 */
void inspect_offline_warning (struct inspection *into, const char *what,
                              const char *name, const char *remedy);

/* Everything: see machine_inspect. */
void inspect_all (struct subject *m, struct inspection *into);

/* As ZFS reads it; 0: none. */
uint32_t inspect_host_id (void);

/* PATH is below host_root. */
bool inspect_exists (const char *path);

/* The checks that need neither a node nor the pools. */
void inspect_zfs (struct inspection *into);
void inspect_host (const struct tl_node_config *config,
                   struct inspection *into);
void inspect_arbiter (const struct tl_node_config *config,
                      const struct ucred *who, bool created,
                      struct inspection *into);

/* ---- pools.c ---- */

void inspect_pools (struct subject *m, struct inspection *into);

/* What a move would break, apart from the requirements.  Setup calls it too. */
void inspect_hazards (const struct requiring *given);

/* A1.  OTHER is of another volume, which reserves its pools. */
void inspect_arbiter_place (const struct subject *m,
                            const struct tl_agent_report *other,
                            struct inspection *into);

/* ---- added.c, luns.c: only for the machine that serves ---- */

void inspect_added (const struct subject *m, struct inspection *into);
void inspect_luns (struct inspection *into);

/* ---- clients.c, exports.c, firewall.c, fstab.c: for inspect_hazards ---- */

void inspect_clients (const struct requiring *r);
void inspect_exports (const struct requiring *r);
void inspect_firewall (const struct tl_node_config *config,
                       struct inspection *into);
void inspect_fstab (const struct requiring *r);

/* Does each of SERVED, from acks_find, move together with its server? */
void inspect_servers (const struct subject *m, const json_t *served,
                      struct inspection *into);

/* ---- importers.c ---- */

void inspect_importers (const struct labelled *pool, struct inspection *into);

/* ---- others.c ---- */

/* Ask the nodes of all volumes but OWN.  Their answers are appended to the
 * array STATUSES, unless that is NULL.
 */
void others_find (struct others *others, const char *own, json_t *statuses);

/* ---- writes.c ---- */

void inspect_writes (const struct tl_node_config *config,
                     struct inspection *into);

#endif
