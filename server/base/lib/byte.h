/* Big-endian integers in a buffer, read with bounds. */
#ifndef TWINLOG_LIB_BYTE_H
#define TWINLOG_LIB_BYTE_H

#include <endian.h>
#include <stdint.h>
#include <string.h>

/* BYTES is 1 to 8, here and in tl_get. */
static inline void
tl_put (unsigned char **at, uint64_t value, unsigned bytes)
{
  uint64_t big = htobe64 (value << (64 - 8 * bytes));

  memcpy (*at, &big, bytes);
  *at += bytes;
}

static inline void
tl_put_bytes (unsigned char **at, const void *bytes, size_t length)
{
  memcpy (*at, bytes, length);
  *at += length;
}

/* What is left to read; once FAILED every further value is 0. */
struct tl_reader {
  const unsigned char *at;
  size_t left;
  bool failed;
};

static inline uint64_t
tl_get (struct tl_reader *reader, unsigned bytes)
{
  uint64_t value = 0;

  if (reader->left < bytes) {
    reader->failed = true;
    reader->left = 0;
    return 0;
  }
  reader->left -= bytes;
  memcpy (&value, reader->at, bytes);
  reader->at += bytes;
  return be64toh (value) >> (64 - 8 * bytes);
}

static inline void
tl_get_bytes (struct tl_reader *reader, void *bytes, size_t length)
{
  if (reader->left < length) {
    reader->failed = true;
    reader->left = 0;
    memset (bytes, 0, length);
    return;
  }
  memcpy (bytes, reader->at, length);
  reader->at += length;
  reader->left -= length;
}

#endif
