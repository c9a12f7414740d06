/* What batch.c shares with its sender process. */
#ifndef TWINLOG_MACHINE_DISKS_BATCH_H
#define TWINLOG_MACHINE_DISKS_BATCH_H

#include "machine/disks/exchange.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>

/* Milliseconds for a silent path, if another has answered. */
#define GRACE 500

/* An exchange on one path.  The jobs of a disk are adjacent. */
struct job {
  struct exchange *of;
  struct exchange copy;
  bool alone;          /* the disk has no other path */
  atomic_bool engaged; /* the path has passed its test, and gets the change */
  atomic_bool needed;  /* the sender stays for it, if it aborts */
  atomic_bool ended;   /* COPY has the result */

  /* For SPREAD_ONE, in the first job of the disk. */
  struct job *first;
  pthread_mutex_t turn;
  atomic_bool settled;
};

/* The children inherit this, and share the jobs with the caller. */
extern struct batch {
  struct job *jobs, *end;
  int64_t began;
  bool aborts;
  pid_t parent; /* of the sender */
  int bell[2];  /* a pipe with a byte for each job that has ended */
} batch;

/* The sender exits after this signal. */
static inline int
batch_last_signal (void)
{
  return batch.aborts ? SIGTERM : SIGKILL;
}

/* sender.c */
_Noreturn void batch_be_sender (void);

#endif
