#ifndef TWINLOG_LIB_THREAD_H
#define TWINLOG_LIB_THREAD_H

#include <pthread.h>
#include <signal.h>

/* As pthread_create, with all signals blocked in the new thread and in those
 * that it starts: a node's signals belong to nbdkit's threads.
 */
static inline int
tl_thread_start (pthread_t *thread, void *(*function) (void *), void *argument)
{
  sigset_t all, before;
  int error;

  sigfillset (&all);
  pthread_sigmask (SIG_SETMASK, &all, &before);
  error = pthread_create (thread, NULL, function, argument);
  pthread_sigmask (SIG_SETMASK, &before, NULL);
  return error;
}

#endif
