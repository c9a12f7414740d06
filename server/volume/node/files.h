/* What a node has on disks: the state file, which it saves, and the files that
 * it looks after.  What (lock) and (loop) mean is in shared.h.
 */
#ifndef TWINLOG_NODE_FILES_H
#define TWINLOG_NODE_FILES_H

#include "config/addresses.h"
#include "node/log.h"
#include "resources/socket.h"
#include "state/state.h"

#include <sys/types.h>
#include <uv.h>

struct tl_node;

/* ---- The state file ---- */

/* What the process that saves tells the node. */
struct tl_saved {
  int result;
  char reason[TL_REASON];
};

enum tl_job {
  TL_SAVE,       /* what the core waits for */
  TL_SAVE_AGAIN, /* what stands, since the file was removed */
  TL_TOUCH       /* nothing: does the disk answer? */
};

/* Saves of the state file, one at a time. */
struct tl_persist {
  unsigned wanted;         /* (lock) how many the core waits for */
  struct tl_record record; /* (lock) the newest */

  /* (loop), and the work's while that runs */
  bool lost;    /* the file, or its lock, is not there */
  bool removed; /* and that was not told yet */
  bool busy;    /* until the process has ended */
  bool watched; /* the handle is open */
  bool leaving; /* the node ends, and the process has a last moment */
  uv_work_t work;
  uv_poll_t poll;
  uv_timer_t late;
  uint64_t late_at; /* when that is to fire */
  struct tl_record saving;
  struct tl_record last_saved; /* if `any_saved` */
  bool any_saved;
  enum tl_job job;
  uint64_t touched; /* when the last job began */
  pid_t child;
  int pidfd;              /* -1: none was needed, or could be had */
  struct tl_saved *saved; /* shared with it */
};

/* RECORD is what the file has, NULL where there is none.  0, or -1 where memory
 * is short.
 */
int tl_persist_init (struct tl_node *node, const struct tl_record *record);
void tl_persist_free (struct tl_node *node);
void tl_persist_turn (struct tl_node *node);

/* Leave a save that hangs to itself. */
void tl_persist_end (struct tl_node *node);

/* The node has stopped: wait until that save has ended. */
void tl_persist_await (struct tl_node *node);

/* ---- Files that disappear ---- */

/* A file that was there when the node started, and cannot be made again. */
struct tl_seen {
  char *path; /* NULL: none */
  dev_t dev;
  ino_t ino;
  bool gone;
};

enum { TL_SEEN_STORE, TL_SEEN_HEADER, TL_SEEN_SOCKET, TL_SEEN };

/* A socket of the node, which can. */
struct tl_looked {
  struct tl_bound bound; /* the one that is there, or was made anew */
  bool gone;
  char reason[TL_TROUBLE]; /* why none could be made */
};

/* Looks at all that the node has in file systems, one at a time. */
struct tl_look {
  /* (loop), and the work's while that runs */
  struct tl_seen seen[TL_SEEN];
  bool busy;
  uv_work_t work;
  struct tl_addresses listen;
  unsigned unlistened; /* looks in a row that missed an address of listen= */
  const struct tl_keys *own_key; /* or NULL */
  bool state_gone;
  bool state_expected; /* there has to be a state file */
  int socket;          /* that of TL_SEEN_SOCKET, as a file; -1 or 0: none */
  bool linked;         /* and its name leads there again */
  struct tl_looked control, nbd;
};

/* Note the file of store=, if there is one, once it is open.  0, or -1 where
 * memory is short.
 */
int tl_look_init (struct tl_node *node);

/* Note where NBD clients connect, if that is a file, and see what is missing
 * from the start.
 */
void tl_look_start (struct tl_node *node);
void tl_look_free (struct tl_node *node);

/* Begin one, unless one is under way. */
void tl_look_begin (struct tl_node *node);

/* ---- Owners and modes ---- */

/* Close the node's files to everybody else, and log what stays open.  Once,
 * after tl_look_start.
 */
void tl_review (struct tl_node *node);

/* The same for a file that a reload has opened.  Any thread. */
void tl_review_private (struct tl_node *node, const char *path);

#endif
