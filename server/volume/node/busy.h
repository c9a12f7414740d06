/* Busy polling: to sleep until the next frame wakes the thread takes longer
 * than many a frame takes to come.  So the thread polls instead, if it expects
 * a short wait.
 *
 * Each kind of wait is predicted separately: a long one is expected after as
 * many short ones as last time.  That suits a commit of several requests too.
 *
 * Used by the one thread that would sleep.
 */
#ifndef TWINLOG_NODE_BUSY_H
#define TWINLOG_NODE_BUSY_H

#include "node/cpus.h"

#include <stdint.h>

enum tl_busy_kind {
  TL_BUSY_NEXT,   /* for a new request or frame */
  TL_BUSY_REST,   /* for the rest of one */
  TL_BUSY_ANSWER, /* for the peer's acknowledgement */
  TL_BUSY_KINDS
};

struct tl_busy_past {
  unsigned count;  /* waits in a row that were shorter than `most` */
  unsigned burst;  /* that count at the last long wait */
  unsigned misses; /* waits in a row that were longer than expected */
  unsigned skips;  /* waits for which the thread still sleeps because of that */
};

struct tl_busy {
  uint64_t most;          /* microseconds to look; 0: never */
  uint64_t since;         /* when the wait for what comes next began */
  uint64_t rest;          /* until then another thread has the CPU */
  enum tl_busy_kind kind; /* of the current wait */
  struct tl_busy_past past[TL_BUSY_KINDS];
  void *other; /* a source of input that is no socket, or NULL */
  bool (*has_input) (void *other);
  struct tl_transport *link; /* one of the sockets may be its; or NULL */
  struct tl_cpus cpus;
};

/* A wait of this KIND begins. */
void tl_busy_wait (struct tl_busy *busy, enum tl_busy_kind kind);

/* Something has come.  Returns the time. */
uint64_t tl_busy_came (struct tl_busy *busy);

/* The thread gave its CPU away at the time FROM, and had it back at TO. */
void tl_busy_away (struct tl_busy *busy, uint64_t from, uint64_t to);

/* Look for input on N sockets, if it is likely to come soon; until the wait has
 * lasted `most`, or another thread wants this CPU.  Which of FDS has some, N
 * for `other`, or -1.  Nothing is taken from it.
 */
int tl_busy_look (struct tl_busy *busy, const int *fds, unsigned n);

#endif
