/* Busy polling: to sleep until the next frame wakes the thread takes longer
 * than many a frame takes to come.  Where the last one came soon, the next one
 * is looked for instead, for a while.
 *
 * Used by the one thread that would sleep.
 */
#ifndef TWINLOG_NODE_BUSY_H
#define TWINLOG_NODE_BUSY_H

#include "node/cpus.h"

#include <stdbool.h>
#include <stdint.h>

struct tl_busy {
  uint64_t most;  /* microseconds to look; 0: never */
  uint64_t since; /* when the wait for what comes next began */
  uint64_t rest;  /* until then another thread has the CPU */
  bool soon;      /* what came last took less than `most` */
  void *other;    /* a source of input that is no socket, or NULL */
  bool (*has_input) (void *other);
  struct tl_transport *link; /* one of the sockets may be its; or NULL */
  struct tl_cpus cpus;
};

/* The wait for what comes next begins. */
void tl_busy_wait (struct tl_busy *busy);

/* Something has come.  Returns the time. */
uint64_t tl_busy_came (struct tl_busy *busy);

/* The thread gave its CPU away at the time FROM, and had it back at TO. */
void tl_busy_away (struct tl_busy *busy, uint64_t from, uint64_t to);

/* Look for input on N sockets, if it is likely to come soon; no longer than
 * `most`, and only until another thread wants this CPU.  Which of FDS has some,
 * N for `other`, or -1.  Nothing is taken from it.
 */
int tl_busy_look (struct tl_busy *busy, const int *fds, unsigned n);

#endif
