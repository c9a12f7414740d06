/* The settings with which a write is acknowledged before it is in the log, or
 * is not replayed from there; see twinlog-services(7).  Nothing here
 * changes a setting.
 */
#ifndef TWINLOG_MACHINE_INSPECT_ACKS_H
#define TWINLOG_MACHINE_INSPECT_ACKS_H

#include "config/config.h"

#include <jansson.h>
#include <stdint.h>

#define ACKS_PATIENCE 120000 /* milliseconds, if a person waits */

/* Append to LINES a text with its remedy for each such setting of this machine
 * and of the imported POOLS, an array of names.  NFS_STATE is serve-nfs=, or
 * NULL.  SERVED gets [SERVER, PATH, DATASET] for each LUN and each writable
 * Samba share; DATASET is empty outside the pools.  False if ZFS has not listed
 * a pool within LIMIT; a line says so.
 */
bool acks_find (const json_t *pools, const char *nfs_state, int64_t limit,
                json_t *lines, json_t *served);

/* ---- acks_report.c ---- */

struct inspection;
struct subject;

/* Add the finding, and as many lines as a report has room for, to the
 * inspection INTO.  The pools are left out unless this machine SERVES them.
 */
void acks_inspect (const struct subject *m, bool serves,
                   struct inspection *into);

/* Replace that finding in the WARNINGS of a verdict by one entry for each
 * setting.  NODE is this node's status.
 */
void acks_expand (const struct tl_node_config *config, const json_t *node,
                  json_t *warnings);

/* Without takeover=: append a sentence for each setting to WARNINGS. */
void acks_warn (const struct tl_node_config *config, json_t *warnings);

/* For twinlog setup.  POOL is NULL unless it is imported. */
void acks_print (const struct tl_node_config *config, const char *pool);

#endif
