/* Opening a store: the limits are compared, then the memory is mapped, filled
 * and locked.  A failure at any point takes back what was done.
 */
#include "internal.h"
#include "limit.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* A store of this size and not locked is not worth the look at the limits, nor
 * the prefault.
 */
#define SMALL_STORE (UINT64_C (16) << 20)

/* To be left over once the store has its memory: for the process itself and
 * its page tables (8 bytes for each page of 4 KiB).
 */
#define SPARE(size) ((UINT64_C (32) << 20) + (size) / 512)

static uint64_t
whole_pages (uint64_t bytes)
{
  uint64_t page = (uint64_t)getpagesize ();

  return (bytes + page - 1) / page * page;
}

/* All that is to be locked: with a file, its header too. */
static uint64_t
locked_size (const struct tl_store *store)
{
  return whole_pages (store->size) +
         (store->path ? whole_pages (tl_header_size (store->size)) : 0);
}

bool
tl_store_filled (const struct tl_store *store)
{
  return store->lock || store->size > SMALL_STORE;
}

/* NEEDED bytes of memory, which CLAIMS has from here on. */
static int
check_memory (const struct tl_store *store, uint64_t needed,
              struct tl_claims *claims, char *error, size_t error_size)
{
  const struct tl_demand demand = {
      .bytes = needed, .spare = SPARE (store->size), .claims = claims};
  int r;

  tl_claims_begin (claims, "/proc", needed);
  r = tl_limit_memory ("/proc", &demand, error, error_size);
  if (r == 0)
    r = tl_limit_cgroups ("/proc", &demand, error, error_size);
  tl_claims_pass (claims);
  return r;
}

static int
check_limits (const struct tl_store *store, struct tl_claims *claims,
              char *error, size_t error_size)
{
  const struct tl_backing *backing = &store->backing;
  uint64_t needed =
      store->size > backing->present ? store->size - backing->present : 0;

  if (backing->path && tl_limit_space (backing->fd, backing->path, needed,
                                       error, error_size) == -1)
    return -1;
  if (tl_limit_file (store->size, error, error_size) == -1)
    return -1;
  if (!tl_store_filled (store))
    return 0;
  if (store->lock &&
      tl_limit_lock (locked_size (store), error, error_size) == -1)
    return -1;
  if (!backing->from_memory && !(store->lock && backing->locks_memory))
    return 0;
  if (!backing->from_memory) /* what is on a disk has still to be read */
    needed = store->size;
  return check_memory (store, needed, claims, error, error_size);
}

static int
open_header (struct tl_store *store, bool *valid, char *error,
             size_t error_size)
{
  struct stat st;

  if (fstat (store->backing.fd, &st) == -1) {
    snprintf (error, error_size, "%s: cannot open the store: %m", store->path);
    return -1;
  }
  if (tl_header_open (&store->header, store->path, store->size, st.st_ino,
                      store->backing.created || store->backing.grown,
                      store->lock, valid, error, error_size) == -1)
    return -1;
  tl_map_over (&store->allocated, store->header.allocated,
               store->size / TL_BLOCK);
  return 0;
}

/* Make whole what was under way when the last process ended. */
static void
replay (struct tl_store *store)
{
  struct tl_journal *journal = store->header.journal;

  if (journal->kind == 1) {
    memcpy (store->base + journal->offset, journal->bytes, journal->length);
    if (journal->length > 0)
      tl_map_set (&store->allocated, tl_block_first (journal->offset),
                  tl_block_count (journal->offset, journal->length));
  }
  tl_stale_recover (store);
  if (journal->kind == 2)
    tl_store_zero (store, journal->offset, journal->length);
  tl_journal_done (journal);
}

static int
set_up (struct tl_store *store, struct tl_claims *claims, char *error,
        size_t error_size)
{
  uint64_t blocks = store->size / TL_BLOCK;
  bool valid = false;
  void *base;

  if (tl_backing_open (&store->backing, store->path, store->size, false, error,
                       error_size) == -1 ||
      check_limits (store, claims, error, error_size) == -1)
    return -1;
  if ((store->path == NULL && tl_map_init (&store->allocated, blocks) == -1) ||
      tl_map_init (&store->backed, blocks) == -1 ||
      tl_map_init (&store->stale, blocks) == -1) {
    snprintf (error, error_size, "not enough memory for the store's maps");
    return -1;
  }
  /* The process may be killed after any step.  A store without a size is
   * blank, whatever an earlier header says; so it gets its size only once it
   * has a header of its own, or the next start would take its zeroes for what
   * the earlier one vouches for.
   */
  if ((store->path && open_header (store, &valid, error, error_size) == -1) ||
      tl_backing_grow (&store->backing, error, error_size) == -1)
    return -1;
  base = mmap (NULL, store->size, PROT_READ | PROT_WRITE, MAP_SHARED,
               store->backing.fd, 0);
  if (base == MAP_FAILED) {
    snprintf (error, error_size,
              "cannot map the store, %" PRIu64 " bytes: mmap: %m", store->size);
    return -1;
  }
  store->base = base;
  /* A crash dump of this process need not hold the volume. */
  madvise (base, store->size, MADV_DONTDUMP);
  if ((tl_store_filled (store) || store->path) &&
      tl_store_fill (store, claims, error, error_size) == -1)
    return -1;
  if (valid)
    replay (store);
  return 0;
}

static void
tear_down (struct tl_store *store, bool undo)
{
  if (store->base != NULL)
    munmap (store->base, store->size);
  tl_header_close (&store->header, undo);
  tl_backing_close (&store->backing, undo);
  tl_map_free (&store->allocated);
  tl_map_free (&store->backed);
  tl_map_free (&store->stale);
  tl_map_free (&store->changed);
  free (store->path);
  free (store);
}

int
tl_store_open (struct tl_store **result, const struct tl_store_config *config,
               char *error, size_t error_size)
{
  struct tl_claims claims = {.turn = -1};
  struct tl_store *store;
  int r;

  if (config->size == 0 || config->size % TL_BLOCK != 0 ||
      config->size > INT64_MAX || config->size > SIZE_MAX) {
    snprintf (error, error_size,
              "%" PRIu64 " bytes cannot be the size of a store: it must be a "
              "multiple of %u, and not 0",
              config->size, TL_BLOCK);
    return -1;
  }
  store = calloc (1, sizeof *store);
  if (store != NULL && config->path)
    store->path = strdup (config->path);
  if (store == NULL || (config->path && store->path == NULL)) {
    free (store);
    snprintf (error, error_size, "not enough memory to open the store");
    return -1;
  }
  store->backing.fd = -1;
  store->size = config->size;
  store->lock = config->lock;
  store->progress = config->progress;
  store->opaque = config->opaque;
  r = set_up (store, &claims, error, error_size);
  tl_claims_end (&claims);
  if (r == -1) {
    tear_down (store, true);
    return -1;
  }
  *result = store;
  return 0;
}

int
tl_store_check (const struct tl_store_config *config, char *error,
                size_t error_size)
{
  return tl_store_check_resize (config, config->size, false, error, error_size);
}

int
tl_store_check_resize (const struct tl_store_config *config, uint64_t old_size,
                       bool in_use, char *error, size_t error_size)
{
  struct tl_store store = {.size = config->size, .lock = config->lock};
  struct tl_claims claims = {.turn = -1};
  int r = tl_backing_look (&store.backing, config->path, old_size, error,
                           error_size);

  store.path = (char *)config->path;
  if (in_use && !config->path)
    store.backing.present = old_size;
  if (r == 0)
    r = check_limits (&store, &claims, error, error_size);
  tl_claims_end (&claims);
  tl_backing_close (&store.backing, false);
  return r;
}

int
tl_store_erase (const char *path, uint64_t size, char *error, size_t error_size)
{
  struct tl_backing backing;
  int r = tl_backing_open (&backing, path, size, false, error, error_size);

  if (r == 0 && (ftruncate (backing.fd, 0) == -1 || fsync (backing.fd) == -1)) {
    snprintf (error, error_size, "%s: cannot empty the store: %m", path);
    r = -1;
  }
  tl_backing_close (&backing, true);
  return r;
}

int
tl_store_relock (struct tl_store *store, char *error, size_t error_size)
{
  if (!store->lock || store->locked_by == getpid ())
    return 0;
  if (tl_limit_lock (locked_size (store), error, error_size) == -1)
    return -1;
  if (tl_store_reserve (store, 0, store->size) != 0) {
    snprintf (error, error_size,
              "no memory is left for the blocks that the store had freed");
    return -1;
  }
  if (tl_store_fill (store, NULL, error, error_size) == -1)
    return -1;
  if (store->path && tl_header_lock (&store->header) == -1) {
    snprintf (error, error_size, "%s.header: cannot lock it in memory: %m",
              store->path);
    return -1;
  }
  return 0;
}

void
tl_store_discard (struct tl_store *store)
{
  tl_copies_wait (&store->copies, 0, store->size); /* nobody begins one */
  if (store->path) /* its memory stays; only the mapping goes */
    madvise (store->base, store->size, MADV_DONTNEED_LOCKED);
  else
    tl_fallocate (store->backing.fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                  0, store->size);
}

void
tl_store_keep (struct tl_store *store)
{
  madvise (store->base, store->size, MADV_DONTFORK);
}

void
tl_store_close (struct tl_store *store)
{
  if (store != NULL)
    tear_down (store, false);
}
