/* Opening a spool, for a node or only to look at it, and formatting one. */
#include "internal.h"
#include "site.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

/* All at once, and touched now: later there may be none. */
static int
take_memory (struct tl_spool *spool)
{
  size_t sums = spool->at.table_blocks * 8;
  size_t table = spool->at.table_blocks * TL_BLOCK;
  size_t before = TL_SPOOL_CHANGES * sizeof *spool->before;
  unsigned char *at;

  spool->memory_size = 2 * TL_SPOOL_RUN + table + before + sums;
  at = mmap (NULL, spool->memory_size, PROT_READ | PROT_WRITE,
             MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
  if (at == MAP_FAILED)
    return -1;
  spool->memory = at;
  spool->buffer[0] = at;
  spool->buffer[1] = at + TL_SPOOL_RUN;
  spool->table = (void *)(at + 2 * TL_SPOOL_RUN);
  spool->before = (void *)(at + 2 * TL_SPOOL_RUN + table);
  spool->sums = (uint64_t *)(at + 2 * TL_SPOOL_RUN + table + before);
  if (tl_map_init (&spool->changed, spool->at.blocks) == -1 ||
      tl_map_init (&spool->free, spool->at.content_blocks) == -1 ||
      tl_map_init (&spool->stale[0], spool->at.table_blocks) == -1 ||
      tl_map_init (&spool->stale[1], spool->at.table_blocks) == -1)
    return -1;
  return 0;
}

static int
write_zeroes (struct tl_spool *spool, uint64_t from, uint64_t end)
{
  uint64_t most = TL_SPOOL_RUN / TL_BLOCK, n;

  memset (spool->buffer[0], 0, TL_SPOOL_RUN);
  for (; from < end; from += n) {
    n = end - from < most ? end - from : most;
    if (tl_disk_write (&spool->disk, from * TL_BLOCK, n * TL_BLOCK,
                       spool->buffer[0]) == -1)
      return -1;
  }
  return 0;
}

/* So many blocks at once get their first write, where they would get it one by
 * one.
 */
#define AHEAD 256

int
tl_spool_write_ahead (struct tl_spool *spool)
{
  uint64_t n = spool->at.content_blocks - spool->fresh;
  uint64_t from = spool->at.content + spool->fresh;

  n = n < AHEAD ? n : AHEAD;
  spool->fresh += n;
  return write_zeroes (spool, from, from + n);
}

/* The last MiB is for the file system's own blocks. */
uint64_t
tl_spool_sparse_space (uint64_t size, uint64_t bytes)
{
  struct tl_spool_layout at;

  tl_spool_lay_out (&at, size);
  return (at.content + AHEAD) * TL_BLOCK + bytes + TL_SPOOL_RUN;
}

/* NULL with one line in ERROR. */
static struct tl_spool *
new_spool (const struct tl_spool_config *config, char *error, size_t error_size)
{
  struct tl_spool *spool = calloc (1, sizeof *spool);

  assert (config->size > 0 && config->size % TL_BLOCK == 0);
  if (spool != NULL) {
    spool->disk.fd = -1;
    spool->user = geteuid ();
    spool->sparse = config->sparse;
    spool->path = strdup (config->path);
    tl_spool_lay_out (&spool->at, config->size);
  }
  if (spool != NULL && spool->path != NULL && take_memory (spool) == 0)
    return spool;
  snprintf (error, error_size, "%s: not enough memory to open the spool",
            config->path);
  tl_spool_close (spool);
  return NULL;
}

/* Forget the content, and take a new id: no old record is valid with it. */
static void
clear (struct tl_spool *spool)
{
  struct tl_spool_super *super = &spool->super;

  while (getrandom (&super->id, sizeof super->id, 0) == -1 || super->id == 0)
    continue;
  super->table = 0;
  spool->epoch = spool->lowest = spool->next = spool->fresh = 0;
  spool->moment = (struct tl_spool_moment){0};
  spool->failed = false;
  memset (spool->table, 0, spool->at.table_blocks * TL_BLOCK);
  tl_map_clear (&spool->changed, 0, spool->at.blocks);
  tl_map_set (&spool->free, 0, spool->at.content_blocks);
  for (unsigned i = 0; i < 2; i++)
    tl_map_set (&spool->stale[i], 0, spool->at.table_blocks);
}

int
tl_spool_format (struct tl_spool *spool, char *error, size_t error_size)
{
  struct stat st;

  if (tl_spool_reserve (spool, error, error_size) == -1)
    return -1;
  clear (spool);
  if (write_zeroes (spool, spool->at.table[0], spool->at.content) == -1 ||
      tl_spool_write_ahead (spool) == -1 ||
      tl_spool_write_table (spool, 0, &spool->moment) == -1)
    return tl_spool_fail (spool, "write", error, error_size);
  /* On a shared disk, its last owner writes until its next probe. */
  spool->suspect = fstat (spool->disk.fd, &st) == 0 && S_ISBLK (st.st_mode);
  spool->unverified = 0;
  return tl_spool_written (spool, error, error_size);
}

int
tl_spool_load (struct tl_spool *spool)
{
  if (tl_spool_load_table (spool) == -1)
    return -1;
  return tl_spool_log_read (spool);
}

/* Mend what a crash has left: one superblock of two, and a torn record.  The
 * flush is for all that was read, too: a process that was killed may have left
 * it in the page cache only.
 */
static int
mend (struct tl_spool *spool)
{
  if (tl_spool_write_super (spool, !spool->slot) == -1 ||
      tl_spool_log_end (spool) == -1)
    return -1;
  return tl_disk_flush (&spool->disk);
}

/* What the open file holds; with LOAD, up to its last checkpoint.  Only reads.
 */
static enum tl_spool_content
examine (struct tl_spool *spool, const struct tl_spool_config *config,
         bool load, char *error, size_t error_size)
{
  enum tl_spool_content found;

  if (spool->disk.fd == -1)
    return TL_HOLDS_NOTHING;
  /* After an error of the disk, the page cache has what the disk has not. */
  tl_disk_forget (&spool->disk);
  found = tl_spool_find (spool, config, error, error_size);
  if (found != TL_HOLDS_SPOOL || !load || tl_spool_load (spool) == 0)
    return found;
  tl_spool_fail (spool, "read", error, error_size);
  return TL_HOLDS_DAMAGE;
}

static int
failure (enum tl_spool_content found)
{
  return found == TL_HOLDS_OTHER ? TL_SPOOL_REFUSED : TL_SPOOL_UNUSABLE;
}

static int
open_spool (struct tl_spool *spool, const struct tl_spool_config *config,
            char *error, size_t error_size)
{
  struct tl_spool_super *super = &spool->super;
  enum tl_spool_content found;

  if (tl_spool_open_file (spool,
                          config->existing ? TL_SPOOL_TAKE : TL_SPOOL_CREATE,
                          error, error_size) == -1)
    return TL_SPOOL_REFUSED;
  found = examine (spool, config, true, error, error_size);
  if (found == TL_HOLDS_SPOOL) {
    spool->label = super->uuid;
    if (mend (spool) == -1)
      return tl_spool_fail (spool, "write", error, error_size);
    return tl_spool_written (spool, error, error_size);
  }
  spool->was_blank = found == TL_HOLDS_NOTHING;
  if (!spool->was_blank && !(found == TL_HOLDS_DAMAGE && config->replace))
    return failure (found);
  super->size = config->size;
  snprintf (super->volume, sizeof super->volume, "%s", config->volume);
  snprintf (super->node, sizeof super->node, "%s", config->node);
  return tl_spool_format (spool, error, error_size);
}

int
tl_spool_open (struct tl_spool **result, const struct tl_spool_config *config,
               char *error, size_t error_size)
{
  struct tl_spool *spool = new_spool (config, error, error_size);
  int r =
      spool ? open_spool (spool, config, error, error_size) : TL_SPOOL_REFUSED;

  if (r == 0)
    *result = spool;
  else
    tl_spool_close (spool);
  return r;
}

static int
inspect (struct tl_spool *spool, const struct tl_spool_config *config,
         bool held, char *error, size_t error_size)
{
  enum tl_spool_content found;

  if (tl_spool_open_file (spool, held ? TL_SPOOL_PEEK : TL_SPOOL_LOOK, error,
                          error_size) == -1)
    return TL_SPOOL_REFUSED;
  found = examine (spool, config, !held, error, error_size);
  if (found == TL_HOLDS_NOTHING)
    return tl_spool_fits (spool, error, error_size);
  if (found != TL_HOLDS_SPOOL)
    return failure (found);
  return held || tl_spool_read (spool, NULL, NULL, error, error_size) == 0
             ? 0
             : TL_SPOOL_UNUSABLE;
}

int
tl_spool_inspect (const struct tl_spool_config *config, bool held, char *error,
                  size_t error_size)
{
  struct tl_spool *spool = new_spool (config, error, error_size);
  int r = spool ? inspect (spool, config, held, error, error_size)
                : TL_SPOOL_REFUSED;

  tl_spool_close (spool);
  return r;
}

int
tl_spool_identify (const struct tl_spool_config *config, int fd, char *error,
                   size_t error_size)
{
  struct tl_spool *spool = new_spool (config, error, error_size);
  off_t size = lseek (fd, 0, SEEK_END);
  enum tl_spool_content found = TL_HOLDS_UNKNOWN;

  if (spool == NULL)
    return -1;
  spool->disk.fd = fcntl (fd, F_DUPFD_CLOEXEC, 0);
  spool->size = (uint64_t)size;
  if (spool->disk.fd == -1 || size == -1)
    tl_spool_fail (spool, "read", error, error_size);
  else
    found = examine (spool, config, false, error, error_size);
  tl_spool_close (spool);
  return found == TL_HOLDS_UNKNOWN || found == TL_HOLDS_OTHER ? -1 : 0;
}

/* NULL unless the place is blank, or has this node's spool, damaged or not. */
static struct tl_spool *
open_own (const struct tl_spool_config *config, enum tl_spool_use use,
          char *error, size_t error_size)
{
  struct tl_spool *spool = new_spool (config, error, error_size);
  enum tl_spool_content found = TL_HOLDS_UNKNOWN;

  if (spool && tl_spool_open_file (spool, use, error, error_size) == 0)
    found = examine (spool, config, false, error, error_size);
  if (found != TL_HOLDS_UNKNOWN && found != TL_HOLDS_OTHER)
    return spool;
  tl_spool_close (spool);
  return NULL;
}

int
tl_spool_check_resize (const struct tl_spool_config *config, uint64_t size,
                       char *error, size_t error_size)
{
  struct tl_spool *spool = open_own (config, TL_SPOOL_PEEK, error, error_size);
  int r;

  if (spool == NULL)
    return -1;
  tl_spool_lay_out (&spool->at, size);
  r = tl_spool_fits (spool, error, error_size);
  tl_spool_close (spool);
  return r;
}

/* The superblocks go last: without them the rest would be foreign data. */
static int
erase_partition (struct tl_spool *spool)
{
  if (write_zeroes (spool, spool->at.table[0], TL_SPOOL_RUN / TL_BLOCK) == -1 ||
      tl_disk_flush (&spool->disk) == -1)
    return -1;
  return write_zeroes (spool, 0, spool->at.table[0]);
}

int
tl_spool_erase (const struct tl_spool_config *config, char *error,
                size_t error_size)
{
  struct tl_spool *spool =
      open_own (config, TL_SPOOL_CREATE, error, error_size);
  int r;

  if (spool == NULL)
    return -1;
  r = tl_site_of (spool->path).kind == TL_SITE_DEVICE
          ? erase_partition (spool)
          : ftruncate (spool->disk.fd, 0);
  if (r == -1 || tl_disk_flush (&spool->disk) == -1)
    r = tl_spool_fail (spool, "write", error, error_size);
  tl_spool_close (spool);
  return r;
}

void
tl_spool_close (struct tl_spool *spool)
{
  if (spool == NULL)
    return;
  if (spool->disk.fd != -1)
    tl_disk_close (&spool->disk);
  tl_map_free (&spool->changed);
  tl_map_free (&spool->free);
  tl_map_free (&spool->stale[0]);
  tl_map_free (&spool->stale[1]);
  if (spool->memory != NULL)
    munmap (spool->memory, spool->memory_size);
  free (spool->path);
  free (spool);
}
