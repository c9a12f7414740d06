/* A store gets its memory: several threads fault it in piece by piece, while
 * the caller's tells how far they are.
 *
 * The whole is marked as locked first, which takes no time and fails where the
 * process may not lock so much; from then on, a page is locked as it comes.  A
 * mlock of each piece would instead keep out all the threads that fault.
 */
#include "internal.h"
#include "limit.h"
#include "lib/thread.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define PIECE (UINT64_C (8) << 20) /* whole large pages */
#define HUGE_BLOCKS ((UINT64_C (2) << 20) / TL_BLOCK)
#define THREADS 16
#define TELL 100000000 /* nanoseconds between two calls of progress */

struct filling {
  struct tl_store *store;
  pthread_mutex_t lock;
  pthread_cond_t ended; /* on the monotonic clock: a thread has */
  /* Guarded by lock. */
  uint64_t next; /* where the next piece begins */
  uint64_t done; /* bytes */
  unsigned running;
  int error; /* an errno value, the first one */
};

int
tl_store_populate (struct tl_store *store, uint64_t offset, uint64_t length)
{
  volatile unsigned char *byte = store->base + offset;
  uint64_t i;
  int r;

  do
    r = madvise (store->base + offset, length, MADV_POPULATE_WRITE);
  while (r == -1 && errno == EINTR);
  if (r == 0)
    return 0;
  if (errno == EFAULT) /* what a touch would have answered with SIGBUS */
    return store->path ? ENOSPC : ENOMEM;
  if (errno != EINVAL)
    return errno;
  r = tl_backing_reserve (store->backing.fd, offset, length);
  if (r != 0)
    return r;
  for (i = 0; i < length; i += TL_BLOCK)
    byte[i] = byte[i];
  return 0;
}

static void *
work (void *opaque)
{
  struct filling *filling = opaque;
  struct tl_store *store = filling->store;
  uint64_t offset, length;
  int error;

  pthread_mutex_lock (&filling->lock);
  while (filling->next < store->size && !filling->error) {
    offset = filling->next;
    length = store->size - offset < PIECE ? store->size - offset : PIECE;
    filling->next += length;
    pthread_mutex_unlock (&filling->lock);
    /* Where a file cannot grow this fails, while a touch would be fatal. */
    error = tl_store_filled (store)
                ? tl_store_populate (store, offset, length)
                : tl_backing_reserve (store->backing.fd, offset, length);
    pthread_mutex_lock (&filling->lock);
    if (!error)
      filling->done += length;
    else if (!filling->error)
      filling->error = error;
  }
  filling->running--;
  pthread_cond_signal (&filling->ended);
  pthread_mutex_unlock (&filling->lock);
  return NULL;
}

/* As many as the process has CPUs and there are pieces.  At a raised priority,
 * half of the CPUs are left to others.  A higher nice value for the threads
 * would not do that, because the weight of the unit's cgroup applies to them.
 */
static unsigned
count_threads (const struct tl_store *store)
{
  uint64_t pieces = (store->size + PIECE - 1) / PIECE;
  unsigned count = THREADS;
  cpu_set_t cpus;

  if (sched_getaffinity (0, sizeof cpus, &cpus) == 0)
    count = (unsigned)CPU_COUNT (&cpus);
  if (count > 1 && getpriority (PRIO_PROCESS, 0) < 0)
    count /= 2;
  if (count > THREADS)
    count = THREADS;
  return pieces < count ? (unsigned)pieces : count;
}

static bool
tell (const struct tl_store *store, struct tl_claims *claims, uint64_t done)
{
  if (claims)
    tl_claims_left (claims, store->size - done);
  return !store->progress || store->progress (store->opaque, done, store->size);
}

/* Wait for the threads. */
static void
follow (struct filling *filling, struct tl_claims *claims)
{
  struct timespec until;
  uint64_t done;
  bool go_on;

  pthread_mutex_lock (&filling->lock);
  while (filling->running > 0) {
    clock_gettime (CLOCK_MONOTONIC, &until);
    until.tv_nsec += TELL;
    if (until.tv_nsec >= 1000000000) {
      until.tv_sec++;
      until.tv_nsec -= 1000000000;
    }
    if (pthread_cond_timedwait (&filling->ended, &filling->lock, &until) == 0)
      continue;
    done = filling->done;
    pthread_mutex_unlock (&filling->lock);
    go_on = tell (filling->store, claims, done);
    pthread_mutex_lock (&filling->lock);
    if (!go_on && !filling->error)
      filling->error = ECANCELED;
  }
  pthread_mutex_unlock (&filling->lock);
}

static void
run_threads (struct filling *filling, struct tl_claims *claims)
{
  unsigned count = count_threads (filling->store), started = 0;
  pthread_t threads[THREADS];
  pthread_condattr_t attributes;

  pthread_mutex_init (&filling->lock, NULL);
  pthread_condattr_init (&attributes);
  pthread_condattr_setclock (&attributes, CLOCK_MONOTONIC);
  pthread_cond_init (&filling->ended, &attributes);
  pthread_condattr_destroy (&attributes);
  filling->running = count;
  while (started < count &&
         tl_thread_start (&threads[started], work, filling) == 0)
    started++;
  if (started < count) {
    pthread_mutex_lock (&filling->lock);
    filling->running -= count - started;
    pthread_mutex_unlock (&filling->lock);
  }
  if (started == 0) { /* there is none to be had */
    filling->running = 1;
    work (filling);
  }
  follow (filling, claims);
  while (started > 0)
    pthread_join (threads[--started], NULL);
  pthread_cond_destroy (&filling->ended);
  pthread_mutex_destroy (&filling->lock);
}

static int
lock_all (struct tl_store *store, char *error, size_t error_size)
{
  char a[TL_AMOUNT_TEXT];

  if (mlock2 (store->base, store->size, MLOCK_ONFAULT) == 0)
    return 0;
  snprintf (error, error_size,
            "cannot lock %s of memory: mlock: %m; raise RLIMIT_MEMLOCK "
            "(LimitMEMLOCK=, ulimit -l), give CAP_IPC_LOCK, or give lock=off",
            tl_amount (store->size, a));
  return -1;
}

int
tl_store_fill (struct tl_store *store, struct tl_claims *claims, char *error,
               size_t error_size)
{
  struct filling filling = {.store = store};
  const char *path = store->path;

  if (store->lock && lock_all (store, error, error_size) == -1)
    return -1;
  /* All of it is filled, so that large pages take no more of it. */
  if (tl_store_filled (store))
    madvise (store->base, store->size, MADV_HUGEPAGE);
  if (tell (store, claims, 0))
    run_threads (&filling, claims);
  else
    filling.error = ECANCELED;
  if (filling.error == ECANCELED) {
    snprintf (error, error_size,
              "told to exit while the memory was being prepared");
    return -1;
  }
  if (filling.error) {
    errno = filling.error;
    snprintf (error, error_size,
              "%s%scannot prefault the store, at %" PRIu64 " of %" PRIu64
              " bytes: %m",
              path ? path : "", path ? ": " : "", filling.done, store->size);
    return -1;
  }
  tell (store, claims, store->size);
  /* A write to what was given back is to take, and to wait for, a block. */
  if (tl_store_filled (store))
    madvise (store->base, store->size, MADV_NOHUGEPAGE);
  tl_map_set (&store->backed, 0, store->backed.blocks);
  if (store->lock)
    store->locked_by = getpid ();
  return 0;
}

bool
tl_store_lacks_memory (const struct tl_store *store)
{
  return tl_store_filled (store) && store->backed.count < store->backed.blocks;
}

/* No copy can be in flight to a block without memory. */
bool
tl_store_refill (struct tl_store *store)
{
  uint64_t first, most, count;
  int error;

  if (!tl_store_lacks_memory (store))
    return false;
  first = tl_map_next (&store->backed, 0, false);
  most = HUGE_BLOCKS - first % HUGE_BLOCKS;
  if (most > store->backed.blocks - first)
    most = store->backed.blocks - first;
  count = tl_map_run (&store->backed, first, most);
  madvise (store->base, store->size, MADV_HUGEPAGE);
  error = tl_store_populate (store, first * TL_BLOCK, count * TL_BLOCK);
  madvise (store->base, store->size, MADV_NOHUGEPAGE);
  if (error)
    return false;
  tl_map_set (&store->backed, first, count);
  return true;
}
