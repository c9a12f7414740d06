/* Programs that a node runs: the arbiter, the command of notify=, and whatever
 * else has to be a process.  Each may take its time, so that none runs on the
 * loop.
 *
 * It may call what the rooms share (node/shared.h), which also tells what
 * (lock) and (loop) mean; and it has the words for the spool from the control
 * socket's room.
 */
#ifndef TWINLOG_OUTSIDE_H
#define TWINLOG_OUTSIDE_H

#include "core/core.h"
#include "node/log.h"

#include <pthread.h>
#include <sys/types.h>
#include <uv.h>

struct tl_node;
struct tl_node_config;

/* ---- The arbiter ---- */

struct tl_ask {
  bool create, renews;
  struct tl_uuid uuid;
  struct tl_view before, after;
};

struct tl_arbiter {
  unsigned wanted;   /* (lock) */
  struct tl_ask ask; /* (lock) the newest */
  bool read_due;     /* (lock) the loop was woken for a read */
  bool busy;         /* (loop) */
  uv_work_t work;

  bool reading;            /* (loop) the work reads, and does not swap; that is
                            * answered as a swap that was lost */
  uint64_t try_at;         /* (loop) when to see whether it can be read */
  bool outdated;           /* (loop) the work asks an arbiter that is gone */
  bool asked;              /* (loop) a command has ended, and ... */
  char failure[TL_REASON]; /* (loop) ... this was wrong; empty: nothing */

  pthread_mutex_t child_lock; /* guards the next three; innermost */
  pid_t child;                /* that runs and is not reaped, 0: none */
  bool ended;                 /* start no more */
  bool unwanted;              /* kill the one that is being started */

  /* The work's; the loop's while none runs. */
  const char *command;
  uint64_t limit;   /* microseconds */
  const char *node; /* for TWINLOG_NODE; NULL: it is not set */
  pid_t left;       /* a process group that was killed and may hang, 0: none */
  bool unreaped;    /* its first process is still a child */
  struct tl_ask asking;
  struct tl_view last; /* the record, as it was last read or written */
  enum tl_answer result;
  bool known;
  struct tl_uuid uuid;
  struct tl_view view;
  char reason[TL_REASON];
};

void tl_arbiter_turn (struct tl_node *node);

/* The arbiter or its record is another one now.  Loop thread, lock held. */
void tl_arbiter_forget (struct tl_node *node);

/* Run `COMMAND cas VOLUME OLD NEW`, or where it is reading `COMMAND read
 * VOLUME`, as the work does.  Blocks, at most for LIMIT microseconds and the
 * time a kill takes; twice that if it finds a renewed record.
 */
void tl_arbiter_run (struct tl_arbiter *arbiter, const char *command,
                     const char *volume, uint64_t limit);

/* Can that of CONFIG be read?  As a node asks at its start, but without one,
 * and it waits for the answer.  The record goes into CHANGE, unless that is
 * NULL.  0, or -1 with one line in ERROR.
 */
int tl_arbiter_check (const struct tl_node_config *config,
                      struct tl_change *change, char *error, size_t error_size);

/* ---- The command of the arbiter ---- */

#define TL_ARBITER_OUTPUT 4096

struct tl_output {
  int fd;
  size_t filled;
  bool overflow; /* there was more */
  char text[TL_ARBITER_OUTPUT + 1];
};

/* What the command printed, and how it ended, as waitpid says. */
struct tl_said {
  struct tl_output out, err;
  int status;
};

/* Run COMMAND with WORDS, up to the first that is NULL, and fill SAID, which is
 * all 0.  0, or -1 with the reason in ARBITER, where it could not be run or did
 * not end in LIMIT microseconds.  Blocks, as tl_arbiter_run does.
 */
int tl_arbiter_command (struct tl_arbiter *arbiter, const char *command,
                        char *const words[4], uint64_t limit,
                        struct tl_said *said);

/* Reap a command that could not be killed, if it has ended meanwhile. */
void tl_arbiter_tidy (struct tl_arbiter *arbiter);

/* Kill the command that runs, or is about to.  Any thread. */
void tl_arbiter_kill (struct tl_arbiter *arbiter);

/* Kill the command that runs, and start none any more.  Any thread. */
void tl_arbiter_end (struct tl_node *node);

/* ---- Processes ---- */

/* Whoever starts one waits for it, on a pidfd, and reaps it.  Any thread.
 */

/* Start the words of ARGUMENTS with the shell, as a process group of its own,
 * its output going to OUT and ERR.  0 or an errno value.
 */
int tl_spawn (char *const arguments[], char *const environment[], int out,
              int err, pid_t *child);

/* The environment of this process with the N WORDS, each NAME=VALUE, in place
 * of what it has of these names.  The caller frees the array, not its strings.
 * NULL where memory is short.
 */
char **tl_environment (char *const words[], unsigned n);

/* fork(2) */
pid_t tl_fork (void);

/* Have the times of FD set by another process: this one may end while the disk
 * does not answer.  The memory is shared, so that no request waits for copies
 * of it, as after a fork.  0 or an errno value.
 */
int tl_touch (int fd);

/* Reap CHILD if it has ended: 1, with what waitpid says in STATUS.  0 where it
 * has not, -1 where its status is lost.  Does not wait.
 */
int tl_reap (pid_t child, int *status);

/* As process 1: reap what others have left behind. */
void tl_reap_others (void);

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
