/* Finds the smallest window that keeps a full link busy.  A small write waits
 * behind that window, so every byte beyond it costs time.  The size depends on
 * how long the peer and the network cards take, which only a trial shows.
 *
 * Pure functions, for meter.c.  Rates are in bytes a second.
 */
#ifndef TWINLOG_NODE_MIRROR_FIT_H
#define TWINLOG_NODE_MIRROR_FIT_H

#include <stdint.h>

/* So many fill the window.  With a fixed size of theirs, the rate would not
 * follow the window smoothly.
 */
#define TL_FIT_PIECES 3

/* All 0 at first. */
struct tl_fit {
  uint64_t window; /* bytes on the wire */
  uint64_t whole;  /* the rate of whole writes, which pieces are to keep */
  unsigned left;   /* measurements for which it applies; 0: it does not */
  unsigned rest;   /* measurements before it may apply again */
  unsigned misses; /* see MISSES */
};

/* Whole writes have filled a link of this RATE, and reached THROUGH.  MOST
 * is their window.
 */
void tl_fit_whole (struct tl_fit *fit, uint64_t through, uint64_t rate,
                   uint64_t most);

/* Pieces have reached THROUGH.  Unless the link was FULL, whole writes follow.
 */
void tl_fit_pieces (struct tl_fit *fit, uint64_t through, bool full,
                    uint64_t most);

#endif
