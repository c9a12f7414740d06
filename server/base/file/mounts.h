/* The kernel's mount table, in either format of proc(5).  Any thread. */
#ifndef TWINLOG_FILE_MOUNTS_H
#define TWINLOG_FILE_MOUNTS_H

#include <stdio.h>
#include <sys/types.h>

#define TL_MOUNT_TABLE "/proc/self/mounts"

enum tl_mounts_format { TL_PROC_MOUNTS, TL_PROC_MOUNTINFO };

struct tl_mount_table {
  /* The current mount, until the next call.  Only mountinfo has ROOT, and its
   * OPTIONS are those of the superblock.
   */
  const char *source, *point, *type, *options, *root;
  unsigned id, parent; /* these three also need mountinfo */
  dev_t device;

  enum tl_mounts_format format;
  FILE *file;
  char *line;
  size_t size;
};

/* A table that cannot be opened has no mounts, and tl_mounts_close says so. */
struct tl_mount_table tl_mounts_open (const char *path,
                                      enum tl_mounts_format format);

/* Go to the next mount, past any malformed line.  False at the end. */
bool tl_mounts_next (struct tl_mount_table *table);

/* False if TABLE could not be opened or read. */
bool tl_mounts_close (struct tl_mount_table *table);

/* TEXT is MAJOR:MINOR in BASE; otherwise the result is 0. */
dev_t tl_mounts_device (const char *text, int base);

/* Is WORD one of OPTIONS, which are separated by commas? */
bool tl_mounts_has_option (const char *options, const char *word);

#endif
