/* The key "spool" of the status. */
#include "node/control/status_json.h"

#include <time.h>

static json_t *
restored_json (const struct tl_status *status,
               const struct tl_status_more *more)
{
  time_t then = (time_t)more->spool_time;
  char text[32];
  struct tm utc;

  if (status->restored.id == 0)
    return json_null ();
  gmtime_r (&then, &utc);
  strftime (text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc);
  return json_pack ("{s:s, s:b, s:b, s:b, s:b, s:b}", "time", text, "complete",
                    (int)status->restored_complete, "counts",
                    (int)status->restored_counts, "clean",
                    (int)status->restored.closed, "confirmed",
                    (int)status->restored_confirmed, "lossless",
                    (int)status->restored_lossless);
}

json_t *
tl_spool_json (const struct tl_status *status,
               const struct tl_status_more *more)
{
  enum tl_spool_state state = status->spool;
  bool reads = state == TL_SPOOL_READING;
  const char *path = more->config->spool;
  json_t *spool;

  if (!path && state != TL_SPOOL_NONE)
    path = more->saved;
  if (!path)
    return json_null ();
  spool = json_object ();
  json_object_set_new (spool, "path", tl_json_string (path));
  json_object_set_new (spool, "state", tl_json_string (tl_spool_word (state)));
  json_object_set_new (spool, "seconds-behind",
                       state == TL_SPOOL_FOLLOWS
                           ? json_real ((double)status->spool_behind / 1e6)
                           : json_null ());
  json_object_set_new (spool, "bytes-behind",
                       reads || state == TL_SPOOL_WAITS
                           ? json_null ()
                           : json_integer ((json_int_t)more->spool_left));
  json_object_set_new (spool, "read-bytes",
                       reads ? json_integer ((json_int_t)more->spool_read)
                             : json_null ());
  json_object_set_new (spool, "unread-bytes",
                       reads ? json_integer ((json_int_t)more->spool_unread)
                             : json_null ());
  json_object_set_new (spool, "trouble",
                       tl_json_string (status->spool_trouble));
  json_object_set_new (spool, "ram-only",
                       json_boolean (status->spool_ram_only));
  json_object_set_new (spool, "volatile", json_boolean (more->spool_volatile));
  json_object_set_new (spool, "restored", restored_json (status, more));
  return spool;
}
