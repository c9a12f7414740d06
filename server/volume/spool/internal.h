/* What the files of this room share.  Where a function says no more, it returns
 * 0, or -1 with errno; EBADMSG: the disk answered, but not what was written.
 */
#ifndef TWINLOG_SPOOL_INTERNAL_H
#define TWINLOG_SPOOL_INTERNAL_H

#include "disk.h"
#include "format.h"

#include <sys/types.h>
#include <time.h>

/* Bytes that are read or written at once, at most. */
#define TL_SPOOL_RUN (1u << 20)

/* A moment with more changes gets no record, but a table. */
#define TL_SPOOL_CHANGES ((TL_SPOOL_RUN - TL_SPOOL_RECORD) / TL_SPOOL_CHANGE)

/* What becomes of a damaged spool. */
#define TL_SPOOL_REWRITTEN "the node rewrites it once it has the data"

struct tl_spool {
  char *path;
  struct tl_disk disk;
  uid_t user;    /* who opened it */
  uint64_t size; /* of that file or partition */
  struct tl_spool_layout at;
  struct tl_spool_super super; /* as it is on the disk */
  unsigned slot;               /* the superblock that it was read from */
  uint64_t epoch;              /* the last moment's */
  struct tl_spool_moment moment;
  uint64_t log_used; /* blocks */
  uint64_t log_last; /* the block at which the last record begins */
  bool failed;
  bool was_blank;
  bool sparse;          /* as in its configuration */
  struct tl_uuid label; /* for the next superblock */

  struct timespec written; /* the file's mtime after our last write */
  bool suspect;            /* another program may have written to it */
  uint64_t unverified;     /* the first block that was not checked since */

  /* The last moment's entries, and those of the blocks that changed since. */
  struct tl_spool_entry *table;
  struct tl_map changed;
  struct tl_spool_before {
    uint64_t block;
    struct tl_spool_entry entry;
  } *before; /* the first TL_SPOOL_CHANGES of them, as they were */

  struct tl_map free; /* blocks of the content that nothing above names */
  uint64_t lowest;    /* none below is free */
  uint64_t next;      /* behind the last ones that were taken in a row */
  uint64_t fresh;     /* from there on nothing was ever written */

  struct tl_map stale[2]; /* blocks of each table on the disk */
  uint64_t *sums;         /* of the blocks of the table that was written last */
  unsigned char *buffer[2];
  void *memory; /* has all of these but the maps */
  size_t memory_size;
};

/* Put one line into ERROR, and count the spool as failed.  -1.  DOING says what
 * errno stopped.
 */
int tl_spool_fail (struct tl_spool *spool, const char *doing, char *error,
                   size_t error_size);

/* The same with a PROBLEM and its remedy. */
int tl_spool_fail_with (struct tl_spool *spool, const char *problem,
                        char *error, size_t error_size);

/* ---- open.c ---- */

/* Read table and log: go to the last checkpoint behind the superblock. */
int tl_spool_load (struct tl_spool *spool);

/* Give the next blocks of the content their first write. */
[[nodiscard]] int tl_spool_write_ahead (struct tl_spool *spool);

/* ---- file.c: the file or partition ---- */

enum tl_spool_use {
  TL_SPOOL_TAKE,   /* write to it */
  TL_SPOOL_CREATE, /* the same, and make a file that is missing */
  TL_SPOOL_LOOK,   /* read it, and test whether it could be taken */
  TL_SPOOL_PEEK    /* read it while a node has taken it */
};

/* Open it, and lock it for writing; it keeps its size.  -1 with one line in
 * ERROR.  A missing file that is only read has the descriptor -1.
 */
int tl_spool_open_file (struct tl_spool *spool, enum tl_spool_use use,
                        char *error, size_t error_size);

/* Is there the space that it needs?  Same errors. */
int tl_spool_fits (const struct tl_spool *spool, char *error,
                   size_t error_size);

/* Give it that space, or leave it as it was.  Same errors. */
int tl_spool_reserve (struct tl_spool *spool, char *error, size_t error_size);

/* ---- find.c: what is there ---- */

/* All but the first two come with one line in ERROR. */
enum tl_spool_content {
  TL_HOLDS_NOTHING,
  TL_HOLDS_SPOOL,   /* that of CONFIG, whose superblock is read */
  TL_HOLDS_DAMAGE,  /* a damaged spool, which may be overwritten */
  TL_HOLDS_UNKNOWN, /* unreadable or partly overwritten: it must stay */
  TL_HOLDS_OTHER    /* something else, which must stay */
};

enum tl_spool_content tl_spool_find (struct tl_spool *spool,
                                     const struct tl_spool_config *config,
                                     char *error, size_t error_size);

/* ---- probe.c: is it still there, and ours ---- */

/* Before we write: note whether another program has written since we did. */
void tl_spool_note_writers (struct tl_spool *spool);

/* After we wrote: does the path still lead to all of it?  -1 with one line in
 * ERROR.
 */
int tl_spool_written (struct tl_spool *spool, char *error, size_t error_size);

/* ---- table.c ---- */

/* So few blocks need no row of free ones: they go where the disk was written to
 * before, since the first write to a part of a file costs more.
 */
#define TL_SPOOL_FEW 8

/* Blocks of the disk for MOST new blocks of content, or for some of them: the
 * first, and how many there are in a row.  They are free until an entry names
 * them.  FEW: no more than TL_SPOOL_FEW are written together.
 */
uint64_t tl_spool_room (struct tl_spool *spool, uint64_t most, bool few,
                        uint64_t *at);

/* The block changes; the change is part of the last moment once it is accepted,
 * and can be undone before, if there are TL_SPOOL_CHANGES at most.  EBADMSG:
 * there is no such block or entry, or its place on the disk is taken.
 */
int tl_spool_change (struct tl_spool *spool, uint64_t block,
                     const struct tl_spool_entry *entry);
void tl_spool_accept (struct tl_spool *spool);
void tl_spool_undo (struct tl_spool *spool);

/* Read the table that the superblock names. */
int tl_spool_load_table (struct tl_spool *spool);

/* Write the other one, and a superblock that names it: the moment is durable,
 * and the log begins anew.
 */
[[nodiscard]] int tl_spool_write_table (struct tl_spool *spool, uint64_t epoch,
                                        const struct tl_spool_moment *moment);

[[nodiscard]] int tl_spool_write_super (struct tl_spool *spool, unsigned slot);

/* ---- log.c ---- */

/* Is there room for a record of the changes? */
bool tl_spool_log_fits (const struct tl_spool *spool);

/* Write it; the moment is durable. */
[[nodiscard]] int tl_spool_log_write (struct tl_spool *spool, uint64_t epoch,
                                      const struct tl_spool_moment *moment);

/* Go from the moment of the superblock to the last one. */
int tl_spool_log_read (struct tl_spool *spool);

/* Make sure that what was left of a torn record never counts.  It is not yet
 * durable on return.
 */
int tl_spool_log_end (struct tl_spool *spool);

/* ---- read.c ---- */

/* Read and check COUNT BLOCKS of the volume.  TAKE is called with runs of them;
 * it may be NULL.  1: it has ended this.
 */
int tl_spool_check (struct tl_spool *spool, const uint64_t *blocks,
                    uint64_t count, tl_spool_take *take, void *opaque);

/* The same with all that have content, in the order of the disk. */
int tl_spool_check_all (struct tl_spool *spool, tl_spool_take *take,
                        void *opaque);

#endif
