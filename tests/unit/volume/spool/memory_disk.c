#include "memory_disk.h"

#include "spool/disk.h"

#include "unit.h"

#include <errno.h>
#include <sys/mman.h>

#define SECTOR 512u

struct memory_disk memory_disk;

/* Sectors that were written and not flushed, in order. */
static struct pending {
  uint64_t offset;
  bool refused; /* by the disk, though the page cache takes it for written */
  unsigned char bytes[SECTOR];
} *pending;
static size_t n_pending, room;

static unsigned char *
take (uint64_t size)
{
  unsigned char *bytes =
      mmap (NULL, size, PROT_READ | PROT_WRITE,
            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

  ck_assert_ptr_ne (bytes, MAP_FAILED);
  return bytes;
}

void
memory_disk_make (uint64_t size)
{
  if (memory_disk.size > 0) {
    munmap (memory_disk.seen, memory_disk.size);
    munmap (memory_disk.durable, memory_disk.size);
  }
  n_pending = 0;
  memory_disk = (struct memory_disk){.seen = take (size),
                                     .durable = take (size),
                                     .size = size,
                                     .left = UINT64_MAX};
}

/* In a hundred cases, so many times: this one too? */
static bool
chance (uint64_t *seed, unsigned percent)
{
  return unit_random (seed) % 100 < percent;
}

void
memory_disk_restart (uint64_t *seed)
{
  static const unsigned kept[] = {0, 3, 50, 97, 100};
  unsigned percent = kept[unit_random (seed) % 5];

  for (size_t i = 0; i < n_pending; i++)
    if (!pending[i].refused && chance (seed, percent))
      memcpy (memory_disk.durable + pending[i].offset, pending[i].bytes,
              SECTOR);
  for (size_t i = 0; i < n_pending; i++)
    memcpy (memory_disk.seen + pending[i].offset,
            memory_disk.durable + pending[i].offset, SECTOR);
  n_pending = 0;
  memory_disk.left = UINT64_MAX;
}

void
memory_disk_damage (uint64_t offset)
{
  memory_disk.durable[offset] ^= 0x10;
  memory_disk.seen[offset] = memory_disk.durable[offset];
}

/* Is there power for one more write or flush? */
static bool
goes_on (bool *fail)
{
  if (memory_disk.left > 0 && !*fail) {
    memory_disk.left--;
    return true;
  }
  errno = EIO;
  return false;
}

int
tl_disk_reserve (struct tl_disk *disk, uint64_t length)
{
  ck_assert_uint_le (length, memory_disk.size);
  return ftruncate (disk->fd, (off_t)length);
}

int
tl_disk_read (struct tl_disk *disk, uint64_t offset, size_t length, void *bytes)
{
  ck_assert_uint_le (offset + length, memory_disk.size);
  memcpy (bytes, memory_disk.seen + offset, length);
  return 0;
}

int
tl_disk_write (struct tl_disk *disk, uint64_t offset, size_t length,
               const void *bytes)
{
  ck_assert_uint_le (offset + length, memory_disk.size);
  ck_assert_uint_eq (offset % SECTOR + length % SECTOR, 0);
  memory_disk.writes++;
  if (!goes_on (&memory_disk.fail_write))
    return -1;
  memcpy (memory_disk.seen + offset, bytes, length);
  for (size_t i = 0; i < length; i += SECTOR) {
    if (n_pending == room) {
      room = room * 2 + 1024;
      pending = realloc (pending, room * sizeof *pending);
      ck_assert_ptr_nonnull (pending);
    }
    pending[n_pending].offset = offset + i;
    pending[n_pending].refused = false;
    memcpy (pending[n_pending++].bytes, (const char *)bytes + i, SECTOR);
  }
  return 0;
}

int
tl_disk_flush (struct tl_disk *disk)
{
  bool done = goes_on (&memory_disk.fail_flush);
  size_t n = 0;

  memory_disk.flushes++;
  for (size_t i = 0; i < n_pending; i++) {
    struct pending *sector = &pending[i];

    if (done && !sector->refused) {
      memcpy (memory_disk.durable + sector->offset, sector->bytes, SECTOR);
      continue;
    }
    sector->refused |= memory_disk.fail_flush;
    pending[n++] = *sector;
  }
  n_pending = n;
  return done ? 0 : -1;
}

/* What is not written yet stays in the page cache. */
void
tl_disk_forget (struct tl_disk *disk)
{
  size_t n = 0;

  for (size_t i = 0; i < n_pending; i++)
    memcpy (memory_disk.seen + pending[i].offset,
            memory_disk.durable + pending[i].offset, SECTOR);
  for (size_t i = 0; i < n_pending; i++)
    if (!pending[i].refused) {
      memcpy (memory_disk.seen + pending[i].offset, pending[i].bytes, SECTOR);
      pending[n++] = pending[i];
    }
  n_pending = n;
}
