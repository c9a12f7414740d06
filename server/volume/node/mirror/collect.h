/* Cuts verified frames from a connection's receive buffer, for its reader. */
#ifndef TWINLOG_NODE_MIRROR_COLLECT_H
#define TWINLOG_NODE_MIRROR_COLLECT_H

#include "core/frame.h"

struct tl_conn;

/* Frames that are given to the core in one critical section: many small ones,
 * few large ones, so that the workers get their turn.
 */
#define TL_BATCH_FRAMES 32
#define TL_BATCH_BYTES (128u << 10)

struct tl_collected {
  unsigned n;
  struct tl_frame frames[TL_BATCH_FRAMES];
  const unsigned char *payloads[TL_BATCH_FRAMES];
  bool full;       /* there may be more */
  const char *bad; /* what came behind them is not well formed */
};

/* The payloads stay valid until the next call, or until the buffer changes. */
void tl_collect (struct tl_conn *conn, struct tl_collected *batch);

#endif
