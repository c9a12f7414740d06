/* The node's hold on the place of spool=: when it opens the spool, makes a new
 * one, and checks that it still has it.  For the spool's thread, and before
 * that starts.  Where a function says no more: 0, or -1 with one line in ERROR.
 */
#ifndef TWINLOG_NODE_SPOOLING_H
#define TWINLOG_NODE_SPOOLING_H

#include "config/config.h"
#include "resources/spool_path.h"
#include "spool/site.h"

struct tl_node;
struct tl_spool;

struct tl_spooling {
  struct tl_site site; /* where the spool was last seen */
  struct tl_uuid uuid; /* of the volume; zero: unknown */
  uint64_t known;      /* tl_spool_id of the spool that was open last */
  uint64_t probe_at;   /* when the next probe is due */
  bool verifies;       /* tl_spool_verify has more to do */
};

/* A spool that a reload has opened, on its way to the spool's thread. */
struct tl_next_spool {
  bool due;               /* the thread has still to take it */
  const char *path;       /* NULL: the node is to have none */
  struct tl_spool *spool; /* open */
  struct tl_spooling place;
};

/* At the start; RECORD is that of the state file, or NULL.  A spool that is
 * damaged, or missing although the node had one, stays closed and untouched:
 * the node starts, and its status has the trouble.
 */
int tl_spooling_open (struct tl_node *node, const struct tl_record *record,
                      char *error, size_t error_size);

/* Before a member's checkpoint: have the spool open, and still ours. */
int tl_spooling_prepare (struct tl_node *node, char *error, size_t error_size);

/* Close the spool, which has failed. */
void tl_spooling_drop (struct tl_node *node);

/* Open the spool of CONFIG as NEXT, for a member of the volume UUID.  Any
 * thread.
 */
int tl_spooling_make (struct tl_next_spool *next,
                      const struct tl_node_config *config,
                      const struct tl_uuid *uuid, char *error,
                      size_t error_size);

/* Close NEXT, unless it was passed on. */
void tl_spooling_unmake (struct tl_next_spool *next);

/* Close the spool, and take the next one.  Lock held, and released meanwhile.
 */
void tl_spooling_change (struct tl_node *node);

/* Wait for work, or probe the spool and tell the core if it has failed.  Lock
 * held, and released meanwhile.
 */
void tl_spooling_idle (struct tl_node *node);

#endif
