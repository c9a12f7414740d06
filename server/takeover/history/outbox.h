/* Which events one channel sends, and when.  Pure.  NOW is monotonic. */
#ifndef TWINLOG_HISTORY_OUTBOX_H
#define TWINLOG_HISTORY_OUTBOX_H

#include "history/event.h"

#define OUTBOX_BURST 10

struct outbox {
  char through[64]; /* the last event that was sent */
  int64_t paid_at;  /* each alert takes a share of the future */
  int64_t retry_at, retry_pause;
};

/* A new list for the next alert, from this machine's EVENTS; or NULL. */
json_t *outbox_next (const struct outbox *box, const json_t *events,
                     int64_t now, int64_t calendar);

void outbox_sent (struct outbox *box, const char *id, int64_t now);

/* True for the first of a series of failures.  DELAY is alert-delay=. */
bool outbox_failed (struct outbox *box, int64_t now, int64_t delay);

#endif
