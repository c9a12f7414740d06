/* The RAM of a node: its bytes, and which blocks of them have content.
 *
 * Memory comes from a memfd or, where a path is given, from a file (on tmpfs,
 * say); both are shared mappings, so that blocks can be given back by punching
 * holes even while the memory is locked, and so that nbdkit may fork into the
 * background after the store was filled.
 *
 * Not thread safe: all calls but open, discard, close, tl_store_copy and
 * tl_store_copy_changes hold the volume's lock.
 */
#ifndef TWINLOG_STORE_STORE_H
#define TWINLOG_STORE_STORE_H

#include "core/kept.h"
#include "core/map.h"

#include <stddef.h>
#include <stdint.h>

struct tl_store;

struct tl_store_config {
  uint64_t size;    /* bytes, a multiple of TL_BLOCK */
  const char *path; /* of a file, or NULL */
  bool lock;        /* mlock */
  /* Called now and then while memory is prefaulted or locked again, first with
   * DONE 0; may be NULL.  False: give up.
   */
  bool (*progress) (void *opaque, uint64_t done, uint64_t total);
  void *opaque;
};

/* Check the limits (available memory, cgroup, RLIMIT_MEMLOCK, the space of the
 * file's file system), map, prefault and lock.  A file is created where there
 * is none and locked against a second user.  Beside it lies PATH.header, which
 * tells whether the content is that of an earlier process in this boot of the
 * machine: then tl_store_kept has its state, and a change that was under way
 * is made whole.  Any other content is discarded only by tl_store_clear, and
 * reads as content until then.
 * 0, or -1 with one line in ERROR that names the figure that is too small.
 */
int tl_store_open (struct tl_store **store,
                   const struct tl_store_config *config, char *error,
                   size_t error_size);

/* Would tl_store_open find the memory, or the space, and may it use the file?
 * Makes no file and takes no memory.  Same errors.
 */
int tl_store_check (const struct tl_store_config *config, char *error,
                    size_t error_size);

/* The same, in place of a store of OLD_SIZE bytes.  IN_USE: a process has that
 * store now, and will have released its memory.
 */
int tl_store_check_resize (const struct tl_store_config *config,
                           uint64_t old_size, bool in_use, char *error,
                           size_t error_size);

/* Empty the file of a store of SIZE bytes, so that it opens blank with any
 * size. A file that tl_store_open would refuse is left alone.  Same errors.
 */
int tl_store_erase (const char *path, uint64_t size, char *error,
                    size_t error_size);

/* Lock the memory again: locks are not inherited across fork.  Same errors. */
[[nodiscard]] int tl_store_relock (struct tl_store *store, char *error,
                                   size_t error_size);

/* The process ends: do what takes longest then, of many GiB.  The memory of a
 * store that does not outlive the process is given back, so that nobody may ask
 * for its content any more.  Without the lock.
 */
void tl_store_discard (struct tl_store *store);

/* Keep it from processes that are forked from now on: one that outlives this
 * one would hold on to its memory.
 */
void tl_store_keep (struct tl_store *store);

void tl_store_close (struct tl_store *store);

/* Make sure that a write to this range finds memory.  0, or ENOSPC.  Costs
 * nothing where the blocks are there already.
 */
[[nodiscard]] int tl_store_reserve (struct tl_store *store, uint64_t offset,
                                    uint64_t length);

void tl_store_write (struct tl_store *store, uint64_t offset, uint64_t length,
                     const void *bytes);
void tl_store_read (struct tl_store *store, uint64_t offset, uint64_t length,
                    void *bytes);

/* Write the GIVEN bytes and zeroes up to LENGTH, as one write. */
void tl_store_write_padded (struct tl_store *store, uint64_t offset,
                            uint64_t length, const void *bytes, uint64_t given);

/* A part of a write that is still to be copied. */
struct tl_copy {
  uint64_t offset, length; /* 0: nothing is */
  const void *bytes;
  uint64_t given; /* of them; zeroes follow */
  int number;
};

/* The same as tl_store_write_padded, and whoever uses the store from now on
 * finds it written; but of many bytes the copy may be left to the caller.
 * Before it releases the lock it calls tl_store_take, which says what is left;
 * after that it releases the lock, and calls tl_store_copy before it takes it
 * again.  Who touches the range meanwhile waits for it with the lock held.
 */
void tl_store_write_later (struct tl_store *store, uint64_t offset,
                           uint64_t length, const void *bytes, uint64_t given);
void tl_store_take (struct tl_store *store, struct tl_copy *copy);
void tl_store_copy (struct tl_store *store, struct tl_copy *copy);

/* May a write be received straight into the store?  Not if the store outlives
 * the process, whose death would tear a block; and not while it holds old bytes
 * that a short read would expose.
 */
bool tl_store_may_place (const struct tl_store *store);

/* Begin such a write.  The caller fills the memory that is returned, before it
 * releases the lock.
 */
unsigned char *tl_store_place (struct tl_store *store, uint64_t offset,
                               uint64_t length);

/* Zero the range; memory of blocks that it covers whole is given back. */
void tl_store_zero (struct tl_store *store, uint64_t offset, uint64_t length);

/* The same for a reader, but the blocks keep their memory. */
void tl_store_wipe (struct tl_store *store, uint64_t offset, uint64_t length);

/* Has it given back memory that it had from the start? */
bool tl_store_lacks_memory (const struct tl_store *store);

/* Take up to one huge page of that memory again.  True: call again.  False:
 * nothing is left, or the memory is not available.
 */
bool tl_store_refill (struct tl_store *store);

/* Zero the range, as a write of zeroes does: all of it is content afterwards,
 * and has memory.  tl_store_reserve comes first.
 */
void tl_store_blank (struct tl_store *store, uint64_t offset, uint64_t length);

/* Everything reads as zeroes from now on and nothing is allocated, but no
 * memory is given back.  Only the maps change: the old bytes stay in memory,
 * where no call exposes them, until tl_store_scrub has zeroed them.
 */
void tl_store_clear (struct tl_store *store);

/* Zero up to 1 MiB of the old bytes.  True: call again, more are left.  A store
 * that was just opened may have some from the previous process.
 */
bool tl_store_scrub (struct tl_store *store);

/* From now on note which blocks change.  0, or -1 where memory is short. */
int tl_store_watch (struct tl_store *store);

/* Some of the blocks that have changed, in the order of the volume. */
#define TL_CHANGES 16

struct tl_changes {
  struct tl_blocks runs[TL_CHANGES];
  unsigned n;
  uint64_t blocks;   /* those of them that have content */
  unsigned char *to; /* gets that, one run behind the other */
  int number;        /* of the copy; -1: none is left to make */
};

/* Take the next of them, which count as unchanged from now on: MOST runs and
 * MOST blocks with content, or fewer.  The caller releases the lock, and calls
 * tl_store_copy_changes before it takes it again.  Then TO has what they held
 * when they were taken: who touches them, or those between, waits meanwhile.
 */
void tl_store_take_changes (struct tl_store *store, unsigned most, void *to,
                            struct tl_changes *changes);
void tl_store_copy_changes (struct tl_store *store,
                            const struct tl_changes *changes);

/* None has, or all have. */
void tl_store_unchanged (struct tl_store *store);
void tl_store_changed_all (struct tl_store *store);

/* How many bytes have; 0 where nobody watches. */
uint64_t tl_store_changed_bytes (const struct tl_store *store);

/* What the core keeps with a store that outlives the process, and in DIRTY the
 * words of its map; NULL for one that does not.  Lives as long as the store.
 */
struct tl_kept *tl_store_kept (struct tl_store *store, uint64_t **dirty);

/* Which blocks have content.  Lives as long as the store. */
const struct tl_map *tl_store_allocated (const struct tl_store *store);

/* How the device is backed now, bytes resident, for status. */
uint64_t tl_store_resident (const struct tl_store *store);

#endif
