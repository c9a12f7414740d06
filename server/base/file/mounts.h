/* The kernel's mount table, in either format of proc(5).  No mount point or
 * source is examined, so a hung file system delays nothing.  Any thread.
 */
#ifndef TWINLOG_FILE_MOUNTS_H
#define TWINLOG_FILE_MOUNTS_H

#include <sys/types.h>

#define TL_MOUNT_TABLE "/proc/self/mounts"

struct tl_mount_table {
  /* The current mount.  It is valid until tl_mounts_close. */
  const char *source, *point, *type, *options;
  const char *root; /* these four need mountinfo */
  unsigned id, parent;
  dev_t device;

  struct libmnt_table *all;
  struct libmnt_iter *place;
  bool read;
};

/* A table that cannot be opened has no mounts, and tl_mounts_close says so. */
struct tl_mount_table tl_mounts_open (const char *path);

/* Go to the next mount, past any malformed line.  False at the end. */
bool tl_mounts_next (struct tl_mount_table *table);

/* False if TABLE could not be opened or read. */
bool tl_mounts_close (struct tl_mount_table *table);

/* Is WORD one of OPTIONS, which are separated by commas? */
bool tl_mounts_has_option (const char *options, const char *word);

#endif
