/* How long requests take, and what for. */
#ifndef TWINLOG_NODE_LATENCY_H
#define TWINLOG_NODE_LATENCY_H

#include "core/core.h"

#include <stdatomic.h>
#include <stdint.h>

/* 16 buckets for each power of two up to 2^36 microseconds (19 hours). */
#define TL_LATENCY_BUCKETS (34 * 16)

/* A histogram of latencies with a relative error of at most 1/16, filled by
 * any number of threads at once without a lock.
 */
struct tl_latency {
  _Atomic uint64_t counts[TL_LATENCY_BUCKETS];
  _Atomic uint64_t sum; /* microseconds */
};

void tl_latency_add (struct tl_latency *latency, uint64_t microseconds);

/* The latency, in microseconds, that PERMILLE of 1000 did not exceed: the upper
 * end of its bucket.  0 where nothing was added.
 */
uint64_t tl_latency_percentile (const struct tl_latency *latency,
                                unsigned permille);

/* How many there are in the first bucket from *BUCKET on that has any, and the
 * largest value of it; *BUCKET is then the next one.  0: there is none.
 */
uint64_t tl_latency_next (const struct tl_latency *latency, unsigned *bucket,
                          uint64_t *most);

/* What clients' writes waited for outside this node, microseconds in all; and
 * how often nobody was answered for a while, though some waited.  Guarded by
 * the volume's lock.
 */
struct tl_waits {
  uint64_t link;    /* on the way to the partner, and back */
  uint64_t partner; /* until it had them, or was given up */
  uint64_t spool;
  uint64_t stalls;
  uint64_t answered; /* time of the last answer */
};

#define TL_STALL 100000 /* microseconds */

/* REQUEST, a piece of one that BEGAN then, ends NOW.  SPOOL: there is one. */
void tl_waits_add (struct tl_waits *waits, const struct tl_request *request,
                   uint64_t began, uint64_t now, bool spool);

/* The loop's periodic timer, which shows when the node stood still.  Guarded by
 * the volume's lock.
 */
struct tl_ticks {
  uint64_t last_due, last_ran;
  uint64_t next_due;
};

/* From when input counts as waiting for this node, if the kernel says that it
 * CAME then, and the previous read was at READ.  TCP keeps only the arrival
 * time of the last byte, so a heartbeat or a later write hides how long the
 * first one has waited.
 */
uint64_t tl_waits_since (const struct tl_ticks *ticks, uint64_t came,
                         uint64_t read);

#endif
