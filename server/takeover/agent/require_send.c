/* A report is too small for the requirements of a large pool.  So the serving
 * machine offers their digest, the standby says how many of them it has, and
 * the serving machine adds the next piece to its reports.
 */
#include "agent/watcher.h"

#include <xxhash.h>

#define PIECE 4096       /* bytes */
#define MOST (16u << 20) /* bytes; a longer list never becomes complete */

static const json_t *
field (const json_t *peer, const char *key)
{
  return json_object_get (json_object_get (peer, "requirements"), key);
}

void
require_set (struct requirements *own, json_t *list)
{
  char *text = json_dumps (list, JSON_COMPACT);

  json_decref (own->list);
  *own = (struct requirements){json_incref (list),
                               text ? XXH64 (text, strlen (text), 0) | 1 : 0,
                               json_array_size (list), 0};
  free (text);
}

bool
require_receive (struct requirements *received, const json_t *peer)
{
  uint64_t offered = report_number_of (field (peer, "offered"));
  const json_t *piece = field (peer, "piece");
  bool changed = offered != received->digest;
  size_t has;

  if (changed) {
    json_decref (received->list);
    *received = (struct requirements){
        offered ? json_array () : NULL, offered,
        (size_t)json_integer_value (field (peer, "total")), 0};
  }
  has = json_array_size (received->list);
  if (json_array_size (piece) == 0 ||
      (size_t)json_integer_value (field (peer, "from")) != has ||
      has + json_array_size (piece) > received->total || received->bytes > MOST)
    return changed;
  received->bytes += json_dumpb (piece, NULL, 0, JSON_COMPACT);
  return json_array_extend (received->list, (json_t *)piece) == 0 || changed;
}

bool
require_is_offered (const json_t *peer)
{
  return report_number_of (field (peer, "offered")) != 0;
}

bool
require_is_complete (const struct requirements *received)
{
  return json_array_size (received->list) >= received->total;
}

bool
require_is_unchecked (const json_t *report, const json_t *peer)
{
  const json_t *inspection = json_object_get (report, "inspection");
  uint64_t offered = report_number_of (field (peer, "offered"));

  return offered != 0 && field (report, "count") &&
         decimal_in (inspection, "checked") != offered;
}

static size_t
count_at_peer (const struct requirements *own, const json_t *peer)
{
  return report_number_of (field (peer, "received")) == own->digest
             ? (size_t)json_integer_value (field (peer, "count"))
             : 0;
}

bool
require_is_owed (const struct requirements *own, const json_t *peer)
{
  return field (peer, "count") && count_at_peer (own, peer) < own->total;
}

static json_t *
piece_from (const json_t *list, size_t index)
{
  json_t *piece = json_array (), *item;

  for (size_t bytes = 0; (item = json_array_get (list, index)); index++) {
    bytes += json_dumpb (item, NULL, 0, JSON_COMPACT);
    if (bytes > PIECE && json_array_size (piece) > 0)
      break;
    json_array_append (piece, item);
  }
  return piece;
}

json_t *
require_report (const struct requirements *own,
                const struct requirements *received, const json_t *peer)
{
  size_t from = count_at_peer (own, peer);

  return json_pack ("{s:o, s:I, s:I, s:o*, s:o, s:I}", "offered",
                    tl_decimal_json (own->digest), "total",
                    (json_int_t)own->total, "from", (json_int_t)from, "piece",
                    require_is_owed (own, peer) ? piece_from (own->list, from)
                                                : NULL,
                    "received", tl_decimal_json (received->digest), "count",
                    (json_int_t)json_array_size (received->list));
}
