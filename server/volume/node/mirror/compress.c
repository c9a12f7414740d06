#include "node/mirror/compress.h"
#include "lib/byte.h"

#include <lz4.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Places in a header: see frame.c. */
#define TYPE 4
#define FLAGS 5
#define LENGTH 40
#define PAYLOAD 44
#define CHECKSUM 48
#define SUM 56

/* A payload that shrinks by less than 1 of so many parts is sent as it is. */
#define PARTS 8

struct tl_compress {
  /* Sending. */
  size_t used; /* of `out` */

  /* Receiving. */
  size_t expanded; /* bytes in `in` */

  unsigned char out[TL_PAYLOAD_MAX];
  unsigned char in[TL_PAYLOAD_MAX];
  LZ4_stream_t state;
};

struct tl_compress *
tl_compress_new (void)
{
  struct tl_compress *compress = malloc (sizeof *compress);

  /* Touch the memory now: later there may be none. */
  if (compress)
    memset (compress, 0, sizeof *compress);
  return compress;
}

void
tl_compress_free (struct tl_compress *compress)
{
  free (compress);
}

/* ---- The header ---- */

static uint64_t
get (const unsigned char *header, unsigned place, unsigned bytes)
{
  struct tl_reader in = {.at = header + place, .left = bytes};

  return tl_get (&in, bytes);
}

/* Make the whole HEADER say this instead. */
static void
change (unsigned char *header, bool compressed, uint32_t payload,
        uint64_t checksum)
{
  unsigned char *at = header + PAYLOAD;

  if (compressed)
    header[FLAGS] |= TL_COMPRESSED;
  else
    header[FLAGS] &= (unsigned char)~TL_COMPRESSED;
  tl_put (&at, payload, 4);
  tl_put (&at, checksum, 8);
  tl_put (&at, tl_payload_checksum (header, SUM), 8);
}

/* Of a type that can be compressed, and is or is not. */
static bool
is (const unsigned char *header, bool compressed)
{
  return (header[TYPE] == TL_WRITE || header[TYPE] == TL_SYNC_CHUNK) &&
         !(header[FLAGS] & TL_COMPRESSED) == !compressed;
}

/* ---- Sending ---- */

/* CPU time: being preempted says nothing about the data. */
static uint64_t
nanoseconds (void)
{
  struct timespec now;

  clock_gettime (CLOCK_THREAD_CPUTIME_ID, &now);
  return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

bool
tl_compress_may (const unsigned char *header)
{
  return is (header, false);
}

size_t
tl_compress_room (struct tl_compress *compress, bool empty)
{
  if (empty)
    compress->used = 0;
  return sizeof compress->out - compress->used;
}

bool
tl_compress_holds (const struct tl_compress *compress, const void *payload)
{
  uintptr_t at = (uintptr_t)payload, begin = (uintptr_t)compress->out;

  return at >= begin && at < begin + sizeof compress->out;
}

const unsigned char *
tl_compress (struct tl_compress *compress, unsigned char *header,
             uint32_t *length, const void *payload, uint64_t *took)
{
  unsigned char *to = compress->out + compress->used;
  size_t room = sizeof compress->out - compress->used;
  uint32_t most = *length - *length / PARTS;
  uint64_t begin;
  int n;

  if (most > room)
    most = (uint32_t)room;
  begin = nanoseconds ();
  n = LZ4_compress_fast_extState (&compress->state, payload, (char *)to,
                                  (int)*length, (int)most, 1);
  *took = nanoseconds () - begin;
  if (n <= 0)
    return NULL;
  compress->used += (size_t)n;
  *length = (uint32_t)n;
  change (header, true, *length, tl_payload_checksum (to, *length));
  return to;
}

/* ---- Receiving ---- */

const char *
tl_expand_decode (struct tl_frame *frame, uint32_t *travels, const void *header,
                  uint64_t size)
{
  const unsigned char *bytes = header;
  unsigned char plain[TL_FRAME_SIZE];
  const char *bad;

  if (!is (bytes, true) ||
      get (bytes, SUM, 8) != tl_payload_checksum (bytes, SUM)) {
    bad = tl_frame_decode (frame, header, size);
    *travels = frame->payload;
    return bad;
  }
  *travels = (uint32_t)get (bytes, PAYLOAD, 4);
  memcpy (plain, bytes, sizeof plain);
  change (plain, false, (uint32_t)get (bytes, LENGTH, 4),
          get (bytes, CHECKSUM, 8));
  bad = tl_frame_decode (frame, plain, size);
  if (!bad && (*travels == 0 || *travels >= frame->length))
    bad = "compressed payload of wrong length";
  return bad;
}

void
tl_expand_begin (struct tl_compress *compress)
{
  compress->expanded = 0;
}

bool
tl_expand_room (const struct tl_compress *compress,
                const struct tl_frame *frame)
{
  return frame->payload <= sizeof compress->in - compress->expanded;
}

const unsigned char *
tl_expand (struct tl_compress *compress, const struct tl_frame *frame,
           const void *bytes, uint32_t travels)
{
  unsigned char *to = compress->in + compress->expanded;
  int n = LZ4_decompress_safe (bytes, (char *)to, (int)travels,
                               (int)frame->payload);
  bool padded = frame->type == TL_WRITE && (frame->flags & TL_PADDED);

  if (n < 0 || (!padded && n != (int)frame->payload))
    return NULL;
  memset (to + n, 0, frame->payload - (uint32_t)n);
  compress->expanded += frame->payload;
  return to;
}
