#include "quit.h"

#include "lib/thread.h"
#include "node/node.h"

#define NBDKIT_API_VERSION 2
#include <nbdkit-plugin.h>

#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdcountof.h>
#include <time.h>
#include <unistd.h>

static pthread_t thread, signal_thread;
static struct tl_node *watched;
static sem_t signalled;
static atomic_int clients; /* of nbdkit's sockets */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed; /* monotonic clock */
/* Guarded by lock. */
static bool stopped; /* tl_node_stop has returned */
static bool closed;  /* tl_node_close has returned */

static struct timespec
after (long milliseconds)
{
  struct timespec time;

  clock_gettime (CLOCK_MONOTONIC, &time);
  time.tv_nsec += milliseconds % 1000 * 1000000;
  time.tv_sec += milliseconds / 1000 + time.tv_nsec / 1000000000;
  time.tv_nsec %= 1000000000;
  return time;
}

/* Wait for *FLAG until then; with the lock held. */
static bool
wait_until (const struct timespec *then, const bool *flag)
{
  while (!*flag)
    if (pthread_cond_timedwait (&changed, &lock, then) != 0)
      return *flag;
  return true;
}

bool
tl_quit_wanted (void)
{
  return nbdkit_nanosleep (0, 1) == -1;
}

/* A filter may end nbdkit while a signal stops the node. */
static bool
stop_node (void)
{
  static pthread_mutex_t stopping = PTHREAD_MUTEX_INITIALIZER;
  bool ended;

  pthread_mutex_lock (&stopping);
  ended = tl_node_stop (watched);
  pthread_mutex_unlock (&stopping);
  return ended;
}

void
tl_quit_count (int more)
{
  clients += more;
}

static void
on_signal (int number)
{
  sem_post (&signalled);
}

/* Once nbdkit quits, it fails each request without asking the plugin:
 * protocol_recv_request_send_reply.  So it must not learn of the signal while
 * it has a client whose requests wait (rule T11).
 */
static void *
await_signal (void *opaque)
{
  sem_wait (&signalled);
  if (tl_quit_wanted ())
    return NULL;
  tl_node_drain_at_shutdown (watched);
  if (clients > 0) {
    stop_node ();
    if (tl_node_withholds (watched) != TL_WITHHELD_NOT)
      _exit (tl_node_unclean (watched));
  }
  nbdkit_shutdown ();
  return NULL;
}

static int
take_signals (void)
{
  static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGQUIT};
  struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
  int error;

  sem_init (&signalled, 0, 0);
  error = tl_thread_start (&signal_thread, await_signal, NULL);
  for (size_t i = 0; !error && i < countof (numbers); i++)
    sigaction (numbers[i], &action, NULL);
  return error;
}

static void *
watch (void *opaque)
{
  struct timespec then, soon;
  bool ended;

  while (nbdkit_nanosleep (3600, 0) == 0)
    continue;
  then = after (1000);
  ended = stop_node ();
  if (tl_node_unclean (watched))
    _exit (1);
  if (!ended)
    _exit (0);
  soon = after (200); /* where the memory was large, the second is over */

  pthread_mutex_lock (&lock);
  stopped = true;
  pthread_cond_broadcast (&changed);
  ended = wait_until (&then, &closed) || wait_until (&soon, &closed);
  pthread_mutex_unlock (&lock);
  /* An idle client keeps nbdkit's threads in read: leave all the same, as
   * there is nothing left to lose.
   */
  if (!ended)
    _exit (0);
  return NULL;
}

int
tl_quit_watch (struct tl_node *node)
{
  pthread_condattr_t attributes;
  int error;

  pthread_condattr_init (&attributes);
  pthread_condattr_setclock (&attributes, CLOCK_MONOTONIC);
  pthread_cond_init (&changed, &attributes);
  pthread_condattr_destroy (&attributes);
  watched = node;
  error = take_signals () ?: pthread_create (&thread, NULL, watch, NULL);
  if (error)
    watched = NULL;
  return error;
}

void
tl_quit_finish (void)
{
  struct timespec then;
  bool ok, saves;

  if (!watched)
    return;
  then = after (tl_node_has_spool (watched) ? (TL_LAST_CHECKPOINT + 2) * 1000
                                            : 1000);
  saves = tl_node_may_save (watched);
  /* With -s nbdkit ends when its client does, and nothing has quit yet. */
  nbdkit_shutdown ();
  sem_post (&signalled);
  pthread_mutex_lock (&lock);
  while (!(ok = wait_until (&then, &stopped)) && saves) {
    saves = tl_node_may_save (watched);
    then = after (1000);
  }
  pthread_mutex_unlock (&lock);
  if (!ok)
    _exit (tl_node_unclean (watched));
  pthread_join (signal_thread, NULL);
  tl_node_close (watched);
  watched = NULL;
  pthread_mutex_lock (&lock);
  closed = true;
  pthread_cond_broadcast (&changed);
  pthread_mutex_unlock (&lock);
  pthread_join (thread, NULL);
}
