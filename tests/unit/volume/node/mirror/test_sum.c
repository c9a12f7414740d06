/* A checksum in parts equals that of the whole. */
#include "node/mirror/sum.h"

#include "core/frame.h"
#include "unit.h"

#include <stdlib.h>
#include <string.h>

static unsigned char bytes[TL_PAYLOAD_MAX + 64];
static unsigned seed = 1;

static void
fill (void)
{
  for (size_t i = 0; i < sizeof bytes; i++)
    bytes[i] = (unsigned char)rand_r (&seed);
}

static void
compare (const unsigned char *at, size_t length)
{
  uint64_t expected = tl_payload_checksum (at, length);
  struct tl_sum sum = {.state = XXH3_createState ()};

  tl_sum_advance (&sum, at, length);
  ck_assert_uint_eq (tl_sum_end (&sum, at, length), expected);
  XXH3_freeState (sum.state);
}

START_TEST (lengths_and_alignments)
{
  fill ();
  for (size_t length = 0; length < 4200; length++)
    compare (bytes + length % 61, length);
  compare (bytes, TL_PAYLOAD_MAX);
  memset (bytes, 0xff, sizeof bytes);
  compare (bytes, TL_PAYLOAD_MAX);
}
END_TEST

/* Each call sees a new copy of only what has arrived. */
START_TEST (in_parts)
{
  struct tl_sum sum = {.state = XXH3_createState ()};

  fill ();
  for (unsigned round = 0; round < 400; round++) {
    size_t unit = round % 2 ? 1 : 512;
    size_t length = (size_t)rand_r (&seed) % 20000 / unit * unit;

    for (size_t n = unit; n <= length;
         n += (size_t)rand_r (&seed) % 3000 / unit * unit) {
      void *copy = malloc (n);

      tl_sum_advance (&sum, memcpy (copy, bytes + round, n), n);
      free (copy);
    }
    ck_assert_uint_eq (tl_sum_end (&sum, bytes + round, length),
                       tl_payload_checksum (bytes + round, length));
  }
  XXH3_freeState (sum.state);
}
END_TEST

UNIT_MAIN ("sum", lengths_and_alignments, in_parts)
