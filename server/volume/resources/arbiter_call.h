/* One request to the command of arbiter=, from a node or from a command. */
#ifndef TWINLOG_RESOURCES_ARBITER_CALL_H
#define TWINLOG_RESOURCES_ARBITER_CALL_H

#include "config/config.h"
#include "lib/line.h"

#include <pthread.h>

#define TL_ARBITER_LIMIT 10000000 /* microseconds, without arbiter-timeout= */

struct tl_ask {
  bool create, renews;
  struct tl_uuid uuid;
  struct tl_view before, after;
};

struct tl_arbiter {
  pthread_mutex_t child_lock; /* guards the next three; innermost */
  pid_t child;                /* that runs and is not reaped, 0: none */
  bool ended;                 /* start no more */
  bool unwanted;              /* kill the one that is being started */

  bool reading; /* and not swapping; answered as a swap that was lost */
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

/* The next command, with its limit, is that of CONFIG. */
void tl_arbiter_aim (struct tl_arbiter *arbiter,
                     const struct tl_node_config *config);

/* Run `COMMAND cas VOLUME OLD NEW`, or where it is reading `COMMAND read
 * VOLUME`.  Blocks, at most for LIMIT microseconds and the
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
void tl_arbiter_end (struct tl_arbiter *arbiter);

#endif
