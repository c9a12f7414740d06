/* Who is let in at the mirror port.  Without TLS the address of peer= is all
 * the proof.  With it a connection waits at the gate until the other side has
 * proved itself: the core has not heard of it, and it has no buffers.
 *
 * All of it on the loop thread, lock not held.
 */
#ifndef TWINLOG_NODE_MIRROR_GATE_H
#define TWINLOG_NODE_MIRROR_GATE_H

#include "config/addresses.h"
#include "node/mirror/strangers.h"
#include "tls/tls.h"

#include <pthread.h>
#include <semaphore.h>

struct tl_conn;
struct tl_node;

struct tl_gate {
  struct tl_keys *keys; /* NULL: no TLS */
  struct tl_strangers strangers;
  unsigned attempt; /* dials that failed in a row: the next takes another key */
  uint64_t spent;   /* time, until when strangers have had their handshakes */

  /* The thread that computes the steps of handshakes, once there is one.  Those
   * of libuv may all wait for a disk that hangs.
   */
  bool has_thread;
  pthread_t thread;
  sem_t go;
  struct tl_conn *working; /* whose step it is; NULL at `go`: the thread ends */
  bool worked;             /* (lock) it is done, */
  enum tl_tls_step step;   /* and this came of it */

  uint32_t asked;    /* the connection that the peer wants renewed */
  uint64_t renew_at; /* time of the next try */
  uint64_t renewed;  /* time when the last connection was replaced */
};

/* Read the keys; the loop does not run yet.  0, or -1 with one line in ERROR.
 */
int tl_gate_open (struct tl_node *node, char *error, size_t error_size);

/* The loop has ended, or never ran. */
void tl_gate_close (struct tl_node *node);

/* Take the step that was computed, and begin the next. */
void tl_gate_turn (struct tl_node *node);

/* Warn where anybody may get in. */
void tl_gate_warn (struct tl_node *node);

/* CONN was dialled or accepted.  It comes up, now or later, or it ends. */
void tl_gate_enter (struct tl_conn *conn);

/* What CONN waited for has come. */
void tl_gate_ready (struct tl_conn *conn);

/* A connection with the host of ADDRESS came to nothing. */
void tl_gate_stranger (struct tl_node *node, const struct tl_address *address,
                       bool dialled, const char *reason);

/* ---- New keys or addresses for a pair that runs: renew.c ---- */

/* KEYS, which are taken over, count from now on. */
void tl_renew_keys (struct tl_node *node, struct tl_keys *keys);

/* listen= may have changed, and PEER is peer= from now on, unless it is NULL.
 */
void tl_renew_addresses (struct tl_node *node, const struct tl_addresses *peer);

/* Every second: has the session the keys and the addresses that count, and do
 * the keys last?
 */
void tl_renew_look (struct tl_node *node);

/* Is there no session just because it is being renewed?  Lock held. */
bool tl_renew_under_way (const struct tl_node *node);

/* The peer has proved itself on CONN, which is not one that the core wanted. */
void tl_renew_proved (struct tl_conn *conn);

#endif
