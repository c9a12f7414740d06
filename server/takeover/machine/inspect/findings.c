#include "machine/inspect/findings.h"
#include "lib/allocate.h"
#include "lib/journal.h"

#define MORE " and more"

static void
add (struct inspection *into, enum tl_finding finding, bool joins,
     char detail[INSPECT_DETAIL])
{
  char *all = into->details[finding];
  size_t used = strlen (all);

  detail[strcspn (detail, "\n")] = '\0';
  if (into->each)
    json_object_set_new_nocheck (
        require_member (into->each, tl_finding_word (finding)), detail,
        json_true ());
  if (!into->is.found.set.has[finding])
    memcpy (all, detail, strlen (detail) + 1);
  else if (!joins || strstr (all, MORE))
    return;
  else if (used + strlen (", ") + strlen (detail) + sizeof MORE <=
           INSPECT_DETAIL)
    stpcpy (stpcpy (all + used, ", "), detail);
  else /* a first item may have left no room for these words */
    memcpy (all + (used < INSPECT_DETAIL - sizeof MORE
                       ? used
                       : INSPECT_DETAIL - sizeof MORE),
            MORE, sizeof MORE);
  into->is.found.set.has[finding] = true;
}

void
inspect_found (struct inspection *into, enum tl_finding finding,
               const char *format, ...)
{
  char detail[INSPECT_DETAIL];

  FORMAT_INTO (detail, format);
  add (into, finding, false, detail);
}

void
inspect_also (struct inspection *into, enum tl_finding finding,
              const char *format, ...)
{
  char detail[INSPECT_DETAIL];

  FORMAT_INTO (detail, format);
  add (into, finding, true, detail);
}

bool
inspect_withdraw (struct inspection *into, enum tl_finding finding)
{
  bool had = into->is.found.set.has[finding];

  into->is.found.set.has[finding] = false;
  return had;
}

const char *
inspect_detail (const struct inspection *found, enum tl_finding finding)
{
  return found->is.found.set.has[finding] ? found->details[finding] : NULL;
}

void
inspect_set_requirements (struct inspection *into, const json_t *list)
{
  into->requirements = allocated (json_dumps (list, JSON_COMPACT));
  into->requirements_size = (unsigned)strlen (into->requirements) + 1;
}

struct tl_inspection
inspection_as_reported (const struct inspection *found)
{
  struct tl_inspection is = found->is;
  const char *line = found->early_acks;

  is.reported = true;
  is.offline_warning = found->offline_warning;
  is.foreign_export = found->foreign_export;
  TL_FOR_FINDINGS (finding, &is.found.set)
    is.found.details[finding] = found->details[finding];
  for (unsigned i = 0; i < is.early_acks.lines.n;
       i++, line += strlen (line) + 1)
    is.early_acks.lines.at[i] = line;
  return is;
}

const struct cached_answer *
answers_find (const struct answers *all, const char *question)
{
  for (unsigned i = 0; i < all->n; i++)
    if (strncmp (all->at[i].question, question, sizeof all->at->question - 1) ==
        0)
      return &all->at[i];
  return NULL;
}

struct cached_answer *
answers_add (struct answers *all, const char *question)
{
  struct cached_answer *answer = APPEND (all->at, all->n);

  *answer = (struct cached_answer){0};
  snprintf (answer->question, sizeof answer->question, "%s", question);
  return answer;
}

bool
inspect_has_dataset (const struct subject *m, const char *name)
{
  for (unsigned p = 0; name && p < m->facts->n_pools; p++) {
    size_t length = strlen (m->pools[p]->name);

    if (strncmp (name, m->pools[p]->name, length) == 0 &&
        strchr ("/@", name[length]))
      return true;
  }
  return false;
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
