/* The administrator's order that suspends automatic moves and resets: rule T16
 * of twinlog-agent(7).  Pure.  Times are monotonic.
 */
#ifndef TWINLOG_RULES_MAINTENANCE_H
#define TWINLOG_RULES_MAINTENANCE_H

#include <stdint.h>

#define TL_MAINTENANCE_MOST (86400 * TL_SECOND_MS)

/* After its end, so that a repair has time to show in the facts. */
#define TL_MAINTENANCE_GRACE (30 * TL_SECOND_MS)

/* The newest order that a machine knows.  All 0: there has been none. */
struct tl_maintenance {
  uint64_t number; /* a later order has a higher one */
  uint64_t until, now;
  bool estimated; /* UNTIL depends on the wall clock */
};

/* An order as a report or the record has it. */
struct tl_maintenance_order {
  uint64_t number, left;
  bool estimated;
};

uint64_t tl_maintenance_left (const struct tl_maintenance *m);

/* Does it last, or has it ended less than TIME ago? */
bool tl_maintenance_within (const struct tl_maintenance *m, uint64_t time);

/* A command on this machine; TIME is 0 for "off".  CALENDAR is in seconds. */
void tl_maintenance_command (struct tl_maintenance *m, uint64_t time,
                             int64_t calendar, uint64_t random);
bool tl_maintenance_is_off (uint64_t number);

/* ORDER is from a report of that AGE, of either machine. */
void tl_maintenance_hear (struct tl_maintenance *m,
                          struct tl_maintenance_order order, uint64_t age);

/* ORDER was recorded so many SECONDS ago, by the wall clock. */
void tl_maintenance_recall (struct tl_maintenance *m,
                            struct tl_maintenance_order order, int64_t seconds);

#endif
