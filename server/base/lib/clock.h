/* The clocks.  All but the calendar are monotonic. */
#ifndef TWINLOG_LIB_CLOCK_H
#define TWINLOG_LIB_CLOCK_H

#include <stdint.h>

int64_t clock_milliseconds (void);
uint64_t tl_now (void); /* microseconds */
int64_t clock_nanoseconds (void);

/* Milliseconds, including those for which the machine was suspended. */
int64_t clock_since_boot (void);

int64_t clock_calendar (void); /* milliseconds since 1970 */

static inline int64_t
earlier (int64_t a, int64_t b)
{
  return a < b ? a : b;
}

#endif
