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
  bool locked;
  bool mountable; /* not in a container, and not partly received */
  bool nfs, smb;  /* ZFS shares it */
  unsigned depth; /* of POINT */
  uint64_t created;
  struct tl_mount facts;  /* only those that the listing tells */
  bool wanted, due, late; /* for the caller */
};

struct file_systems {
  struct file_system *at; /* in the order of mounting */
  unsigned n;
  uint64_t known, newest; /* KNOWN_NOTE or 0, and the highest createtxg */
  bool any;               /* is mounted */
  char *text;
};

#define FOR_FILE_SYSTEMS(one, all)                                             \
  for (struct file_system * (one) = (all)->at; (one) < (all)->at + (all)->n;   \
       (one)++)

/* The status of zfs, which gets LIMIT as a patient program.  A POOL of NULL
 * lists all pools, without their notes.
 */
int file_systems_list (const char *pool, int64_t limit,
                       struct file_systems *all);
void file_systems_clear (struct file_systems *all);

/* Add the note of each dataset of POOL to NOTES, as an integer.  LISTING has a
 * row for each dataset, with MOUNT_NOTE in COLUMN.  The status of zfs.
 */
int file_systems_notes (const char *pool, const struct zfs_table *listing,
                        unsigned column, int64_t limit, json_t *notes);

#endif
