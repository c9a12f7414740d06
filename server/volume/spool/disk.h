/* All that a spool reads, writes, reserves and makes durable goes through here,
 * so that a test can link a disk of its own in its place.  0, or -1 with errno.
 */
#ifndef TWINLOG_SPOOL_DISK_H
#define TWINLOG_SPOOL_DISK_H

#include <linux/aio_abi.h>
#include <stddef.h>
#include <stdint.h>

struct tl_disk {
  int fd;
  bool direct;         /* the page cache is passed by */
  bool never;          /* it cannot be */
  uint64_t cached;     /* bytes that went through it of late */
  aio_context_t queue; /* for writes side by side; 0: none yet */
};

/* Requests of this size bypass the page cache.  Smaller ones are quicker
 * through it: the flush writes several of them side by side.
 */
#define TL_DISK_DIRECT (64u << 10)

#define TL_DISK_PIECES 128

struct tl_disk_piece {
  uint64_t offset;
  size_t length;
  const void *bytes;
};

/* Make the file as long as this, so that no write lacks space later. */
int tl_disk_reserve (struct tl_disk *disk, uint64_t length);

/* Best where BYTES, OFFSET and LENGTH are multiples of a page. */
int tl_disk_read (struct tl_disk *disk, uint64_t offset, size_t length,
                  void *bytes);
[[nodiscard]] int tl_disk_write (struct tl_disk *disk, uint64_t offset,
                                 size_t length, const void *bytes);

/* N writes, TL_DISK_PIECES at most, in any order: they must not overlap. */
[[nodiscard]] int tl_disk_write_pieces (struct tl_disk *disk,
                                        const struct tl_disk_piece *pieces,
                                        unsigned n);

/* Make all that was written durable.  If it fails, some of it is lost and the
 * kernel has forgotten which: a second call may succeed without writing it, so
 * there must be none.  ENOENT: the file was removed.
 */
[[nodiscard]] int tl_disk_flush (struct tl_disk *disk);

/* Have the next reads come from the disk. */
void tl_disk_forget (struct tl_disk *disk);

void tl_disk_close (struct tl_disk *disk);

#endif
