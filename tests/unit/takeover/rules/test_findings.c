/* The table of findings, and sets of them. */
#include "unit.h"

#include "rules/readiness.h"

#include <string.h>

START_TEST (words)
{
  char line[256];

  for (enum tl_finding f = 0; f < TL_FINDINGS; f++) {
    ck_assert_int_eq (tl_finding_of_word (tl_finding_word (f)), f);
    tl_finding_line (f, "v", NULL, "", line, sizeof line);
    ck_assert_ptr_null (strstr (line, "VOLUME"));
  }
  ck_assert_int_eq (tl_finding_of_word ("later"), TL_FINDINGS);
  tl_finding_line (TL_FINDING_NOT_ENABLED, "v", "b", "u", line, sizeof line);
  ck_assert_str_eq (line, "on b, a unit would not start after a reboot: u; run "
                          "systemctl enable twinlog@v twinlog-pools@v");
  tl_finding_line (TL_FINDING_NOT_ENABLED, "v", "b", "u", line, 8);
  ck_assert_str_eq (line, "on b, a");
}
END_TEST

/* A node that ignores an unknown advisory must take the same steps. */
START_TEST (advisories_are_warnings)
{
  for (enum tl_finding f = 0; f < TL_FINDINGS; f++)
    if (tl_finding_is (f, TL_IS_ADVISORY)) {
      ck_assert_int_eq (tl_readiness_for_move (tl_findings_only (f)), TL_YES);
      ck_assert_int_eq (
          tl_readiness_for_reset (tl_findings_only (f), (struct tl_findings){}),
          TL_YES);
      ck_assert_int_eq (tl_finding_table[f].standby,
                        tl_finding_is (f, TL_IS_PAST) ? TL_WEIGHT_UNKNOWN
                                                      : TL_WEIGHT_WARNING);
      ck_assert_int_le (tl_finding_table[f].serving,
                        tl_finding_table[f].standby);
    }
  ck_assert (!tl_finding_is (TL_FINDINGS, TL_IS_ADVISORY));
}
END_TEST

START_TEST (sets)
{
  const struct tl_findings ends = tl_findings_union (
      tl_findings_only (0), tl_findings_only (TL_FINDINGS - 1));

  ck_assert_int_eq (tl_findings_next (&ends, 0), 0);
  ck_assert_int_eq (tl_findings_next (&ends, 1), TL_FINDINGS - 1);
  ck_assert_int_eq (tl_findings_next (&ends, TL_FINDINGS), TL_FINDINGS);
}
END_TEST

UNIT_MAIN ("findings", words, advisories_are_warnings, sets)
