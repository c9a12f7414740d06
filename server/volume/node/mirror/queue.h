/* The out queue of a connection: see queue.c.  What (lock) means is in
 * node/shared.h.
 */
#ifndef TWINLOG_NODE_MIRROR_QUEUE_H
#define TWINLOG_NODE_MIRROR_QUEUE_H

#include "core/frame.h"
#include "store/store.h"

#include <stddef.h>
#include <stdint.h>

struct tl_call;
struct tl_conn;
struct tl_node;

/* One frame that waits to be sent.  It lives in the call of the worker whose
 * payload it sends, or comes from a pool.
 */
struct tl_entry {
  struct tl_entry *next;
  struct tl_conn *conn; /* in whose queue it is, NULL: in none */
  struct tl_call *call; /* that waits for it, NULL: from a pool */
  unsigned pool;        /* index, where call is NULL */
  bool flying;          /* a sendmsg that refers to it is under way */
  uint32_t sent;        /* bytes of header and payload that have left */
  uint32_t length;      /* of the payload */
  const unsigned char *payload;
  unsigned char header[TL_FRAME_SIZE];
};

#define TL_POOLS 3

/* Entries that were made beforehand, so that nothing is allocated on the write
 * path: without payload, with a small one, with a chunk.  (lock)
 */
struct tl_pool {
  struct tl_entry *free;
  size_t capacity; /* of the payload, bytes */
};

int tl_pools_init (struct tl_node *node);
void tl_pools_free (struct tl_node *node);

/* With the lock held: an entry for a payload of LENGTH bytes, or NULL.  The
 * pools hold what the core ever has under way, so that memory is asked for in
 * strange cases only.
 */
struct tl_entry *tl_pool_take (struct tl_node *node, size_t length);
void tl_pool_give (struct tl_node *node, struct tl_entry *entry);

/* Where its payload is. */
unsigned char *tl_pool_bytes (struct tl_entry *entry);

/* All of these with the lock held.  tl_queue_add takes a frame with PAYLOAD of
 * frame->payload bytes: CALL's own buffer, or copied where CALL is NULL.
 * tl_queue_store reads the payload from the store.
 */
void tl_queue_add (struct tl_node *node, struct tl_conn *conn,
                   const struct tl_frame *frame, struct tl_call *call,
                   const void *payload);
void tl_queue_store (struct tl_node *node, struct tl_conn *conn,
                     const struct tl_frame *frame);

/* Send what is queued; the lock is released during each sendmsg, and with the
 * first one COPY is made, if it is not NULL: the peer has its bytes meanwhile.
 * The caller has seen tl_queue_ready.
 */
bool tl_queue_ready (const struct tl_conn *conn);
void tl_queue_pump (struct tl_node *node, struct tl_conn *conn,
                    struct tl_copy *copy);

/* Send what can be sent without waiting, drop the rest, end the stream. */
void tl_queue_finish (struct tl_node *node, struct tl_conn *conn);

/* Drop the queue and end the stream. */
void tl_queue_drop (struct tl_node *node, struct tl_conn *conn);

/* The request of CALL has ended while its entry is still queued: let the queue
 * go on without the worker's buffer.
 */
void tl_queue_detach (struct tl_node *node, struct tl_call *call);

#endif
