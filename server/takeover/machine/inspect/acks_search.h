/* What the parts of acks_find share. */
#ifndef TWINLOG_MACHINE_INSPECT_ACKS_SEARCH_H
#define TWINLOG_MACHINE_INSPECT_ACKS_SEARCH_H

#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"

#include <jansson.h>
#include <string.h>

#define ACKS_LIMIT 20000 /* milliseconds for a program other than zfs */

struct search {
  json_t *lines;
  json_t *datasets; /* by name, parents first: {PROPERTY: [VALUE, SOURCE]} */
  json_t *zvols;    /* the name for each path of a zvol's device */
  json_t *served;   /* as in acks_find */
};

/* ---- datasets.c ---- */

void acks_add (const struct search *s, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* Empty if DATASET is not of the pools. */
const char *acks_value (const struct search *s, const char *dataset,
                        const char *property);

/* The dataset from which DATASET inherits PROPERTY, or else DATASET. */
const char *acks_origin (const struct search *s, const char *dataset,
                         const char *property);

/* Would DATASET inherit PROPERTY from a parent that is a key of PARENTS? */
bool acks_follows_parent (const struct search *s, const char *dataset,
                          const char *property, const json_t *parents);

/* The zvol that has the device PATH, or the file system that has the file PATH.
 * NULL if it is not of the pools.
 */
const char *acks_zvol_of (const struct search *s, const char *path);
const char *acks_file_system_of (const struct search *s, const char *path);

/* Add PATH to SERVED.  Its dataset, or NULL. */
const char *acks_note_served (const struct search *s, const char *server,
                              const char *path);

/* Is this parameter of the ZFS module other than 0? */
enum tl_fact acks_parameter (const char *name);

bool acks_is_always (const struct search *s, const char *dataset);

/* Add to the object LACKING each file system without sync=always that has
 * DIRECTORY, or with BELOW is mounted below it.  Is there any?
 */
bool acks_lacking (const struct search *s, const char *directory, bool below,
                   json_t *lacking);

/* SERVER acknowledges writes to DATASET that only sync=always would log. */
void acks_need_always (const struct search *s, const char *server,
                       const char *dataset);

/* ---- attributes.c, shares.c, targets.c ---- */

void acks_of_attributes (const struct search *s); /* after the servers */
void acks_of_nfs (const struct search *s);
void acks_of_samba (const struct search *s);
void acks_of_targets (const struct search *s);

/* ---- tgt.c ---- */

void acks_of_tgt (const struct search *s);

/* Is tgtd known to run without a LUN that its files configure? */
bool acks_tgt_lacks (char missing[PATH_MAX]);

#endif
