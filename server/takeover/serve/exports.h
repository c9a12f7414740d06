/* The lines of exports(5), in a form that ignores how they were typed. */
#ifndef TWINLOG_SERVE_EXPORTS_H
#define TWINLOG_SERVE_EXPORTS_H

#include <glob.h>
#include <jansson.h>
#include <stdbool.h>

#define ZFS_EXPORTS "/etc/exports.d/zfs.exports" /* written from sharenfs */
#define EXPORTS_IN_FORCE "/var/lib/nfs/etab"

/* The files that exportfs reads.  The name of ZFS_EXPORTS is left empty. */
void exports_find_files (glob_t *files);

/* Add the exports in FILE, if it exists, to the object EXPORTS.  That has an
 * object for each directory, with a text for each client: the options that are
 * no defaults, sorted, each between commas.
 */
void exports_read (const char *file, json_t *exports);

/* Those of all files, with or without those OF_ZFS. */
json_t *exports_configured (bool of_zfs);

/* Is CLIENT a host name without wildcards, or a netgroup? */
bool exports_is_name (const char *client);

/* Remove the lines of ZFS_EXPORTS whose datasets are not mounted.  A crash
 * leaves them, and before OpenZFS 2.2 they outlive sharenfs=off on the other
 * machine.  False with errno.
 */
bool exports_drop_stale (void);

/* ---- exports_names.c: a set is an object whose values are true ---- */

/* All of exports_configured, with the directories as etab names them. */
json_t *exports_by_real_path (void);

/* The set of their host names. */
json_t *exports_names (json_t *exports);

/* Add CLIENT:DIRECTORY, as exportfs takes it, to a set. */
void exports_add_entry (json_t *entries, const char *client,
                        const char *directory);

/* A host that is left out gets the rights of a network or group that includes
 * it.  The set of the entries that may allow one of NAMES more than it has.
 */
json_t *exports_too_wide (json_t *exports, const json_t *names);

#endif
