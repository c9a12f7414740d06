/* A node's copy of the volume on stable storage, as it was at one moment.
 *
 * What changes is written to blocks of the disk that the last moment does not
 * use, so that this moment stays whole until the next one is durable.  They are
 * taken in turn: what changed together lies together.
 *
 * Single threaded: its owner calls it from one thread.  Each call that may fail
 * returns 0, or -1 with one line in ERROR.  After a failure of any but
 * tl_spool_open the spool is unusable, and every call fails until it is closed
 * and opened again: what the disk holds is only known by reading it.
 */
#ifndef TWINLOG_SPOOL_SPOOL_H
#define TWINLOG_SPOOL_SPOOL_H

#include "core/map.h"
#include "core/view.h"

#include <stddef.h>
#include <stdint.h>

struct tl_spool;

/* The spool keeps it with the content, and reads nothing in it but the marks.
 */
struct tl_spool_moment {
  uint64_t id, view, position;
  bool closed;
  uint64_t time; /* wall clock, seconds since 1970 */
  bool lossless;
};

struct tl_spool_config {
  const char *path; /* a file, made where there is none, or a partition */
  uint64_t size;    /* of the volume, a multiple of TL_BLOCK */
  const char *volume, *node;
  struct tl_uuid uuid; /* of the volume; zero: any will do */
  uint64_t known;      /* a tl_spool_id that is accepted with any UUID */
  bool existing;       /* make no file */
  bool replace;        /* format a damaged spool again */
  bool sparse;         /* a file gets its blocks as they are written */
};

/* Why a spool was not opened. */
enum {
  TL_SPOOL_REFUSED = -1, /* the place will not do, or holds something else */
  TL_SPOOL_UNUSABLE = -2 /* it is damaged or unreadable */
};

/* Bytes that the spool of a volume of SIZE bytes needs. */
uint64_t tl_spool_space (uint64_t size);

/* The same of a sparse one, whose only moment has BYTES of content. */
uint64_t tl_spool_sparse_space (uint64_t size, uint64_t bytes);

/* Open it, lock it against a second user, and make it where there is nothing
 * yet.  What is there and is no spool, or another one's, is refused and stays
 * as it is.  All memory is taken here: 0.4 % of the volume, and some MiB.
 * 0, TL_SPOOL_REFUSED or TL_SPOOL_UNUSABLE.
 */
int tl_spool_open (struct tl_spool **spool,
                   const struct tl_spool_config *config, char *error,
                   size_t error_size);

/* What would tl_spool_open and tl_spool_read say?  Nothing is made, written or
 * locked.  HELD: a node has it open, so that only its superblocks are read.
 */
int tl_spool_inspect (const struct tl_spool_config *config, bool held,
                      char *error, size_t error_size);

/* Is the file or partition FD blank, or this node's spool, damaged or not? */
int tl_spool_identify (const struct tl_spool_config *config, int fd,
                       char *error, size_t error_size);

/* Could it be erased, and then hold a volume of SIZE bytes?  Only reads. */
int tl_spool_check_resize (const struct tl_spool_config *config, uint64_t size,
                           char *error, size_t error_size);

/* Make its place durably blank.  Anything but this node's spool is refused. */
int tl_spool_erase (const struct tl_spool_config *config, char *error,
                    size_t error_size);

/* The random number that it got when it was formatted. */
uint64_t tl_spool_id (const struct tl_spool *spool);

/* Did tl_spool_open find the place blank? */
bool tl_spool_was_blank (const struct tl_spool *spool);

/* The next checkpoints are of the volume UUID.  A zero UUID changes nothing. */
void tl_spool_label (struct tl_spool *spool, const struct tl_uuid *uuid);

/* Is its checkpoint of another volume than the label names? */
bool tl_spool_mislabelled (const struct tl_spool *spool);

/* Drop its content, and format it again. */
int tl_spool_format (struct tl_spool *spool, char *error, size_t error_size);

/* Does the path still lead to it, and does the disk still hold its superblocks
 * and its last record?  Two reads.
 */
int tl_spool_probe (struct tl_spool *spool, char *error, size_t error_size);

/* If another program may have written to it, read the next part back and check
 * it.  1: there are more parts.
 */
int tl_spool_verify (struct tl_spool *spool, char *error, size_t error_size);

/* What was put since the last commit is lost.  NULL may be given too. */
void tl_spool_close (struct tl_spool *spool);

/* The moment that it holds; false: none yet. */
bool tl_spool_moment (const struct tl_spool *spool,
                      struct tl_spool_moment *moment);

/* The number of that moment: each has a higher one than the one before. */
uint64_t tl_spool_number (const struct tl_spool *spool);

/* Bytes of content that it has. */
uint64_t tl_spool_bytes (const struct tl_spool *spool);

/* Is called with a run of blocks, up to 1 MiB; false ends the reading. */
typedef bool tl_spool_take (void *opaque, uint64_t offset, uint64_t length,
                            const void *bytes);

/* Read the content of that moment, in any order and with its checksums checked.
 * That TAKE ends it early is no failure.  Not between a put and its commit.
 */
int tl_spool_read (struct tl_spool *spool, tl_spool_take *take, void *opaque,
                   char *error, size_t error_size);

/* N runs of blocks have changed since the last moment.  BYTES has the content,
 * one behind the other; best where it begins a page.  In any order, and again
 * where a block changed again: the last one counts.
 */
[[nodiscard]] int tl_spool_put (struct tl_spool *spool,
                                const struct tl_blocks *runs, unsigned n,
                                const void *bytes, char *error,
                                size_t error_size);

/* All that was put makes up the next moment, which is durable on return. */
[[nodiscard]] int tl_spool_commit (struct tl_spool *spool,
                                   const struct tl_spool_moment *moment,
                                   char *error, size_t error_size);

#endif
