#include "node/busy.h"
#include "node/shared.h"

#include "unit.h"

#include <errno.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

/* Microseconds.  No CPU is so busy that a test stands still for so long. */
enum { MOST = 60000000 };

static struct tl_busy busy; /* of each test's own process */
static int ends[2];

static void
start (uint64_t most)
{
  ck_assert_int_eq (socketpair (AF_UNIX, SOCK_STREAM, 0, ends), 0);
  busy.most = most;
}

static void
waited (enum tl_busy_kind kind, uint64_t microseconds)
{
  tl_busy_wait (&busy, kind);
  busy.since -= microseconds;
  tl_busy_came (&busy);
}

/* The last waits took so long, and the next one begins. */
static void
took (uint64_t microseconds)
{
  waited (TL_BUSY_NEXT, microseconds);
  waited (TL_BUSY_NEXT, microseconds);
  tl_busy_wait (&busy, TL_BUSY_NEXT);
}

START_TEST (finds_what_comes)
{
  char byte = 0;

  start (MOST);
  took (0);
  ck_assert_int_eq (write (ends[1], "x", 1), 1);
  ck_assert_int_eq (tl_busy_look (&busy, ends, 1), 0);
  ck_assert_int_eq (recv (ends[0], &byte, 1, MSG_DONTWAIT), 1);
  ck_assert_int_eq (byte, 'x');
}
END_TEST

/* Of two sockets the one that has something: the second, by writing to the
 * first end of the pair.
 */
START_TEST (tells_which)
{
  start (MOST);
  took (0);
  ck_assert_int_eq (write (ends[0], "x", 1), 1);
  ck_assert_int_eq (tl_busy_look (&busy, ends, 2), 1);
}
END_TEST

START_TEST (finds_the_end)
{
  start (MOST);
  took (0);
  close (ends[1]);
  ck_assert_int_eq (tl_busy_look (&busy, ends, 1), 0);
}
END_TEST

/* Or sooner, where another thread wants this CPU: that is noted then. */
START_TEST (gives_up_in_time)
{
  uint64_t began;

  start (2000);
  busy.past[TL_BUSY_NEXT].count = 1;
  began = tl_now ();
  tl_busy_wait (&busy, TL_BUSY_NEXT);
  ck_assert_int_eq (tl_busy_look (&busy, ends, 1), -1);
  ck_assert (tl_now () >= began + busy.most || busy.rest > 0);
}
END_TEST

/* Although there is something. */
static void
expect_no_look (void)
{
  ck_assert_int_eq (write (ends[1], "x", 1), 1);
  ck_assert_int_eq (tl_busy_look (&busy, ends, 1), -1);
}

START_TEST (does_not_look_after_a_long_wait)
{
  start (MOST);
  took (MOST);
  expect_no_look ();
  took (0);
  ck_assert_int_eq (tl_busy_look (&busy, ends, 1), 0);
}
END_TEST

/* A pause, a write in two parts, its acknowledgement, another write and a
 * flush. */
START_TEST (looks_only_in_the_short_waits_of_a_commit)
{
  static const struct {
    enum tl_busy_kind kind;
    uint64_t time;
  } waits[] = {{TL_BUSY_NEXT, MOST}, {TL_BUSY_REST, 0},   {TL_BUSY_ANSWER, 0},
               {TL_BUSY_NEXT, 0},    {TL_BUSY_ANSWER, 0}, {TL_BUSY_NEXT, 0}};

  start (MOST);
  ck_assert_int_eq (write (ends[1], "x", 1), 1);
  for (unsigned commit = 0; commit < 5; commit++)
    for (unsigned i = 0; i < sizeof waits / sizeof *waits; i++) {
      tl_busy_wait (&busy, waits[i].kind);
      if (commit >= 2)
        ck_assert_int_eq (tl_busy_look (&busy, ends, 1),
                          waits[i].time ? -1 : 0);
      waited (waits[i].kind, waits[i].time);
    }
}
END_TEST

/* In how many of 1000 waits it looks, if each look makes the wait last TIME. */
static unsigned
looks (uint64_t time)
{
  unsigned n = 0;

  for (unsigned i = 0; i < 1000; i++) {
    bool looked;

    tl_busy_wait (&busy, TL_BUSY_NEXT);
    looked = tl_busy_look (&busy, ends, 1) == 0;
    waited (TL_BUSY_NEXT, looked ? time : 0);
    n += looked;
  }
  return n;
}

START_TEST (backs_off_while_it_delays_the_sender)
{
  start (MOST);
  ck_assert_int_eq (write (ends[1], "x", 1), 1);
  ck_assert_uint_lt (looks (MOST), 25);
  ck_assert_uint_gt (looks (0), 900);
}
END_TEST

START_TEST (does_not_look_again_in_a_long_wait)
{
  start (MOST);
  took (0);
  busy.since -= MOST;
  expect_no_look ();
}
END_TEST

START_TEST (does_not_look_while_another_has_the_cpu)
{
  start (MOST);
  took (0);
  busy.rest = tl_now () + MOST;
  expect_no_look ();
}
END_TEST

/* The share of a minute in which it rests, where another thread takes the CPU
 * for 3 ms whenever it has looked for PAUSE microseconds.
 */
static double
rests (uint64_t pause)
{
  uint64_t now = MOST, rested = 0;

  while (now < 2 * (uint64_t)MOST) {
    now += pause + 3000;
    tl_busy_away (&busy, now - 3000, now);
    if (busy.rest > now) {
      rested += busy.rest - now;
      now = busy.rest;
    }
  }
  return (double)rested / MOST;
}

START_TEST (rests_beside_who_computes)
{
  ck_assert (rests (100) > 0.9);
}
END_TEST

START_TEST (does_not_rest_for_short_work)
{
  ck_assert (rests (100000) == 0);
}
END_TEST

START_TEST (does_not_look_at_all)
{
  start (0);
  took (0);
  expect_no_look ();
}
END_TEST

static void *
compute (void *stop)
{
  while (!*(atomic_bool *)stop)
    ;
  return NULL;
}

/* Two threads on one CPU.  Raising the priority needs root. */
START_TEST (with_priority_needs_a_cpu_for_everybody)
{
  atomic_bool stop = false;
  pthread_t other;
  cpu_set_t one;

  CPU_ZERO (&one);
  CPU_SET ((unsigned)sched_getcpu (), &one);
  ck_assert_int_eq (sched_setaffinity (0, sizeof one, &one), 0);
  ck_assert_int_eq (pthread_create (&other, NULL, compute, &stop), 0);
  start (MOST);
  took (0);
  if (setpriority (PRIO_PROCESS, 0, -1) == 0) {
    expect_no_look ();
    busy.cpus = (struct tl_cpus){
        .raised = true, .count = 100000, .thread_until = UINT64_MAX};
    ck_assert_int_eq (tl_busy_look (&busy, ends, 1), 0);
    ck_assert_int_eq (setpriority (PRIO_PROCESS, 0, 0), 0);
    busy.cpus.thread_until = busy.cpus.spare_until = 0;
    ck_assert_int_eq (tl_busy_look (&busy, ends, 1), 0);
  }
  stop = true;
  pthread_join (other, NULL);
}
END_TEST

UNIT_MAIN ("busy", finds_what_comes, tells_which, finds_the_end,
           gives_up_in_time, does_not_look_after_a_long_wait,
           looks_only_in_the_short_waits_of_a_commit,
           does_not_look_again_in_a_long_wait,
           backs_off_while_it_delays_the_sender,
           does_not_look_while_another_has_the_cpu, rests_beside_who_computes,
           does_not_rest_for_short_work, does_not_look_at_all,
           with_priority_needs_a_cpu_for_everybody)
