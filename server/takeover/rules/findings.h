/* Findings: the faults that could prevent or impair a takeover.  Each is one
 * row of finding_table.h, and readiness.h derives the verdict from them.  Pure.
 */
#ifndef TWINLOG_RULES_FINDINGS_H
#define TWINLOG_RULES_FINDINGS_H

#include <stddef.h>

enum tl_finding {
#define FINDING(name, ...) name,
#include "rules/finding_table.h"
#undef FINDING
  TL_FINDINGS
};

/* What a finding means for a takeover; the highest is the verdict. */
enum tl_weight {
  TL_WEIGHT_NONE,
  TL_WEIGHT_WARNING,
  TL_WEIGHT_UNKNOWN,
  TL_WEIGHT_PREVENTS,
};

enum tl_finding_flag {
  /* A node assumes that a finding of a later release may prevent a
   * takeover.  So a report has this warning under the key "advisories", in
   * which unknown words are ignored.  Every new warning needs this flag.
   */
  TL_IS_ADVISORY = 1 << 0,
  /* The standby would serve the pools, but not to every client with its present
   * rights.  That prevents a move or a reset, unless this machine serves no
   * client at all.
   */
  TL_IS_PARTIAL = 1 << 1,
  /* It does not prevent a planned move, which needs no fence. */
  TL_IS_CRASH_ONLY = 1 << 2,
  /* It does not prevent a planned move if TL_FINDING_MOVE_ONLY is found too. */
  TL_IS_LIFTED_BY_MOVE_ONLY = 1 << 3,
  /* A hang or the loss of the disks causes it on the serving machine. */
  TL_IS_SYMPTOM = 1 << 4,
  /* It stands for as long as the serving machine cannot list its pools. */
  TL_IS_OF_POOLS = 1 << 5,
  /* It raises no alert of its own, because it costs neither data nor service,
   * or because "degraded" or "not-served" always reports it.
   */
  TL_IS_UNMAILED = 1 << 6,
  /* The alert "not-served" quotes this warning as its cause. */
  TL_IS_OUTAGE = 1 << 7,
  /* It is about the past, so it prevents no move or reset. */
  TL_IS_PAST = 1 << 8,
};

struct tl_finding_row {
  const char *word; /* in reports, the status and the metrics */
  const char *text;
  const char *remedy; /* with VOLUME for the volume's name; "": in the detail */
  unsigned word_length;
  enum tl_weight standby; /* its weight on the standby, or for the pair */

  /* Its weight on the serving machine, most of whose faults do not matter once
   * it has crashed.  TL_WEIGHT_NONE: it is not expected there, and is a warning
   * if a report from before the promotion still has it.
   */
  enum tl_weight serving;
  unsigned flags; /* enum tl_finding_flag */
};

extern const struct tl_finding_row tl_finding_table[TL_FINDINGS];

/* Does FINDING have one of the FLAGS?  False for TL_FINDINGS. */
static inline bool
tl_finding_is (enum tl_finding finding, unsigned flags)
{
  return finding < TL_FINDINGS && (tl_finding_table[finding].flags & flags);
}

const char *tl_finding_word (enum tl_finding finding);

/* TL_FINDINGS if there is none. */
enum tl_finding tl_finding_of_word (const char *word);

/* Append the remedy of the table, if there is one, to LINE. */
void tl_finding_remedy (enum tl_finding finding, const char *volume, char *line,
                        size_t size);

/* One line: the NODE, the text, the DETAIL unless it is empty, and the remedy.
 * NODE is NULL for the pair.
 */
void tl_finding_line (enum tl_finding finding, const char *volume,
                      const char *node, const char *detail, char *line,
                      size_t size);

/* ---- Sets ---- */

struct tl_findings {
  bool has[TL_FINDINGS];
};

struct tl_findings tl_findings_only (enum tl_finding finding);

struct tl_findings tl_findings_union (struct tl_findings a,
                                      struct tl_findings b);

/* The first member of SET that is not below FROM, or TL_FINDINGS.  FROM is at
 * most TL_FINDINGS.
 */
enum tl_finding tl_findings_next (const struct tl_findings *set, unsigned from);

#define TL_FOR_FINDINGS(finding, set)                                          \
  for (enum tl_finding finding = tl_findings_next (set, 0);                    \
       (finding) < TL_FINDINGS;                                                \
       (finding) = tl_findings_next (set, (finding) + 1))

#endif
