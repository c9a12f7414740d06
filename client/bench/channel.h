/* One connection of the link's measurement: TCP, or RDMA beside it.  With
 * either, a call sleeps in the kernel until it can continue.
 */
#ifndef BENCH_CHANNEL_H
#define BENCH_CHANNEL_H

#include "rdma/verbs.h"

#define CHANNEL_STALL 10 /* seconds without a byte */

struct channel {
  int fd;
  struct tl_verbs *verbs; /* NULL: TCP carries the data */
  int watcher;
  int error;    /* why RDMA could not start */
  size_t early; /* bytes that were received, and discarded, while sending */
};

/* All of it; false: the connection has ended, or nothing moves. */
bool channel_send (struct channel *channel, const char *data, size_t size);
bool channel_receive (struct channel *channel, char *data, size_t size);

/* Move to RDMA: one end offers, and the other end joins. */
bool channel_offer (struct channel *channel);
bool channel_join (struct channel *channel);

/* After RDMA has failed: the end that offered sends its reason, and the other
 * end puts the reasons of both into REASON.
 */
void channel_send_reason (struct channel *channel);
void channel_explain (struct channel *channel, char *reason, size_t size);

void channel_close (struct channel *channel);

#endif
