/* The writes of the last five minutes, in intervals of five seconds.  The write
 * path does nothing for it: an interval is the difference of two totals.
 */
#ifndef TWINLOG_NODE_HISTORY_H
#define TWINLOG_NODE_HISTORY_H

#include "node/latency.h"

#define TL_INTERVALS 60
#define TL_INTERVAL 4500000 /* microseconds: the fifth tick of a second */

/* Times are in microseconds.  In a total, only the sums are set. */
struct tl_interval {
  uint64_t end, length;
  uint64_t p50, p99; /* 0 without writes */
  uint64_t writes, bytes;
  uint64_t latency; /* the sum, of which these were spent outside this node: */
  uint64_t link, partner, spool;
};

/* All 0 at first.  One thread. */
struct tl_history {
  struct tl_interval ring[TL_INTERVALS];
  uint64_t count;                      /* of all intervals so far */
  struct tl_interval total;            /* at the end of the last interval */
  uint64_t counts[TL_LATENCY_BUCKETS]; /* the same */
};

bool tl_history_due (const struct tl_history *history, uint64_t now);

/* End an interval at NOW, with the node's totals.  The first call only begins
 * one.
 */
void tl_history_add (struct tl_history *history, uint64_t now, uint64_t bytes,
                     const struct tl_latency *latency,
                     const struct tl_waits *waits);

/* The interval number I, from the oldest that is kept; NULL after the last. */
const struct tl_interval *tl_history_at (const struct tl_history *history,
                                         unsigned i);

#endif
