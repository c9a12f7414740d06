#include "node/busy.h"
#include "node/shared.h"

#include <errno.h>
#include <sched.h>
#include <stdcountof.h>
#include <sys/socket.h>

/* A thread that gives its CPU away and has it back later than this, in
 * microseconds, has shared it.  What is beyond that says how long the other
 * thread wants it: it is left alone for so many times as long.
 */
#define SHARED 100
#define REST 32

/* Time without a rest counts for the next ones, up to so much.  A spool, or the
 * host of a virtual machine, takes the CPU now and then and is done: to rest
 * afterwards would help nobody.
 */
#define CREDIT 1000000

/* Polling can itself prolong a wait, by keeping the sender from this CPU.  So
 * after repeated misses the thread sleeps in this many waits of that kind.
 */
static const unsigned skips[] = {0, 4, 16, 64};

static bool
expects_soon (const struct tl_busy_past *past)
{
  return past->count != past->burst && !past->skips;
}

void
tl_busy_wait (struct tl_busy *busy, enum tl_busy_kind kind)
{
  busy->kind = kind;
  busy->since = tl_now ();
}

uint64_t
tl_busy_came (struct tl_busy *busy)
{
  uint64_t now = tl_now ();
  struct tl_busy_past *past = &busy->past[busy->kind];
  bool soon = now < busy->since + busy->most;

  if (!expects_soon (past))
    past->skips -= past->skips > 0;
  else if (soon)
    past->misses = 0;
  else {
    past->skips = skips[past->misses];
    past->misses += past->misses + 1 < countof (skips);
  }
  if (!soon)
    past->burst = past->count;
  past->count = soon ? past->count + 1 : 0;
  return now;
}

void
tl_busy_away (struct tl_busy *busy, uint64_t from, uint64_t to)
{
  if (to <= from + SHARED)
    return;
  if (busy->rest + CREDIT < to)
    busy->rest = to - CREDIT;
  busy->rest += (to - from - SHARED) * REST;
}

static bool
is_readable (struct tl_transport *link, int fd)
{
  char byte;

  if (link && link->fd == fd && link->verbs)
    return tl_transport_has_input (link);
  return recv (fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) != -1 || errno != EAGAIN;
}

int
tl_busy_look (struct tl_busy *busy, const int *fds, unsigned n)
{
  uint64_t now = tl_now (), until = busy->since + busy->most, before;

  if (!expects_soon (&busy->past[busy->kind]) || now >= until ||
      now < busy->rest)
    return -1;
  do {
    if (!tl_cpus_may_spin (&busy->cpus, now))
      return -1;
    if (busy->other && busy->has_input (busy->other))
      return (int)n;
    for (unsigned i = 0; i < n; i++)
      if (is_readable (busy->link, fds[i]))
        return (int)i;
    before = now;
    sched_yield ();
    now = tl_now ();
  } while (now < until && now <= before + SHARED);
  tl_busy_away (busy, before, now);
  return -1;
}
