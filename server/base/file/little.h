/* Little-endian integers in partition tables and superblocks. */
#ifndef TWINLOG_FILE_LITTLE_H
#define TWINLOG_FILE_LITTLE_H

#include <stdint.h>

static inline uint64_t
little (const unsigned char *at, unsigned bytes)
{
  uint64_t value = 0;

  while (bytes-- > 0)
    value = value << 8 | at[bytes];
  return value;
}

#endif
