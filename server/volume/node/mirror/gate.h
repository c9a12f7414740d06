/* Who is let in at the mirror port.  With tls=off the address of peer= is all
 * the proof.  Otherwise a connection waits at the gate until the other side has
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
  struct tl_keys *keys; /* in use; NULL: tls=off */
  struct tl_keys *own;  /* the node's own key, from its first use to the end */
  bool made;            /* ... which tl_gate_open has made */
  bool strict;          /* no plain peer, even if the pin would admit one */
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

/* Read the keys.  The state file is locked, and the loop does not run yet.  If
 * the file has a pin, the peer has probably PINNED this node too.  0, or -1
 * with one line in ERROR.
 */
int tl_gate_open (struct tl_node *node, bool pinned, char *error,
                  size_t error_size);

/* Read or make the node's own key.  The result is the same, but 1 if it was
 * made.  Any thread.
 */
int tl_gate_own_key (const char *state, struct tl_keys **keys, char *error,
                     size_t error_size);

/* Use KEYS, which are taken over, with CONFIG.  NULL may stand for the own key
 * once that was used.
 */
void tl_gate_use (struct tl_gate *gate, struct tl_keys *keys,
                  const struct tl_tls_config *config);

/* Would a plain connection be let in?  Lock held. */
bool tl_gate_admits_plain (const struct tl_node *node);

/* The node does not start.  The state file is still locked. */
void tl_gate_undo (struct tl_node *node);

/* The loop has ended, or never ran. */
void tl_gate_close (struct tl_node *node);

/* Take the step that was computed, and begin the next. */
void tl_gate_turn (struct tl_node *node);

/* CONN was dialled or accepted.  It comes up, now or later, or it ends. */
void tl_gate_enter (struct tl_conn *conn);

/* What CONN waited for has come. */
void tl_gate_ready (struct tl_conn *conn);

/* A connection with the host of ADDRESS came to nothing. */
void tl_gate_stranger (struct tl_node *node, const struct tl_address *address,
                       bool dialled, const char *reason);

/* ---- New keys or addresses for a pair that runs: renew.c ---- */

/* tl_gate_use for a node that runs. */
void tl_renew_keys (struct tl_node *node, struct tl_keys *keys,
                    const struct tl_tls_config *config);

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
