/* Measures a connection's rate, and whether the link limits it.  The evidence
 * is the socket's backlog right after a send.  A blocked socket is not enough:
 * ZFS keeps fewer bytes in flight than a socket holds.
 *
 * Pure functions.  A meter belongs to the connection's sender, which changes it
 * with the lock held.  Times are in microseconds.
 */
#ifndef TWINLOG_NODE_MIRROR_METER_H
#define TWINLOG_NODE_MIRROR_METER_H

#include "node/mirror/fit.h"
#include "resources/tcp.h"

/* The state of the connection right after a send. */
struct tl_sample {
  uint64_t now;
  struct tl_tcp tcp;
  uint64_t link_wait, peer_wait; /* totals, as in struct tl_waits */
};

/* The result of one measurement. */
struct tl_measured {
  uint64_t end, length;
  uint64_t bytes; /* that the peer's kernel acknowledged */
  bool saturated; /* by the writes of clients, for most of that time */
};

/* All 0 at first. */
struct tl_meter {
  /* Results. */
  uint64_t rate; /* bytes a second, 0: not known */
  uint64_t gain; /* bytes that compression saved, per 100 on the wire */
  bool limits;   /* the link is the limit, or would be without compression */
  bool overlaps; /* it is still sending one frame when the next is ready */
  bool probes;   /* this measurement needs uncompressed traffic */
  struct tl_fit fit;

  /* Since the last sample. */
  unsigned sends;
  uint64_t bytes, last; /* of all sends, and of the last */
  bool blocked;

  /* The current measurement. */
  struct tl_sample first;
  unsigned samples, queued, overlapped;
  uint64_t saved; /* bytes, by compression */
  bool resync;    /* set by whoever queues a chunk */
  bool fitted;    /* set by whoever applies the window of `fit` */

  unsigned measurements; /* in best[0] */
  uint64_t best[2];      /* rate of these, and of the previous series */
  unsigned masked;       /* measurements in a row that compression distorted */
  unsigned probe;        /* how many of these are allowed */
};

/* Count a send of BYTES, for which compression has SAVED some.  0 bytes: the
 * socket was full.  True if a sample is due.
 */
bool tl_meter_sent (struct tl_meter *meter, uint64_t bytes, uint64_t saved);

/* True if SAMPLE ends a measurement, which is then in MEASURED. */
bool tl_meter_sample (struct tl_meter *meter, const struct tl_sample *sample,
                      struct tl_measured *measured);

/* Bytes of writes that keep this link full; UINT64_MAX if it is not the limit.
 */
uint64_t tl_meter_window (const struct tl_meter *meter);

/* Bytes of a piece for that window; 0 if writes go whole. */
uint64_t tl_meter_piece (const struct tl_meter *meter);

#endif
