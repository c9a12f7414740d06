/* What the import and the services need on the other machine.  The inspection
 * of the serving machine lists these requirements, the agent passes the
 * list on, and the inspection of the standby checks it.
 *
 * A requirement is a JSON array that begins with its kind.  Each kind has one
 * file, which both writes and checks it.
 */
#ifndef TWINLOG_MACHINE_INSPECT_REQUIRE_H
#define TWINLOG_MACHINE_INSPECT_REQUIRE_H

#include "machine/inspect/findings.h"
#include "lib/exit.h"
#include "rules/write_through.h"
#include "lib/allocate.h"
#include "lib/fields.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "query/in_force.h"
#include "machine/zfs/listing.h"
#include "state/mark.h"

#include <stdio.h>
#include <string.h>

/* One inspection. */
struct requiring {
  const struct subject *m;
  struct inspection *into; /* its result */
  json_t *list;            /* to be written, or checked */

  json_t *entrances; /* for inspect_hazards: see require_entrances */

  int64_t end; /* slow work that remains then is left to the next */
  bool serves; /* the pools are mounted here, and LIST is this machine's */
  bool quiet;  /* a key file that takes too long is no finding */
};

/* A function that adds requirements returns false if ZFS does not answer.
 * LACKS has the standby's unusable paths, and the DATASET of each "locked" that
 * it cannot unlock, as keys.
 */

/* ---- require_vdevs.c ---- */

bool require_vdevs (const struct requiring *r);

/* False if a planned move needs more than the labels show. */
bool require_check_vdevs (const struct requiring *r);

/* ---- require_features.c ---- */

bool require_features (const struct requiring *r, const char *pool);
void require_check_features (const struct requiring *r);

/* ---- require_datasets.c ---- */

/* The exports and keys of all pools. */
bool require_datasets (const struct requiring *r);

/* The dataset of each mount point; empty for another file system. */
json_t *require_mounts (void);

/* The part of those that lies below DIRECTORY, or NULL. */
json_t *require_mounts_below (const char *directory);

/* The dataset that has PATH; empty for another file system. */
const char *require_mount_of (const char *path);
const char *require_mount_in (const json_t *points, const char *path);

/* The same, but NULL unless it is a dataset of the pools. */
const char *require_dataset_of (const struct subject *m, const char *path);

/* ---- require_keys.c ---- */

void require_key (const struct requiring *r, const char *dataset,
                  const char *file, const char *format);
void require_check_keys (const struct requiring *r, json_t *lacks);

/* FILE is empty unless the key is in a file outside the pools.  Returns the
 * DATASET of the requirement, which may be an earlier one.  SEEN has those, by
 * their FILE.
 */
const char *require_locked (const struct requiring *r, const char *dataset,
                            const char *file, const char *format, json_t *seen);
void require_check_locked (const struct requiring *r, json_t *lacks);

/* ---- require_exports.c ---- */

/* SHARED has the datasets with sharenfs as keys, and gets those that NFS needs
 * otherwise.  Each value is an object, with the directories as keys.
 */
void require_exports (const struct requiring *r, json_t *shared);

/* KEYS has the KEY of an offer, or null if no takeover could serve it: for each
 * dataset, and for each directory that does not follow its mounted dataset.
 * SHARENFS has the mount point of each dataset that ZFS shares.
 */
void require_offers (const struct requiring *r, const json_t *keys,
                     json_t *sharenfs);

/* The exports in LIST, as exports_read would return them. */
json_t *require_exported (const struct requiring *r);

/* Also sets "serves-some".  LACKS may be NULL. */
void require_check_offers (const struct requiring *r, const json_t *lacks);

/* ---- require_groups.c ---- */

void require_groups (const struct requiring *r);
void require_check_groups (const struct requiring *r);

/* ---- require_hosts.c ---- */

/* Begins an answer that is too long to pass on.  The machines compare it. */
#define REQUIRE_HASHED "a long list with the hash "

/* The clients of the exports; LIST must have the exports already. */
void require_hosts (const struct requiring *r);
void require_check_hosts (const struct requiring *r);

/* Is CLIENT a name that is not known to resolve on the serving machine? */
bool require_is_unresolved (const struct requiring *r, const char *client);

/* ---- require_paths.c ---- */

/* The paths of the mount points and links in LIST, as a new set. */
json_t *require_entrances (const json_t *list);

/* Does PATH lead into the pools on the machine that serves them? */
bool require_is_on_pools (const struct requiring *r, const char *path);

void require_mountpoint (const struct requiring *r, const char *path,
                         bool overlay);

/* The symbolic link, if any, by which PATH leads into the pools. */
void require_link (const struct requiring *r, const char *path);
void require_check_paths (const struct requiring *r, json_t *lacks);

/* The mount point or link at which PATH enters the pools, as a new string. */
json_t *require_entrance (const struct requiring *r, const char *path);

/* The value in OBJECT of PATH, or of the nearest directory above it.  The
 * search ends at a key of LIMITS.
 */
json_t *require_nearest (const json_t *object, const char *path,
                         const json_t *limits);

/* Add DIRECTORY, and all directories above it, to the set WAYS. */
void require_add_way (json_t *ways, const char *directory);

/* ---- require_rights.c ---- */

/* Take the rights with which a PATH from the peer may be examined.  False: it
 * may not be.  Either way, require_leave must follow.
 */
bool require_enter (const struct requiring *r, const char *path);

/* Return to the agent's rights.  Unless PATH was EXAMINED, it is a finding. */
void require_leave (const struct requiring *r, const char *path, bool examined);

/* ---- require_services.c ---- */

void require_services (const struct requiring *r);
void require_check_services (const struct requiring *r);

/* Does a takeover run a unit or command of the user, which might mount? */
bool require_has_hook (const struct subject *m);

/* The same, but also after NFS has started. */
bool require_may_mount (const struct subject *m);

/* The VOLUME whose target wants one of UNITS, a pattern; that of M is
 * preferred.
 */
bool require_owner (const struct subject *m, const char *units,
                    char volume[NAME_MAX + 1]);

/* Has the site added anything to the serving target? */
bool require_has_units (const struct subject *m);

#endif
