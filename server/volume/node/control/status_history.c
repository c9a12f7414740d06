/* The key "history" of the status. */
#include "node/control/status_json.h"

json_t *
tl_waits_json (uint64_t all, uint64_t link, uint64_t partner, uint64_t spool)
{
  uint64_t away = link + partner + spool;

  return json_pack ("{s:I, s:I, s:I, s:I}", "node",
                    (json_int_t)(all > away ? all - away : 0), "link",
                    (json_int_t)link, "partner", (json_int_t)partner, "spool",
                    (json_int_t)spool);
}

static json_t *
interval_json (const struct tl_interval *in, uint64_t now)
{
  return json_pack (
      "{s:f, s:f, s:I, s:I, s:I, s:I, s:o}", "seconds-ago",
      (double)(now - in->end) / 1e6, "seconds", (double)in->length / 1e6,
      "writes", (json_int_t)in->writes, "bytes-written", (json_int_t)in->bytes,
      "p50", (json_int_t)in->p50, "p99", (json_int_t)in->p99, "write-waits-us",
      tl_waits_json (in->latency, in->link, in->partner, in->spool));
}

json_t *
tl_history_json (const struct tl_history *history, uint64_t now)
{
  const struct tl_interval *interval;
  json_t *array = json_array ();

  for (unsigned i = 0; (interval = tl_history_at (history, i)); i++)
    json_array_append_new (array, interval_json (interval, now));
  return array;
}
