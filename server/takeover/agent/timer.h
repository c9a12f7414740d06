/* When something is due.  Only the file that does it sets its timer. */
#ifndef TWINLOG_AGENT_TIMER_H
#define TWINLOG_AGENT_TIMER_H

#include <stdint.h>

/* In milliseconds of machine_now.  All 0: it is due, and has not failed. */
struct timer {
  int64_t at, pause;
};

/* After a failure: pause for FIRST, and then twice as long each time. */
static inline void
timer_back_off (struct timer *timer, int64_t now, int64_t first, int64_t most)
{
  timer->pause = timer->pause ? 2 * timer->pause : first;
  if (timer->pause > most)
    timer->pause = most;
  timer->at = now + timer->pause;
}

#endif
