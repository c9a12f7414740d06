/* rdma=auto: agree with the peer on an RDMA connection, move the session's
 * transport to it, and return to TCP when it fails.  The core sees none of it.
 * Loop thread, lock not held, unless a function says otherwise.
 */
#ifndef TWINLOG_NODE_MIRROR_RDMA_H
#define TWINLOG_NODE_MIRROR_RDMA_H

#include "core/frame.h"
#include "node/mirror/cards.h"
#include "rdma/verbs.h"

#include <uv.h>

struct tl_conn;
struct tl_node;

/* An offer of the peer, or its notice that an attempt has ended. */
struct tl_rdma_notice {
  uint32_t conn; /* on which it came; 0: none has */
  uint16_t port; /* 0: ended */
  unsigned char token[TL_VERBS_TOKEN];
  char reason[TL_VERBS_REASON];
};

/* All 0 at first.  (lock) */
struct tl_rdma {
  _Atomic bool due; /* tl_rdma_turn has work */
  struct tl_rdma_notice offer, ended;
  int watcher; /* valid once poll.data is set */
  uv_poll_t poll;
  struct tl_cards cards; /* (loop) */

  /* The latest attempt. */
  struct tl_verbs *verbs;
  struct tl_verbs_facts facts;
  unsigned char token[TL_VERBS_TOKEN];
  uint32_t conn;  /* its session's; 0: the attempt is over */
  bool known;     /* to the peer */
  uint64_t since; /* when it came into use, or 0 ... */
  uint32_t used;  /* and for which connection */

  uint64_t pause, retry_at, fallbacks;
  char reason[TL_VERBS_REASON + 16], logged[TL_VERBS_REASON + 16];
};

/* For the reader, with each report frame that has flags.  Lock held. */
void tl_rdma_frame (struct tl_conn *conn, const struct tl_frame *frame,
                    const void *payload);
void tl_rdma_turn (struct tl_node *node);

/* Why the session CONN, which may be NULL, is on TCP; or "".  Lock held. */
const char *tl_rdma_reason (const struct tl_conn *conn);

void tl_rdma_close (struct tl_rdma *rdma); /* after the loop has ended */

#endif
