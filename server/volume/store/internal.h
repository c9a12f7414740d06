/* What opens a store and what uses it share. */
#ifndef TWINLOG_STORE_INTERNAL_H
#define TWINLOG_STORE_INTERNAL_H

#include "backing.h"
#include "claims.h"
#include "copies.h"
#include "header.h"
#include "store.h"

#include <sys/types.h>

struct tl_store {
  unsigned char *base; /* the mapping */
  uint64_t size;       /* bytes */
  struct tl_backing backing;
  struct tl_header header; /* of a file; its journal is NULL for a memfd */
  char *path;              /* of the file, NULL: a memfd */
  bool lock;               /* is to be locked */
  pid_t locked_by;         /* the process that holds the lock, 0: none */
  bool cannot_punch;       /* the file system has no holes to punch */
  struct tl_map allocated; /* blocks with content */
  struct tl_map backed;    /* blocks with memory */
  struct tl_map stale;     /* cleared blocks whose memory is not zeroed yet */
  uint64_t scrubbed;       /* no block before this one is stale */
  struct tl_map changed;   /* since somebody looked; without one, no blocks */
  uint64_t cursor;         /* where to look for the next of them */
  struct tl_copy later;    /* begun since the lock was taken, not copied yet */
  struct tl_copies copies; /* those taken, not copied yet */
  bool (*progress) (void *opaque, uint64_t done, uint64_t total);
  void *opaque;
};

/* The caller is about to touch the bytes of a range: what was written there
 * must be there.  A copy that the caller itself has still to make is made now,
 * since it would wait for itself.
 */
void tl_store_enter (struct tl_store *store, uint64_t offset, uint64_t length);

/* After a start: if the last process left stale blocks, any block without
 * content may be one.
 */
void tl_stale_recover (struct tl_store *store);

/* Zero the stale blocks among COUNT blocks from FIRST on. */
void tl_stale_zero (struct tl_store *store, uint64_t first, uint64_t count);

/* The caller is about to write these bytes: zero the stale blocks that it
 * covers only in part.
 */
void tl_stale_overwrite (struct tl_store *store, uint64_t offset,
                         uint64_t length);

/* Does it have all its memory from the start?  Not where it is small and not
 * locked.
 */
bool tl_store_filled (const struct tl_store *store);

/* Give it all its memory, locked if the store is; of one that is not filled,
 * only the space in its file.  CLAIMS, or NULL, shrink meanwhile.  0, or -1
 * with one line in ERROR.
 */
int tl_store_fill (struct tl_store *store, struct tl_claims *claims,
                   char *error, size_t error_size);

/* Have whole blocks in memory, locked if the store is.  0, or an errno value.
 */
int tl_store_populate (struct tl_store *store, uint64_t offset,
                       uint64_t length);

#endif
