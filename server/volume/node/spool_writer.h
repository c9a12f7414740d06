/* Reads the spool of spool= back when the node starts, and brings it up to date
 * when the core asks for that, in a thread of its own.  spool/spool.h has the
 * disk's side; (lock) is explained in node/shared.h.
 */
#ifndef TWINLOG_NODE_SPOOL_WRITER_H
#define TWINLOG_NODE_SPOOL_WRITER_H

#include "node/spooling.h"

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

struct tl_node;

struct tl_follow {
  /* The thread's, while it runs. */
  const char *path;       /* NULL: the node has no spool now */
  struct tl_spool *spool; /* NULL: it failed, and is opened anew */
  struct tl_spooling place;
  unsigned char *buffer;
  pthread_t thread;
  bool restores; /* it begins with the node, and reads the spool back */

  /* (lock) */
  pthread_cond_t work; /* there is some, or the thread has ended */
  struct tl_next_spool next;
  bool running;
  bool wanted;   /* by the core */
  bool ending;   /* once more, and then no more */
  bool unclean;  /* the last checkpoint failed */
  bool reading;  /* back, at the start */
  uint64_t done; /* bytes that were read back */
  uint64_t left; /* bytes that are still to be */
  uint64_t time; /* of what was read back, wall clock; 0: nothing was */
};

/* Before nbdkit forks.  RECORD: of the state file, or NULL.  0, or -1 with one
 * line in ERROR.
 */
int tl_follow_open (struct tl_node *node, const struct tl_record *record,
                    char *error, size_t error_size);

/* Start the thread, and that of the checkpoint file: 0, or an errno value. */
int tl_follow_start (struct tl_node *node);

/* Have both, and their memory, for a node that may have begun without a spool.
 * 0, or -1 with one line in ERROR.  Loop thread, lock not held.
 */
int tl_follow_ready (struct tl_node *node, char *error, size_t error_size);

/* From now on NEXT, which is taken over, is the spool; the core hears no more
 * of the last one.  Lock held.
 */
void tl_follow_change (struct tl_node *node, struct tl_next_spool *next);

/* The node has stopped: bring the spool up to date for the last time, and wait
 * for it.  False: it takes too long, and tl_follow_close would wait for it.
 */
bool tl_follow_end (struct tl_node *node);
void tl_follow_close (struct tl_node *node);

#endif
