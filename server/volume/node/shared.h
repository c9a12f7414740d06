/* What the rooms around the core share: the node itself, and its lock.
 *
 * One lock, the volume's (node->lock), guards the core, the store, the out
 * queues of the connections, the list of requests that are inside, and every
 * field below that is marked (lock).  No other lock is taken while it is held,
 * save the arbiter's own and those of a connection's TLS, transport and verbs,
 * in this order; but who holds it may wait for the copy of a write, which is
 * made without any (store.h).  What is marked (loop) belongs to the loop
 * thread.
 */
#ifndef TWINLOG_NODE_SHARED_H
#define TWINLOG_NODE_SHARED_H

#include "config/registration.h"
#include "node/control/control.h"
#include "node/control/reload.h"
#include "node/control/reports.h"
#include "lib/clock.h"
#include "node/mirror/mirror.h"
#include "node/nbd/nbd.h"
#include "node/nbd/plain.h"
#include "node/call.h"
#include "node/checkpoint.h"
#include "resources/cpu_latency.h"
#include "node/files.h"
#include "node/spool_writer.h"
#include "node/history.h"
#include "node/hold.h"
#include "node/latency.h"
#include "node/log.h"
#include "node/node.h"
#include "node/saved.h"
#include "resources/socket.h"
#include "node/trim.h"
#include "node/hooks/hooks.h"
#include "store/store.h"

#include <pthread.h>
#include <stdatomic.h>
#include <uv.h>

/* Exempts a large buffer from -fhardened's zeroing, which every request would
 * pay for.
 */
#define UNZEROED __attribute__ ((uninitialized))

struct tl_client {
  uint64_t epoch;
  struct tl_plain plain;
};

/* A client that wants to be let in.  0 at first. */
struct tl_admission {
  uint64_t number; /* of the newest request that was inside when it came */
  uint64_t until;  /* when it is refused */
  uint64_t epoch;  /* once it is in */
  bool own;        /* it is a client of the built-in server */
  bool behind;     /* that server has requests of a closed connection */
};

/* May it be let in now?  1: yes, and the caller counts it in node->clients; 0:
 * try again once a request has left, and at `until`; -1: no, with one line in
 * WHY.  Lock held.
 */
int tl_admit_try (struct tl_node *node, struct tl_admission *admission,
                  char *why, size_t why_size);

/* Workers that can be woken without the lock: 64 connections with the threads
 * that nbdkit gives each, of which one acknowledgement may end all.  Those
 * beyond are woken while it is held.
 */
#define TL_WAKES 1024
#define TL_RANDOM 64

struct tl_node {
  /* The loop changes what a reload can change, with the lock held; the rest is
   * fixed.  The strings last as long as the node.
   */
  struct tl_node_config config;

  /* Fixed once tl_node_open has returned. */
  struct tl_node_config first_config; /* owns the strings of the start */
  int state_lock;
  int listen_fd; /* an epoll descriptor that watches the listening sockets */
  struct tl_store *store;

  /* Taken before `lock` by a worker with a long zero, so that other threads
   * queue behind one of those, not behind one for each worker.
   */
  pthread_mutex_t zero_lock;
  pthread_mutex_t lock;
  _Atomic uint32_t lock_waits, lock_grants; /* waits in tl_lock: begun, ended */
  pthread_cond_t changed; /* a request left while somebody waits for that, or
                           * the loop has ended */

  /* (lock) */
  struct tl_core *core;
  struct tl_update update;
  bool started, over; /* over: no more steps */
  bool loop_ended;
  uint64_t wake;  /* when the core wants to be told the time */
  uint64_t armed; /* for when the loop's timer is set */
  bool poke_open; /* the async handle may be used */
  bool dial_wanted;
  bool scrubbed; /* the store has nothing left to zero or to refill */
  struct tl_trimming trimming;
  uint64_t random[TL_RANDOM];
  unsigned n_random;
  _Atomic uint32_t *wakes[TL_WAKES]; /* workers to be woken after unlock */
  unsigned n_wakes;
  uint64_t entered; /* number of the newest request */
  uint64_t applied; /* writes of the peer */
  uint64_t writes_in_place, writes_in_pieces;
  struct tl_inside *inside_first, *inside_last; /* in order of number */
  unsigned waiting;                             /* calls that have not ended */
  unsigned lone_calls; /* until now, each the only one that waited */
  unsigned admitting, clients;
  struct tl_pool pools[TL_POOLS];
  struct tl_conn *conns;
  uint64_t token;
  uint64_t changes; /* of the core's state or a report, for subscribers */
  struct tl_log log_queue;
  char trouble[TL_MATTERS][TL_TROUBLE]; /* empty: none */
  bool failing; /* the log has said so, and no write has succeeded since */
  struct tl_registration registration;
  struct tl_bound control_file, nbd_file;  /* their descriptors stay the same */
  uint64_t compressed_from, compressed_to; /* payload bytes that were sent
                                            * compressed, before and after */

  bool (*trace) (const char *line); /* or NULL */
  unsigned trace_lost;              /* lines */
  struct tl_control_client control_clients[TL_CONTROL_CLIENTS];
  struct tl_persist persist;
  struct tl_arbiter_work arbiter;
  struct tl_notify notify;
  struct tl_reports reports;
  struct tl_rdma rdma;
  struct tl_look look;
  struct tl_plain_device plain;
  struct tl_nbd nbd;
  struct tl_follow follow;
  struct tl_checkpoint checkpoint;
  struct tl_saved_copy saved;
  struct tl_waits waits;
  struct tl_ticks ticks;
  struct tl_saturation saturation;
  struct tl_latency write_latency, read_latency; /* atomic */

  /* (loop) */
  uv_loop_t loop;
  uv_async_t async;
  uv_idle_t scrub;
  uv_timer_t timer, resume, second, report_pause;
  uv_poll_t listen_poll, control_poll, nbd_poll;
  pthread_t thread;
  bool loop_ready, thread_running; /* start and close only */
  bool ending, closing;
  uint32_t last_id;
  struct tl_addresses listen;
  struct tl_listeners listeners;
  struct tl_addresses peer; /* those of peer=, then those that have joined */
  unsigned n_given;         /* how many of them are of peer= */
  struct tl_dial dial;
  struct tl_gate gate;
  struct tl_reload reload;
  struct tl_paths paths;
  struct tl_cpu_latency cpu_latency;
  struct tl_history history;
};

/* How long a client may keep the node waiting, in microseconds.  The wait
 * delays no other client, and a machine under load is not to lose its device
 * over it.
 */
static inline uint64_t
tl_patience (const struct tl_node *node)
{
  return 10 * node->config.deadline;
}

/* Fresh random bytes; waits where the system has none yet. */
void tl_random_bytes (void *bytes, size_t length);

static inline void
tl_lock (struct tl_node *node)
{
  if (pthread_mutex_trylock (&node->lock) == 0)
    return;
  node->lock_waits++;
  pthread_mutex_lock (&node->lock);
  node->lock_grants++;
}

/* Let the threads that wait for the lock have it, for 1 ms at most.  A mutex is
 * not fair: call this between the pieces of a long job, which would otherwise
 * take the lock again before a waiter has woken up.  Lock not held.
 */
void tl_give_way (struct tl_node *node);

/* Wait for COND, which has the monotonic clock, until the time UNTIL of tl_now.
 * False once that has passed.  Lock held; it is released meanwhile.
 */
bool tl_wait_until (struct tl_node *node, pthread_cond_t *cond, uint64_t until);

/* Release the lock, then wake the workers whose requests have ended. */
void tl_unlock (struct tl_node *node);

/* Send what is queued anywhere; the lock is released during each sendmsg, and
 * with the first one COPY is made, if it is not NULL.
 */
void tl_pump (struct tl_node *node, struct tl_copy *copy);

/* The same, then tl_unlock. */
void tl_send_and_unlock (struct tl_node *node);

/* Tell the core the time, if it wants to be told.  Lock held. */
void tl_tell_time (struct tl_node *node);

/* Wake the worker that sleeps on STATE once the lock is released. */
void tl_wake_later (struct tl_node *node, _Atomic uint32_t *state);

/* Tell the core and carry out what it answers, and again with TL_EV_TIME while
 * it asks for that.  Fills in time and random number of EVENT.  Lock held.
 */
void tl_step (struct tl_node *node, struct tl_event *event);

/* tl_core_step, with a line for all that goes in and comes out.  Lock held. */
void tl_step_traced (struct tl_node *node, const struct tl_event *event);

/* Make the loop look around.  Lock held. */
void tl_poke (struct tl_node *node);

/* The loop looks around: everything that other threads left for it to do. */
void tl_turn (struct tl_node *node);

int tl_loop_init (struct tl_node *node, char *error, size_t error_size);
void *tl_loop_main (void *node);

/* Stop watching the listening sockets for a second: no descriptor is free. */
void tl_loop_pause (struct tl_node *node);

/* Listen on the socket that was MADE anew for BOUND.  It is taken over. */
void tl_loop_listen (struct tl_node *node, struct tl_bound *bound,
                     struct tl_bound *made);

#endif
