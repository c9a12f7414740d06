#include "tap.h"
#include "lib/byte.h"

#include <string.h>
#include <sys/param.h>

#define PAYLOAD 44 /* in a header: its length, and then its checksum */

bool
tap_feed (struct tap *tap, const unsigned char *bytes, size_t n)
{
  for (;;) {
    struct tl_reader header = {.at = tap->frame + PAYLOAD, .left = 12};
    size_t length = tap->have < TL_FRAME_SIZE ? 0 : tl_get (&header, 4);
    size_t part = MIN (n, TL_FRAME_SIZE + length - tap->have);

    if (TL_FRAME_SIZE + length > sizeof tap->frame)
      return false;
    if (tap->have == TL_FRAME_SIZE + length) {
      if (length &&
          tl_get (&header, 8) !=
              tl_payload_checksum (tap->frame + TL_FRAME_SIZE, length))
        return false;
      tap->have = 0;
    } else if (!n)
      return true;
    memcpy (tap->frame + tap->have, bytes, part);
    tap->have += part;
    bytes += part;
    n -= part;
  }
}
