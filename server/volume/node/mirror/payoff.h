/* Decides which payloads are worth compressing.  Each attempt adds the time
 * that it gained or lost to a balance.  While the balance is negative, nothing
 * is tried, and the traffic slowly repays the loss.
 *
 * Pure functions, for the connection's sender.
 */
#ifndef TWINLOG_NODE_MIRROR_PAYOFF_H
#define TWINLOG_NODE_MIRROR_PAYOFF_H

#include "node/mirror/meter.h"

#define TL_COMPRESS_MIN 4096 /* smaller payloads are sent as they are */

struct tl_payoff {
  bool eager;      /* compress=lz4, not auto */
  bool lone;       /* only one request is in flight; set before each send */
  int64_t balance; /* time, as the bytes that the link carries in it */
  uint64_t rate;   /* of the link at the last attempt */
};

/* Should a payload of LENGTH bytes be tried?  If so, a longer one should. */
bool tl_payoff_likely (const struct tl_payoff *payoff,
                       const struct tl_meter *meter, uint32_t length);

/* An attempt took NANOSECONDS, and made LENGTH bytes shorter by SAVED. */
void tl_payoff_tried (struct tl_payoff *payoff, const struct tl_meter *meter,
                      uint32_t length, uint32_t saved, uint64_t nanoseconds);

void tl_payoff_sent (struct tl_payoff *payoff, const struct tl_meter *meter,
                     uint64_t bytes);

#endif
