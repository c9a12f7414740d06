/* The facts in a machine's report. */
#include "unit.h"

#include "status/report.h"

static struct tl_machine_facts
facts_of (const char *text, uint64_t view)
{
  struct tl_machine_facts facts = {.primary = true};
  json_t *report = json_loads (text, 0, NULL);

  ck_assert_ptr_nonnull (report);
  tl_report_facts (report, TL_SECOND_MS, view, &facts);
  json_decref (report);
  ck_assert (facts.primary);
  return facts;
}

START_TEST (view_and_age)
{
  const char *text = "{\"view\": 7, \"seconds-old\": 9,"
                     " \"inspection\": {\"valid\": true, \"seconds-old\": 2}}";

  ck_assert (facts_of (text, 7).inspected);
  ck_assert (!facts_of (text, 8).inspected);
  ck_assert (!facts_of ("{\"inspection\": {\"valid\": true}}", 0).inspected);
  ck_assert_uint_eq (facts_of (text, 7).report_age, TL_SECOND_MS);
  ck_assert_uint_eq (facts_of (text, 7).inspection_age, 3 * TL_SECOND_MS);
}
END_TEST

START_TEST (words_of_a_later_release)
{
  const char *text = "{\"findings\": {\"later\": \"\"}, \"inspection\":"
                     " {\"advisories\": {\"later\": \"\", \"no-room\": \"\"}}}";
  struct tl_machine_facts facts = facts_of (text, 1);

  ck_assert (facts.state.has[TL_FINDING_NEWER_AGENT]);
  ck_assert (!facts.findings.has[TL_FINDING_NEWER_AGENT]);
  ck_assert (facts.findings.has[TL_FINDING_NO_ROOM]);
}
END_TEST

UNIT_MAIN ("report", view_and_age, words_of_a_later_release)
