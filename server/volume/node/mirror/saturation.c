#include "node/mirror/saturation.h"

#define SECOND UINT64_C (1000000)
#define SUSTAINED (3 * SECOND)
#define REMEMBERED (15 * (60 * SECOND))

void
tl_saturation_add (struct tl_saturation *saturation,
                   const struct tl_measured *measured)
{
  uint64_t begin = measured->end - measured->length;
  uint64_t fall = begin > saturation->end ? (begin - saturation->end) / 2 : 0;

  if (!measured->saturated)
    return;
  if (fall < saturation->level)
    saturation->level -= fall;
  else
    saturation->level = saturation->time = saturation->bytes = 0;
  if (saturation->time > SUSTAINED) {
    saturation->time /= 2;
    saturation->bytes /= 2;
  }
  saturation->end = measured->end;
  saturation->total += measured->length;
  saturation->level += measured->length;
  saturation->time += measured->length;
  saturation->bytes += measured->bytes;
  if (saturation->level >= SUSTAINED) {
    saturation->level = SUSTAINED;
    saturation->last = measured->end;
    saturation->rate = saturation->bytes * SECOND / saturation->time;
  }
}

bool
tl_saturation_recent (const struct tl_saturation *saturation, uint64_t now)
{
  return saturation->last && now < saturation->last + REMEMBERED;
}
