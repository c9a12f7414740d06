/* `twinlog size`: how large a log ZFS needs, from its own figures. */
#ifndef TWINLOG_CLIENT_SIZE_H
#define TWINLOG_CLIENT_SIZE_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define SIZE_LEAST (UINT64_C (64) << 20) /* bytes that ZFS takes for a log */

struct arguments;

/* The line of `twinlog size`. */
struct size_wanted {
  char pool[256]; /* "": none */
  uint64_t size;  /* of a log, in bytes; 0: not given */
  double seconds; /* to watch the pool's log */
};

/* Take the words and options.  0, or -1 with one line in ERROR. */
int size_parse (const struct arguments *arguments, struct size_wanted *wanted,
                char *error, size_t error_size);

/* Write the answer to STREAM.  ROOT is "" or a folder that stands for "/", and
 * zpool comes from PATH.  An exit status; where not 0, one line is on standard
 * error.
 */
int size_report (const char *root, const struct size_wanted *wanted,
                 FILE *stream);

/* ---- What ZFS says: zfs.c ---- */

/* Whose writes the counters count. */
enum size_scope {
  SIZE_MACHINE, /* no pool is named, or no other pool is imported */
  SIZE_POOL,    /* the pool's datasets, since each was mounted */
  SIZE_MIXED,   /* other pools too: ZFS has no counters by dataset before 2.2 */
};

struct size_zfs {
  char version[64];   /* "": not loaded */
  uint64_t memory;    /* bytes of this machine; 0: not known */
  bool unlimited;     /* the loaded ZFS has no zfs_wrlog_data_max */
  uint64_t unwritten; /* zfs_wrlog_data_max, or 0 */
  enum size_scope scope;
  uint64_t blocks;      /* of the logs */
  uint64_t data;        /* bytes of writes in them */
  uint64_t allocated;   /* bytes that they took; 0: not counted before 2.2 */
  uint64_t beside_logs; /* blocks that went to the disks of a pool */
};

/* POOL is "" for the counters of the whole machine. */
void size_read_zfs (const char *root, const char *pool, struct size_zfs *zfs);

/* What the log devices of a pool have, in bytes. */
struct size_log {
  uint64_t room; /* 0: there is none */
  uint64_t used; /* by what ZFS has closed the books on: see size.c */
  bool idle;     /* a log device is offline or has failed */
};

/* Ask zpool.  An exit status; where not 0, one line is in ERROR. */
int size_read_log (const char *pool, struct size_log *log, char *error,
                   size_t error_size);

/* ---- The rules ---- */

/* Bytes that a log device of SIZE has for the log. */
uint64_t size_room (uint64_t size);

/* The smallest device, in steps of 64 MiB, that has ROOM. */
uint64_t size_for_room (uint64_t room);

/* Bytes of the log that a written byte takes; MEASURED where ZFS has counted
 * enough to tell.
 */
double size_ratio (const struct size_zfs *zfs, bool *measured);

/* The smallest device that ZFS never fills. */
uint64_t size_never_full (const struct size_zfs *zfs);

#endif
