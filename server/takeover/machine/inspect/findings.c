#include "machine/inspect/findings.h"
#include "status/report.h"

#include <stdarg.h>

#define MORE " and more"

__attribute__ ((format (printf, 4, 0))) static void
add (json_t *into, const char *word, bool joins, const char *format,
     va_list list)
{
  json_t *findings = json_object_get (into, "findings");
  json_t *each = json_object_get (into, "each");
  const char *before = string_in (findings, word);
  char detail[INSPECT_DETAIL], joined[2 * INSPECT_DETAIL];

  vsnprintf (detail, sizeof detail, format, list);
  detail[strcspn (detail, "\n")] = '\0';
  if (each && !json_object_get (each, word))
    json_object_set_new (each, word, json_object ());
  json_object_set_new_nocheck (json_object_get (each, word), detail,
                               json_true ());
  if (before && (!joins || strstr (before, MORE)))
    return;
  if (before && snprintf (joined, sizeof joined, "%s, %s", before, detail) >
                    (int)(INSPECT_DETAIL - sizeof MORE))
    snprintf (joined, sizeof joined, "%s" MORE, before);
  json_object_set_new (findings, word,
                       tl_json_string (before ? joined : detail));
}

void
inspect_found (json_t *into, enum tl_finding finding, const char *format, ...)
{
  va_list list;

  va_start (list, format);
  add (into, tl_finding_word (finding), false, format, list);
  va_end (list);
}

void
inspect_also (json_t *into, enum tl_finding finding, const char *format, ...)
{
  va_list list;

  va_start (list, format);
  add (into, tl_finding_word (finding), true, format, list);
  va_end (list);
}

void
inspect_withdraw (json_t *into, enum tl_finding finding)
{
  json_object_del (json_object_get (into, "findings"),
                   tl_finding_word (finding));
}

bool
inspect_has_disk (const struct subject *m, uint64_t guid)
{
  for (unsigned p = 0; p < m->facts->n_pools; p++)
    for (unsigned i = 0; i < m->pools[p]->n; i++)
      if (m->pools[p]->disks[i].guid == guid && m->pools[p]->leaves[i].found)
        return true;
  return false;
}

bool
require_lacks_disk (const struct subject *m, const json_t *list, uint64_t guid)
{
  const json_t *disk;

  FOR_REQUIRED (list, "disk", disk)
    if ((require_number (disk, LEAF_STATE) & (LEAF_WORKS | LEAF_NO_DISK)) ==
            LEAF_WORKS &&
        (guid == 0 || guid == require_guid (disk)) &&
        !inspect_has_disk (m, require_guid (disk)))
      return true;
  return false;
}
