/* The events of twinlog-status(5), each a JSON object.  Pure. */
#ifndef TWINLOG_HISTORY_EVENT_H
#define TWINLOG_HISTORY_EVENT_H

#include "lib/fields.h"

#define EVENT_TEXT 768   /* bytes */
#define EVENTS_KEPT 2000 /* in the historian's memory */

/* Milliseconds. */
#define HOUR INT64_C (3600000)
#define DAY (24 * HOUR)

/* Append an event of KIND to EVENTS, which owns the result. */
json_t *event_add (json_t *events, const char *kind, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

/* These return EVENT.  TEXT is cut, and reduced to printable UTF-8. */
json_t *event_set (json_t *event, const char *key, const char *text);
json_t *event_alerts (json_t *event);

/* A new event with the known members of UNTRUSTED, or NULL if it is none. */
json_t *event_checked (const json_t *untrusted);

/* The index that follows the event ID in LIST; 0 if there is no such event. */
size_t event_after (const json_t *list, const char *id);

/* A new list by time, in which each machine's events keep their order. */
json_t *events_in_order (const json_t *list);

const char *event_clean (const char *text, char clean[EVENT_TEXT]);
const char *event_duration (int64_t milliseconds, char text[32]);
const char *event_local_time (int64_t milliseconds, char text[40]);
const char *event_time (const json_t *event, char text[40]); /* local */

static inline bool
event_is (const json_t *event, const char *kind)
{
  return status_says (event, "event", kind);
}

static inline bool
is_time (int64_t milliseconds)
{
  return milliseconds > 0 && milliseconds < INT64_C (1) << 47;
}

#endif
