#include "node/mirror/sum.h"

#include "core/frame.h"

/* Fewer new bytes are not worth a call of their own. */
#define LEAST 2048u

static void
add (struct tl_sum *sum, const unsigned char *payload, size_t length)
{
  if (!sum->done)
    XXH3_64bits_reset (sum->state);
  XXH3_64bits_update (sum->state, payload + sum->done, length - sum->done);
  sum->done = length;
}

void
tl_sum_advance (struct tl_sum *sum, const void *payload, size_t length)
{
  if (length >= sum->done + LEAST)
    add (sum, payload, length);
}

uint64_t
tl_sum_end (struct tl_sum *sum, const void *payload, size_t length)
{
  if (!sum->done)
    return tl_payload_checksum (payload, length);
  add (sum, payload, length);
  sum->done = 0;
  return XXH3_64bits_digest (sum->state);
}
