#include "rules/findings.h"

#include "core/sharing.h"

#include <stdio.h>
#include <string.h>

#define VOLUME "VOLUME" /* in a remedy, stands for the volume's name */

const struct tl_finding_row tl_finding_table[TL_FINDINGS] = {
#define FINDING(name, word, standby, serving, flags, text, remedy)             \
  {word,                                                                       \
   text,                                                                       \
   remedy,                                                                     \
   sizeof (word) - 1,                                                          \
   TL_WEIGHT_##standby,                                                        \
   TL_WEIGHT_##serving,                                                        \
   flags},
#include "rules/finding_table.h"
#undef FINDING
};

const char *
tl_finding_word (enum tl_finding finding)
{
  return tl_finding_table[finding].word;
}

enum tl_finding
tl_finding_of_word (const char *word)
{
  size_t length = strlen (word);

  for (enum tl_finding f = 0; f < TL_FINDINGS; f++) {
    const struct tl_finding_row *row = &tl_finding_table[f];

    if (row->word_length == length && memcmp (row->word, word, length) == 0)
      return f;
  }
  return TL_FINDINGS;
}

static void
append (char *line, size_t size, const char *text, size_t length)
{
  size_t used = strlen (line);

  snprintf (line + used, size - used, "%.*s", (int)length, text);
}

void
tl_finding_remedy (enum tl_finding finding, const char *volume, char *line,
                   size_t size)
{
  const char *rest = tl_finding_table[finding].remedy, *name;

  for (; (name = strstr (rest, VOLUME)); rest = name + strlen (VOLUME)) {
    append (line, size, rest, (size_t)(name - rest));
    append (line, size, volume, strlen (volume));
  }
  append (line, size, rest, strlen (rest));
}

void
tl_finding_line (enum tl_finding finding, const char *volume, const char *node,
                 const char *detail, char *line, size_t size)
{
  const struct tl_finding_row *row = &tl_finding_table[finding];

  snprintf (line, size, "%s%s%s%s%s%s%s", node ? "on " : "", node ? node : "",
            node ? ", " : "", row->text, detail[0] ? ": " : "", detail,
            row->remedy[0] ? "; " : "");
  tl_finding_remedy (finding, volume, line, size);
}

/* ---- Sets ---- */

struct tl_findings
tl_findings_only (enum tl_finding finding)
{
  struct tl_findings set = {0};

  set.has[finding] = true;
  return set;
}

struct tl_findings
tl_findings_union (struct tl_findings a, struct tl_findings b)
{
  TL_FOR_FINDINGS (f, &b)
    a.has[f] = true;
  return a;
}

_Static_assert (sizeof (bool) == 1, "memchr searches a set");

/* Most sets are nearly empty, and the simulator walks them at every step. */
enum tl_finding
tl_findings_next (const struct tl_findings *set, unsigned from)
{
  const bool *member = memchr (set->has + from, true, TL_FINDINGS - from);

  return member ? (enum tl_finding) (member - set->has) : TL_FINDINGS;
}
