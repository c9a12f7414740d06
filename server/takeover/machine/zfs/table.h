/* The datasets and their properties, as zfs list and zfs get print them. */
#ifndef TWINLOG_MACHINE_ZFS_TABLE_H
#define TWINLOG_MACHINE_ZFS_TABLE_H

#include <stdint.h>

#define ZFS_COLUMNS_MAX 16

struct zfs_query {
  const char *dataset;
  const char *columns;    /* of -o; each costs time for every dataset */
  const char *properties; /* of zfs get; NULL: run zfs list */
  bool alone;             /* without the descendants of DATASET */
  bool local;             /* zfs get: only what is set on a dataset itself */
  bool exact;             /* numbers have no unit */
  bool patient;           /* this and LIMIT are as in struct run */
  int64_t limit;
};

struct zfs_table {
  int status; /* of zfs, which may have printed rows before it failed */
  unsigned n;
  char *(*rows)[ZFS_COLUMNS_MAX]; /* a missing field is NULL */
  char *text; /* holds the fields; to keep them, take it and leave NULL */
};

/* Run zfs.  A line with fewer than NEEDED fields is left out. */
struct zfs_table zfs_table_read (const struct zfs_query *query,
                                 unsigned needed);

/* The same for TEXT from another command with -H. */
struct zfs_table zfs_table_parse (const char *text, unsigned needed);

void zfs_table_clear (struct zfs_table *table);

#endif
