/* What the parts of acks_find share. */
#ifndef TWINLOG_MACHINE_INSPECT_ACKS_SEARCH_H
#define TWINLOG_MACHINE_INSPECT_ACKS_SEARCH_H

#include "machine/inspect/acks.h"
#include "lib/allocate.h"
#include "lib/cleanup.h"
#include "lib/host.h"
#include "lib/run.h"

#include <jansson.h>
#include <string.h>

#define ACKS_LIMIT 20000 /* milliseconds for a program other than zfs */

struct search {
  struct acks *found;
  bool has_setup;
  const char *nfs_state; /* serve-nfs=, or NULL */
  json_t *datasets; /* by name, parents first: {PROPERTY: [VALUE, SOURCE]} */
  json_t *zvols;    /* the name for each path of a zvol's device */
  json_t *points;   /* as require_mounts, once all datasets are mounted */
  json_t *always;   /* the loss of each dataset that needs sync=always */
};

/* ---- datasets.c ---- */

void acks_add (const struct search *s, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));

/* The first of the datasets NAMES, and how many more there are. */
#define ACKS_NAMES 320
const char *acks_names (const json_t *names, char text[ACKS_NAMES]);

/* Empty if DATASET is not of the pools. */
const char *acks_value (const struct search *s, const char *dataset,
                        const char *property);

/* The dataset from which DATASET inherits PROPERTY, or else DATASET. */
const char *acks_origin (const struct search *s, const char *dataset,
                         const char *property);

/* Has nobody set PROPERTY, on DATASET or above it? */
bool acks_is_default (const struct search *s, const char *dataset,
                      const char *property);

/* The file system of serve-nfs=, or an empty text. */
const char *acks_state_dataset (const struct search *s);

/* The zvol that has the device PATH, or the file system that has the file PATH.
 * NULL if it is not of the pools.
 */
const char *acks_zvol_of (const struct search *s, const char *path);
const char *acks_file_system_of (const struct search *s, const char *path);

/* Add PATH to SERVED.  Its dataset, or NULL. */
const char *acks_note_served (const struct search *s, const char *server,
                              const char *path);

bool acks_is_always (const struct search *s, const char *dataset);

/* The file systems of the pools, as the keys of a new object, that have one of
 * the keys of DIRECTORIES, or are mounted below one whose value is true.
 */
json_t *acks_file_systems (const struct search *s, json_t *directories);

/* SERVER acknowledges writes to DATASET that only sync=always would log. */
void acks_need_always (const struct search *s, const char *server,
                       const char *dataset);

/* ---- properties.c ---- */

/* Add a change or a line for each dataset in LOSSES, unless it would inherit
 * the VALUE from another.  LOSSES has a text for each, and may grow.
 */
void acks_settle (const struct search *s, const char *property,
                  const char *value, json_t *losses);

/* ---- module.c ---- */

/* Is this parameter of the ZFS module other than 0? */
enum tl_fact acks_parameter (const char *name);

/* Is the loaded OpenZFS known to be older than VERSION? */
bool acks_zfs_is_before (const char *version);

void acks_of_module (const struct search *s);

/* ---- attributes.c, shares.c, targets.c ---- */

/* Returns the file systems that Samba may write, as acks_file_systems does. */
json_t *acks_of_samba (const struct search *s);

/* Returns a text for the loss that no setting closes, or NULL. */
json_t *acks_of_attributes (const struct search *s, const json_t *samba);
void acks_of_nfs (const struct search *s);
void acks_of_targets (const struct search *s);

/* ---- tgt.c ---- */

void acks_of_tgt (const struct search *s);

/* Is tgtd known to run without a LUN that its files configure? */
bool acks_tgt_lacks (char missing[PATH_MAX]);

#endif
