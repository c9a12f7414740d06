/* The historians copy each other's events, through "events" in the agents'
 * reports.  Each names the last event that it has "received", and offers the
 * "next" ones of its own.  Pure.
 */
#ifndef TWINLOG_HISTORY_EXCHANGE_H
#define TWINLOG_HISTORY_EXCHANGE_H

#include "history/event.h"
#include "status/read.h"

#define EXCHANGE_SIZE 4096 /* bytes of compact JSON, with the NUL */

struct exchange {
  json_t *own, *copies; /* events, oldest first */
  char received[64];
  unsigned taken; /* until TAKEN_END */
  int64_t taken_end;
};

/* The new events in the status NODE, by this machine's CALENDAR.  The caller
 * adds them to COPIES.
 */
json_t *exchange_receive (struct exchange *x,
                          const struct takeover_status *node, int64_t now,
                          int64_t calendar);

/* The object for this machine's report. */
json_t *exchange_offer (const struct exchange *x,
                        const struct takeover_status *node);

#endif
