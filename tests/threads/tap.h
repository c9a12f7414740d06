/* A check of the frames that a node sends, also of those that its peer no
 * longer reads: each payload must be the one that was summed.
 */
#ifndef TWINLOG_THREADS_TAP_H
#define TWINLOG_THREADS_TAP_H

#include "threads.h"

/* One direction of a plain connection.  All 0 at first. */
struct tap {
  size_t have; /* bytes of the frame */
  unsigned char frame[TL_FRAME_SIZE + 2 * SIZE];
};

/* The next N BYTES of the stream.  False: a frame is damaged. */
bool tap_feed (struct tap *tap, const unsigned char *bytes, size_t n);

#endif
