/* twinlog reload: the node reads its parameters again, and takes all that can
 * change or none.  node/shared.h tells what (lock) and (loop) mean.
 *
 *   read     off the loop: the parameters, the keys, the new arbiter's record
 *   admit    the core says whether it would agree; listen at new addresses
 *   open     off the loop: the new spool
 *   command  the core decides, in any thread, with TL_DO_RELOAD or a refusal
 *   apply    the loop takes the rest, and replies once the core has
 *
 * Until TL_DO_RELOAD, all that was prepared can be dropped.
 */
#ifndef TWINLOG_NODE_CONTROL_RELOAD_H
#define TWINLOG_NODE_CONTROL_RELOAD_H

#include "node/control/control.h"
#include "node/mirror/mirror.h"
#include "config/config.h"
#include "node/spool_writer.h"

/* The parameters as one reload has read them.  node->config and works that
 * began earlier point to their strings, so they stay until the node closes.
 */
struct tl_reading {
  struct tl_reading *next;
  struct tl_node_config config;
};

struct tl_reload {
  /* (loop), and the work's while that runs */
  uv_work_t work;
  struct tl_node_config before; /* what was in use when it began */
  struct tl_uuid uuid;          /* of the volume */
  struct tl_reading *reading;
  struct tl_reading *kept; /* of earlier reloads */
  int64_t read_at;         /* wall clock, nanoseconds */
  bool failed;             /* the work did, and `text` says why */
  struct tl_change change;
  struct tl_keys *keys;
  struct tl_addresses listen, peer;
  struct tl_listeners listeners;
  struct tl_next_spool spool;
  char text[TL_CONTROL_TEXT]; /* the end of the reply */
  int64_t arbiter_read_at;    /* read_at of the arbiter in use; 0: the start */

  /* (lock) */
  uint64_t token;        /* of who waits for it; 0: none is under way */
  uint64_t command;      /* the token of its command to the core */
  bool had_tls, had_own; /* before this reload */
  bool taken;            /* TL_DO_RELOAD has come ... */
  bool due;              /* ... and node->config lacks it */
  bool applied;          /* (loop) the sockets and the keys have followed */
  bool replied;          /* by the core, with these: */
  int status;
  char reply[TL_CONTROL_TEXT / 2];
  /* The arbiter's parameters: those that the core has staged, and those that it
   * uses but node->config lacks.  NULL: none.
   */
  const struct tl_node_config *staged, *arbitration;
  int64_t staged_at, arbitration_at; /* their read_at */
  bool other_arbiter;                /* what is known of it is outdated */
};

/* Begin one, and reply to TOKEN.  FLAGS: TL_FORCE.  Loop thread, lock held. */
void tl_reload_begin (struct tl_node *node, uint64_t token, unsigned flags);

/* Carry out TL_DO_RELOAD, TL_DO_ARBITRATE, or the reply to reload.command.  Any
 * thread, lock held.
 */
void tl_reload_execute (struct tl_node *node, const struct tl_action *action);

/* Bring node->config up to date with the core.  Loop thread, lock held. */
void tl_reload_settle (struct tl_node *node);

void tl_reload_turn (struct tl_node *node);
void tl_reload_free (struct tl_node *node);

/* ---- Between reload.c and reload_apply.c; loop thread, lock not held ---- */

/* Drop what was not taken, and reply. */
void tl_reload_end (struct tl_node *node, int status, const char *text);

#endif
