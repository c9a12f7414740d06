/* The checkpoint file, beside the state file: it names a recent durable
 * checkpoint of the spool, so that the core notices a spool that was rolled
 * back (rule S10 of twinlog-views(7)).
 *
 * Nothing waits for it: a thread of its own writes it, and a file that is old
 * or missing only hides a rollback.  (lock) is explained in shared.h.
 */
#ifndef TWINLOG_NODE_CHECKPOINT_H
#define TWINLOG_NODE_CHECKPOINT_H

#include "core/view.h"

#include <pthread.h>

struct tl_node;

struct tl_checkpoint {
  pthread_t thread;
  bool started; /* start, (lock), and close */

  /* (lock) */
  pthread_cond_t work;      /* there is some, or the thread has ended */
  struct tl_moment durable; /* the newest */
  bool wanted;              /* the file does not have it */
  bool urgent;              /* ... and the pause is not to be waited for */
  bool running, ending;
};

/* What the file names; id 0 if there is none, or it cannot be read. */
struct tl_past tl_checkpoint_load (struct tl_node *node);

/* Start the thread, unless it runs: 0, or an errno value.  Lock held. */
int tl_checkpoint_start (struct tl_node *node);

/* The spool has made MOMENT durable.  Lock held. */
void tl_checkpoint_durable (struct tl_node *node,
                            const struct tl_moment *moment);

/* The spool has its last checkpoint: wait until the file names it.  False: the
 * disk hangs, and tl_checkpoint_close would wait for it.
 */
bool tl_checkpoint_end (struct tl_node *node);
void tl_checkpoint_close (struct tl_node *node);

#endif
