#include "machine/inspect/findings.h"
#include "state/report.h"

#include <stdarg.h>

void
inspect_found (json_t *into, enum tl_finding finding, const char *format, ...)
{
  json_t *findings = json_object_get (into, "findings");
  char detail[INSPECT_DETAIL];
  va_list list;

  if (json_object_get (findings, tl_finding_word (finding)))
    return;
  va_start (list, format);
  vsnprintf (detail, sizeof detail, format, list);
  va_end (list);
  detail[strcspn (detail, "\n")] = '\0';
  json_object_set_new (findings, tl_finding_word (finding),
                       tl_json_string (detail));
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
