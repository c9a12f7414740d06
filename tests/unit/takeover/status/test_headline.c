#include "status/headline.h"
#include "../history/quoted.h"

#include <time.h>

#define NOON (INT64_C (43200) * 1000)

#define POOL(place) "'pools':[{'name':'tank','place':'" place "'}]"
#define SERVICE(place) "{" POOL (place) ",'address':'up','nfs':'up'}"
#define PAIR                                                                   \
  "'name':'v','node':'a','peer-node':'b','takeover':'reservation',"            \
  "'role':'Primary','peer-role':'Secondary','connection-state':'Connected',"   \
  "'disk-state':'UpToDate','peer-disk-state':'UpToDate','copies':2,"           \
  "'view':{'number':4},'takeover-verdict':'ready',"                            \
  "'may-promote-reason':'ADVICE','service':" SERVICE (                         \
      "here") ",'peer-service':" SERVICE ("away") ",'machine':{'seconds-old':" \
                                                  "0,'tried':true,'served':"   \
                                                  "true,"                      \
                                                  "'reason':'serves','"        \
                                                  "clients':{'state':'served'" \
                                                  "}," POOL (                  \
                                                      "here") "},"             \
                                                              "'peer-machine'" \
                                                              ":{'seconds-"    \
                                                              "old':0}"

#define CUT                                                                    \
  "'peer-role':'Unknown','connection-state':'Connecting','copies':1,"          \
  "'seconds-since-peer':600"
#define DEMOTED "'role':'Secondary','service':" SERVICE ("away")
#define BLANK DEMOTED ",'disk-state':'Empty','peer-disk-state':'Empty'"
#define LACKS(state, part, more)                                               \
  "'machine':{'clients':{'state':'" state "','missing':['" part "'],"          \
  "'seconds':120" more "}}"
#define FINDING(list, reason, text)                                            \
  "'takeover-" list "':[{'reason':'" reason "','text':'" text "'}]"
#define PLAIN                                                                  \
  "'takeover':'off','machine':null,'service':null,'peer-machine':null,"        \
  "'peer-service':null,'policy':'freeze','clients':1"
#define PLAIN_SECONDARY PLAIN ",'role':'Secondary'"
#define ACCEPT                                                                 \
  "VMs, then run on either machine: twinlog failover v --accept-loss"

/* Up to two changes of a healthy pair, and the headline that results. */
static const struct {
  const char *first, *second, *state, *title, *action;
} rows[] = {
    {"", "", "served", "tank: served by a", ""},
    {CUT, "", "served", "tank: served by a, WITHOUT A STANDBY since 11:50",
     "boot b;"},
    {CUT, "'seconds-since-peer':86400", "served",
     "tank: served by a, WITHOUT A STANDBY since 1969-12-31 12:00", "boot b;"},
    {CUT, "'log-loss':'x'", "served",
     "tank: served by a, WITHOUT A STANDBY since 11:50", "boot b;"},
    {"'copies':1", "", "served", "tank: served by a, during a resync", "wait"},
    {CUT, "'connection-state':'StandAlone'", "served",
     "tank: served by a, in a SPLIT BRAIN", "\"Split brain\""},
    {"'takeover-verdict':'not-ready'",
     FINDING ("problems", "no-record",
              "none: x; y; run twinlog arbiter seed v"),
     "served", "tank: served by a, but a crash would NOT be taken over",
     "=run twinlog arbiter seed v"},
    {FINDING ("warnings", "unit-down", "x is down; do y; then z"), "", "served",
     "tank: served by a, with a warning", "=do y; then z"},
    {"'trouble':'a key expires'", "", "served",
     "tank: served by a, with a warning", "Texts after trouble:"},
    {"'write-through':{'peer-requested':true}", "", "served",
     "tank: served by a, in write-through",
     "on b: twinlog write-through v off"},
    {"'machine':{'maintenance':{'seconds':1800}}", "", "served",
     "tank: served by a, in MAINTENANCE until 12:30",
     "twinlog maintenance v off"},

    /* Faults of the primary. */
    {LACKS ("in-part", "dataset", ",'dataset':'tank/a b'"), "", "in-part",
     "tank: SERVED IN PART by a since 11:57", "zfs mount -l 'tank/a b'"},
    {LACKS ("in-part", "dataset", ",'dataset':'tank/$(reboot)'"), "", "in-part",
     "tank: SERVED IN PART by a since 11:57", "-u twinlog-pools@v"},
    {LACKS ("not-served", "link", ""), "", "not-served",
     "tank: NOT SERVED by a since 11:57", "on a: twinlog move v"},
    {LACKS ("not-served", "pool", ""), "'machine':{'reason':'foreign-key'}",
     "not-served", "tank: NOT SERVED by a since 11:57", "\"The fence fails\""},
    {CUT, "'suspended':true,'arbiter-answers':false", "not-served",
     "tank: NOT SERVED by a", "restart neither machine"},
    {CUT, "'suspended':true", "not-served", "tank: NOT SERVED by a",
     "switch it off, and on a, run: twinlog degrade v --fenced"},
    {LACKS ("not-served", "pool", ""),
     "'machine':{'maintenance':{'seconds':1800}}", "not-served",
     "tank: NOT SERVED by a since 11:57, in MAINTENANCE until 12:30",
     "move to b, run: twinlog maintenance v off"},
    {LACKS ("stopped", "nfs", ""), "", "stopped",
     "tank: STOPPED on a since 11:57", "start twinlog-serving@v.target"},

    /* Silence is no evidence. */
    {"'machine':{'seconds-old':60},'service':{'pools':null}",
     "'peer-service':{'pools':null}", "unknown",
     "tank: UNKNOWN whether a serves", "on b and then on a"},
    {BLANK, CUT, "unknown",
     "tank: NOT SERVED by a, and no contact with b since 11:50",
     "only if it is down: on a, ADVICE"},
    {"'takeover':'off','machine':{'seconds-old':60,'next':'wait'}",
     "'service':{'pools':null}", "unknown", "tank: UNKNOWN whether a serves",
     "on a: systemctl start twinlog-pools@v"},

    /* Without an agent, nobody has looked at a pool. */
    {PLAIN, "", "unknown", "v: primary a, 2 copies", ""},
    {PLAIN, "'clients':0", "unknown", "v: primary a, NOT ATTACHED",
     "=if it is the log of a pool, on a, run: twinlog failover v"},
    {PLAIN, CUT ",'clients':0", "unknown", "v: primary a, NOT ATTACHED",
     "machine off, and on a, run: twinlog failover v --fenced"},
    {PLAIN, CUT, "unknown", "v: primary a, WITHOUT A STANDBY since 11:50",
     "start the node on b"},
    {PLAIN_SECONDARY, "'peer-role':'Primary'", "unknown",
     "v: primary b, 2 copies", ""},
    {PLAIN_SECONDARY, "'peer-role':'Primary','peer-usage':{'clients':false}",
     "unknown", "v: primary b, NOT ATTACHED", "on b, run: twinlog failover v"},
    {PLAIN_SECONDARY, CUT ",'may-promote-fenced':true", "unknown",
     "v: NOT SERVED by a, and no contact with b since 11:50",
     "switch it off, and on a, run: twinlog failover v --fenced"},
    {PLAIN_SECONDARY, CUT ",'may-promote-fenced':true,'policy':'continue'",
     "unknown", "v: NOT SERVED by a, and no contact with b since 11:50",
     "ADVICE"},
    {PLAIN_SECONDARY, "'may-promote':true", "not-served",
     "v: NOT SERVED by a or b", "=on a, run: twinlog failover v"},
    {PLAIN_SECONDARY, "'disk-state':'Empty'", "not-served",
     "v: NOT SERVED by a or b", "=on b, run: twinlog failover v"},
    {PLAIN_SECONDARY, "'peer-disk-state':'Empty','may-accept-loss':true",
     "not-served", "v: NOT SERVED by a or b",
     "=on a, run: twinlog failover v --accept-loss"},
    {PLAIN_SECONDARY, "'peer-disk-state':'Empty'", "not-served",
     "v: NOT SERVED by a or b", "=on a, ADVICE"},

    /* No loss is accepted while the writes may exist. */
    {BLANK, "'may-accept-loss':true", "not-served",
     "tank: NOT SERVED by a or b", ACCEPT},
    {BLANK, "'peer-machine':{'loss-known':true}", "not-served",
     "tank: NOT SERVED by a or b", ACCEPT},
    {BLANK, "", "not-served", "tank: NOT SERVED by a or b", "=on a, ADVICE"},
    {BLANK, "'may-accept-loss':true,'peer-service':" SERVICE ("here"),
     "not-served", "tank: NOT SERVED by a or b",
     "on b: systemctl restart twinlog-pools@v"},
    {BLANK, "'may-accept-loss':true,'peer-service':{'pools':null}",
     "not-served", "tank: NOT SERVED by a or b",
     "=on b, run: systemctl start twinlog-pools@v"},
    {BLANK, "'may-accept-loss':true,'peer-spool-state':'reading'", "not-served",
     "tank: NOT SERVED by a or b", "wait"},
    {BLANK, "'may-accept-loss':true,'arbiter-answers':false", "not-served",
     "tank: NOT SERVED by a or b", "twinlog arbiter status v"},
    {BLANK, "'peer-disk-state':'UpToDate'", "not-served",
     "tank: NOT SERVED by a or b", "run on b: twinlog failover v"},
    {DEMOTED, "'may-promote':true", "not-served", "tank: NOT SERVED by a or b",
     "=on a, run: twinlog promote v"},
    {DEMOTED, "'peer-machine':{'findings':{'busy':''}}", "changing",
     "tank: MOVING between a and b", "wait"},
};

START_TEST (only_copy)
{
  static const char *const states[] = {
      "", LACKS ("not-served", "pool", ""), LACKS ("changing", "pool", ""),
      LACKS ("stopped", "nfs", ""), "'service':{'pools':null}"};

  for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
    json_t *node =
        merged (merged (merged (json_object (), PAIR), CUT), states[i]);
    struct headline is;

    headline_of (typed (node), NOON, &is);
    assert_says (is.status, "do not restart a, which has the only copy");
    json_decref (node);
  }
}
END_TEST

/* An action that begins with = is complete. */
START_TEST (states)
{
  json_t *node = merged (merged (json_object (), PAIR), rows[_i].first);
  const char *action = rows[_i].action;
  struct headline is;

  setenv ("TZ", "UTC", 1);
  tzset ();
  headline_of (typed (merged (node, rows[_i].second)), NOON, &is);
  ck_assert_str_eq (tl_clients_word (is.state), rows[_i].state);
  ck_assert_str_eq (is.title, rows[_i].title);
  if (!action[0] || action[0] == '=')
    ck_assert_str_eq (is.action, action + (action[0] == '='));
  else
    assert_says (is.action, action);
  ck_assert_int_eq (is.level == HEADLINE_OK, !action[0]);
  json_decref (node);
}
END_TEST

int
main (void)
{
  Suite *suite = suite_create ("headline");
  TCase *cases = tcase_create ("states");

  tcase_add_loop_test (cases, states, 0, UNIT_COUNT (rows));
  tcase_add_test (cases, only_copy);
  suite_add_tcase (suite, cases);
  return unit_run_suite (suite);
}
