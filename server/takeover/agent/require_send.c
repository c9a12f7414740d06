/* A report is too small for the requirements of a large pool.  So the serving
 * machine offers their digest, the standby says how many of them it has, and
 * the serving machine adds the next piece to its reports.
 */
#include "agent/watcher.h"

#include <xxhash.h>

#define PIECE 4096       /* bytes */
#define MOST (16u << 20) /* bytes; a longer list never becomes complete */

void
require_set (struct requirements *own, const char *text)
{
  json_decref (own->list);
  *own = (struct requirements){0};
  own->list = json_loads (text, 0, NULL);
  if (!own->list)
    return;
  own->digest = XXH64 (text, strlen (text), 0) | 1;
  own->total = json_array_size (own->list);
}

bool
require_receive (struct requirements *received,
                 const struct tl_reported_requirements *peer)
{
  uint64_t offered = peer->offered;
  json_t *piece = peer->piece;
  bool changed = offered != received->digest;
  size_t has;

  if (changed) {
    json_decref (received->list);
    *received = (struct requirements){offered ? json_array () : NULL, offered,
                                      peer->total, 0};
  }
  has = json_array_size (received->list);
  if (json_array_size (piece) == 0 || peer->from != has ||
      has + json_array_size (piece) > received->total || received->bytes > MOST)
    return changed;
  received->bytes += json_dumpb (piece, NULL, 0, JSON_COMPACT);
  return json_array_extend (received->list, piece) == 0 || changed;
}

bool
require_is_complete (const struct requirements *received)
{
  return json_array_size (received->list) >= received->total;
}

static size_t
count_at_peer (const struct requirements *own,
               const struct tl_reported_requirements *peer)
{
  return peer->received == own->digest ? peer->count : 0;
}

bool
require_is_owed (const struct requirements *own,
                 const struct tl_reported_requirements *peer)
{
  return peer->reported && count_at_peer (own, peer) < own->total;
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

struct tl_reported_requirements
require_report (const struct requirements *own,
                const struct requirements *received,
                const struct tl_reported_requirements *peer)
{
  size_t from = count_at_peer (own, peer);

  return (struct tl_reported_requirements){
      .offered = own->digest,
      .total = own->total,
      .from = from,
      .piece =
          require_is_owed (own, peer) ? piece_from (own->list, from) : NULL,
      .received = received->digest,
      .count = json_array_size (received->list)};
}
