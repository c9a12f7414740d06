/* Shared by verbs.c (data), verbs_connect.c (thread) and verbs_device.c. */
#ifndef TWINLOG_RDMA_VERBS_SHARED_H
#define TWINLOG_RDMA_VERBS_SHARED_H

#include "config/address.h"
#include "rdma/verbs.h"

#include <pthread.h>
#include <rdma/rdma_cma.h>

#define SLOTS 64u /* buffers of each direction */
#define SLOT (TL_VERBS_WINDOW / SLOTS)
#define TICK_MS 50
#define REMOVED "the RDMA device was removed"

/* Loaded on first use, so that the libraries need not be installed. */
/* clang-format off */
#define FUNCTIONS(F)                                                           \
  F (rdma_create_event_channel) F (rdma_destroy_event_channel)                 \
  F (rdma_create_id) F (rdma_destroy_id) F (rdma_bind_addr) F (rdma_listen)    \
  F (rdma_get_src_port) F (rdma_resolve_addr) F (rdma_resolve_route)           \
  F (rdma_connect) F (rdma_accept) F (rdma_reject) F (rdma_disconnect)         \
  F (rdma_get_cm_event) F (rdma_ack_cm_event) F (rdma_event_str)               \
  F (rdma_create_qp) F (rdma_destroy_qp) F (ibv_reg_mr) F (ibv_dereg_mr)       \
  F (ibv_create_comp_channel) F (ibv_destroy_comp_channel)                     \
  F (ibv_create_cq) F (ibv_destroy_cq) F (ibv_get_cq_event)                    \
  F (ibv_ack_cq_events) F (ibv_wc_status_str) F (rdma_set_option)              \
  F (ibv_get_async_event) F (ibv_ack_async_event) F (ibv_event_type_str)
/* clang-format on */
#define POINTER(name) __typeof__ (name) *(name);

struct tl_message {
  uint64_t offset;    /* of its first byte in the stream */
  uint32_t confirmed; /* messages that its sender has consumed */
  uint32_t length;    /* all three are big-endian */
  unsigned char bytes[SLOT - 16];
};

struct tl_verbs {
  struct tl_address own, peer;
  unsigned char token[TL_VERBS_TOKEN];
  int watcher, wake, stop; /* the last two are event descriptors */
  pthread_t thread;

  /* The thread's.  Others use them with the lock, and only while it is ready.
   */
  FUNCTIONS (POINTER)
  struct rdma_event_channel *events;
  struct rdma_cm_id *listener, *id;
  struct ibv_comp_channel *completions;
  struct ibv_cq *sends, *receives;
  struct ibv_mr *region;
  struct tl_message *out, *in; /* SLOTS each; these outlive the thread */

  pthread_mutex_t lock; /* for the rest */
  struct tl_verbs_facts facts;
  uint32_t posted, completed, confirmed; /* counts of messages out; they wrap */
  uint32_t arrived, consumed, returned;  /* ... and in */
  uint32_t taken;                        /* bytes of the next message in */
  bool owes;                             /* a confirmation of bytes */
  uint64_t ticks, timeout, sent_at[SLOTS]; /* our own stall is one tick */
};

/* All with the lock held. */
void tl_verbs_failed (struct tl_verbs *v, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));
void tl_verbs_post_receive (struct tl_verbs *v, uint32_t number);
void tl_verbs_post_empty (struct tl_verbs *v, bool full_size);
void tl_verbs_rearm (struct tl_verbs *v);
void tl_verbs_tick (struct tl_verbs *v);
void tl_verbs_note_device (struct tl_verbs *v);

/* For the thread, without the lock: a provider may wait for its card. */
void tl_verbs_check_device (struct tl_verbs *v);

#endif
