/* The file systems of a pool, with all that decides whether they are mounted.
 */
#ifndef TWINLOG_MACHINE_ZFS_FILE_SYSTEMS_H
#define TWINLOG_MACHINE_ZFS_FILE_SYSTEMS_H

#include "rules/mounts.h"
#include "machine/zfs/notes.h"
#include "machine/zfs/table.h"

#include <jansson.h>
#include <stdint.h>

extern const char *const mount_note_words[TL_MOUNT_NOTES];

struct file_system {
  const char *name, *point;
  bool locked, unlocked; /* neither: it is not encrypted */
  bool mountable;        /* not in a container, and not partly received */
  struct tl_mount facts; /* without IN_PLACE, READONLY and COVERS */
  bool wanted;           /* for the caller */
};

struct file_systems {
  struct file_system *at; /* in the order of mounting */
  unsigned n;
  char *text;
};

/* The status of zfs, which gets LIMIT as a patient program. */
int file_systems_list (const char *pool, int64_t limit,
                       struct file_systems *all);
void file_systems_clear (struct file_systems *all);

/* Add the note of each dataset of POOL to NOTES, as an integer.  LISTING has a
 * row for each dataset, with MOUNT_NOTE in COLUMN.  The status of zfs.
 */
int file_systems_notes (const char *pool, const struct zfs_table *listing,
                        unsigned column, int64_t limit, json_t *notes);

/* Has another dataset the mountpoint of ONE, now or after an import? */
bool file_system_has_twin (const struct file_systems *all,
                           const struct file_system *one);

#endif
