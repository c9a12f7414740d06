/* A stand-in for librdmacm.so.1 and an RDMA card, over Unix sockets.  It aborts
 * the process for any use that the manual of rdma-core forbids, or that fails
 * on InfiniBand, RoCE or iWARP.  One thread does the card's work.
 *
 * TWINLOG_CARD names the file that holds `struct card`; tests/lib/rdma.py
 * explains its fields.  Each port is a socket in the same directory.
 */
#ifndef STAND_IN_CARD_H
#define STAND_IN_CARD_H

#include <rdma/rdma_cma.h>

enum fault {
  NONE,
  LOSS,
  ERROR,
  LATE_ERROR,
  CORRUPTION,
  REMOVAL,
  REVOCATION,
  EVENT,
  FATAL
};

extern struct card {
  _Atomic uint32_t absent, no_memory, largest, delay, late, hangs, fault, after,
      byte, event;
  _Atomic uint32_t sent, completed, objects, hanging, connections, failed,
      events;
} *card;

/* The first byte of a packet. */
enum packet { REQUEST, ACCEPT, REJECT, READY, MESSAGE, SILENCE };

enum state {
  IDLE,
  BOUND,
  LISTENING,
  RESOLVED,
  ROUTED,
  CONNECTING,
  ARRIVING, /* the user does not know this id yet */
  REQUESTED,
  CONNECTED,
  CLOSED
};

struct id {
  struct rdma_cm_id id;
  struct id *next, *listener;
  enum state state;
  int fd;
  uint16_t port;
  unsigned unacknowledged;
  bool may_send; /* iWARP: the active side sends first */
  bool deaf;     /* the peer's packets are lost, and so is its disconnect */
  bool full;     /* the socket */
  bool removed;
  uint64_t established_at; /* when that event is due; 0: it is not */
};

/* Holds the only lock until the end of the block. */
#define LOCKED __attribute__ ((cleanup (unlock), unused)) int locked = lock ()

#pragma GCC visibility push(hidden)
extern int bell; /* wakes the thread */
int lock (void);
void unlock (int *locked);
void require (bool holds, const char *mistake);
void *make (size_t size);
void release (void *object);
uint64_t now (void); /* microseconds */
bool chance (unsigned one_in);
void wake (void);
bool tell (struct id *id, enum packet type, const void *data, size_t size);
void remove_device (void);

void device_open (void);
void device_revoke (void);
bool device_destroys (void); /* false: the call fails with EIO */
void device_report (struct ibv_qp *qp, struct ibv_cq *cq);

extern struct ibv_context context;
bool qp_work (struct id *id); /* true: call again soon */
void qp_receive (struct id *id, const void *data, size_t size);
void qp_fail (struct id *id, enum ibv_wc_status status);
void qp_remove (struct id *id);
#pragma GCC visibility pop

#endif
