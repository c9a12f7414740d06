/* Spools on a disk in memory, and what they are to hold. */
#ifndef TWINLOG_UNIT_SPOOLS_H
#define TWINLOG_UNIT_SPOOLS_H

#include "spool/format.h"

#include "memory_disk.h"
#include "unit.h"

static char error[512];
static unsigned char content[3 * MIB]; /* as it is to be, and was read back */
static unsigned char read_back[3 * MIB];
static uint64_t ids;

static inline int
try_open (struct tl_spool **spool, uint64_t size)
{
  const struct tl_spool_config config = {
      .path = unit_path ("use"), .size = size, .volume = "v", .node = "a"};

  *spool = NULL;
  return tl_spool_open (spool, &config, error, sizeof error);
}

static inline struct tl_spool *
open_spool (uint64_t size)
{
  struct tl_spool *spool;

  ck_assert_msg (try_open (&spool, size) == 0, "%s", error);
  return spool;
}

static inline struct tl_spool *
new_spool (uint64_t size)
{
  memory_disk_make (tl_spool_space (size));
  unlink (unit_path ("use"));
  memset (content, 0, sizeof content);
  ids = 0;
  return open_spool (size);
}

static inline void
refuse (uint64_t size, int why, const char *words)
{
  struct tl_spool *spool;

  ck_assert_int_eq (try_open (&spool, size), why);
  ck_assert_ptr_null (spool);
  assert_says (error, words);
  assert_says (error, unit_path ("use"));
}

/* BYTES NULL: they have no content any more. */
static inline int
try_put (struct tl_spool *spool, uint64_t block, uint64_t count,
         const void *bytes)
{
  const struct tl_blocks run = {block, count, bytes != NULL};

  return tl_spool_put (spool, &run, 1, bytes, error, sizeof error);
}

static inline void
put (struct tl_spool *spool, uint64_t block, uint64_t count, int byte)
{
  unsigned char *at = content + block * TL_BLOCK;

  memset (at, byte, count * TL_BLOCK);
  ck_assert_msg (try_put (spool, block, count, byte ? at : NULL) == 0, "%s",
                 error);
}

static inline int
commit (struct tl_spool *spool, bool closed)
{
  struct tl_spool_moment moment = {
      .id = ++ids, .view = 2, .position = 3, .closed = closed, .time = 4};

  return tl_spool_commit (spool, &moment, error, sizeof error);
}

static inline void
put_and_commit (struct tl_spool *spool, uint64_t block, uint64_t count,
                int byte)
{
  put (spool, block, count, byte);
  ck_assert_msg (commit (spool, false) == 0, "%s", error);
}

static inline bool
take (void *opaque, uint64_t offset, uint64_t length, const void *bytes)
{
  uint64_t *bytes_read = opaque;

  ck_assert_uint_le (length, MIB);
  *bytes_read += length;
  memcpy (read_back + offset, bytes, length);
  return true;
}

/* It holds the moment ID, and what CONTENT has. */
static inline void
check_content (struct tl_spool *spool, uint64_t id)
{
  struct tl_spool_moment moment;
  uint64_t bytes_read = 0;

  ck_assert (tl_spool_moment (spool, &moment));
  ck_assert_uint_eq (moment.id, id);
  ck_assert_uint_eq (moment.view, 2);
  ck_assert_uint_eq (moment.position, 3);
  ck_assert_uint_eq (moment.time, 4);
  memset (read_back, 0, sizeof read_back);
  ck_assert_msg (
      tl_spool_read (spool, take, &bytes_read, error, sizeof error) == 0, "%s",
      error);
  ck_assert_uint_eq (bytes_read, tl_spool_bytes (spool));
  ck_assert (memcmp (read_back, content, sizeof content) == 0);
}

static inline struct tl_spool *
open_again (struct tl_spool *spool, uint64_t size)
{
  tl_spool_close (spool);
  return open_spool (size);
}

static inline bool
never (void *opaque, uint64_t offset, uint64_t length, const void *bytes)
{
  ck_abort_msg ("there is content");
  return false;
}

/* It is of no more use, and does not ask the disk again. */
static inline struct tl_spool *
fails (struct tl_spool *spool, const char *words)
{
  unsigned writes = memory_disk.writes, flushes = memory_disk.flushes;

  assert_says (error, words);
  assert_says (error, unit_path ("use"));
  memory_disk.fail_write = memory_disk.fail_flush = false;
  ck_assert_int_eq (commit (spool, false), -1);
  assert_says (error, "since it failed");
  ck_assert_int_eq (try_put (spool, 0, 1, content), -1);
  ck_assert_int_eq (tl_spool_read (spool, never, NULL, error, sizeof error),
                    -1);
  ck_assert_uint_eq (memory_disk.writes, writes);
  ck_assert_uint_eq (memory_disk.flushes, flushes);
  return open_again (spool, 3 * MIB);
}

#endif
