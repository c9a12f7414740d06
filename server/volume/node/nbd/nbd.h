/* The node's own NBD server, on the socket of nbd=.  It answers on the loop: no
 * thread sleeps for a request, so that none has to be woken.  The rules are the
 * same as for clients of nbdkit, and so is the code: node/call.h.
 *
 * server.c has the turns of the loop, and client.c the connections.  admit.c
 * runs the handshake that handshake.c defines; read.c and input.c read
 * requests, schedule.c or in_place.c has them carried out, and answer.c answers
 * them.  stall.c disconnects clients that stall.  ublk.c takes a client's
 * requests from a ublk device instead of its socket.  All of it runs on the
 * loop, save tl_nbd_ended.
 *
 * It may call what the rooms share (node/shared.h), which also tells what
 * (lock) and (loop) mean.
 */
#ifndef TWINLOG_NODE_NBD_NBD_H
#define TWINLOG_NODE_NBD_NBD_H

#include "node/busy.h"

#include <stdint.h>
#include <uv.h>

struct tl_call;
struct tl_nbd_client;
struct tl_nbd_request;
struct tl_node;
struct tl_ublk;

/* What freed requests leave for the next ones, by size: 4 KiB to 16 MiB. */
#define TL_NBD_SIZES 13
struct tl_nbd_memory {
  struct tl_nbd_request *free[TL_NBD_SIZES];
  size_t kept; /* bytes */
};

struct tl_nbd_list {
  struct tl_nbd_request *first, **end;
};

/* See window.c. */
struct tl_window {
  struct tl_nbd_list waiting; /* of all clients, oldest first */
  unsigned passed;            /* large writes and pieces in the core */
  struct tl_nbd_list placed;  /* writes in place that have not ended */
  unsigned n_placed;
  uint64_t until; /* time after which writes wait only beside a resync */
};

struct tl_nbd {
  struct tl_call *ended, **ended_tail; /* (lock) calls that the loop looks at */

  /* (loop) */
  uv_check_t check;
  uv_prepare_t prepare;
  uv_idle_t awake; /* active while `postponed`: the loop does not sleep */
  uv_timer_t tick; /* runs while there are clients */
  struct tl_busy busy;
  bool waits;                    /* the wait that `busy` times has not ended */
  struct tl_nbd_client *clients; /* a ring: the one whose turn it is */
  unsigned n_clients;
  struct tl_nbd_request *withheld; /* T11: refused, and not answered yet */
  struct tl_ublk *ublk;            /* or NULL */
  uint64_t accepted;               /* connections so far */
  unsigned under_way;              /* requests that have begun, and not ended */
  uint64_t slice_end; /* time after which no piece begins in this iteration of
                       * the loop; 0: none has begun yet */
  bool postponed;     /* pieces may be waiting for the next iteration */
  unsigned unsent;    /* writes in place that tl_nbd_schedule has to send */
  struct tl_nbd_memory memory;
  struct tl_window window;
  /* Times until which stall.c does not repeat these lines of the log. */
  uint64_t quiet_slow, quiet_crowded, quiet_full;
};

/* Before the loop runs; and when it ends, with nobody left. */
void tl_nbd_init (struct tl_node *node);
void tl_nbd_free (struct tl_node *node);

/* Take whoever connects. */
void tl_nbd_accept (struct tl_node *node);

/* Answer what has ended, let in who may come, give the core what is next. */
void tl_nbd_turn (struct tl_node *node);
void tl_nbd_retime (struct tl_node *node); /* the deadline has changed */

/* The node ends: let everybody go.  Then: is nobody left? */
void tl_nbd_end_all (struct tl_node *node);
bool tl_nbd_idle (const struct tl_node *node);

/* The word of the status for the node's ublk device. */
const char *tl_ublk_state (const struct tl_node *node);

/* A piece of CALL has ended.  Lock held, any thread. */
void tl_nbd_ended (struct tl_node *node, struct tl_call *call);

#endif
