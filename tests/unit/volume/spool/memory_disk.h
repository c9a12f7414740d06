/* A disk in memory, in the place of server/volume/spool/disk.c.  What was
 * written and not flushed may be lost, each 512 bytes by themselves.
 */
#ifndef TWINLOG_UNIT_MEMORY_DISK_H
#define TWINLOG_UNIT_MEMORY_DISK_H

#include <stdint.h>

extern struct memory_disk {
  unsigned char *seen;    /* what a read returns: the page cache */
  unsigned char *durable; /* what is left without power */
  uint64_t size;
  uint64_t left; /* writes and flushes until the power is cut */
  bool fail_write, fail_flush;
  unsigned writes, flushes;
} memory_disk;

/* A blank one, with power for ever. */
void memory_disk_make (uint64_t size);

/* The power comes back: of what was not flushed, some is there. */
void memory_disk_restart (uint64_t *seed);

/* One byte at OFFSET is not what was written. */
void memory_disk_damage (uint64_t offset);

#endif
