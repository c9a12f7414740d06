/* The history of Pacemaker's fencer, and the parameter host_map. */
#include "unit.h"

#include "ocf/fencing.h"

#define NOON 1769860800 /* 2026-01-31 12:00:00 UTC */
#define EVENT(action, target, status, second)                                  \
  "<fence_event action='" action "' target='" target "' status='" status       \
  "' completed='2026-01-31 12:00:" second "'/>"
#define HISTORY(events, code)                                                  \
  "<pacemaker-result><fence_history>" events "</fence_history>"                \
  "<status code='" code "'/></pacemaker-result>"

static struct tl_fencing
parse (const char *xml)
{
  return fencing_parse (xml, "beta");
}

START_TEST (only_a_successful_power_cut_of_the_peer_counts)
{
  struct tl_fencing f = parse (
      HISTORY (EVENT ("reboot", "alpha", "success", "09Z")
                   EVENT ("on", "beta", "success", "07Z")
                       EVENT ("reboot", "beta", "failed", "05Z")
                           EVENT ("off", "Beta", "success", "03.250000Z")
                               EVENT ("reboot", "beta", "success", "01 +00:00"),
               "0"));

  ck_assert (f.known && !f.pending);
  ck_assert_int_eq (f.off, NOON + 3);
  ck_assert_int_eq (f.ended, NOON + 7);
}

START_TEST (empty_and_pending)
{
  struct tl_fencing f = parse (HISTORY ("", "0"));

  ck_assert (f.known && !f.pending && f.off == 0 && f.ended == 0);
  f = parse (HISTORY (
      "<fence_event action='reboot' target='beta' status='pending'/>", "0"));
  ck_assert (f.known && f.pending && f.off == 0);
}

START_TEST (what_is_not_understood_proves_nothing)
{
  static const char *const answers[] = {
      "",
      "Could not connect to fencer",
      "<pacemaker-result>" EVENT ("off", "beta", "success", "01Z"),
      HISTORY (EVENT ("off", "beta", "success", "01Z"), "102"),
      HISTORY (EVENT ("off", "beta", "success", "01 +05:30"), "0"),
      HISTORY (EVENT ("off", "beta", "success", "soon"), "0")};

  for (int i = 0; i < UNIT_COUNT (answers); i++)
    ck_assert_msg (!parse (answers[i]).known && parse (answers[i]).off == 0,
                   "%s", answers[i]);
}

START_TEST (host_map)
{
  static const char *const good[] = {"a:one;b:two", " a=one, b=two; ",
                                     "b:two bb:three"};
  static const char *const bad[] = {"b", "b:", ":two", "a:one;b"};
  char host[FENCING_HOST_SIZE];

  for (int i = 0; i < UNIT_COUNT (good); i++) {
    ck_assert (fencing_host (good[i], "b", host));
    ck_assert_str_eq (host, "two");
  }
  for (int i = 0; i < UNIT_COUNT (bad); i++)
    ck_assert_msg (!fencing_host (bad[i], "b", host), "%s", bad[i]);
  ck_assert (fencing_host (NULL, "b", host));
  ck_assert_str_eq (host, "b");
}

static bool
recovers (const char *rest)
{
  char xml[512];

  snprintf (xml, sizeof xml,
            "<r><cluster_options fencing-enabled='true'/>"
            "<node name='B' online='true' standby='false' shutdown='false'/>"
            "<node name='B'/>%s",
            rest);
  return tl_managed_cluster_recovers (fencing_parse_cluster (xml, "b"));
}

START_TEST (every_resource_must_be_managed)
{
  ck_assert (recovers ("<resource managed='true'/></r>"));
  ck_assert (
      !recovers ("<resource managed='false'/><resource managed='true'/></r>"));
  ck_assert (!recovers ("<resource managed='true'/>"));
  ck_assert (!recovers ("</r>"));
}

UNIT_MAIN ("fencing", every_resource_must_be_managed,
           only_a_successful_power_cut_of_the_peer_counts, empty_and_pending,
           what_is_not_understood_proves_nothing, host_map)
