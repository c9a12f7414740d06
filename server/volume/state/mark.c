/* The mark of a view as JSON: {"kind": "drained", "pools": ["GUID", ...]}. */
#include "mark.h"

#include "lib/fields.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum tl_mark_kind
tl_mark_kind_of (const char *word)
{
  for (enum tl_mark_kind kind = TL_MARK_DRAINED; kind <= TL_MARK_LOST; kind++)
    if (word != NULL && strcmp (word, tl_mark_word (kind)) == 0)
      return kind;
  return TL_MARK_NONE;
}

/* As text: JSON's numbers have 53 bits. */
json_t *
tl_decimal_json (uint64_t number)
{
  return json_sprintf ("%" PRIu64, number);
}

int
tl_decimal_parse (const json_t *json, uint64_t *number)
{
  const char *text = json_string_value (json);
  char again[24];

  *number = text != NULL ? strtoull (text, NULL, 10) : 0;
  snprintf (again, sizeof again, "%" PRIu64, *number);
  return text != NULL && strcmp (text, again) == 0 ? 0 : -1;
}

json_t *
tl_mark_pools_json (const struct tl_mark *mark)
{
  json_t *pools = json_array ();
  int r = 0;

  for (unsigned i = 0; i < mark->n_pools; i++)
    r |= json_array_append_new (pools, tl_decimal_json (mark->pools[i]));
  if (r == 0)
    return pools;
  json_decref (pools);
  return NULL;
}

int
tl_mark_pools_parse (const json_t *json, struct tl_mark *mark)
{
  size_t n = json_array_size (json);

  if (!json_is_array (json) || n > TL_MARK_POOLS)
    return -1;
  for (size_t i = 0; i < n; i++)
    if (tl_decimal_parse (json_array_get (json, i), &mark->pools[i]) == -1)
      return -1;
  mark->n_pools = (unsigned)n;
  return 0;
}

json_t *
tl_mark_json (const struct tl_mark *mark)
{
  return json_pack ("{s:s, s:o}", "kind", tl_mark_word (mark->kind), "pools",
                    tl_mark_pools_json (mark));
}

int
tl_mark_parse (const json_t *json, struct tl_mark *mark)
{
  *mark = (struct tl_mark){.kind = tl_mark_kind_of (string_in (json, "kind"))};
  return mark->kind == TL_MARK_NONE
             ? -1
             : tl_mark_pools_parse (json_object_get (json, "pools"), mark);
}
