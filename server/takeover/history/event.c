#include "history/event.h"
#include "core/view.h"
#include "lib/journal.h"
#include "lib/line.h"

#include <stdcountof.h>
#include <time.h>

const char *
event_clean (const char *text, char clean[EVENT_TEXT])
{
  return tl_copy_printable (text, clean, EVENT_TEXT, false);
}

json_t *
event_set (json_t *event, const char *key, const char *text)
{
  char clean[EVENT_TEXT];

  json_object_set_new (event, key, json_string (event_clean (text, clean)));
  return event;
}

json_t *
event_alerts (json_t *event)
{
  json_object_set_new (event, "alert", json_true ());
  return event;
}

json_t *
event_add (json_t *events, const char *kind, const char *format, ...)
{
  json_t *event = json_pack ("{s:s}", "event", kind);
  char text[EVENT_TEXT];

  FORMAT_INTO (text, format);
  json_array_append_new (events, event);
  return event_set (event, "text", text);
}

json_t *
event_checked (const json_t *untrusted)
{
  static const char *const texts[] = {"id",     "volume",  "node", "event",
                                      "text",   "cause",   "loss", "boot",
                                      "reason", "machine", "role"};
  json_t *event;

  if (!tl_name_valid (text_in (untrusted, "id")) ||
      !tl_name_valid (text_in (untrusted, "event")) ||
      !text_in (untrusted, "text")[0] ||
      !is_time (number_in (untrusted, "time-ms")))
    return NULL;
  event = json_pack ("{s:O, s:b, s:b}", "time-ms",
                     json_object_get (untrusted, "time-ms"), "alert",
                     status_is_true (untrusted, "alert"), "peer",
                     status_is_true (untrusted, "peer"));
  for (size_t i = 0; i < countof (texts); i++)
    if (text_in (untrusted, texts[i])[0])
      event_set (event, texts[i], text_in (untrusted, texts[i]));
  if (is_time (number_in (untrusted, "pause-ms")))
    json_object_set (event, "pause-ms",
                     json_object_get (untrusted, "pause-ms"));
  return event;
}

size_t
event_after (const json_t *list, const char *id)
{
  size_t i = json_array_size (list);

  while (i > 0 && !status_says (json_array_get (list, i - 1), "id", id))
    i--;
  return i;
}

/* The first event of that side from *AT on, or NULL. */
static json_t *
next_of (const json_t *list, size_t *at, bool peer)
{
  json_t *event;

  while ((event = json_array_get (list, *at)) &&
         status_is_true (event, "peer") != peer)
    ++*at;
  return event;
}

/* An event of the peer was stored after it happened, whatever the clocks say.
 */
json_t *
events_in_order (const json_t *list)
{
  json_t *merged = json_array ();

  for (size_t i = 0, k = 0;;) {
    const json_t *own = next_of (list, &i, false);
    const json_t *peer = next_of (list, &k, true);

    if (!own && !peer)
      return merged;
    if (peer &&
        (!own || number_in (peer, "time-ms") < number_in (own, "time-ms") ||
         k < i))
      json_array_append (merged, json_array_get (list, k++));
    else
      json_array_append (merged, json_array_get (list, i++));
  }
}

const char *
event_duration (int64_t milliseconds, char text[32])
{
  if (milliseconds < 200000)
    snprintf (text, 32, "%.1f s", (double)milliseconds / 1000);
  else if (milliseconds < 3 * HOUR)
    snprintf (text, 32, "%d minutes", (int)(milliseconds / 60000));
  else if (milliseconds < 3 * DAY)
    snprintf (text, 32, "%d hours", (int)(milliseconds / HOUR));
  else
    snprintf (text, 32, "%d days", (int)(milliseconds / DAY));
  return text;
}

const char *
event_local_time (int64_t milliseconds, char text[40])
{
  time_t seconds = milliseconds / 1000;
  struct tm tm = {0};

  localtime_r (&seconds, &tm);
  strftime (text, 40, "%F %T %z", &tm);
  return text;
}

const char *
event_time (const json_t *event, char text[40])
{
  return event_local_time (number_in (event, "time-ms"), text);
}
