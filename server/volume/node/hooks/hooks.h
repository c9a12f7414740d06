/* Programs that a node runs: the arbiter, the command of notify=, and whatever
 * else has to be a process.  Each may take its time, so that none runs on the
 * loop.
 *
 * It may call what the rooms share (node/shared.h), which also tells what
 * (lock) and (loop) mean.
 */
#ifndef TWINLOG_NODE_HOOKS_HOOKS_H
#define TWINLOG_NODE_HOOKS_HOOKS_H

#include "core/core.h"
#include "node/log.h"
#include "resources/process.h"
#include "resources/arbiter_call.h"

#include <sys/types.h>
#include <uv.h>

struct tl_node;

/* ---- The arbiter ---- */

struct tl_arbiter_work {
  unsigned wanted;   /* (lock) */
  struct tl_ask ask; /* (lock) the newest */
  bool read_due;     /* (lock) the loop was woken for a read */
  bool busy;         /* (loop) */
  uv_work_t work;

  uint64_t try_at;         /* (loop) when to see whether it can be read */
  bool outdated;           /* (loop) the work asks an arbiter that is gone */
  bool asked;              /* (loop) a command has ended, and ... */
  char failure[TL_REASON]; /* (loop) ... this was wrong; empty: nothing */

  /* The work's, and the loop's while none runs; but see its child_lock. */
  struct tl_arbiter call;
};

void tl_arbiter_turn (struct tl_node *node);

/* The arbiter or its record is another one now.  Loop thread, lock held. */
void tl_arbiter_forget (struct tl_node *node);

/* ---- notify= ---- */

#define TL_NOTIFY_WORDS 19
#define TL_NOTIFY_TEXT 160 /* longer than a control path and its name */

struct tl_notify {
  bool wanted; /* (lock) something has changed */

  /* (loop), and the work's while that runs */
  bool busy;    /* until the command has ended */
  bool watched; /* the handle is open */
  uv_work_t work;
  uv_poll_t poll;
  uv_timer_t again, late;
  struct tl_status telling; /* to the one that is being started */
  struct tl_status told;    /* to the last one, or what the node began as */
  unsigned n_text;
  char text[TL_NOTIFY_WORDS][TL_NOTIFY_TEXT];
  const char *command;
  pid_t child;
  int pidfd;      /* -1: it has ended, or could not be started */
  int error;      /* errno value of the start */
  int last_error; /* of the start before it */
};

void tl_notify_turn (struct tl_node *node);

/* Leave the command that runs to itself. */
void tl_notify_end (struct tl_node *node);

#endif
