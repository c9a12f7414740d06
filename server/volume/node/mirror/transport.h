/* The byte stream of a connection, below TLS and the frames.  It runs on a TCP
 * socket, and may move to RDMA and back without losing or repeating a byte:
 * "RDMA" in twinlog-protocol(7).  One thread may send while another receives.
 */
#ifndef TWINLOG_NODE_MIRROR_TRANSPORT_H
#define TWINLOG_NODE_MIRROR_TRANSPORT_H

#include "node/mirror/splice.h"
#include "rdma/verbs.h"

#include <pthread.h>

#define TL_RESUME 9 /* bytes of a resume record */

struct tl_direction {
  uint64_t offset;    /* of the next byte */
  bool moved;         /* to RDMA ... */
  uint64_t since;     /* at this offset ... */
  unsigned char mark; /* and with the complement of this byte */
};

/* All 0 at first, except for the socket and the lock. */
struct tl_transport {
  int fd; /* does not block */
  struct tl_splice splice;
  pthread_mutex_t lock;
  struct tl_verbs *_Atomic verbs; /* NULL: TCP */
  struct tl_direction out, in;
  unsigned char *again; /* what TCP has to send first, or NULL */
  size_t again_begin, again_end;
  unsigned char resume[TL_RESUME]; /* the peer's, as far as it has come */
  size_t resumed;
  uint64_t skip; /* bytes that will come a second time */
};

/* Move to VERBS, which stays the caller's.  Nobody may be receiving.  False:
 * not yet, because the last return to TCP is under way or memory is short.
 */
bool tl_transport_attach (struct tl_transport *t, struct tl_verbs *verbs);

/* Back to TCP.  The next send begins with what the peer may have missed. */
void tl_transport_detach (struct tl_transport *t);

/* As sendmsg that does not wait.  TRANSPORT is a struct tl_transport. */
ssize_t tl_transport_send (void *transport, const struct msghdr *message);

/* The same, but TCP takes the parts LENT by reference: see tl_splice_send. */
ssize_t tl_transport_lend (struct tl_transport *t, const struct msghdr *message,
                           uint64_t lent);

/* As tl_tcp_receive that does not wait; WAITED may be NULL. */
ssize_t tl_transport_receive (struct tl_transport *t, void *to, size_t size,
                              uint64_t *waited);

/* Has RDMA input?  Would it block a send?  Neither looks at the socket. */
bool tl_transport_has_input (struct tl_transport *t);
bool tl_transport_is_full (struct tl_transport *t);

/* End the outgoing stream behind the bytes that were sent. */
void tl_transport_shutdown (struct tl_transport *t);

/* Nobody uses it any more. */
void tl_transport_close (struct tl_transport *t);

#endif
