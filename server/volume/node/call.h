/* A request of an NBD client, while it is inside a node: see call.c.  What
 * (lock) means is in shared.h.
 */
#ifndef TWINLOG_NODE_CALL_H
#define TWINLOG_NODE_CALL_H

#include "core/core.h"
#include "node/mirror/queue.h"

struct tl_call;
struct tl_client;

/* A request of a client, from its first piece to its last.  (lock) */
struct tl_inside {
  uint64_t number;
  uint64_t began; /* time */
  struct tl_inside *next, *prev;
  bool linked;
  bool own_zero; /* a zero from a client of the built-in server */
};

struct tl_extent {
  uint64_t offset, length;
  bool allocated;
};

/* As many as the blocks that an unaligned piece touches. */
#define TL_EXTENTS (TL_PAYLOAD_MAX / TL_BLOCK + 1)

/* What an extents request wants instead of bytes. */
struct tl_snapshot {
  unsigned n;
  struct tl_extent extents[TL_EXTENTS];
};

enum {
  TL_CALL_WAITS,
  TL_CALL_SLEEPS, /* its worker does, until it is woken */
  TL_CALL_LOOPS,  /* nobody does: the loop finds it in node->ended */
  TL_CALL_ENDED
};

/* Put the whole payload of CALL at TO, without waiting.  False: a part is
 * missing.  Lock held.
 */
typedef bool tl_fetch (struct tl_call *call, unsigned char *to);

/* A request that is carried out piece by piece.  Whoever made it keeps it until
 * `state` is TL_CALL_ENDED: then the core is done with the piece, and nothing
 * refers to its buffer.
 */
struct tl_call {
  struct tl_request request; /* the piece; first, so that the core's pointer is
                              * ours */

  /* What the client wants, without the pieces before this one. */
  struct tl_client *client;
  enum tl_op op;
  bool keep;
  uint32_t length;
  uint64_t offset;
  unsigned char *bytes;         /* read: here */
  const unsigned char *payload; /* write: from here */
  struct tl_snapshot *snapshot;
  uint32_t most; /* bytes of a piece that is read or written; 0: a frame's */
  bool front;    /* of a write whose rest is another call */

  /* A write in place, which has one piece: see nbd/in_place.c. */
  tl_fetch *fetch; /* its payload is not read yet; or NULL */
  bool placed;     /* `payload` is in the store */
  bool lent;       /* ... and is sent by reference */
  bool incomplete; /* the fetch has failed, so the write fails */

  uint32_t unpadded;       /* bytes of the piece before the zeroes at its end */
  bool last;               /* the piece is the last one */
  struct tl_inside inside; /* (lock) */
  struct tl_entry entry;
  struct tl_call *next;   /* (lock) in node->ended */
  bool ended;             /* (lock) the core is done with it */
  bool waits;             /* (lock) it is counted in node->waiting */
  _Atomic uint32_t state; /* a futex */
};

/* From now on its deadline runs, and new clients wait for it.  tl_call_begin
 * does this if nobody has.  Lock held.
 */
void tl_call_enter (struct tl_node *node, struct tl_call *call);

/* Move at most MOST bytes of CALL, a write that has entered and not begun, into
 * FRONT.  That has the same deadline, and the same clients wait for it.  Lock
 * held.
 */
void tl_call_split (struct tl_node *node, struct tl_call *call,
                    struct tl_call *front, uint32_t most);

/* Make the next piece of what is left; it takes no lock. */
void tl_call_cut (struct tl_call *call);

/* Begin the piece.  STATE is what its owner does meanwhile.  0, or an errno
 * value where it has ended with that.  Who holds the lock sends what is queued
 * before it lets go, and makes the copy that the store may have left to it.
 */
int tl_call_begin (struct tl_node *node, struct tl_call *call, uint32_t state);

/* The piece has ended: what the client is told of it, 0 or an errno value.
 * Otherwise, unless it was the last one, tl_call_cut makes the next.
 */
int tl_call_result (const struct tl_call *call);

/* TL_DO_WRITE: put the piece into the store, or leave that to tl_store_take.
 * Lock held.
 */
void tl_call_store (struct tl_node *node, struct tl_call *call);

/* The core is done with the request.  Lock held. */
void tl_call_end (struct tl_node *node, struct tl_request *request);

/* The entry of CALL has left its queue.  Lock held. */
void tl_call_settle (struct tl_node *node, struct tl_call *call);

void tl_snapshot_take (struct tl_node *node, struct tl_call *call);

#endif
