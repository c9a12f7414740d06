/* A node: the core, the store and the state file of one volume, with the
 * mirror channel and the control socket around them.  This is what the plugin
 * calls; nothing here depends on nbdkit.
 */
#ifndef TWINLOG_NODE_H
#define TWINLOG_NODE_H

#include "core/core.h"
#include "config/config.h"

#include <stddef.h>
#include <stdint.h>

struct tl_node;
struct tl_client; /* one NBD connection */

/* Before nbdkit forks: load the state, open the store, bind the sockets.  0, or
 * -1 with one line in ERROR and nothing left behind.  CONFIG is copied.
 */
int tl_node_open (struct tl_node **node, const struct tl_node_config *config,
                  char *error, size_t error_size);

/* In bytes.  It differs from size= if the node could not resize the volume. */
uint64_t tl_node_size (const struct tl_node *node);

/* Have PRINT told each event and each action of the core, a line each; before
 * tl_node_start.  It must not wait: false where there is no room for the line.
 */
void tl_node_trace (struct tl_node *node, bool (*print) (const char *line));

/* After the fork: bind the NBD socket that nobody asked for, relock the memory,
 * start the loop thread.  0 or -1.
 */
int tl_node_start (struct tl_node *node, char *error, size_t error_size);

/* Before tl_node_stop: if the machine is shutting down, have its pools stop
 * using the log.  That takes up to a minute.  Signals must be blocked.
 */
void tl_node_drain_at_shutdown (struct tl_node *node);

/* Seconds that tl_node_stop waits for the spool's last checkpoint, at most. */
#define TL_LAST_CHECKPOINT 60

/* Fail all waiting requests with ESHUTDOWN and every later one at once, say
 * bye to the peer, remove the sockets, give the memory back.  Returns within a
 * second, and one more for each 8 GiB.  False where a disk hangs: tl_node_close
 * would wait for it.  A saved copy (S14) has no time limit.  Called from a
 * thread of the plugin's own; harmless twice.
 */
bool tl_node_stop (struct tl_node *node);

/* Does tl_node_stop have a spool to wait for? */
bool tl_node_has_spool (struct tl_node *node);

/* May tl_node_stop still have to write a saved copy? */
bool tl_node_may_save (struct tl_node *node);

/* After tl_node_stop: did the last checkpoint, or the saved copy, fail? */
bool tl_node_unclean (struct tl_node *node);

/* Join the loop thread and free everything.  tl_node_stop came before it, if
 * tl_node_start did; no request is inside.
 */
void tl_node_close (struct tl_node *node);

/* Let an NBD client in.  Waits until the requests that were inside before have
 * ended, at most the deadline: a client that lost its connection re-sends.
 * NULL with one line in WHY where the node refuses.
 */
struct tl_client *tl_node_admit (struct tl_node *node, char *why,
                                 size_t why_size);
void tl_node_leave (struct tl_node *node, struct tl_client *client);

/* The process PID has connected CLIENT. */
void tl_node_identify (struct tl_node *node, struct tl_client *client,
                       pid_t pid);

/* Rule T11: must a client be left without the ESHUTDOWN of its request? */
enum tl_withheld {
  TL_WITHHELD_NOT,
  TL_WITHHELD_FOR_NOW,
  TL_WITHHELD_UNTIL_EXIT
};
enum tl_withheld tl_node_withholds (struct tl_node *node);

/* Serve one request; called by any number of nbdkit's workers at once; blocks
 * until the rules allow an answer.  Any length; split inside.  0 or an errno
 * value of EIO, ENOSPC, ESHUTDOWN.
 */
int tl_node_read (struct tl_node *node, struct tl_client *client, void *bytes,
                  uint32_t length, uint64_t offset);
[[nodiscard]] int tl_node_write (struct tl_node *node, struct tl_client *client,
                                 const void *bytes, uint32_t length,
                                 uint64_t offset);

/* KEEP: later writes there cannot fail for lack of memory.  Otherwise it is
 * given back.
 */
int tl_node_zero (struct tl_node *node, struct tl_client *client,
                  uint32_t length, uint64_t offset, bool keep);
[[nodiscard]] int tl_node_flush (struct tl_node *node,
                                 struct tl_client *client);

/* Walk the extents of a range: EXTENT is called for each run, in order, with
 * ALLOCATED, without a lock held, until it returns false.  What it is told is
 * as certain as what a read returns, so that this may wait as a read does; what
 * cannot be told in time is left out at the end.  0; or an errno value, as of
 * tl_node_read, where nothing was told.
 */
int tl_node_extents (struct tl_node *node, struct tl_client *client,
                     uint32_t length, uint64_t offset,
                     bool (*extent) (void *opaque, uint64_t offset,
                                     uint64_t length, bool allocated),
                     void *opaque);

/* What a client is told of the export, for people. */
#define TL_DESCRIPTION 256 /* bytes */
void tl_node_describe (struct tl_node *node, char *text, size_t size);

/* A snapshot. */
void tl_node_status (struct tl_node *node, struct tl_status *status);

#endif
